#include "weir/admin/groups.h"

#include <algorithm>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/group_responses.h"
#include "weir/admin/record_times.h"
#include "weir/base/amounts.h"
#include "weir/base/internal_topics.h"
#include "weir/base/text.h"
#include "weir/base/weir_topics.h"
#include "weir/runtime/task_group.h"

namespace weir::admin {
namespace {

constexpr size_t kGroupsPerRequestMax = 250;
constexpr int16_t kOffsetFetchByNameVersion = 9;

// Reads the groups that one broker coordinates.
class CoordinatorReader {
 public:
  CoordinatorReader(client::Cluster& cluster, BrokerId broker) : cluster_(&cluster), broker_(broker) {}

  static Task<void> run(CoordinatorReader* self, const std::optional<std::string>* name) {
    co_await self->list(name);
    std::map<std::string, std::vector<std::string>> by_type;
    for (const auto& [group_name, group] : self->groups) by_type[group.type].push_back(group_name);
    for (const auto& [type, names] : by_type) {
      for (size_t begin = 0; begin < names.size(); begin += kGroupsPerRequestMax) {
        const auto some = std::span(names).subspan(begin, std::min(kGroupsPerRequestMax, names.size() - begin));
        co_await self->describe(type, {some.begin(), some.end()});
      }
    }
  }

  BrokerId broker() const { return broker_; }

  GroupsByName groups;
  std::optional<Error> list_error;
  std::optional<Error> contact_error;  // after which no further request is sent

 private:
  Task<void> list(const std::optional<std::string>* name) {
    const client::Patience patience = within(*cluster_);
    for (int attempt = 0;; ++attempt) {
      const protocol::ListGroupsRequest request;
      protocol::ListGroupsResponse response;
      const Result<void> done = co_await call_broker(cluster_, broker_, {request, response}, patience);
      if (!done) {
        list_error = contact_error = done.error();
        co_return;
      }
      for (const auto& one : response.groups) {
        if (*name ? one.group_id != **name : one.group_id == kSqlGroup) continue;
        const std::string type = one.group_type.empty() ? "classic" : ascii_lower(one.group_type);
        groups[one.group_id] = {one.group_id, type, one.protocol_type, one.group_state, {}, broker_};
      }
      list_error.reset();
      if (response.error_code == ErrorCode::kNone) co_return;
      list_error = Error(response.error_code);
      if (!client::is_coordinator_trouble(response.error_code)) co_return;
      const Result<void> waited = co_await cluster_->back_off(attempt, *list_error, patience);
      if (!waited) co_return;
    }
  }

  // Applies the response to `groups`, or records the error in the groups `names`.
  template <typename Request>
  Task<void> ask(Request request, const std::vector<std::string>* names, int16_t version_max = INT16_MAX) {
    typename Request::Response response;
    Result<void> done;
    if (contact_error)
      done = fail(*contact_error);
    else
      done = co_await call_broker(cluster_, broker_, {request, response}, within(*cluster_), version_max);
    if (done) co_return apply_response(response, groups);
    if (client::is_transport_failure(done.error().code())) contact_error = done.error();
    for (const std::string& name : *names) {
      if (const auto group = groups.find(name); group != groups.end()) group->second.error = done.error();
    }
  }

  Task<void> describe(std::string type, std::vector<std::string> names) {
    if (type == "consumer") {
      co_await ask(protocol::ConsumerGroupDescribeRequest{.group_ids = names}, &names);
    } else if (type == "share") {
      co_await ask(protocol::ShareGroupDescribeRequest{.group_ids = names}, &names);
    } else if (type == "streams") {
      co_await ask(protocol::StreamsGroupDescribeRequest{.group_ids = names}, &names);
    } else {
      co_await ask(protocol::DescribeGroupsRequest{.groups = names}, &names);
    }
    if (type == "share") {
      protocol::DescribeShareGroupOffsetsRequest request;
      for (const std::string& name : names) request.groups.push_back({.group_id = name, .topics = std::nullopt});
      co_await ask(std::move(request), &names);
    } else {
      protocol::OffsetFetchRequest request;
      for (const std::string& name : names) request.groups.push_back({.group_id = name, .topics = std::nullopt});
      co_await ask(std::move(request), &names, kOffsetFetchByNameVersion);
    }
  }

