// The unsent messages of one alert, and the outcomes of their delivery attempts.
//
// Owner: AlertDataflow.
//
// Shard: runs on the job's shard.
//
// Invariants:
// - A message is released only after the epoch that created or resent it is durable, and only once until it is complete or the
//   job restarts.
// - Until a message is sent or withdrawn, its firing stays in the store's tables, which the epoch log persists.
// - Messages with the same deduplication key and receiver are released one at a time, so a resolution never overtakes its firing.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/delivery/catch_up_hold.h"
#include "weir/alert/delivery/sender.h"
#include "weir/alert/firing/firing_store.h"
#include "weir/runtime/wait_queue.h"

namespace weir::alert {

// Marks message `number` as sent, or as failed with the reason `failure`. `now` is the wall clock time.
void complete_message(FiringRecord& record, size_t number, const std::optional<std::string>& failure, TimestampUs now);

// Like complete_message(), for a failed message that RESEND can send.
void keep_failed_message(FiringRecord& record, size_t number, const std::string& failure, TimestampUs now);
// The name that the messages with the same deduplication key and receiver share.
std::string sequence_name(const FiringRecord& record, size_t number);

// Whether the firing was withdrawn before any of its messages was complete.
bool is_wholly_withdrawn(const FiringRecord& record);

class Outbox {
 public:
  // Both arguments must outlive this object.
  Outbox(const Definition& definition, FiringStore& firings) : definition_(definition), firings_(firings) {}

  // Records that `epoch` created the pending messages of `record`.
  void add(const FiringRecord& record, uint64_t epoch);
  // Makes the kept messages `wanted` pending again as of `since`, withdraws those in `obsolete`, and stores `record`.
  void resend(FiringRecord& record, std::vector<size_t> wanted, const std::vector<size_t>& obsolete, TimestampUs since,
              uint64_t epoch);
  bool has_uncommitted() const { return !uncommitted_.empty(); }
  void on_durable(uint64_t epoch);
  void on_restored();
  void on_progress(const CatchUpHold::Progress& at);
  // Whether next() returns nothing until the alert has caught up.
  bool is_held() const { return definition_.policy.withdraws_on_resolve && hold_.is_active(); }

  struct MessageRef {
    FiringKey firing;
    size_t message = 0;
  };
  // The next message to send, oldest first.
  std::optional<MessageRef> next();
  // Notified when next() may return a message.
  runtime::WaitQueue& ready_signal() { return ready_signal_; }
  // Returns the message to send. Uses the headers that the current definition has for the URL, so that a corrected API key
  // applies immediately. So does a corrected URL. Otherwise it uses the stored URL and headers.
  Message message(const MessageRef& ref) const;
  // Like the overload above, for message `number` of `record`.
  Message message(const FiringRecord& record, size_t number) const;

  // False if the message has been withdrawn since next() returned it. No attempt may then begin.
  bool is_wanted(const MessageRef& ref) const;
  void stop_sending(const FiringKey& key) { stopped_.insert(key.id); }
  // Withdraws the pending and kept messages of `record`, which the caller stores. Returns false while one of them is being sent.
  bool withdraw(FiringRecord& record, TimestampUs now);

  // Sets or clears the mark that must be durable before an attempt begins. record_attempt() clears it too.
  void set_sending(const MessageRef& ref, bool is_sending);
  // Call it for each message that next() returns. If a previous run of the job has left it marked, counts that attempt as one
  // with an unknown outcome. Returns true if the message must be sent.
  bool resolve_doubt(const MessageRef& ref, TimestampUs now);

  // Returns true if the message is complete, and false if it must be retried. `now` is the wall clock time.
  bool record_attempt(const MessageRef& ref, const SendOutcome& outcome, TimestampUs now);
  // Fails a message that has been pending for longer than the retry time of `outcome`, which another message to its server had.
  // Returns false if the message must still be sent.
  bool fail_if_expired(const MessageRef& ref, const SendOutcome& outcome, TimestampUs now);
  // The wall clock time since which a pending message has been failing, or 0.
  TimestampUs failing_since() const { return failing_times_.empty() ? 0 : *failing_times_.begin(); }
  // Whether the outbox has changed since it was last stored.
  bool has_changed() const { return has_changed_; }
  void mark_stored() { has_changed_ = false; }

 private:
  struct Uncommitted {
    uint64_t epoch;
    FiringKey key;
    std::vector<size_t> messages;
  };
  std::vector<Message>::iterator successor_of(const FiringRecord& record, size_t number, std::vector<Message>& current) const;
  void release(const FiringRecord& record, const std::vector<size_t>& messages);
  void note_failure(const FiringRecord& record, size_t number, TimestampUs at);
  void forget_failure(const FiringRecord& record, size_t number);
  // Stores `record` after an attempt of its message `number`.
  void store(const FiringRecord& record, size_t number);
  void leave_sequence(const FiringRecord& record, size_t number);
  FiringRecord open_record(const MessageRef& ref) const;

  const Definition& definition_;
  FiringStore& firings_;
  std::deque<Uncommitted> uncommitted_;  // firings from epochs that are not durable yet
  std::deque<MessageRef> ready_;
  std::map<std::string, std::vector<MessageRef>> sequences_;  // only the first message of each has been released
  runtime::WaitQueue ready_signal_;
  bool has_changed_ = false;
  std::set<uint64_t> stopped_;                                         // the firings that are about to be withdrawn
  std::map<std::pair<uint64_t, size_t>, TimestampUs> first_failures_;  // of pending messages, by firing ID and number
  std::multiset<TimestampUs> failing_times_;                           // the values of `first_failures_`
  CatchUpHold hold_;
};

}  // namespace weir::alert
