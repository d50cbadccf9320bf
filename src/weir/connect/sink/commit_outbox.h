// The rows of a connector sink that its target does not have yet, and their division into commits. Performs no I/O.
//
// Append-only rows become chunks at once. Other changes are netted until their commit is due, and then become chunks over as many
// epochs as the memory limit requires, while a second table takes the new changes. Sealing a commit fixes its chunks and its ID.
//
// The rows that the target rejects are kept. When their commit is acknowledged, the next epochs settle it: they copy those rows
// to the pending ones, or to the dead letters. A retry is a commit of only such rows.
//
// Owner: ConnectorSink. A ConnectorSinkWriter sends the commits.
//
// Shard: runs on the job's shard. The writer may call between any two steps of an epoch.
//
// Invariants:
// - A commit ends at an epoch boundary, is released only when the epoch that sealed it is durable, and never changes.
// - The offsets of a held epoch (streams/frontier.h) are in no commit until the epoch that releases and adds its rows.
// - At most one commit is sealed and unacknowledged, so the target has either that commit or the previous one.
// - The commit that a sealed one must follow is durable too, so a process that was fenced cannot take the target back.
// - The rejections of a commit are durable before the target has it, and no commit is closed until they are settled.
// - A process seals nothing before it has compared the target's progress with its own.
//
// Format: docs/internals/connect.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/connect/sink/net_changes.h"
#include "weir/connect/sink/rejected_positions.h"
#include "weir/connect/sink/rejected_rows.h"
#include "weir/runtime/wait_queue.h"
#include "weir/streams/sink/delivery_rule.h"

namespace weir::connect {

class CommitOutbox {
 public:
  // RESEND sends at most this many dead letters. Further ones are only in their topic.
  static constexpr size_t kKeptDeadLettersMax = 100'000;

  CommitOutbox(SinkRows rows, CommitPolicy policy);

  const SinkRows& rows() const { return rows_; }
  std::vector<streams::Table*> spillable_tables();
  std::vector<streams::Table*> tables();
  void on_restored();
  // `step_bytes` bounds the memory that one epoch uses to move rows, and `commit_bytes` lowers CommitPolicy::bytes.
  void set_limits(size_t step_bytes, uint64_t commit_bytes);

  // In each epoch: begin_epoch(), add() any number of times, then finish_step() until it returns false.
  void begin_epoch(bool is_held);
  void add(const columnar::Batch& delta, columnar::TimestampUs now);
  // Keeps the added changes from being netted with later ones. Requires SinkRows::has_states.
  void end_state();
  bool finish_step(uint64_t epoch, columnar::TimestampUs now);
  void on_caught_up() { has_caught_up_ = true; }
  // While the result may lack rows because their records are unreadable, it does not replace the rows of the target.
  void set_lacks_rows(bool lacks_rows) { lacks_rows_ = lacks_rows; }
  bool waits_for_readable_rows() const { return lacks_rows_ && waits_for_catch_up(); }
  bool needs_epoch(columnar::TimestampUs now) const;
  bool needs_sync() const { return unsynced_epoch_.has_value(); }
  void on_durable(uint64_t epoch);

  // Whether the sink has ever read the target's progress. Only then is offsets() known.
  bool has_base() const { return state_.has_base != 0; }
  // `number` is that of the last recovery that has brought SQL state from another cluster, or 0. Call it before the first epoch.
  void require_recovery(int64_t number) { required_recovery_ = number; }
  // Whether the state predates that recovery, and has not been compared with the target since. offsets() may still change.
  bool is_recovered() const { return has_base() && state_.followed_recovery < required_recovery_; }
  // Whether the sink's result began empty, instead of continuing from the target's offsets. Requires has_base().
  bool starts_over() const { return state_.starts_over != 0; }
  // The source offsets that the added and the held rows cover, as SinkProgress::offsets.
  const std::string& offsets() const { return held_offsets_.empty() ? offsets_ : held_offsets_; }
  void set_offsets(std::string offsets);
  // The offsets that this sink has covered without getting a row. The next set_offsets() stores their number.
  void add_unread_offsets(uint64_t count) { state_.unread_offsets += count; }
  uint64_t unread_offsets() const { return state_.unread_offsets; }
  // The first value of offsets(), with its TargetHistory. Empty if the sink cannot resume, or began in release 0.3.0.
  const std::string& base_offsets() const { return base_offsets_; }

