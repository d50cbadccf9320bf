// The operations for the state machine's owner: appends, snapshots and the quorum description.
#include <algorithm>

#include <fmt/format.h>

#include "weir/raft/control_records.h"
#include "weir/raft/replica.h"

namespace weir::raft {

namespace {

constexpr Duration kObserverSession = 5min;        // an observer is not listed after this long without a fetch
constexpr Duration kReplacedObserverSession = 3s;  // the same for an observer with the ID of a voter

// Errors: kRecordListTooLarge.
Result<Bytes> encoded_batch(const BatchPlace& place, const std::vector<Bytes>& values) {
  WEIR_ASSERT(!values.empty());
  if (values.size() > Quorum::kAppendRecordsMax) {
    return fail(ErrorCode::kRecordListTooLarge, fmt::format("{} records exceed the limit for one batch", values.size()));
  }
  WEIR_TRY(Bytes batch, data_batch(place, values));
  if (batch.size() > Quorum::kBatchBytesMax) {
    return fail(ErrorCode::kRecordListTooLarge, fmt::format("{} bytes exceed the limit for one batch", batch.size()));
  }
  return batch;
}

}  // namespace

void Replica::seek_vote() {
  core_->enable_auto_join();
  post_event(Tick());
}

void Replica::stop_seeking_vote() { core_->disable_auto_join(); }

Task<Result<Offset>> Replica::append_all(std::vector<std::vector<Bytes>> batches) {
  if (const auto error = unavailable_error()) co_return fail(*error);
  if (!core_->is_serving() || leader_epoch_ != core_->epoch()) {
    co_return fail(ErrorCode::kNotController, "this node is not the leader of the metadata quorum");
  }
  WEIR_ASSERT(!writing_);
  std::vector<Bytes> encoded;
  Offset end = next_offset();
  for (const std::vector<Bytes>& values : batches) {
    WEIR_CO_TRY(Bytes batch, encoded_batch({end, core_->epoch(), environment_.clock.wall_ms()}, values));
    encoded.push_back(std::move(batch));
    end = end + static_cast<int64_t>(values.size());
  }
  for (const Bytes& batch : encoded) {
    if (const Result<void> appended = store_.append(batch); !appended) {
      fail_with(appended.error());
      co_return fail(appended.error());
    }
  }
  PendingAppend mine(next_offset());
  WEIR_ASSERT(mine.end == end, mine.end, end);
  pending_appends_.push_back(mine);
  post_event(Appended{mine.end});
  while (!mine.outcome) (void)co_await mine.waiter.wait(environment_.executor);
  if (!*mine.outcome) co_return fail(mine.outcome->error());
  co_return mine.end.prev();
}

Task<Result<SnapshotId>> Replica::write_snapshot(std::vector<Bytes> values, TimestampMs last_timestamp) {
  if (const auto error = unavailable_error()) co_return fail(*error);
  // The applied state is committed and synced.
  const SnapshotId id = applier_.snapshot_id();
  const uint64_t bytes_before = applier_.bytes_since_snapshot();
  SnapshotContent content{last_timestamp, applier_.control().voters, std::move(values)};
  WEIR_CO_CHECK(co_await store_.write_snapshot(id, std::move(content)));
  applier_.on_snapshot_written(std::min(bytes_before, applier_.bytes_since_snapshot()));
  environment_.log.info("wrote metadata snapshot {}", snapshot_file_name(id));
  const Result<void> retained = co_await store_.apply_retention(core_->high_watermark());
  post_event(SnapshotsChanged());
  if (!retained) co_return fail(retained.error());
  co_return id;
}

std::optional<runtime::Endpoint> Replica::leader_endpoint() const {
  const BrokerId leader = core_->leader();
  return leader == kNoBroker ? std::nullopt : peers_.find(leader);
}

QuorumDescription Replica::describe() const {
  QuorumDescription description;
  description.leader = core_->leader();
  description.has_leader_contact = core_->has_leader_contact();
  description.epoch = core_->epoch();
  description.kraft_version = applier_.control().kraft_version;
  description.high_watermark = core_->high_watermark();
  description.voter_set = core_->log().voters().voters();
  description.has_initial_snapshot = store_.has_snapshot(SnapshotId());
  description.is_committed_voter = VoterSet(applier_.control().voters).contains({options_.node_id, options_.directory_id});
  const MonoTime now = environment_.executor.now();
  const TimestampMs wall = environment_.clock.wall_ms();
  const auto wall_of = [&](MonoTime when) { return wall - (now - when) / 1ms; };
  const ReplicaTable* replicas = core_->replicas();
  const auto describe_one = [&](const ReplicaKey& key) {
    if (key.id == options_.node_id) return ReplicaDescription{key.id, options_.directory_id, core_->log().end(), wall, wall};
    const ReplicaProgress* progress = replicas == nullptr ? nullptr : replicas->find(key);
    if (progress == nullptr) return ReplicaDescription{key.id, key.directory_id, kNoOffset, kNoTimestamp, kNoTimestamp};
    return ReplicaDescription{key.id, progress->replica.directory_id, progress->end, wall_of(progress->last_fetch),
                              progress->was_caught_up ? wall_of(progress->last_caught_up) : kNoTimestamp};
  };
  for (const Voter& voter : description.voter_set) description.voters.push_back(describe_one(key_of(voter)));
  if (replicas == nullptr) return description;
  for (const ReplicaProgress& progress : replicas->all()) {
    // A voter's former directory is not an observer.
    const bool shares_id = core_->log().voters().find(progress.replica.id) != nullptr;
    const bool silent = now - progress.last_fetch > (shares_id ? kReplacedObserverSession : kObserverSession);
    if (!silent && !core_->log().voters().contains(progress.replica)) {
      description.observers.push_back(describe_one(progress.replica));
    }
  }
  return description;
}

}  // namespace weir::raft
