// Holds silenced firings, and lets them fire again when their silence ends.
#include <algorithm>

#include "weir/alert/delivery/notifier.h"
#include "weir/base/assert.h"

namespace weir::alert {
namespace {

// Equal numerics may differ in their scale.
std::string_view without_scale(std::string_view text, const columnar::Type& type) {
  if (type.kind != columnar::TypeKind::kNumeric || !text.contains('.')) return text;
  text = text.substr(0, text.find_last_not_of('0') + 1);
  return text.ends_with('.') ? text.substr(0, text.size() - 1) : text;
}

}  // namespace

bool Notifier::row_matches(const std::vector<Silence::Match>& matches, const Row& row) {
  return std::ranges::all_of(matches, [&](const Silence::Match& match) {
    const columnar::Value* const value = find_value(row, match.column);
    if (value == nullptr || value->is_null()) return value != nullptr && match.values.empty();
    const std::string text = text_of(*value);
    return std::ranges::any_of(match.values, [&](const std::string& one) {
      return without_scale(one, value->type) == without_scale(text, value->type);
    });
  });
}

void Notifier::set_silences(const std::vector<Silence>& silences) {
  if (silences == silences_) return;
  silences_ = silences;
  next_review_at_ = streams::kNoTime;
}

void Notifier::review_silences(TimestampUs tick, TimestampUs now) {
  for (std::string& key : state_.names(Kind::kHeld)) timers_.insert({tick, Kind::kHeld, std::move(key)});
  next_review_at_ = INT64_MAX;
  for (const Silence& silence : silences_) {
    if (silence.until_us > now) next_review_at_ = std::min(next_review_at_, silence.until_us);
  }
}

bool Notifier::is_silenced(const FiringRecord& record, TimestampUs now) const {
  if (silences_.empty()) return false;
  const Row row = current_columns(record);
  return std::ranges::any_of(silences_, [&](const Silence& one) { return now < one.until_us && row_matches(one.matches, row); });
}

bool Notifier::hold_if_silenced(Member& member, const Moment& at) {
  FiringRecord& record = member.record;
  if (!is_silenced(record, at.now)) return false;
  record.firing.updated_at = at.now;
  record.firing.state = Firing::State::kSilenced;
  record.is_held = !tracker_.row_of(member.key, record.key()).empty();
  firings_.put(record);
  tracker_.end_cooldown(member.key, record.firing.due, at.tick);
  if (!record.is_held) return true;
  end_hold(member.key, 0);  // only the latest firing of a subject is notified
  track(Kind::kHeld, member.key, record.key());
  return true;
}

void Notifier::end_hold(const std::string& subject, TimestampUs resolved_at) {
  const std::optional<Entry> held = state_.take(Kind::kHeld, subject);
  if (!held) return;
  std::optional<FiringRecord> record = firings_.find_open(held->firing);
  WEIR_ASSERT(record, held->firing.id);
  record->is_held = false;
  record->firing.resolved_at = resolved_at;
  firings_.put(*record);
}

void Notifier::check_hold(const std::string& subject, const Moment& at) {
  const std::optional<Entry> held = state_.find(Kind::kHeld, subject);
  if (!held) return;
  std::string row = tracked_row(subject, *held);
  if (row.empty()) return end_hold(subject, definition_.policy.sends_resolved ? at.tick : 0);
  std::optional<FiringRecord> record = firings_.find_open(held->firing);
  WEIR_ASSERT(record, held->firing.id);
  set_row(*record, std::move(row), *definition_.plan->schema);
  if (is_silenced(*record, at.now)) return firings_.put(*record);
  const std::string& key = held->count == 0 ? subject : held->data;
  // In release 0.4.0, a silenced firing began a cooldown.
  if (held->count == 0) tracker_.end_cooldown(key, record->firing.due, at.tick);
  if (!tracker_.repeat(key, held->firing, at.tick)) return end_hold(subject, 0);
  state_.take(Kind::kHeld, subject);
  record->firing.state = Firing::State::kWaiting;
  record->is_held = false;
  record->is_live = true;
  firings_.put(*record);
}

}  // namespace weir::alert
