#include "weir/base/text.h"
#include "weir/engine/system/system_rows.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/admin/checks.h"
#include "weir/admin/groups.h"
#include "weir/admin/nodes.h"
#include "weir/admin/replica_storage.h"
#include "weir/columnar/array.h"
#include "weir/engine/topic_names.h"
#include "weir/sql/system_views.h"

namespace weir::engine {
namespace {

using Measurement = std::optional<int64_t>;

Measurement measured_offset(std::optional<Offset> offset) { return offset ? Measurement(offset->value()) : std::nullopt; }

// The snapshot of the cluster, with the offsets of its partitions.
struct PartitionFacts {
  static Measurement offset_in(const admin::PartitionOffsets& offsets, const client::PartitionKey& key) {
    const auto found = offsets.find(key);
    return found == offsets.end() ? std::nullopt : Measurement(found->second.offset.value());
  }
  Measurement leader_bytes(const client::PartitionKey& key, BrokerId leader) const {
    const auto replicas = cluster.replica_bytes.find(key);
    if (replicas == cluster.replica_bytes.end()) return std::nullopt;
    const auto found = replicas->second.find(leader);
    return found == replicas->second.end() ? std::nullopt : Measurement(found->second);
  }
  std::string problem() const {
    return cluster.has_lost_quorum() ? "the cluster has no active controller"
                                     : "a partition is offline, or its leader did not report its offsets or its size";
  }