  client::Cluster* cluster_;
  BrokerId broker_;
};

void assign_members(Group& group, const std::vector<client::TopicPtr>& topics) {
  std::ranges::sort(group.members, [](const client::GroupMember& a, const client::GroupMember& b) {
    return std::tie(a.client_id, a.id) < std::tie(b.client_id, b.id);
  });
  for (size_t index = group.members.size(); index-- > 0;) {
    for (const PartitionKey& key : group.members[index].assigned) group.partitions[key].member = index;
  }
  // The offsets in a deleted topic remain for a while.
  std::erase_if(group.partitions, [&](const auto& entry) { return find_partition(topics, entry.first) == nullptr; });
}

void warn_of_missing_coordinators(GroupsSnapshot& snapshot) {
  const client::Topic* const topic = find_topic(snapshot.topics, kOffsetsTopic);
  if (topic == nullptr) return;
  const auto offline = static_cast<uint64_t>(std::ranges::count(topic->partitions, kNoBroker, &client::Partition::leader));
  if (offline == 0) return;
  snapshot.warnings.push_back(
      fmt::format("groups may be missing, because {} has {} without a leader", kOffsetsTopic, counted(offline, "partition")));
}

// Asks no broker in `silent`, so that a broker that hangs delays the result only once.
Task<void> add_lags(client::Cluster* cluster, RecordTimes* times, GroupsSnapshot* snapshot, std::set<BrokerId> silent) {
  const std::vector<client::TopicPtr>& topics = snapshot->topics;
  OffsetQueries queries;
  for (const Group& group : snapshot->groups) {
    for (const auto& [key, partition] : group.partitions) {
      if (!silent.contains(find_partition(topics, key)->leader)) queries[key] = client::kLatest;
    }
  }
  const PartitionOffsets ends = co_await read_offsets(cluster, &topics, std::exchange(queries, {}));
  const TimestampMs now = cluster->environment().clock.wall_ms();
  for (const auto& [key, end] : ends) {
    queries[key] = client::kEarliest;
    if (times != nullptr) times->add_end_sample(*find_topic(topics, key.topic), key.index, end.offset, now);
  }
  const PartitionOffsets starts = co_await read_offsets(cluster, &topics, std::move(queries));
  RecordTimes::Positions unread;
  for (Group& group : snapshot->groups) {
    for (auto& [key, partition] : group.partitions) {
      const auto start = starts.find(key);
      if (start == starts.end()) continue;
      partition.start = start->second.offset;
      partition.end = ends.at(key).offset;
      if (!partition.committed) continue;
      const int64_t lag = lag_between(*partition.committed, *partition.start, *partition.end);
      partition.lag = std::min(lag, partition.lag.value_or(lag));
      if (partition.lag == 0)
        partition.lag_ms = 0;
      else
        unread[key].insert(std::max(*partition.committed, *partition.start));
    }
  }
  if (times == nullptr) co_return;
  co_await times->look_up(cluster, &topics, std::move(unread));
  for (Group& group : snapshot->groups) {
    for (auto& [key, partition] : group.partitions) {
      if (!partition.committed || !partition.end || partition.lag_ms) continue;
      const Offset next = std::max(*partition.committed, *partition.start);
      partition.lag_ms = times->age_ms(*find_topic(topics, key.topic), key.index, next, *partition.end, now);
      partition.has_nothing_to_read = times->has_no_records(key, next, *partition.end);
    }
  }
}

// Without a committed offset, the lag is known only if the assigned partitions are empty. A group without partitions may have
// offsets in topics that the caller may not describe.
bool has_measurable_lag(const Group& group) {
  if (!group.has_offsets || group.partitions.empty()) return false;
  return count_uncommitted(group) == 0 ||
         std::ranges::any_of(group.partitions, [](const auto& entry) { return entry.second.committed.has_value(); });
}

}  // namespace

int64_t lag_between(Offset committed, Offset start, Offset end) { return std::max<int64_t>(0, end - std::max(committed, start)); }

int64_t count_uncommitted(const Group& group) {
  if (!group.has_offsets) return 0;
  return std::ranges::count_if(group.partitions, [](const auto& entry) { return is_uncommitted(entry.second); });
}

std::optional<int64_t> Group::lag() const {
  if (!has_measurable_lag(*this)) return std::nullopt;
  int64_t sum = 0;
  for (const auto& [key, partition] : partitions) {
    if (partition.committed && !partition.lag) return std::nullopt;
    sum += partition.lag.value_or(0);
  }
  return sum;
}

std::optional<int64_t> Group::lag_ms() const {
  if (!has_measurable_lag(*this)) return std::nullopt;
  int64_t oldest = 0;
  for (const auto& [key, partition] : partitions) {
    if (partition.committed && !partition.lag_ms) return std::nullopt;
    oldest = std::max(oldest, partition.lag_ms.value_or(0));
  }
  return oldest;
}

Task<Result<GroupsSnapshot>> read_groups(client::Cluster* cluster, RecordTimes* times, std::optional<std::string> name) {
  GroupsSnapshot snapshot;
  WEIR_CO_TRY(snapshot.topics, co_await read_topics(cluster));
  std::vector<CoordinatorReader> readers;
  for (const client::Broker& broker : cluster->brokers()) readers.emplace_back(*cluster, broker.id);
  runtime::TaskGroup tasks(cluster->environment().executor);
  for (CoordinatorReader& reader : readers) tasks.spawn(&CoordinatorReader::run, &reader, &name);
  (void)co_await tasks.join();

  GroupsByName groups;  // two brokers may list a group while its coordinator changes
  std::set<BrokerId> silent;
  for (CoordinatorReader& reader : readers) {
    groups.merge(reader.groups);
    if (reader.contact_error) silent.insert(reader.broker());
    if (!reader.list_error) continue;
    snapshot.warnings.push_back(
        fmt::format("the groups of broker {} are missing: {}", reader.broker(), reason_of(*reader.list_error)));
  }
  warn_of_missing_coordinators(snapshot);
  for (auto& [group_name, group] : groups) {
    assign_members(group, snapshot.topics);
    snapshot.groups.push_back(std::move(group));
  }
  co_await add_lags(cluster, times, &snapshot, std::move(silent));
  co_return snapshot;
}

}  // namespace weir::admin
