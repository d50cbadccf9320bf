#include "weir/streams/memory_budget.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

// Limits on the query memory that does not count: an absolute size, and a share of the budget.
constexpr uint64_t kQueryReserveBytes = 8 << 20;
constexpr uint64_t kQueryReserveShare = 8;
// The share of its size that a growing object leaves free.
constexpr uint64_t kGrowthHeadroomShare = 8;
// Results up to this size are always lent.
constexpr uint64_t kSmallLoanBytes = 64 << 10;

constinit thread_local const MemoryBudget* budget_of_thread = nullptr;

}  // namespace

std::string memory_text(uint64_t bytes) {
  constexpr uint64_t kMegabytesFrom = 10 << 20;
  return bytes < kMegabytesFrom ? fmt::format("{} kB", bytes >> 10) : fmt::format("{} MB", bytes >> 20);
}

std::string MemoryOverrun::describe() const {
  if (!is_budget_limit) {
    if (memory_text(bytes) == memory_text(limit))
      return fmt::format("it uses more than the {} that {} allows", memory_text(limit), option());
    return fmt::format("it uses {}, more than the {} that {} allows", memory_text(bytes), memory_text(limit), option());
  }
  return fmt::format("it uses {}, and total SQL memory is at or near the {} that {} allows", memory_text(bytes),
                     memory_text(limit), option());
}

uint64_t MemoryLimits::effective() const {
  const uint64_t total = budget == nullptr ? 0 : budget->bytes_max();
  return std::min(account_max == 0 ? UINT64_MAX : account_max, total == 0 ? UINT64_MAX : total);
}

MemoryBudget::MemoryBudget(uint64_t bytes_max) : usage_{.budget_bytes = bytes_max} { budget_of_thread = this; }

MemoryBudget::~MemoryBudget() {
  // Accounts in suspended coroutines of a process that ends without a clean stop are destroyed later.
  for (MemoryAccount* const account : accounts_) account->limits_.budget = nullptr;
  if (budget_of_thread == this) budget_of_thread = nullptr;
}

uint64_t MemoryBudget::counted() const {
  const uint64_t reserve = std::min(kQueryReserveBytes, usage_.budget_bytes / kQueryReserveShare);
  return usage_.object_bytes + usage_.query_bytes - std::min(usage_.query_bytes, reserve);
}

MemoryUsage MemoryBudget::usage() {
  release_expired_reservations();
  return usage_;
}

std::shared_ptr<const void> MemoryBudget::reserve_result(uint64_t bytes) {
  release_expired_reservations();
  // A single result has already been admitted in its query's account.
  const bool is_limited = usage_.budget_bytes > 0 && bytes > kSmallLoanBytes && reserved_bytes_ > kSmallLoanBytes;
  if (is_limited && reserved_bytes_ + bytes > usage_.budget_bytes / 2) return nullptr;
  auto holder = std::make_shared<const uint64_t>(bytes);
  reservations_.push_back({holder, bytes});
  reserved_bytes_ += bytes;
  usage_.query_bytes += bytes;
  return holder;
}

void MemoryBudget::release_expired_reservations() {
  std::erase_if(reservations_, [&](const ResultReservation& reservation) {
    if (!reservation.holder.expired()) return false;
    reserved_bytes_ -= reservation.bytes;
    usage_.query_bytes -= reservation.bytes;
    return true;
  });
}

uint64_t MemoryBudget::available() {
  release_expired_reservations();
  return usage_.budget_bytes == 0 ? UINT64_MAX : usage_.budget_bytes - std::min(usage_.budget_bytes, counted());
}

MemoryAccount* MemoryBudget::account_to_stop(MemoryAccount& grown) const {
  const bool queries_count = counted() > usage_.object_bytes;
  if (grown.is_query() && !queries_count) return nullptr;
  MemoryAccount* object = nullptr;
  uint64_t object_bytes = 0;
  MemoryAccount* query = nullptr;
  for (MemoryAccount* const account : accounts_) {
    if (account->is_idle_ || account->overrun_ || account->counted_ == 0) continue;
    if (account->is_query()) {
      if (query == nullptr || account->counted_ > query->counted_) query = account;
      continue;
    }
    const uint64_t bytes = account == &grown ? account->counted_ : account->releasable();
    if (bytes <= object_bytes) continue;
    object = account;
    object_bytes = bytes;
  }
  return query != nullptr && queries_count && usage_.query_bytes >= object_bytes ? query : object;
}

