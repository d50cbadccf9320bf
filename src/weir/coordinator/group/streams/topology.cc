#include "weir/coordinator/group/streams/topology.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/error.h"

#include "weir/coordinator/group/modern/record.h"

namespace weir::coordinator::streams {
namespace {

constexpr size_t kNamesShown = 3;

std::string list_names(const std::set<std::string>& names) {
  std::vector<std::string> first;
  for (const std::string& name : names) {
    if (first.size() < kNamesShown) first.push_back(name);
  }
  const std::string rest = names.size() > kNamesShown ? fmt::format(" and {} more", names.size() - kNamesShown) : "";
  return fmt::format("{}{}", fmt::join(first, ", "), rest);
}

// Derives the partition count of each internal topic, in dependency order.
class Planner {
 public:
  Planner(const Topology& topology, PartitionsOf partitions_of) : topology_(topology), partitions_of_(partitions_of) {}

  ConfiguredTopology run() {
    ConfiguredTopology plan;
    plan.error = resolve();
    if (plan.error) return plan;
    for (const auto& part : topology_.subtopologies) {
      Subtopology& made = plan.subtopologies[part.subtopology_id];
      made.tasks = tasks_of(part);
      made.is_stateful = !part.state_changelog_topics.empty();
      made.topics = part.source_topics;
      for (const auto& topic : part.repartition_source_topics) made.topics.push_back(topic.name);
      std::ranges::sort(made.topics);
      for (const auto* topics : {&part.repartition_source_topics, &part.state_changelog_topics}) {
        for (const auto& topic : *topics) check_internal_topic(plan, topic);
      }
    }
    plan.partitions = decided_;
    if (!plan.error && !plan.missing.empty()) {
      std::set<std::string> names;
      for (const InternalTopic& topic : plan.missing) names.insert(topic.name);
      plan.error = TopologyError{Status::kMissingInternalTopics, "Internal topics are missing: " + list_names(names)};
    }
    if (plan.error && plan.error->status == Status::kIncorrectlyPartitionedTopics) return {.error = std::move(plan.error)};
    return plan;
  }

 private:
  using Part = decltype(Topology::subtopologies)::value_type;
  using TopicInfo = decltype(Part::repartition_source_topics)::value_type;

  static TopologyError wrong_partitions(std::string detail) { return {Status::kIncorrectlyPartitionedTopics, std::move(detail)}; }

  static bool is_index(int16_t at, const auto& list) { return at >= 0 && static_cast<size_t>(at) < list.size(); }
  static TopologyError unknown_topic(const Part& part) {
    return wrong_partitions(fmt::format("A copartition group of subtopology {} refers to a topic that is not one of its sources.",
                                        part.subtopology_id));
  }

  std::optional<int32_t> count(const std::string& topic) const {
    const auto decided = decided_.find(topic);
    if (decided != decided_.end()) return decided->second;
    return partitions_of_(topic);
  }
  int32_t tasks_of(const Part& part) const {
    int32_t most = 0;
    for (const std::string& topic : part.source_topics) most = std::max(most, count(topic).value_or(0));
    for (const TopicInfo& topic : part.repartition_source_topics) most = std::max(most, count(topic.name).value_or(0));
    return most;
  }

  std::optional<TopologyError> resolve() {
    std::set<std::string> missing;
    for (const Part& part : topology_.subtopologies) {
      for (const std::string& topic : part.source_topics) {
        if (!partitions_of_(topic)) missing.insert(topic);
      }
      for (const TopicInfo& topic : part.repartition_source_topics) {
        if (topic.partitions != 0) fixed_.insert_or_assign(topic.name, topic.partitions);
      }
    }
    if (!missing.empty())
      return TopologyError{Status::kMissingSourceTopics, fmt::format("Source topics {} are missing.", list_names(missing))};
    decided_ = fixed_;
    if (std::optional<TopologyError> error = resolve_repartition()) return error;
    for (const Part& part : topology_.subtopologies) {
      for (const auto& group : part.copartition_groups) {
        if (std::optional<TopologyError> error = resolve_copartition(part, group)) return error;
      }
    }
    for (const Part& part : topology_.subtopologies) {
      const int32_t tasks = tasks_of(part);
      if (tasks == 0) return wrong_partitions(fmt::format("Subtopology {} has no source topics.", part.subtopology_id));
      for (const TopicInfo& topic : part.state_changelog_topics) decided_.insert_or_assign(topic.name, tasks);
    }
    return std::nullopt;
  }

  // A repartition topic gets one partition per task of the subtopology that writes it. That number may depend on another
  // repartition topic.
  std::optional<TopologyError> resolve_repartition() {
    for (bool changed = true; changed;) {
      changed = false;
      for (const Part& part : topology_.subtopologies) {
        const int32_t tasks = tasks_of(part);
        for (const std::string& topic : part.repartition_sink_topics) {
          if (tasks > 0 && decided_.try_emplace(topic, tasks).second) changed = true;
        }
      }
    }
    for (const Part& part : topology_.subtopologies) {
      for (const TopicInfo& topic : part.repartition_source_topics) {
        if (!decided_.contains(topic.name))
          return wrong_partitions(
              fmt::format("Cannot derive the number of partitions of repartition topic {} from any source topic.", topic.name));
      }
    }
    return std::nullopt;
  }

