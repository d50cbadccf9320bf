#include "weir/engine/ddl/alert_silences.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"

namespace weir::engine {
namespace {

constexpr size_t kSilencesMax = 100;  // per alert
constexpr int64_t kSilenceLengthMaxUs = int64_t{3653} * 86'400'000'000;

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
Result<void> apply_withdrawal(const sql::SetSilence& change, int64_t now_us, ObjectEntry& entry) {
  constexpr size_t kWithdrawalsMax = 200;
  constexpr int64_t kWithdrawalAgeMinUs = 60'000'000;
  std::vector<alert::Withdrawal>& withdrawals = entry.withdrawals;
  if (withdrawals.size() >= kWithdrawalsMax) {
    if (withdrawals.front().at_us + kWithdrawalAgeMinUs > now_us || entry.pause)
      return fail(SqlState::kProgramLimitExceeded,
                  fmt::format("an alert can have at most {} withdrawals in a minute, and no further one while it is paused; list "
                              "several values with IN",
                              kWithdrawalsMax));
    withdrawals.erase(withdrawals.begin());
  }
  withdrawals.push_back({{}, change.firing, now_us});
  for (const auto& [column, values] : change.matches) withdrawals.back().matches.push_back({column, values});
  return {};
}

}  // namespace

Result<void> apply_silences(const std::vector<sql::Prepared>& prepared, const std::string& user, int64_t now_us,
                            ObjectsFile& file) {
  for (const sql::Prepared& one : prepared) {
    const auto* const change = one.is_skipped ? nullptr : std::get_if<sql::SetSilence>(&one.what);
    const auto entry = change == nullptr ? file.objects.end() : std::ranges::find(file.objects, change->name, &ObjectEntry::name);
    if (entry == file.objects.end()) continue;
    WEIR_CHECK(change->withdraws ? apply_withdrawal(*change, now_us, *entry)
                                 : apply_silence(*change, {{}, now_us, 0, user, change->comment}, entry->silences));
  }
  return {};
}

}  // namespace weir::engine
