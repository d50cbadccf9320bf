#include "weir/coordinator/share/dead_letter_recovery.h"

#include "weir/base/internal_topics.h"
#include "weir/coordinator/partition_of.h"
#include "weir/protocol/describe_share_group_offsets.h"

namespace weir::coordinator::share {
namespace {

constexpr Duration kRecoveryPause = 1s;  // also combines the leader changes of one failover
constexpr Duration kRecoveryTimeout = 15s;
constexpr Duration kRecoveryWarningInterval = 1min;

}  // namespace

void DeadLetterRecovery::schedule(const std::string& group, Offset offset) {
  if (stop_.stop_requested()) return;
  groups_.insert(group);
  metadata_offset_ = std::max(metadata_offset_, offset);
  if (!std::exchange(is_running_, true)) tasks_.spawn(&DeadLetterRecovery::run, this);
}

rpc::Patience DeadLetterRecovery::patience() const {
  return {Deadline::at(services_.environment.executor.now() + kRecoveryTimeout), stop_};
}

Task<void> DeadLetterRecovery::run(DeadLetterRecovery* self) {
  runtime::Executor& executor = self->services_.environment.executor;
  MonoTime next_warning = executor.now() + kRecoveryWarningInterval;
  while (!self->groups_.empty()) {
    const Result<void> slept = co_await runtime::sleep_until(executor, executor.now() + kRecoveryPause, self->stop_);
    if (!slept) break;
    if (self->services_.metadata.image()->offset < self->metadata_offset_) continue;
    const std::set<std::string> groups = std::exchange(self->groups_, {});
    for (const std::string& group : groups) {
      const Result<void> recovered = co_await self->recover(group);
      if (recovered || self->stop_.stop_requested()) continue;
      self->groups_.insert(group);
      if (executor.now() < next_warning) continue;
      next_warning = executor.now() + kRecoveryWarningInterval;
      self->services_.environment.log.warning("cannot check share group {} for pending dead letters: {}", group,
                                              recovered.error().describe());
    }
  }
  self->is_running_ = false;
}

// Only the group coordinator knows which partitions a group has consumed.
Task<Result<void>> DeadLetterRecovery::recover(std::string group) {
  const metadata::ImageRef image = services_.metadata.image();
  const metadata::Topic* const offsets = image->topic(kOffsetsTopic);
  if (offsets == nullptr || image->topic(kShareStateTopic) == nullptr || image->feature_level("share.version") == 0)
    co_return Result<void>();
  const BrokerId coordinator = offsets->partition(partition_of(group, offsets->partition_count()))->leader;
  protocol::DescribeShareGroupOffsetsRequest request;
  auto& requested = request.groups.emplace_back();
  requested.group_id = group;
  requested.topics.reset();
  WEIR_CO_TRY(const auto response, co_await services_.peers.send_request(coordinator, std::move(request), patience()));
  if (response.groups.size() != 1)
    co_return fail(ErrorCode::kUnknownServerError, "the response does not contain exactly one group");
  const auto& described = response.groups[0];
  if (described.error_code != ErrorCode::kNone && described.error_code != ErrorCode::kGroupIdNotFound)
    co_return fail(described.error_code);
  Result<void> outcome;
  for (const auto& topic : described.topics) {
    for (const auto& row : topic.partitions) {
      const metadata::Partition* const partition = image->partition(topic.topic_id, row.partition_index);
      if (partition == nullptr || partition->leader != services_.self) continue;
      if (row.error_code != ErrorCode::kNone) {
        outcome = fail(row.error_code);
      } else if (row.start_offset != kNoOffset) {  // loading a partition that was never read would set its start offset
        const ShareKey key{group, topic.topic_id, row.partition_index};
        const Result<void> loaded = co_await owner_.load(key, patience());
        if (!loaded) outcome = loaded;
      }
    }
  }
  co_return outcome;
}

}  // namespace weir::coordinator::share