  const admin::ClusterSnapshot& cluster;
  admin::PartitionOffsets starts = {};
  admin::PartitionOffsets ends = {};
};

std::string node_id_array(const std::vector<BrokerId>& nodes) {
  columnar::ColumnBuilder ids({columnar::TypeKind::kInteger});
  for (const BrokerId node : nodes) ids.add<int32_t>(node.value());
  return columnar::array_from(*ids.finish());
}

Sample partitions_sample(const PartitionFacts& facts) {
  Sample sample{.problem = facts.problem()};
  for (const client::TopicPtr& topic : facts.cluster.topics) {
    for (const client::Partition& partition : topic->partitions) {
      const client::PartitionKey key{topic->name, partition.index};
      SampledRow& row = sample.add().text(topic->name).integer(partition.index.value()).integer(partition.leader.value());
      row.cells.emplace_back(node_id_array(partition.replicas));
      row.cells.emplace_back(node_id_array(partition.isr));
      row.boolean(partition.isr.size() < partition.replicas.size());
      row.measured(PartitionFacts::offset_in(facts.starts, key)).measured(PartitionFacts::offset_in(facts.ends, key));
      row.measured(facts.leader_bytes(key, partition.leader)).is_stale = facts.cluster.has_lost_quorum();
    }
  }
  return sample;
}

Sample topics_sample(const PartitionFacts& facts) {
  Sample sample{.problem = facts.problem()};
  for (const client::TopicPtr& topic : facts.cluster.topics) {
    int64_t under_replicated = 0;
    int64_t offline = 0;
    Measurement records = 0;
    Measurement bytes = 0;
    for (const client::Partition& partition : topic->partitions) {
      const client::PartitionKey key{topic->name, partition.index};
      under_replicated += partition.isr.size() < partition.replicas.size() ? 1 : 0;
      offline += partition.leader == kNoBroker ? 1 : 0;
      const Measurement start = PartitionFacts::offset_in(facts.starts, key);
      const Measurement end = PartitionFacts::offset_in(facts.ends, key);
      const Measurement size = facts.leader_bytes(key, partition.leader);
      records = records && start && end ? Measurement(*records + *end - *start) : std::nullopt;
      bytes = bytes && size ? Measurement(*bytes + *size) : std::nullopt;
    }
    SampledRow& row = sample.add().text(topic->name).boolean(topic->is_internal).integer(std::ssize(topic->partitions));
    row.integer(topic->partitions.empty() ? -1 : std::ssize(topic->partitions.front().replicas));
    row.integer(under_replicated).integer(offline).measured(records).measured(bytes).is_stale = facts.cluster.has_lost_quorum();
  }
  return sample;
}

Sample nodes_sample(const admin::ClusterSnapshot& cluster) {
  Sample sample{.problem = cluster.quorum ? "" : "cannot describe the metadata quorum: " + cluster.quorum.error().describe()};
  for (const admin::Node& node : cluster.nodes) {
    const std::string_view address = node.address;
    const size_t colon = address.rfind(':');
    const int64_t port = colon == std::string_view::npos ? -1 : parse_integer<int64_t>(address.substr(colon + 1)).value_or(-1);
    // A cluster may stop listing a broker that is down.
    const bool is_listed = !address.empty() || node.state == admin::NodeState::kUp;
    if (!is_listed && sample.problem.empty()) sample.problem = fmt::format("node {} is down", node.id.value());
    SampledRow& row = sample.add().integer(node.id.value()).text(address.substr(0, colon)).read_if(is_listed);
    row.integer(port).read_if(is_listed).text(node.rack.value_or("")).read_if(is_listed);
    row.boolean(node.state == admin::NodeState::kUp);
    row.boolean(node.is_active_controller).read_if(cluster.quorum || cluster.has_lost_quorum());
    if (cluster.quorum && cluster.quorum->voters.empty()) row.cells.back() = {};
    row.integer(static_cast<int64_t>(node.leaders)).read_if(!cluster.has_lost_quorum());
    row.integer(static_cast<int64_t>(node.replicas));
  }
  // Dedicated controllers are known only from the quorum.
  sample.has_all_rows = cluster.quorum.has_value();
  return sample;
}

Sample disks_sample(const admin::ClusterSnapshot& cluster) {
  Sample sample;
  for (const admin::Node& node : cluster.nodes) {
    if (!node.is_broker) continue;
    if (!node.disks) {
      sample.has_all_rows_of[std::to_string(node.id.value())] = false;
      sample.problem = fmt::format("node {} did not report its disks: {}", node.id.value(), node.disks.error().describe());
      continue;
    }
    for (const client::LogDir& disk : *node.disks) {
      SampledRow& row = sample.add().integer(node.id.value()).text(disk.path).boolean(!disk.is_offline);
      row.integer(disk.is_offline ? -1 : disk.bytes).integer(disk.total_bytes).integer(disk.usable_bytes);
    }
  }
  return sample;
}

Sample groups_sample(const admin::GroupsSnapshot& snapshot, bool by_partition) {
  Sample sample{.has_all_rows = snapshot.warnings.empty(),
                .problem = snapshot.warnings.empty() ? "the offsets or the timestamps of a partition could not be read"
                                                     : snapshot.warnings.front()};
  for (const admin::Group& group : snapshot.groups) {
    if (!group.has_offsets && group.error)
      sample.problem = fmt::format("cannot read the offsets of group \"{}\": {}", group.name, group.error->describe());
    bool has_commit = false;
    for (const auto& [key, partition] : group.partitions) {
      if (!partition.committed) continue;
      has_commit = true;
      if (!by_partition) break;
      SampledRow& row = sample.add();
      row.cells.emplace_back(group.name);
      row.text(key.topic).integer(key.index.value()).integer(partition.committed->value());
      row.measured(measured_offset(partition.end)).measured(partition.lag).measured_ms(partition.lag_ms);
    }
    if (by_partition) {
      sample.has_all_rows_of[group.name] = group.has_offsets;
      continue;
    }
    SampledRow& row = sample.add();
    row.cells.emplace_back(group.name);
    row.text(group.type).text(group.state).integer(group.coordinator.value());
    if (has_commit)
      row.measured(group.lag()).measured_ms(group.lag_ms());
    else
      row.integer(-1).read_if(group.has_offsets).interval_ms(-1).read_if(group.has_offsets);
  }
  return sample;
}

void add_mirror_row(Sample& sample, const admin::MirrorStatus& mirror) {
  const std::vector<std::string> warnings = admin::mirror_warnings(mirror);
  SampledRow& row = sample.add().text(mirror.definition.name).text(mirror.definition.bootstrap).text(mirror.state());
  row.integer(std::ssize(mirror.topics))
      .measured(mirror.lag())
      .text(mirror.last_error())
      .text(warnings.empty() ? "" : warnings.front());
}

void add_mirror_partition_rows(Sample& sample, const admin::MirrorStatus& mirror) {
  for (const admin::MirrorTopicStatus& topic : mirror.topics) {
    for (const admin::MirrorPartitionStatus& one : topic.partitions) {
      SampledRow& row = sample.add().text(topic.name).integer(one.partition.value()).text(mirror.definition.name);
      row.text(admin::mirror_partition_state(mirror, topic, one));
      for (const Offset end : {one.local_end, one.source_end}) row.integer(end.value()).read_if(end != kNoOffset);
      row.measured(one.lag()).text(one.error).text(one.warning);
    }
  }
}

void add_mirror_skip_rows(Sample& sample, const admin::MirrorStatus& mirror) {
  std::map<std::pair<std::string, std::string>, admin::MirrorSkip> by_key;
  for (const admin::MirrorSkip& skip : mirror.skipped) {
    admin::MirrorSkip& merged = by_key[{skip.kind, skip.name}];
    merged.reason += (merged.reason.empty() ? "" : "; ") + skip.reason;
    merged.needs_attention |= skip.needs_attention;
  }
  for (const auto& [key, skip] : by_key)
    sample.add().text(mirror.definition.name).text(key.first).text(key.second).text(skip.reason).boolean(skip.needs_attention);
}

Sample mirrors_sample(const std::vector<admin::MirrorStatus>& mirrors, std::string_view view) {
  Sample sample{.problem = "the end offset of a mirrored partition or of its source is not known"};
  for (const admin::MirrorStatus& mirror : mirrors) {
    if (view == "weir.mirrors") add_mirror_row(sample, mirror);
    if (view == "weir.mirror_partitions") add_mirror_partition_rows(sample, mirror);
    if (view == "weir.mirror_skipped") add_mirror_skip_rows(sample, mirror);
  }
  return sample;
}

void add_hold_rows(Sample& sample, const client::PartitionKey& key, const admin::ReplicaStorage& replica) {
  constexpr int64_t kCenturyMs = int64_t{100} * 365 * 24 * 3600 * 1000;
  for (const admin::RetentionHold& hold : replica.holds) {
    SampledRow& row = sample.add().text(key.topic).integer(key.index.value()).text(hold.reader);
    row.integer(hold.next.value()).read_if(!hold.is_unknown).integer(hold.held_bytes);
    row.interval_ms(std::min(hold.remaining_ms, kCenturyMs)).integer(hold.remaining_bytes);
    row.integer(hold.lost_records).text(hold.last_loss);
  }
}

runtime::Task<Result<Sample>> sample_holds(client::Cluster* cluster) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await admin::read_topics(cluster));
  Sample sample{.problem = "a leader did not report its holds, or could not read the position of a reader"};
  std::set<BrokerId> reporting;
  const std::vector<client::Broker> brokers = cluster->brokers();
  for (const client::Broker& broker : brokers) {
    const auto directories = co_await admin::read_broker_storage(cluster, broker.id);
    if (!directories) continue;
    reporting.insert(broker.id);
    for (const admin::DirectoryStorage& directory : *directories) {
      for (const auto& [key, replica] : directory.replicas) {
        const client::Partition* const partition = admin::find_partition(topics, key);
        if (partition != nullptr && partition->leader == broker.id) add_hold_rows(sample, key, replica);
      }
    }
  }
  const auto is_reported = [&](const client::Partition& partition) { return reporting.contains(partition.leader); };
  for (const client::TopicPtr& topic : topics) {
    if (!std::ranges::all_of(topic->partitions, is_reported)) sample.has_all_rows_of[topic->name] = false;
  }
  co_return sample;
}

}  // namespace

