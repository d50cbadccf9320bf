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

void AuditTrail::append(AuditEntry entry) {
  if (!is_enabled_) return;
  if (queue_.size() >= kQueuedMax) {
    ++dropped_;
    is_unwritable_ = true;
    return;
  }
  for (std::string* const text : {&entry.principal, &entry.address, &entry.action, &entry.resource, &entry.details})
    shorten(*text);
  queue_.push_back(std::move(entry));
  ++appended_;
  available_.notify_all();
}

void AuditTrail::aggregate(AuditEntry entry) {
  if (!is_enabled_) return;
  for (std::string* const text : {&entry.principal, &entry.address, &entry.action, &entry.resource, &entry.details})
    shorten(*text);
  AggregateKey kind{entry.principal, entry.address, entry.action, entry.resource, entry.outcome};
  if (const auto found = aggregates_.find(kind); found != aggregates_.end()) {
    found->second.count += entry.count;
    return;
  }
  // Failures may use only half of the slots, so that a flood of them cannot displace successful logins.
  if (aggregates_.size() >= (entry.outcome.empty() ? kAggregatesMax : kAggregatesMax / 2)) {
    dropped_ += entry.count;
    return;
  }
  aggregates_.emplace(std::move(kind), std::move(entry));
  available_.notify_all();
}

std::vector<AuditEntry> AuditTrail::take(TimestampMs now, bool is_final) {
  std::vector<AuditEntry> taken = std::exchange(queue_, {});
  taken_ = appended_;
  for (auto counted = aggregates_.begin(); counted != aggregates_.end();) {
    AuditEntry& entry = counted->second;
    if (!is_final && now >= entry.at && now - entry.at < kAggregationWindowMs) {
      ++counted;
      continue;
    }
    taken.push_back(std::move(entry));
    counted = aggregates_.erase(counted);
  }
  return taken;
}

void AuditTrail::mark_flushed() {
  flushed_ = taken_;
  is_unwritable_ = is_closed_;
  flush_waiters_.notify_all();
}

void AuditTrail::close() {
  is_closed_ = is_unwritable_ = true;
  flush_waiters_.notify_all();
}

runtime::Task<Result<void>> AuditTrail::flush(runtime::Executor& executor, runtime::StopToken stop) {
  const uint64_t last = appended_;
  const Deadline deadline = Deadline::at(executor.now() + kFlushTimeout);
  while (!is_unwritable_ && flushed_ < last) {
    const Result<void> woken = co_await flush_waiters_.wait(executor, deadline, stop);
    if (woken || flushed_ >= last) continue;
    if (woken.error().code() == ErrorCode::kCancelled) co_return woken;
    is_unwritable_ = true;
    flush_waiters_.notify_all();
  }
  if (!is_unwritable_) co_return Result<void>();
  co_return fail(ErrorCode::kPolicyViolation,
                 "nothing was changed: the audit log cannot be written and weir.audit.required is set");
}

}  // namespace weir::security
