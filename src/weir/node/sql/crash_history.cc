#include "weir/node/sql/crash_history.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::node {

template <typename Key>
CrashHistory::Suspect& CrashHistory::suspect_of(std::map<Key, Suspect>& suspects, const Key& key) {
  if (suspects.size() >= kSuspectsMax && !suspects.contains(key))
    suspects.erase(std::ranges::min_element(suspects, {}, [](const auto& one) { return one.second.last_crash; }));
  return suspects[key];
}

bool CrashHistory::record(const runtime::ChildExit& exit, MonoTime now) {
  const runtime::CrashReport& crash = exit.crash;
  if (crash.kind == Activity::Kind::kNone) return false;
  Suspect& suspect =
      crash.kind == Activity::Kind::kObject ? suspect_of(objects_, crash.name) : suspect_of(statements_, crash.name_hash);
  suspect.last_crash = now;
  suspect.last_cause = exit.description;
  return ++suspect.crashes >= kCrashesMax;
}

std::map<std::string, std::string> CrashHistory::objects_to_pause() const {
  std::map<std::string, std::string> reasons;
  for (const auto& [name, suspect] : objects_) {
    if (suspect.crashes < kCrashesMax) continue;
    reasons[name] = fmt::format("it was executing in {} crashes of the SQL process (in the last one, the process {})",
                                suspect.crashes, suspect.last_cause);
  }
  return reasons;
}

void CrashHistory::reset_paused() {
  std::erase_if(objects_, [](const auto& one) { return one.second.crashes >= kCrashesMax; });
}

std::vector<RejectedStatement> CrashHistory::rejected_statements(MonoTime now) const {
  std::vector<RejectedStatement> rejected;
  for (const auto& [hash, suspect] : statements_) {
    const Duration remaining = suspect.last_crash + kRejectionTime - now;
    if (suspect.crashes >= kCrashesMax && remaining > 0s) rejected.push_back({hash, remaining});
  }
  return rejected;
}

}  // namespace weir::node