  // Copartitioned topics must have the same partition count, which is set by the topics whose count is fixed.
  template <typename Group>
  std::optional<TopologyError> resolve_copartition(const Part& part, const Group& group) {
    std::map<std::string, int32_t> given;   // topics with a fixed count
    std::map<std::string, int32_t> follow;  // topics whose count can be adjusted
    for (const int16_t at : group.source_topics) {
      if (!is_index(at, part.source_topics)) return unknown_topic(part);
      const std::string& topic = part.source_topics[static_cast<size_t>(at)];
      given[topic] = count(topic).value_or(0);
    }
    for (const int16_t at : group.repartition_source_topics) {
      if (!is_index(at, part.repartition_source_topics)) return unknown_topic(part);
      const std::string& topic = part.repartition_source_topics[static_cast<size_t>(at)].name;
      (fixed_.contains(topic) ? given : follow)[topic] = count(topic).value_or(0);
    }
    if (given.empty() && follow.empty()) return std::nullopt;
    const auto& leading = given.empty() ? follow : given;
    const int32_t most = std::ranges::max(leading | std::views::values);
    const int32_t least = std::ranges::min(leading | std::views::values);
    if (!given.empty() && most != least)
      return wrong_partitions(fmt::format("Copartitioned topics do not have the same number of partitions: {}", given));
    for (const auto& [topic, partitions] : follow) decided_.insert_or_assign(topic, most);
    return std::nullopt;
  }

  void check_internal_topic(ConfiguredTopology& plan, const TopicInfo& topic) const {
    const int32_t wanted = decided_.at(topic.name);
    const std::optional<int32_t> existing = partitions_of_(topic.name);
    if (existing && *existing != wanted) {
      plan.error = wrong_partitions(
          fmt::format("Existing topic {} has {} partitions, but {} are required.", topic.name, *existing, wanted));
    }
    const bool is_known = std::ranges::find(plan.missing, topic.name, &InternalTopic::name) != plan.missing.end();
    if (existing || is_known) return;
    InternalTopic& made =
        plan.missing.emplace_back(InternalTopic{.name = topic.name, .partitions = wanted, .replicas = topic.replication_factor});
    for (const auto& config : topic.topic_configs) made.configs.insert_or_assign(config.key, config.value);
  }

  const Topology& topology_;
  PartitionsOf partitions_of_;
  std::map<std::string, int32_t> fixed_;    // counts set by the application
  std::map<std::string, int32_t> decided_;  // counts of the internal topics
};

}  // namespace

ConfiguredTopology configure_topics(const Topology& topology, PartitionsOf partitions_of) {
  return Planner(topology, partitions_of).run();
}

std::set<std::string> topics_of(const Topology& topology) {
  std::set<std::string> topics;
  for (const auto& part : topology.subtopologies) {
    topics.insert(part.source_topics.begin(), part.source_topics.end());
    for (const auto& topic : part.repartition_source_topics) topics.insert(topic.name);
    for (const auto& topic : part.state_changelog_topics) topics.insert(topic.name);
  }
  return topics;
}

const std::string* find_subtopology(const Topology& topology, const std::string& topic) {
  for (const auto& part : topology.subtopologies) {
    const bool reads = std::ranges::find(part.source_topics, topic) != part.source_topics.end() ||
                       std::ranges::any_of(part.repartition_source_topics, [&](const auto& one) { return one.name == topic; });
    if (reads) return &part.subtopology_id;
  }
  return nullptr;
}

Topology recorded(const protocol::StreamsGroupHeartbeatRequest::Topology& sent) {
  const auto topics_of = [](const auto& infos) {
    std::vector<Topology::TopicInfo> topics;
    for (const auto& info : infos) {
      Topology::TopicInfo& topic = topics.emplace_back();
      topic.name = info.name;
      topic.partitions = info.partitions;
      topic.replication_factor = info.replication_factor;
      for (const auto& config : info.topic_configs) topic.topic_configs.push_back({config.key, config.value});
    }
    return topics;
  };
  Topology topology;
  topology.epoch = sent.epoch;
  for (const auto& part : sent.subtopologies) {
    Topology::Subtopology& made = topology.subtopologies.emplace_back();
    made.subtopology_id = part.subtopology_id;
    made.source_topics = part.source_topics;
    made.source_topic_regex = part.source_topic_regex;
    made.state_changelog_topics = topics_of(part.state_changelog_topics);
    made.repartition_sink_topics = part.repartition_sink_topics;
    made.repartition_source_topics = topics_of(part.repartition_source_topics);
    for (const auto& group : part.copartition_groups) {
      made.copartition_groups.push_back({group.source_topics, group.source_topic_regex, group.repartition_source_topics});
    }
  }
  return topology;
}

bool is_same(Topology a, Topology b) {
  std::ranges::sort(a.subtopologies, {}, &Topology::Subtopology::subtopology_id);
  std::ranges::sort(b.subtopologies, {}, &Topology::Subtopology::subtopology_id);
  const auto bytes_of = [](const Topology& topology) { return protocol::encode_value(topology, modern::kValueVersion); };
  const Result<SharedBytes> first = bytes_of(a);
  const Result<SharedBytes> second = bytes_of(b);
  return first && second && std::ranges::equal(first->view(), second->view());
}

}  // namespace weir::coordinator::streams
