// Stores the epoch log of a job in a topic (chain/topic_log.h), and tracks who owns it. It reads the log until take_over(), and
// appends to it afterwards.
//
// Owner: the job. Call release() before destruction.
//
// Format: docs/formats/epoch-log.md.
//
// Invariants:
// - An epoch is durable once its frame counts under the chain's rules.
// - One record is being appended at a time, by a task of the store, while the job may compute and prepare the next one.
// - The first failed append ends the ownership. Transient errors are retried until the job is stopped.
//
// Errors: those of chain::TopicLog.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/base/callback.h"
#include "weir/chain/topic_log.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/job/replica_status.h"
#include "weir/streams/state/epoch_store.h"
#include "weir/streams/state/recover.h"

namespace weir::streams {

class TopicEpochStore final : public EpochStore {
 public:
  // How long appends may continue after the job was asked to stop.
  static constexpr Duration kAppendWaitAtStop = 4s;
  // A job that has run for this long did not fail because of its takeover.
  static constexpr Duration kStableAfter = 10s;

  // `on_change` is called when durable_epoch() or failure() has changed.
  TopicEpochStore(client::Cluster& cluster, chain::LogTopic topic, Callback<> on_change);

  struct Bookmark {
    std::shared_ptr<const chain::Bookmark> position;
    bool is_released = true;
    int failed_takeovers = 0;
  };
  // Nullopt unless release() has ended, and it is known which of this object's frames count.
  std::optional<Bookmark> bookmark() const;
  // Continues to read there. It must be the first call.
  void seek(const Bookmark& bookmark);

  runtime::Task<Result<Offset>> end_offset(client::Patience patience);
  // Returns the next frame. With `end`, returns nullopt at that offset. A log that is not initialized has no frames, and reading
  // fails with kOffsetOutOfRange once it is.
  runtime::Task<Result<std::optional<chain::Frame>>> read(std::optional<Offset> end, client::Patience patience);
  bool is_released() const { return is_released_; }
  // Records that the log has no complete state, and returns that error.
  Error mark_lost();
  // Fences the previous owner. Returns false if there are more frames to read first.
  runtime::Task<Result<bool>> take_over(std::string member, client::Patience patience);

  // Call it after take_over(), before the first prepare().
  void resume(LogCatalog catalog, std::vector<Table*> tables, const Recovered& recovered);
  // Enclose the job's main loop. end_run() waits for the last record.
  void begin_run(runtime::StopToken stop);
  runtime::Task<void> end_run();
  // Waits for the previous record, and starts to append the prepared one.
  runtime::Task<Result<void>> write() override;
  runtime::Task<Result<void>> sync(Deadline deadline = {}, runtime::StopToken stop = {}) override;
  size_t buffered_bytes() const override;
  bool is_appending() const { return appended_.has_value(); }
  // Resolves once an append that began at most `lease` ago has counted. Errors: kProducerFenced, kCancelled.
  runtime::Task<Result<void>> confirm_ownership(Duration lease, runtime::StopToken stop);
  // Ends the ownership, if any, and closes the log.
  runtime::Task<void> release(client::Patience patience);

  // The error that ended the ownership.
  const std::optional<Error>& failure() const { return failure_; }
  // Why an append is taking long.
  std::optional<Error> stall() const;
  ReplicaStatus status() const;

 private:
  Result<void> track_ownership(const chain::Frame& frame);
  Bytes ownership_frame(int failed_takeovers) const;
  Error note(const Error& error);
  void start_appending();
  static runtime::Task<void> append_loop(TopicEpochStore* self);
  static runtime::Task<void> watch_run(TopicEpochStore* self, runtime::StopToken stop);
  // Appends what is pending, or an empty link.
  runtime::Task<Result<void>> append_pending();
  void end_ownership(const Error& error);
  bool is_confirmed(Duration lease) const;

  runtime::Executor& executor_;
  const std::string topic_name_;
  chain::TopicLog log_;
  Callback<> on_change_;

  bool is_initializing_ = false;  // the frames that are being read belong to an attempt to initialize the log
  bool is_released_ = true;
  int failed_takeovers_ = 0;
  bool is_lost_ = false;
  bool is_closed_ = false;

  std::string member_;
  bool is_owner_ = false;  // since take_over(), until release(); see also failure_
  std::optional<Error> failure_;
  std::optional<EncodedEpoch> appended_;   // written, and not durable yet
  bool has_new_ownership_frame_ = false;   // failed_takeovers_ differs from the log
  std::optional<Duration> awaited_lease_;  // confirm_ownership() is waiting
  std::optional<MonoTime> append_began_at_;
  MonoTime trimmed_at_;
  bool has_append_loop_ = false;
  bool is_running_ = false;
  runtime::StopSource cancel_;
  runtime::WaitQueue changes_;  // an append or the ownership has ended
  runtime::WaitQueue run_end_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::streams
