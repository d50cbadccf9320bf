// Makes failed messages pending again, for ALTER ALERT ... RESEND. A message fails after the statements that have resent it, so
// applying a statement twice changes nothing, and no state is stored.
#include <algorithm>
#include <tuple>
#include <utility>

#include "weir/alert/delivery/notifier.h"

namespace weir::alert {
namespace {

constexpr size_t kResentFiringsMax = 512;  // per step
constexpr uint64_t kResentBytesMax = 1 << 20;

bool is_part_of_incident(const FiringRecord& record) {
  return !record.dedup_key.empty() && record.firing.kind != Firing::Kind::kSummary;
}

}  // namespace

void Notifier::set_resent(TimestampUs resent_us) {
  if (std::exchange(resent_us_, resent_us) != resent_us) schedule_resend();
}

void Notifier::schedule_resend() {
  resend_.reset();
  if (resent_us_ != 0 && !firings_.is_empty()) timers_.insert({streams::kNoTime, Kind::kResend, {}});
}

Notifier::Resend Notifier::plan_resend() const {
  std::vector<FiringKey> keys = firings_.pending_keys();
  std::ranges::copy(firings_.failed_keys(), std::back_inserter(keys));
  Resend plan;
  std::vector<std::tuple<int64_t, TimestampUs, uint64_t>> order;
  for (const FiringKey& key : keys) {
    const FiringRecord record = *firings_.find_unsent(key, false);
    if (std::ranges::none_of(record.deliveries, [this](const Delivery& one) { return is_resent(one); })) continue;
    order.emplace_back(record.sequence, key.appeared, key.id);
    if (!is_part_of_incident(record)) continue;
    const bool is_open = state_.find(Kind::kIncident, record.dedup_key).has_value();
    if (is_open == (record.firing.kind == Firing::Kind::kResolution)) continue;
    for (size_t i = 0; i < record.deliveries.size(); ++i) {
      if (!is_resent(record.deliveries[i])) continue;
      int64_t& last = plan.last_sequences[sequence_name(record, i)];
      last = std::max(last, record.sequence);
    }
  }
  std::ranges::sort(order, std::greater());
  for (const auto& [sequence, appeared, id] : order) plan.firings.push_back({appeared, id});
  return plan;
}

void Notifier::continue_resend(const Moment& at) {
  if (!resend_) resend_ = plan_resend();
  std::vector<FiringKey>& firings = resend_->firings;
  const uint64_t bytes_max = firings_.written_bytes() + kResentBytesMax;
  for (size_t i = 0; i < kResentFiringsMax && !firings.empty() && firings_.written_bytes() < bytes_max; ++i) {
    resend(firings.back(), at);
    firings.pop_back();
  }
  if (firings.empty())
    resend_.reset();
  else
    timers_.insert({streams::kNoTime, Kind::kResend, {}});
}

void Notifier::resend(const FiringKey& firing, const Moment& at) {
  std::optional<FiringRecord> record = firings_.find_unsent(firing);
  if (!record || !record->has_kept_message() || state_.find(Kind::kWithdrawn, bytes_of(firing))) return;
  // The row may have disappeared while its message was not pending.
  if (definition_.policy.withdraws_on_resolve && tracker_.stores_rows() && record->firing.kind == Firing::Kind::kFiring &&
      record->firing.count == 1) {
    const std::optional<std::string> key = converted_key(current_columns(*record), definition_);
    if (key && tracker_.row_of(*key, firing).empty()) return withdraw(firing, at);
  }
  std::vector<size_t> wanted;
  std::vector<size_t> obsolete;  // they would reopen a resolved incident, or resolve an open one
  for (size_t i = 0; i < record->deliveries.size(); ++i) {
    if (!is_resent(record->deliveries[i])) continue;
    const bool is_obsolete =
        is_part_of_incident(*record) && record->sequence > resend_->last_sequences[sequence_name(*record, i)];
    (is_obsolete ? obsolete : wanted).push_back(i);
  }
  outbox_.resend(*record, std::move(wanted), obsolete, resent_us_, at.epoch);
}

}  // namespace weir::alert
