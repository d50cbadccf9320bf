#include <fmt/format.h>

#include "weir/metadata/controller/assignments.h"
#include "weir/metadata/controller/placement.h"
#include "weir/metadata/controller/topics.h"
#include "weir/metadata/mirrors.h"

namespace weir::metadata {
namespace {

using Growth = protocol::CreatePartitionsRequest::CreatePartitionsTopic;

Result<std::vector<std::vector<BrokerId>>> replicas_for(const ControllerContext& context, const Growth& wanted, int32_t added,
                                                        size_t factor) {
  if (!wanted.assignments) {
    const std::vector<PlacementBroker> brokers = placement_brokers(context, static_cast<int64_t>(factor));
    return place_replicas(brokers, added, static_cast<int16_t>(factor), context.random,
 context.image.topic(std::string_view(wanted.name)));
  }
  if (wanted.assignments->size() != static_cast<size_t>(added)) {
    return fail(ErrorCode::kInvalidReplicaAssignment,
                fmt::format("the request adds {} partitions but has {} replica assignments", added, wanted.assignments->size()));
  }
  std::vector<std::vector<BrokerId>> replicas;
  for (const auto& assignment : *wanted.assignments) {
    WEIR_CHECK(check_assignment(context.image, assignment.broker_ids, factor));
    replicas.push_back(assignment.broker_ids);
  }
  return replicas;
}

Result<std::vector<MetadataRecord>> grow(const ControllerContext& context, const Growth& wanted) {
  if (const Topic* topic = context.image.topic(wanted.name)) WEIR_CHECK(check_not_mirrored(context.image, topic->id));
  return added_partitions(context, wanted);
}

}  // namespace

Result<std::vector<MetadataRecord>> added_partitions(const ControllerContext& context, const Growth& wanted) {
  const Topic* topic = context.image.topic(std::string_view(wanted.name));
  if (topic == nullptr) return fail(ErrorCode::kUnknownTopicOrPartition);
  const int32_t now = topic->partition_count();
  if (wanted.count == now) {
    return fail(ErrorCode::kInvalidPartitions, fmt::format("topic \"{}\" already has {} partitions", wanted.name, now));
  }
  if (wanted.count < now) {
    return fail(ErrorCode::kInvalidPartitions,
                fmt::format("topic \"{}\" has {} partitions, which is more than the requested {}", wanted.name, now, wanted.count));
  }
  const int32_t added = wanted.count - now;
  if (static_cast<size_t>(added) > kRecordsPerChangeMax) {
    return fail(ErrorCode::kPolicyViolation, fmt::format("cannot create {} partitions in one request", added));
  }
  const Partition* first = topic->partition(PartitionIndex(0));
  WEIR_ASSERT(first != nullptr, wanted.name);
  // During a reassignment, the list has both the old and the new replicas.
  const size_t factor = first->replicas.size() - first->removing_replicas.size();
  WEIR_TRY(const auto replicas, replicas_for(context, wanted, added, factor));
  std::vector<MetadataRecord> records;
  for (int32_t i = 0; i < added; ++i) {
    WEIR_TRY(auto partition, new_partition(context, topic->id, PartitionIndex(now + i), replicas[static_cast<size_t>(i)]));
    records.emplace_back(std::move(partition));
  }
  return records;
}

Decision<protocol::CreatePartitionsResponse> create_partitions(const ControllerContext& context,
                                                               const protocol::CreatePartitionsRequest& request) {
  Decision<protocol::CreatePartitionsResponse> decision;
  Mentions<std::string_view> mentions;
  for (const Growth& wanted : request.topics) mentions.count(wanted.name);
  for (const Growth& wanted : request.topics) {
    const Mention mention = mentions.next(wanted.name);
    if (mention == Mention::kRepeated) continue;
    protocol::CreatePartitionsResponse::CreatePartitionsTopicResult result;
    result.name = wanted.name;
    result.error_message.reset();
    Result<std::vector<MetadataRecord>> records =
        mention == Mention::kFirstOfMany
            ? fail(ErrorCode::kInvalidRequest, fmt::format("duplicate topic \"{}\" in the request", wanted.name))
            : grow(context, wanted);
    if (records && decision.records.size() + records->size() > kRecordsPerChangeMax) {
      records = fail(ErrorCode::kPolicyViolation, "too many new partitions in one request");
    }
    if (records) {
      std::ranges::move(*records, std::back_inserter(decision.records));
    } else {
      set_error(result, records.error());
    }
    decision.response.results.push_back(std::move(result));
  }
  if (request.validate_only) decision.records.clear();
  return decision;
}

}  // namespace weir::metadata