void MemoryBudget::enforce(MemoryAccount& grown, uint64_t headroom) {
  const auto is_exceeded = [&] { return usage_.budget_bytes > 0 && counted() + headroom > usage_.budget_bytes; };
  if (is_exceeded()) release_expired_reservations();
  while (is_exceeded() && !grown.overrun_) {
    MemoryAccount* const account = account_to_stop(grown);
    if (account == nullptr) return;
    account->mark_overrun({.bytes = account->counted_, .limit = usage_.budget_bytes, .is_budget_limit = true});
  }
}

Activity largest_memory_account() {
  if (budget_of_thread == nullptr || budget_of_thread->accounts_.empty()) return {};
  const auto held = [](const MemoryAccount* account) { return std::max(account->measured_, account->counted_); };
  return std::ranges::max(budget_of_thread->accounts_, {}, held)->owner();
}

MemoryAccount::MemoryAccount(MemoryLimits limits, Activity owner, Callback<> on_overrun, Callback<uint64_t> retained)
    : limits_(limits), owner_(owner), on_overrun_(on_overrun), retained_(retained) {
  if (limits_.budget == nullptr) return;
  index_ = limits_.budget->accounts_.size();
  limits_.budget->accounts_.push_back(this);
}

MemoryAccount::~MemoryAccount() {
  if (limits_.budget == nullptr) return;
  count(0);
  set_buffer_bytes(0);
  std::vector<MemoryAccount*>& accounts = limits_.budget->accounts_;
  WEIR_ASSERT(accounts.at(index_) == this, index_);
  accounts.back()->index_ = index_;
  accounts[index_] = accounts.back();
  accounts.pop_back();
}

bool MemoryAccount::update(uint64_t bytes) {
  measured_ = bytes;
  is_idle_ = false;
  return try_reserve(bytes);
}

void MemoryAccount::set_idle(uint64_t bytes) {
  measured_ = bytes;
  is_idle_ = true;
  count(bytes);
}

bool MemoryAccount::allows(uint64_t bytes) { return try_reserve(measured_ + bytes); }

void MemoryAccount::set_buffer_bytes(uint64_t bytes) {
  if (limits_.budget != nullptr) {
    uint64_t& total = limits_.budget->usage_.buffer_bytes;
    total = total - buffer_bytes_ + bytes;
  }
  buffer_bytes_ = bytes;
}

uint64_t MemoryAccount::buffer_allowance() const {
  if (limits_.budget == nullptr || limits_.budget->bytes_max() == 0) return UINT64_MAX;
  const uint64_t available = limits_.budget->available();
  return available - std::min(available, limits_.budget->usage_.buffer_bytes - buffer_bytes_);
}

uint64_t MemoryAccount::releasable() const { return retained_ ? counted_ - std::min(counted_, retained_()) : counted_; }

bool MemoryAccount::try_reserve(uint64_t bytes) {
  if (overrun_) return false;
  if (limits_.account_max > 0 && bytes > limits_.account_max) {
    mark_overrun({.bytes = bytes, .limit = limits_.account_max, .is_budget_limit = false});
    return false;
  }
  const bool has_grown = bytes > counted_;
  // The initial size, and any size that the account has held before, was already admitted.
  const bool needs_headroom = !is_query() && peak_ > 0 && bytes > peak_;
  peak_ = std::max(peak_, bytes);
  count(bytes);
  if (has_grown && limits_.budget != nullptr) limits_.budget->enforce(*this, needs_headroom ? bytes / kGrowthHeadroomShare : 0);
  return !overrun_;
}

void MemoryAccount::count(uint64_t bytes) {
  if (limits_.budget != nullptr) {
    MemoryUsage& usage = limits_.budget->usage_;
    uint64_t& total = is_query() ? usage.query_bytes : usage.object_bytes;
    total = total - counted_ + bytes;
  }
  counted_ = bytes;
}

void MemoryAccount::mark_overrun(MemoryOverrun overrun) {
  overrun_ = overrun;
  count(counted_ - releasable());
  if (limits_.budget != nullptr) ++(is_query() ? limits_.budget->usage_.query_overruns : limits_.budget->usage_.object_overruns);
  if (on_overrun_) on_overrun_();
}

}  // namespace weir::streams
