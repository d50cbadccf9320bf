#include "weir/alert/firing/timer_update.h"

#include <string>

#include "weir/alert/delivery/notifier_state.h"
#include "weir/alert/metadata_table.h"
#include "weir/base/assert.h"

namespace weir::alert {
namespace {

constexpr std::string_view kFormerCooldownKey = "former cooldown";

}  // namespace

streams::TableConversion TimerUpdate::metadata_conversion(const Definition& old) {
  return [cooldown_us = round_up_to_ticks(old.cooldown_us)](std::string_view key, std::string_view row, streams::Table& into) {
    // If the update for an earlier edit is still pending, its entry replaces this one.
    if (!into.find(kFormerCooldownKey)) put_metadata(into, kFormerCooldownKey, cooldown_us);
    into.put(key, row);
    return Result<void>();
  };
}

bool TimerUpdate::is_pending() const { return metadata_.find(kFormerCooldownKey).has_value(); }

int64_t TimerUpdate::stored_cooldown_us() const {
  return find_metadata(metadata_, kFormerCooldownKey).value_or(round_up_to_ticks(definition_.cooldown_us));
}

void TimerUpdate::step(TimestampUs tick, TimestampUs now) {
  WEIR_ASSERT(is_pending() && tick <= now, tick, now);
  const size_t number = next_step_++;
  if (number < streams::kRanges) return tracker_.update_timers(number, stored_cooldown_us(), tick, now);
  if (number < 2 * streams::kRanges && definition_.cooldown_us > stored_cooldown_us())
    return renew_cooldowns(number - streams::kRanges, tick);
  metadata_.erase(kFormerCooldownKey);
  next_step_ = 0;
}

// A key whose shorter cooldown has ended has no timer, so only the history has the time of its last firing.
void TimerUpdate::renew_cooldowns(size_t range, TimestampUs tick) {
  firings_.visit_range(range, [&](const FiringKey& firing, std::string_view bytes) {
    const FiringRecord record = parse_record(firing, bytes, false);
    if (!began_cooldown(record.firing) || record.firing.due > tick) return;
    const Row row = decode_named_row(record.row, record.schema ? *record.schema : *definition_.plan->schema);
    if (const std::optional<std::string> key = converted_key(row, definition_))
      tracker_.extend_cooldown(*key, record.firing.due, tick);
  });
}

}  // namespace weir::alert
