#include "weir/security/audit_trail.h"

#include <utility>

namespace weir::security {
namespace {

// Truncates at a character boundary, so that the result is valid UTF-8.
void shorten(std::string& text) {
  if (text.size() <= AuditTrail::kTextMax) return;
  size_t end = AuditTrail::kTextMax;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) --end;
  text.resize(end);
  text += "...";
}

}  // namespace

void AuditTrail::note(AuditEntry entry) {
  if (!is_on_) return;
  if (waiting_.size() >= kWaitingMax) {
    ++lost_;
    is_stuck_ = true;
    return;
  }
  for (std::string* const text : {&entry.who, &entry.from, &entry.did, &entry.to, &entry.how}) shorten(*text);
  waiting_.push_back(std::move(entry));
  ++noted_;
  available_.notify_all();
}

void AuditTrail::count(AuditEntry entry) {
  if (!is_on_) return;
  for (std::string* const text : {&entry.who, &entry.from, &entry.did, &entry.to, &entry.how}) shorten(*text);
  Kind kind{entry.who, entry.from, entry.did, entry.to, entry.outcome};
  if (const auto found = counted_.find(kind); found != counted_.end()) {
    found->second.times += entry.times;
    return;
  }
  // Failures may use only half of the slots, so that a flood of them cannot displace successful logins.
  if (counted_.size() >= (entry.outcome.empty() ? kCountedMax : kCountedMax / 2)) {
    lost_ += entry.times;
    return;
  }
  counted_.emplace(std::move(kind), std::move(entry));
  available_.notify_all();
}

std::vector<AuditEntry> AuditTrail::take(TimestampMs now, bool is_last) {
  std::vector<AuditEntry> taken = std::exchange(waiting_, {});
  taken_ = noted_;
  for (auto counted = counted_.begin(); counted != counted_.end();) {
    AuditEntry& entry = counted->second;
    if (!is_last && now >= entry.at && now - entry.at < kCountedForMs) {
      ++counted;
      continue;
    }
    taken.push_back(std::move(entry));
    counted = counted_.erase(counted);
  }
  return taken;
}

void AuditTrail::mark_stored() {
  stored_ = taken_;
  is_stuck_ = is_closed_;
  storing_.notify_all();
}

void AuditTrail::close() {
  is_closed_ = is_stuck_ = true;
  storing_.notify_all();
}

runtime::Task<Result<void>> AuditTrail::stored(runtime::Executor& executor, runtime::StopToken stop) {
  const uint64_t last = noted_;
  const Deadline deadline = Deadline::at(executor.now() + kStoredWithin);
  while (!is_stuck_ && stored_ < last) {
    const Result<void> woken = co_await storing_.wait(executor, deadline, stop);
    if (woken || stored_ >= last) continue;
    if (woken.error().code() == ErrorCode::kCancelled) co_return woken;
    is_stuck_ = true;
    storing_.notify_all();
  }
  if (!is_stuck_) co_return Result<void>();
  co_return fail(ErrorCode::kPolicyViolation,
                 "nothing was changed: the audit log cannot be written and weir.audit.required is set");
}

}  // namespace weir::security
