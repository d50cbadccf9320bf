#include "weir/replication/isr_changes.h"

#include <algorithm>
#include <map>

#include "weir/base/backoff.h"
#include "weir/protocol/alter_partition.h"
#include "weir/replication/partition_manager.h"

namespace weir::replication {

using protocol::AlterPartitionRequest;
using protocol::AlterPartitionResponse;

void IsrChanges::schedule_proposal(const PartitionId& partition) {
  pending_partitions_.insert(partition);
  has_pending_.set();
}

std::vector<IsrChanges::PendingProposal> IsrChanges::collect_proposals() {
  std::vector<PendingProposal> requested;
  while (!pending_partitions_.empty() && requested.size() < kPartitionsPerRequest) {
    const PartitionId id = pending_partitions_.extract(pending_partitions_.begin()).value();
    const PartitionRef partition = partitions_.find(id.topic_id, id.index);
    if (!partition) continue;
    if (std::optional<IsrProposal> proposal = partition->propose_isr()) requested.push_back({id, std::move(*proposal)});
  }
  if (pending_partitions_.empty()) has_pending_.reset();
  return requested;
}

Task<void> IsrChanges::run(metadata::ControllerLink& controller, runtime::StopToken stop) {
  Duration delay{0};
  for (;;) {
    const Result<void> woken = co_await has_pending_.wait(environment_.executor, Deadline::never(), stop);
    if (!woken) co_return;
    const std::vector<PendingProposal> requested = collect_proposals();
    if (requested.empty()) continue;
    const bool done = co_await send(controller, requested, stop);
    if (done) {
      delay = {};
      continue;
    }
    delay = Backoff{kInitialBackoff, kMaxBackoff}.next(delay);
    const Result<void> slept = co_await runtime::sleep_until(environment_.executor, environment_.executor.now() + delay, stop);
    if (!slept) co_return;
  }
}

Task<bool> IsrChanges::send(metadata::ControllerLink& controller, const std::vector<PendingProposal>& requested,
                            runtime::StopToken stop) {
  AlterPartitionRequest request;
  request.broker_id = self_;
  request.broker_epoch = epoch_;
  for (const auto& [id, proposal] : requested) {
    if (request.topics.empty() || request.topics.back().topic_id != id.topic_id)
      request.topics.emplace_back().topic_id = id.topic_id;
    auto& row = request.topics.back().partitions.emplace_back();
    row.partition_index = id.index;
    row.leader_epoch = proposal.leader_epoch;
    row.partition_epoch = proposal.partition_epoch;
    for (const IsrMember& member : proposal.isr) {
      row.new_isr_with_epochs.push_back({.broker_id = member.id, .broker_epoch = member.id == self_ ? epoch_ : member.epoch});
    }
  }
  const Deadline deadline = Deadline::at(environment_.executor.now() + kRequestTimeout);
  const Result<AlterPartitionResponse> response = co_await controller.send(std::move(request), {deadline, stop});
  const ErrorCode top_level_error = response ? response->error_code : response.error().code();
  std::map<PartitionId, ErrorCode> errors;
  if (response) {
    for (const auto& topic : response->topics) {
      for (const auto& row : topic.partitions) errors[{topic.topic_id, row.partition_index}] = row.error_code;
    }
  }
  if (top_level_error != ErrorCode::kNone)
    environment_.log.warning("AlterPartition request to the controller failed: {}", name_of(top_level_error));
  bool is_done = true;
  for (const auto& [id, proposal] : requested) {
    const auto found = errors.find(id);
    const ErrorCode missing = top_level_error == ErrorCode::kNone ? ErrorCode::kUnknownServerError : top_level_error;
    const ErrorCode error = found == errors.end() ? missing : found->second;
    const PartitionRef partition = partitions_.find(id.topic_id, id.index);
    if (partition) partition->on_isr_response(proposal, error, response.has_value());
    if (error == ErrorCode::kNone) continue;
    // The partition decides whether to retry or to wait for new metadata.
    schedule_proposal(id);
    is_done = false;
  }
  co_return is_done;
}

}  // namespace weir::replication
