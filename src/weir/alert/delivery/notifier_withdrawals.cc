// Withdraws pending, queued and failed firings, on request or because their row has disappeared.
#include <algorithm>

#include <fmt/core.h>

#include "weir/alert/delivery/notifier.h"
#include "weir/alert/tick.h"

namespace weir::alert {

void Notifier::set_withdrawals(const std::vector<Withdrawal>& withdrawals) {
  if (withdrawals == withdrawals_) return;
  withdrawals_ = withdrawals;
  schedule_withdrawals();
}

std::vector<FiringKey> Notifier::unsent_firings() const {
  std::vector<FiringKey> firings = firings_.pending_keys();
  for (const std::string& name : state_.names(Kind::kMember)) firings.push_back(state_.find(Kind::kMember, name)->firing);
  return firings;
}

void Notifier::schedule_withdrawals() {
  const auto schedule = [this](const FiringKey& firing) {
    outbox_.stop_sending(firing);
    timers_.insert({streams::kNoTime, Kind::kWithdrawn, bytes_of(firing)});
  };
  for (const std::string& name : state_.names(Kind::kWithdrawn)) schedule(parse_firing_key(name));
  if (withdrawals_.empty()) return;
  // All rows of a group's message agree in these columns.
  const auto is_of_group = [this](const Silence::Match& match) {
    return std::ranges::count(definition_.policy.group_by, definition_.plan->schema->find(match.column).value_or(SIZE_MAX)) > 0;
  };
  std::vector<FiringKey> firings = unsent_firings();
  std::ranges::copy(firings_.failed_keys(), std::back_inserter(firings));
  for (const FiringKey& firing : firings) {
    const std::optional<FiringRecord> record = firings_.find_unsent(firing, false);
    if (!record) continue;
    const Row row = current_columns(*record);
    const std::string id = fmt::format("{:016x}", firing.id);
    const auto applies = [&](const Withdrawal& one) {
      return record->firing.updated_at <= one.at_us && (one.firing.empty() || one.firing == id) &&
             row_matches(one.matches, row) && (record->firing.count == 1 || std::ranges::all_of(one.matches, is_of_group));
    };
    if (std::ranges::any_of(withdrawals_, applies)) schedule(firing);
  }
}

void Notifier::watch_pending(const Moment& at) {
  if (!tracker_.stores_rows()) return;
  for (const FiringKey& firing : unsent_firings()) {
    const std::optional<FiringRecord> record = firings_.find_open(firing, false);
    if (!record || record->firing.kind != Firing::Kind::kFiring) continue;
    const std::optional<std::string> key = converted_key(current_columns(*record), definition_);
    if (!key || state_.find(Kind::kWatched, *key)) continue;
    // Without a row of its own, the firing may be from a definition that did not tell the rows of a key apart.
    if (tracker_.row_of(*key, firing).empty())
      state_.put(Kind::kWatched, *key, {.firing = firing});
    else
      track(Kind::kWatched, *key, firing);
    tracks_keys_ = true;
    check(*key, at);
  }
}

void Notifier::withdraw(const FiringKey& firing, const Moment& at) {
  const std::string name = bytes_of(firing);
  state_.take(Kind::kWithdrawn, name);
  std::optional<FiringRecord> record = firings_.find_unsent(firing);
  if (!record || (!record->is_open() && !record->has_kept_message() && record->firing.state != Firing::State::kQueued)) return;
  if (!outbox_.withdraw(*record, at.now)) {
    state_.put(Kind::kWithdrawn, name, {});
    timers_.insert({at.tick + kTickUs, Kind::kWithdrawn, name});
    return;
  }
  finish(*record, at);
  const std::optional<std::string> key = converted_key(current_columns(*record), definition_);
  if (key && record->firing.kind == Firing::Kind::kFiring && is_wholly_withdrawn(*record))
    tracker_.end_cooldown(*key, record->firing.due, at.tick);
}

}  // namespace weir::alert