runtime::Task<Result<Sample>> sample_cluster(client::Cluster* cluster, admin::RecordTimes* times, std::string view) {
  if (view == sql::kRetentionHoldsView) co_return co_await sample_holds(cluster);
  if (view == "weir.consumer_lag" || view == "weir.consumer_groups") {
    WEIR_CO_TRY(const admin::GroupsSnapshot groups, co_await admin::read_groups(cluster, times));
    co_return groups_sample(groups, view == "weir.consumer_lag");
  }
  if (view.starts_with("weir.mirror")) {
    WEIR_CO_TRY(const auto mirrors,
                co_await admin::describe_mirrors(*cluster, "", admin::within(*cluster, 2 * admin::kRequestTimeout)));
    co_return mirrors_sample(mirrors, view);
  }
  const admin::SnapshotParts parts{.sizes = view != "weir.nodes"};
  WEIR_CO_TRY(const admin::ClusterSnapshot snapshot, co_await admin::read_cluster(cluster, parts));
  if (view == "weir.nodes") co_return nodes_sample(snapshot);
  if (view == "weir.disks") co_return disks_sample(snapshot);
  PartitionFacts facts{snapshot};
  facts.starts = co_await admin::read_offsets(cluster, &snapshot.topics, admin::query_all(snapshot.topics, client::kEarliest));
  facts.ends = co_await admin::read_offsets(cluster, &snapshot.topics, admin::query_all(snapshot.topics, client::kLatest));
  co_return view == "weir.topics" ? topics_sample(facts) : partitions_sample(facts);
}

Task<void> add_replica_counts(EngineContext* context, JobSummaries* summaries) {
  constexpr Duration kReplicaCountTimeMax = 1s;
  std::map<std::string, JobSummary*> by_topic;
  std::vector<std::string> names;
  for (JobSummary& summary : summaries->jobs) {
    if (!summaries->is_shared || summary.job.starts_with(source_workload(""))) continue;
    by_topic[names.emplace_back(TopicNames(context->options.group).job_prefix() + summary.job)] = &summary;
  }
  if (names.empty()) co_return;
  const auto topics = co_await context->cluster.refresh(std::move(names), context->patience(kReplicaCountTimeMax));
  if (!topics) co_return;
  for (const client::TopicPtr& topic : *topics) {
    const auto found = by_topic.find(topic->name);
    if (found == by_topic.end() || topic->partitions.empty()) continue;
    found->second->replicas = std::ssize(topic->partitions.front().replicas);
    found->second->in_sync_replicas = std::ssize(topic->partitions.front().isr);
  }
}

}  // namespace weir::engine