  // Whether a full commit is waiting for the target.
  bool is_backlogged() const;
  // Increases whenever rows move toward the target.
  uint64_t progress() const { return progress_; }
  uint64_t unsent_rows() const;
  // In the commits that were acknowledged since the start, without rejected rows.
  uint64_t written_rows() const { return written_rows_; }
  // Since the sink was created: the retractions that an append-only sink has ignored, and the dead letters.
  uint64_t retracted_rows() const { return state_.retracted_rows; }
  uint64_t dead_letters() const { return state_.dead_letters; }
  // Of those, the ones that RESEND would send, and the ones that it cannot. The others were resent, or are obsolete.
  uint64_t kept_dead_letters() const { return dead_letters_.size(); }
  uint64_t unkept_dead_letters() const { return state_.dead_letters - state_.kept_dead_letters; }
  // Since when the target has lacked rows that it has rejected, and that are retried. Nullopt if there are none.
  std::optional<columnar::TimestampUs> pending_since() const;
  uint64_t suppressed_changes() const { return state_.suppressed_changes; }
  // The source offsets between those of an earlier sink's last commit and the first ones that this sink reads.
  uint64_t missed_offsets() const { return state_.missed_offsets; }
  // Whether the sink has continued in a target whose rows may differ from its result; see take_over().
  bool keeps_other_rows() const { return state_.keeps_other_rows != 0; }
  void keep_other_rows() { state_.keeps_other_rows = 1; }
  size_t bytes() const;
  uint64_t spilled_bytes() const;
  // When the oldest unsent row was added.
  std::optional<columnar::TimestampUs> unsent_since() const;
  // Makes the waiting rows due at once, and then the pending ones. is_flushed() becomes true when the target has had them.
  void request_flush();
  bool is_flushed() const;
  // Makes the pending rows and the dead letters due, unless a request of this or a later time has done so.
  void request_resend(int64_t at_us) { resend_us_ = at_us; }

  // The rest of the public interface is for the writer.
  //
  // True until the first commit is acknowledged.
  bool is_new() const { return state_.acknowledged_number == 0; }
  // The last acknowledged commit, without offsets.
  SinkProgress acknowledged_progress() const { return {previous_id_, state_.number - (sealed_id_.empty() ? 0 : 1), ""}; }
  // Compares the target's progress with the sink's, and acknowledges the sealed commit if the target has it. `nonce` is random.
  // Errors: kObjectNotInPrerequisiteState if the target has a commit that the sink does not expect.
  Result<void> open(const SinkTarget& target, std::string nonce);
  // Whether the target has a commit that the original of a recovered sink has made since the state was stored.
  bool is_behind(const SinkTarget& target) const;
  // Whether a held epoch has covered offsets whose rows are not in the outbox yet.
  bool has_held_offsets() const { return !held_offsets_.empty(); }
  // Whether rows that the target has rejected are pending, or are being settled or sent.
  bool has_rejected_rows() const {
    return state_.has_pending_rows != 0 || state_.is_retry != 0 || state_.unsettled_chunks.count > 0;
  }
  // These precede open(), for a sink that is_recovered(). The first replaces offsets() by the result of `follow`.
  void follow_offsets(FunctionRef<std::string(const std::string&)> follow);
  // The next commit follows that of `target`, and does not replace its rows. With `offsets`, the target has all rows of the
  // outbox, which are dropped. Also for a sink without a base.
  void take_over(const SinkTarget& target, std::optional<std::string> offsets);
  // Whether a new sink would continue after the offsets of `target`.
  bool resumes(const SinkTarget& target) const {
    return rows_.can_resume && !target.replaces_rows && !target.progress.offsets.empty();
  }
  // Call it just before the first open(), which stores it.
  void set_missed_offsets(uint64_t count) { state_.missed_offsets = count; }
  std::optional<SinkCommit> ready() const;
  // Returns the next rows of the ready commit, or a batch without rows at its end. `position` is 0 at first.
  columnar::Batch read(uint64_t& position);
  // Call it before the target commits, because open() may be the first to learn of the commit.
  void set_suppressed_changes(uint64_t changes) { commit_suppressed_changes_ = changes; }
  // Of the sealed commit. After a change, the commit is not ready() until an epoch has made it durable.
  PositionRange split() const { return state_.split; }
  const std::vector<PositionRange>& rejected() const { return rejected_.ranges(); }
  void set_partial(const PartialCommit& partial, bool has_dead_letters);
  // Empty if no commit is sealed.
  const std::string& sealed_id() const { return sealed_id_; }
  // Whether the last attempt at the sealed commit ended with the rejection of a row, so that no request is in doubt.
  bool is_blocked() const { return state_.is_blocked != 0; }
  void set_blocked(bool is_blocked);
  // The evidence of the sealed commit. Call on_refused() first if both apply.
  void on_refused();
  void on_accepted();
  // Whether the pending rows are to blame if the target rejects them again.
  bool blames_pending_rows() const { return state_.acceptances.blames(state_.refusal_mark); }
  // Makes the pending rows due, unless they are being sent.
  void request_retry() { is_retry_due_ = state_.is_retry == 0; }
  // Whether the rows of later commits get SinkCommit::series. It is false at first.
  void set_numbers_rows(bool numbers_rows) { numbers_rows_ = numbers_rows; }
  void acknowledge();
  // Notified when a commit is ready.
  runtime::WaitQueue& wakeups() { return wakeups_; }

