// The part of AlertDataflow that turns the state changes of keys into firings.
#include <algorithm>
#include <utility>

#include "weir/alert/alert_dataflow.h"
#include "weir/base/assert.h"

namespace weir::alert {

void AlertDataflow::apply_transitions(const streams::Frontier& at) {
  while (const std::optional<KeyTracker::Transition> transition = tracker_.take_transition()) {
    if (transition->action == KeyAction::kEndCooldown)
      inheritance_.end_cooldown(transition->key, transition->due);
    else
      apply_transition(*transition, at);
  }
}

void AlertDataflow::apply_transition(const KeyTracker::Transition& transition, const streams::Frontier& at) {
  FiringKey key{transition.appeared, transition.id};
  if (key.id == 0) key.id = firing_id(definition_.name, inheritance_.generation(), transition.key, key.appeared);
  std::optional<FiringRecord> record = firings_.find_open(key);
  if (!record || record->firing.state != Firing::State::kWaiting) {
    WEIR_ASSERT(transition.action == KeyAction::kWait && !transition.row.empty(), key.id);
    record = FiringRecord{.firing = {.id = key.id, .appeared = key.appeared},
                          .is_live = !has_event_time_ || live_tick_ >= key.appeared};
    if (definition_.skips_history && key.appeared <= inheritance_.replay_end()) record->is_live = true;
  }
  Firing& firing = record->firing;
  firing.due = transition.due;
  const std::string_view missed = transition.action == KeyAction::kFire ? missed_reason(*record, at.now) : std::string_view();
  if (!missed.empty()) tracker_.end_cooldown(transition.key, firing.due, firing.due);
  // A replay adds no history; the inherited history covers that period.
  const bool is_replayed_event = !missed.empty() && !tracker_.stores_rows() && tick_ <= inheritance_.replay_end();
  if (is_replayed_event || (transition.action == KeyAction::kCancel && tick_ <= quiet_until()))
    return firings_.erase_waiting(key);

  if (stage_ != Stage::kTimerUpdate) firing.updated_at = moment(at).now;
  if (transition.action == KeyAction::kCancel) {
    firing.state = Firing::State::kCancelled;
  } else {
    if (!transition.row.empty()) set_row(*record, transition.row, *definition_.plan->schema);
    if (record->schema == nullptr || !transition.row.empty())
      firing.evidence = evidence_.find(transition.key, transition.row.empty() ? record->row : transition.row, tick_);
    firing.topics = evidence_.topics();
    // Without a delay, a key that waits for the end of its cooldown is firing already.
    const bool is_immediate = definition_.delay_us == 0 && tracker_.stores_rows() && tick_ > quiet_until();
    if ((transition.action == KeyAction::kFire || is_immediate) && !notifier_.is_observed())
      periods_.on_firing(transition.key, *record);
  }
  if (!missed.empty()) {
    firing.state = Firing::State::kMissed;
    firing.last_error = missed;
  } else if (transition.action == KeyAction::kFire) {
    return notifier_.on_firing(*std::move(record), transition.key, moment(at));
  }
  if (transition.action == KeyAction::kWait) return firings_.put(*record);
  notifier_.finish(*record, moment(at));
}

// The reason not to send a firing that is due, or an empty string if it should be sent.
std::string_view AlertDataflow::missed_reason(const FiringRecord& record, TimestampUs now) const {
  const Firing& firing = record.firing;
  if (definition_.notifications.empty() || (notifier_.is_observed() && !misses_when_observed_)) return {};
  const bool is_replayed = !follows_wall_clock() && firing.due <= inheritance_.replay_end();
  if (!definition_.notifies_existing && (is_replayed || existing_.contains(firing.appeared, record.is_live)))
    return "the row existed before the alert, which has notify_existing = false";
  if (record.is_live) return {};
  if (inheritance_.generation() == 0 && firing.due < definition_.notify_from_us)
    return "was due before this alert replaced its previous definition";
  // On an idle source, event time may lag the wall clock. That lag does not make a row late if it was detected in time.
  const TimestampUs noticed = clock_.is_idle() && !notifier_.is_observed() ? std::max(firing.updated_at, until_) : now;
  if (std::min(noticed, now) - kLateMaxUs > firing.due) return "detected more than an hour after it was due";
  return {};
}

}  // namespace weir::alert
