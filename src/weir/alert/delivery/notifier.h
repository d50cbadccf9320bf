// Decides which messages the firings of an alert cause: applies silences, then grouping, then the hourly limit, and notifies
// resolutions and reminders. Also withdraws and resends messages.
//
//   firing --silence matches--> silenced --silence ends, row exists--> (fires again)
//          --GROUP--> queued --wait ends--> (as below, together with its group)
//          --limit reached--> suppressed, and counted in the next summary
//          --otherwise--> pending or grouped --all rows of the key or group removed--> a resolution
//
// Owner: AlertDataflow. Performs no I/O.
//
// Invariants:
// - Only silences, withdrawals, RESEND and overdue reminders use the wall clock. Without them, the same firings give the same
//   messages with the same IDs.
// - All state is in the metadata table and the FiringStore. The timers are derived from it after a restart.
// - A queued firing, and a silenced one whose row exists, is never evicted from the FiringStore.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/alert/delivery/notifier_state.h"
#include "weir/alert/delivery/outbox.h"
#include "weir/alert/delivery/report.h"
#include "weir/alert/firing/firing_observer.h"
#include "weir/alert/firing/key_tracker.h"

namespace weir::alert {

class Notifier {
 public:
  static constexpr int64_t kGroupSizeMax = 10'000;
  static constexpr int64_t kSummaryRowsMax = 10;
  static constexpr int64_t kSummaryQuietUs = 60'000'000;  // a storm is over when nothing was suppressed for this long

  struct Moment {
    TimestampUs tick;  // event time
    TimestampUs now;   // wall clock time
    uint64_t epoch;
  };

  // All arguments must outlive this object.
  Notifier(const Definition& definition, KeyTracker& tracker, FiringStore& firings, Outbox& outbox, streams::Table& metadata);

  // Call it after the predecessor's firings have been copied.
  void inherit(const Notifier& predecessor);
  void on_restored();

  // From now on, an entry that reaches its outcome goes to `observer` instead of the history or the outbox.
  void observe(FiringObserver& observer) { observer_ = &observer; }
  // Exempts the firings that on_resolve may withdraw.
  void keep_withdrawable() { keeps_pending_ = definition_.policy.withdraws_on_resolve; }
  bool is_observed() const { return observer_ != nullptr; }
  // Stores an entry that has reached its outcome, and passes its messages to the outbox.
  void finish(const FiringRecord& record, const Moment& at);

  // Stores a firing of `key` that is due and was not missed.
  void on_firing(FiringRecord record, const std::string& key, const Moment& at);
  void on_changed(const KeyTracker::ChangedKey& changed, const Moment& at);

  // The time of the earliest timer. It may be in the past.
  std::optional<TimestampUs> next_timer() const;
  // Expires some of the timers up to `at.tick`.
  void expire_timers(const Moment& at);

  void set_silences(const std::vector<Silence>& silences);
  // The matching messages are not sent from now on. Their firings change in the next tick.
  void set_withdrawals(const std::vector<Withdrawal>& withdrawals);
  // The kept messages that had failed by `resent_us` become pending in the next tick.
  void set_resent(TimestampUs resent_us);
  // Whether a silence has changed or ended since review_silences().
  bool needs_review(TimestampUs now) const { return now >= next_review_at_; }
  // Schedules a check of the silenced firings at `tick`.
  void review_silences(TimestampUs tick, TimestampUs now);

 private:
  using Kind = NotifierState::Kind;
  using Entry = NotifierState::Entry;
  struct Member {
    std::string key;
    FiringRecord record;
  };
  struct Timer {
    TimestampUs time;
    Kind kind;  // kHeld for check(), kWatched for watch_pending(), or that of the entry
    std::string name;
    friend auto operator<=>(const Timer&, const Timer&) = default;
  };

  // The work that is left of a RESEND.
  struct Resend {
    std::vector<FiringKey> firings;  // the next one is at the end
    // By sequence_name(): the last message after which its receiver agrees with the alert on whether the incident is open.
    std::map<std::string, int64_t> last_sequences;
  };

  // The row of `record` with the columns of the current definition. Those that it lacks are NULL.
  Row current_columns(const FiringRecord& record) const;
  bool hold_if_silenced(Member& member, const Moment& at);
  static bool row_matches(const std::vector<Silence::Match>& matches, const Row& row);
  bool is_silenced(const FiringRecord& record, TimestampUs now) const;
  // Stores an entry of kHeld or kWatched.
  void track(Kind kind, const std::string& key, const FiringKey& firing);
  // The current row of such an entry; empty if it has disappeared.
  std::string tracked_row(const std::string& subject, const Entry& entry) const;
  // Withdraws and resolves the firings of a subject without a row, and otherwise repeats one that is no longer silenced.
  void check(const std::string& subject, const Moment& at);
  void check_hold(const std::string& subject, const Moment& at);
  void end_hold(const std::string& subject, TimestampUs resolved_at);
  std::vector<FiringKey> unsent_firings() const;
  void schedule_withdrawals();
  // For the firings from before the alert had the option on_resolve.
  void watch_pending(const Moment& at);
  void withdraw(const FiringKey& firing, const Moment& at);
  void schedule_resend();
  Resend plan_resend() const;
  void continue_resend(const Moment& at);
  void resend(const FiringKey& firing, const Moment& at);
  bool is_resent(const Delivery& delivery) const { return delivery.is_kept() && delivery.completed_at <= resent_us_; }
  bool has_incidents() const { return definition_.policy.sends_resolved || definition_.policy.reminder_us > 0; }
  TimestampUs reminder_time(const Entry& incident) const;
  void remind(const std::string& dedup_key, const Moment& at);
  void enqueue(Member member, const Moment& at);
  void flush_group(const std::string& group, const Moment& at);
  void notify(std::vector<Member>& members, const std::string& dedup_key, const Moment& at);
  void open_incident(const std::vector<Member>& members, const std::string& dedup_key);
  void resolve(const std::string& key, const Moment& at);
  void send_resolution(const Entry& incident, const std::string& dedup_key, const Moment& at);
  // Counts a message, unless the hourly limit has been reached.
  bool try_count_message(TimestampUs tick);
  void suppress(FiringRecord& record, const Moment& at);
  void send_summary(const Moment& at);
  // Creates the messages of `record`, stores it and passes it to the outbox. `unreached` is the firing of a resolution, or null.
  // Where its message was not delivered, neither is the new one.
  void send(FiringRecord& record, const Report& report, const Moment& at, const FiringRecord* unreached = nullptr);

  const Definition& definition_;
  KeyTracker& tracker_;
  FiringStore& firings_;
  Outbox& outbox_;
  streams::Table& metadata_;
  FiringObserver* observer_ = nullptr;
  bool keeps_pending_ = false;
  NotifierState state_;
  std::set<Timer> timers_;
  std::vector<Silence> silences_;
  std::vector<Withdrawal> withdrawals_ = definition_.withdrawals;
  TimestampUs resent_us_ = definition_.resent_us;
  std::optional<Resend> resend_;
  TimestampUs next_review_at_ = INT64_MAX;  // wall clock time
  bool tracks_keys_ = false;                // false while no key has been held or open, which saves the lookups
};

}  // namespace weir::alert
