#include "weir/base/text.h"
#include "weir/engine/ddl/change_steps.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"

namespace weir::engine {
namespace {

constexpr size_t kSilencesMax = 100;  // per alert
constexpr int64_t kSilenceLengthMaxUs = int64_t{3653} * 86'400'000'000;
constexpr size_t kWithdrawalsMax = 200;
constexpr int64_t kWithdrawalAgeMinUs = 60'000'000;

Result<void> apply_silence(const sql::SetSilence& change, alert::Silence silence, std::vector<alert::Silence>& silences) {
  const int64_t now_us = silence.since_us;
  for (const auto& [column, values] : change.matches) silence.matches.push_back({column, values});
  std::erase_if(silences, [&](const alert::Silence& old) { return old.until_us <= now_us; });
  const size_t ended =
      std::erase_if(silences, [&](const alert::Silence& old) { return change.ends_all || old.matches == silence.matches; });
  if (!change.duration_us && !change.until_us) {
    if (ended > 0 || silences.empty()) return {};
    return fail(
        SqlState::kUndefinedObject,
        fmt::format("alert \"{}\" has no silence with this condition; omit WHERE to end all of its silences", change.name));
  }
  if (change.until_us && *change.until_us <= now_us)
    return fail(SqlState::kInvalidParameterValue, "the end of a silence must be in the future");
  const int64_t length_us = change.until_us ? *change.until_us - now_us : *change.duration_us;
  if (length_us > kSilenceLengthMaxUs) return fail(SqlState::kInvalidParameterValue, "a silence can last at most 10 years");
  if (silences.size() >= kSilencesMax)
    return fail(SqlState::kProgramLimitExceeded,
                fmt::format("an alert can have at most {} silences; list several values with IN", kSilencesMax));
  silence.until_us = now_us + length_us;
  silences.push_back(std::move(silence));
  return {};
}

// A job applies a withdrawal when it next runs, so a recent one, and any of a paused alert, must stay.
void keep_withdrawals(size_t count, int64_t now_us, ObjectEntry& entry) {
  std::vector<alert::Withdrawal>& withdrawals = entry.withdrawals;
  while (!entry.pause && withdrawals.size() > count && withdrawals.front().at_us + kWithdrawalAgeMinUs <= now_us)
    withdrawals.erase(withdrawals.begin());
}

Result<void> apply_withdrawal(const sql::SetSilence& change, int64_t now_us, ObjectEntry& entry) {
  keep_withdrawals(kWithdrawalsMax - 1, now_us, entry);
  std::vector<alert::Withdrawal>& withdrawals = entry.withdrawals;
  if (withdrawals.size() >= kWithdrawalsMax)
    return fail(
        SqlState::kProgramLimitExceeded,
        fmt::format("an alert can have at most {} withdrawals in a minute, and {} in a pause; list several values with IN",
                    kWithdrawalsMax, kWithdrawalsMax / 2));
  withdrawals.push_back({{}, change.firing, now_us});
  for (const auto& [column, values] : change.matches) withdrawals.back().matches.push_back({column, values});
  return {};
}

}  // namespace

Result<void> apply_silences(const std::vector<sql::Prepared>& prepared, const std::string& user, int64_t now_us,
                            ObjectsFile& file) {
  for (const sql::Prepared& one : prepared) {
    if (const auto* const pause = std::get_if<sql::SetPaused>(&one.what); pause != nullptr && pause->is_paused) {
      const auto paused = std::ranges::find(file.objects, pause->name, &ObjectEntry::name);
      if (paused != file.objects.end()) keep_withdrawals(kWithdrawalsMax / 2, now_us, *paused);
    }
    const auto* const change = one.is_skipped ? nullptr : std::get_if<sql::SetSilence>(&one.what);
    const auto entry = change == nullptr ? file.objects.end() : std::ranges::find(file.objects, change->name, &ObjectEntry::name);
    if (entry == file.objects.end()) continue;
    WEIR_CHECK(change->withdraws ? apply_withdrawal(*change, now_us, *entry)
                                 : apply_silence(*change, {{}, now_us, 0, user, change->comment}, entry->silences));
  }
  return {};
}

Result<void> check_withdrawn_firings(const std::vector<sql::Prepared>& prepared, const FiringSource& firings) {
  using enum alert::Firing::State;
  for (const sql::Prepared& one : prepared) {
    const auto* const change = one.is_skipped ? nullptr : std::get_if<sql::SetSilence>(&one.what);
    if (change == nullptr || change->firing.empty() || firings.is_loading(change->name)) continue;
    const alert::FiringStore* const store = firings.store_of(change->name);
    if (store == nullptr) continue;
    const uint64_t id = parse_integer<uint64_t>(change->firing, {.base = 16}).value_or(0);
    const std::optional<alert::Firing> firing = store->find(id);
    if (!firing)
      return fail(SqlState::kUndefinedObject, fmt::format("alert \"{}\" has no firing {}", change->name, change->firing));
    if (firing->state != kPending && firing->state != kQueued && firing->state != kFailed && firing->state != kWithdrawn)
      return fail(SqlState::kObjectNotInPrerequisiteState,
                  fmt::format("cannot withdraw firing {}: its state is {}, not pending, queued or failed", change->firing,
                              name_of(firing->state)));
  }
  return {};
}

}  // namespace weir::engine