 private:
  // Stored as in memory. New members go at the end.
  struct State {
    uint64_t has_base = 0;
    uint64_t starts_over = 0;
    uint64_t replaces_rows = 0;
    uint64_t number = 0;  // of the last sealed commit
    uint64_t acknowledged_number = 0;
    // Chunks, in ascending order: the first that is stored, unacknowledged, not sealed, and unused.
    uint64_t first_chunk = 0;
    uint64_t unsent_chunk = 0;
    uint64_t open_chunk = 0;
    uint64_t next_chunk = 0;
    uint64_t closed_commits = 0;  // its parity selects the table that takes new changes
    uint64_t is_closed = 0;       // the rows of the next commit are fixed, but are not all in chunks yet
    uint64_t commit_rows = 0;     // in the closed or sealed commit
    int64_t commit_since = 0;
    uint64_t waiting_rows = 0;  // for later commits
    int64_t waiting_bytes = 0;
    int64_t waiting_since = 0;
    uint64_t retracted_rows = 0;
    uint64_t dead_letters = 0;
    uint64_t ended_states = 0;
    uint64_t missed_offsets = 0;
    uint64_t unread_offsets = 0;
    uint64_t suppressed_changes = 0;
    int64_t followed_recovery = 0;
    uint64_t keeps_other_rows = 0;
    PositionRange split;
    uint64_t numbered_rows = 0;
    uint64_t first_number = 0;  // of the sealed commit; 0 if its rows have none
    // Of the closed or sealed commit.
    uint64_t is_retry = 0;
    uint64_t retries_dead_letters = 0;
    uint64_t blames_rows = 0;
    uint64_t retry_chunks = 0;
    uint64_t has_dead_letters = 0;  // its rejected rows are; also while it is settled
    PositionRange unsettled_chunks;
    uint64_t settled_rows = 0;   // the position of the first of those
    uint64_t rejected_rows = 0;  // the sequence of RejectedRows
    uint64_t kept_dead_letters = 0;
    int64_t pending_since = 0;
    uint64_t has_pending_rows = 0;
    int64_t resent_us = 0;
    streams::Acceptances acceptances;
    streams::Acceptances::Mark refusal_mark = 0;  // of the newest pending rows
    uint64_t is_blocked = 0;
    BatchLimits requests;  // of the sealed commit
  };

  NetChanges& waiting_changes() { return state_.closed_commits % 2 == 0 ? even_ : odd_; }
  NetChanges& closed_changes() { return state_.closed_commits % 2 == 0 ? odd_ : even_; }
  const NetChanges& closed_changes() const { return state_.closed_commits % 2 == 0 ? odd_ : even_; }
  // The first commit of a sink that replaces the target's rows must be complete.
  bool waits_for_catch_up() const {
    return is_new() && state_.replaces_rows != 0 && (!has_caught_up_ || lacks_rows_ || is_held_);
  }
  // Whether a commit can be closed.
  bool is_idle() const;
  bool is_due(columnar::TimestampUs now) const;
  bool is_retry_due() const;
  bool has_rows_to_seal() const;
  PositionRange sealed_chunks() const;
  size_t add_chunk(const columnar::Batch& batch, uint64_t number);
  void close_commit();
  void close_retry(columnar::TimestampUs now);
  void move_rows_to_chunk();
  void settle_chunk();
  void seal_commit(uint64_t epoch);
  void store_metadata();

  const SinkRows rows_;
  CommitPolicy policy_;
  size_t step_bytes_ = SIZE_MAX;
  streams::Table chunks_{"chunks", streams::Table::Order::kHashed};
  NetChanges even_{"even changes", rows_};
  NetChanges odd_{"odd changes", rows_};
  RejectedRows pending_{"pending rows", rows_};
  RejectedRows dead_letters_{"dead letters", rows_};
  RejectedPositions rejected_;
  streams::Table metadata_{"commit", streams::Table::Order::kHashed};

  State state_;
  std::string previous_id_;
  std::string sealed_id_;  // empty if no commit is sealed
  std::string sealed_offsets_;
  std::string offsets_;
  std::string held_offsets_;
  std::string base_offsets_;
  std::string series_;
  bool has_new_metadata_ = false;

  int64_t required_recovery_ = 0;
  std::string nonce_;  // empty until open()
  std::optional<uint64_t> unsynced_epoch_;
  bool is_rebased_ = false;  // the sealed commit has a new `previous_id_`, split or rejection, which no epoch has yet
  size_t moved_bytes_ = 0;   // in this epoch
  uint64_t progress_ = 0;
  uint64_t furthest_chunk_ = 0;  // that the writer has read
  uint64_t written_rows_ = 0;
  uint64_t commit_suppressed_changes_ = 0;
  bool has_caught_up_ = false;
  bool lacks_rows_ = false;
  bool is_held_ = false;  // the current or last epoch
  bool is_flush_due_ = false;
  uint64_t flush_number_ = 0;
  bool is_retry_due_ = false;
  bool is_last_retry_due_ = false;  // for a flush
  int64_t resend_us_ = 0;
  bool numbers_rows_ = false;
  runtime::WaitQueue wakeups_;
};

}  // namespace weir::connect
