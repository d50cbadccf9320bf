#include "weir/streams/job/dataflow_memory.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/step_limit.h"

namespace weir::streams {
namespace {

// The share of the limit for one epoch's rows, and for each buffer of a sink. Such rows exist in several forms at once.
constexpr uint64_t kBufferShare = 8;
// The share of the limit that is still free when a dataflow counts as near its limit.
constexpr uint64_t kHeadroomShare = 4;
// Spilling begins above this share of the limit, in eighths. One epoch can add about a quarter.
constexpr uint64_t kSpillFromEighths = 5;
// An epoch has at least one whole batch, so under a small limit spilling begins earlier, to leave this much for it.
constexpr uint64_t kSpillHeadroomBytesMin = 3 << 20;
// Spilling must free this share of the dataflow's memory, and a table this share of the largest one. Smaller runs are not worth
// their files.
constexpr uint64_t kSpillShare = 8;
// When the budget is short, dataflows that could free less than this do not spill.
constexpr uint64_t kBudgetSpillBytesMin = 1 << 20;
// After a failure, spilling is tried again when the dataflow has grown by this share of the limit.
constexpr uint64_t kSpillRetryShare = 16;

// The intermediate rows of an epoch may use between these shares of the limit, depending on how much is free.
constexpr uint64_t kLargestEpochShare = 4;
constexpr uint64_t kSmallestEpochShare = 32;
// Within an epoch, spilling begins later by this share of the limit, so that it can usually wait for the epoch's end.
constexpr uint64_t kSpillDelayShare = 16;

uint64_t spill_threshold(uint64_t limit) {
  return std::clamp(limit - std::min(limit, kSpillHeadroomBytesMin), limit / 4,
                    std::max(limit / 8 * kSpillFromEighths, limit / 4));
}

uint64_t spillable_bytes_of(MemoryConsumer& dataflow) {
  uint64_t bytes = 0;
  for (const Table* const table : dataflow.spillable_tables()) bytes += spillable_bytes(*table);
  return bytes;
}

}  // namespace

DataflowMemory::DataflowMemory(MemoryConsumer& dataflow, MemoryLimits limits, Callback<> on_overrun)
    : dataflow_(dataflow),
      tables_(dataflow.tables()),
      account_(limits, {Activity::Kind::kObject, dataflow.name()}, on_overrun, [this] { return retained_bytes_; }),
      on_overrun_(on_overrun) {
  dataflow_.limit_buffers(limits.effective() / kBufferShare);
}

uint64_t DataflowMemory::measure() {
  const uint64_t bytes = table_bytes();
  retained_bytes_ = bytes - dataflow_.releasable_bytes();
  return bytes + dataflow_.pending_bytes();
}

void DataflowMemory::update() {
  uint64_t measured = measure();
  // A step may exceed the limit by what is spilled directly after it.
  if (const uint64_t limit = account_.limits().account_max;
      limit > 0 && measured > limit && epoch_bytes_max_ != SIZE_MAX && !write_failure_) {
    if (spillable_bytes_of(dataflow_) >= measured - limit + limit / kSpillShare) measured = limit;
  }
  account_.update(measured);
  const size_t bytes = epoch_limit();
  if (std::exchange(epoch_bytes_max_, bytes) != bytes) dataflow_.limit_epoch(bytes);
}

size_t DataflowMemory::epoch_limit() const {
  if (spiller_ == nullptr || parts_ == nullptr) return SIZE_MAX;
  const uint64_t limit = account_.limits().effective();
  uint64_t room = limit - std::min(limit, account_.bytes());
  if (MemoryBudget* const budget = account_.limits().budget) room = std::min(room, budget->available() / 2);
  return std::clamp(room, limit / kSmallestEpochShare, limit / kLargestEpochShare);
}

bool DataflowMemory::must_spill_within_epoch() const {
  if (epoch_bytes_max_ == SIZE_MAX || !should_spill()) return false;
  const uint64_t limit = account_.limits().effective();
  return account_.bytes() > spill_threshold(limit) + limit / kSpillDelayShare || is_budget_short() ||
         !dataflow_.tables_to_spill_now().empty();
}

void DataflowMemory::release_state() {
  spiller_.reset();
  dataflow_.release_state();
  tables_ = dataflow_.tables();
}

void DataflowMemory::begin_loan(std::span<Table* const> lent) {
  for (Table* const table : lent) {
    lent_bytes_ += table->bytes();
    lent_spilled_bytes_ += table->spilled_bytes();
    std::erase(tables_, table);
  }
}

void DataflowMemory::end_loan() {
  tables_ = dataflow_.tables();
  lent_bytes_ = lent_spilled_bytes_ = 0;
  update();
}

void DataflowMemory::check(const Result<void>& call) {
  if (call || read_failure_) return;
  read_failure_ = call.error();
  on_overrun_();
}

void DataflowMemory::enable_spilling(SpillOptions options, const PartStore* parts) {
  if (options.bytes_max == 0 || account_.limits().effective() == UINT64_MAX) return;
  parts_ = parts;
  if (!dataflow_.spillable_tables().empty()) spiller_ = std::make_unique<Spiller>(options);
}

bool DataflowMemory::is_budget_short() const {
  MemoryBudget* const budget = account_.limits().budget;
  return budget != nullptr && budget->available() < budget->bytes_max() / kHeadroomShare;
}

bool DataflowMemory::should_spill() const {
  if (spiller_ == nullptr || account_.bytes() < retry_from_bytes_) return false;
  if (!dataflow_.tables_to_spill_now().empty()) return true;
  const bool is_large = account_.bytes() > spill_threshold(account_.limits().effective());
  if (!is_large && (account_.bytes() < kBudgetSpillBytesMin || !is_budget_short())) return false;
  const uint64_t freed = spillable_bytes_of(dataflow_);
  return freed >= account_.bytes() / kSpillShare && (is_large || freed >= kBudgetSpillBytesMin);
}

void DataflowMemory::choose_tables_to_spill() {
  for (Table* const table : dataflow_.tables_to_spill_now()) spiller_->add(*table);
  if (spiller_->is_busy()) return;
  std::vector<Table*> tables = dataflow_.spillable_tables();
  std::ranges::sort(tables, [](const Table* a, const Table* b) { return spillable_bytes(*a) > spillable_bytes(*b); });
  const uint64_t target = is_budget_short() ? 0 : spill_threshold(account_.limits().effective()) / 5 * 3;
  uint64_t left = measure();
  for (Table* const table : tables) {
    const uint64_t bytes = spillable_bytes(*table);
    if (left <= target || bytes == 0 || bytes < spillable_bytes(*tables.front()) / kSpillShare) break;
    if (table->changes() > 0) continue;
    spiller_->add(*table);
    left -= std::min(left, bytes);
  }
}

bool DataflowMemory::advance_spilling() {
  if (!spiller_->is_busy() && should_spill()) choose_tables_to_spill();
  if (!spiller_->is_busy()) return false;
  const ActivityScope activity(account_.owner().kind, account_.owner().name);
  const Result<void> done = spiller_->step();
  if (spiller_->is_busy()) return true;
  write_failure_ = done ? std::nullopt : std::optional(done.error());
  retry_from_bytes_ = done ? 0 : table_bytes() + account_.limits().effective() / kSpillRetryShare;
  return false;
}

bool DataflowMemory::spill_step() {
  if (spiller_ == nullptr) return false;
  spiller_->set_limited(true);
  update();
  const bool has_more = advance_spilling();
  update();
  return has_more;
}

Result<bool> DataflowMemory::spill_recovered_step() {
  if (spiller_ == nullptr) return false;
  spiller_->set_limited(false);
  set_idle();
  const bool has_more = advance_spilling();
  set_idle();
  // A dataflow that stopped on a full disk can still be opened for reading, but one that is far too large must not end the
  // process.
  if (!has_more && write_failure_ && account_.bytes() / 2 > account_.limits().effective())
    return fail(write_failure_->within("the state does not fit into memory, and cannot be spilled"));
  return has_more;
}

uint64_t DataflowMemory::spilled_bytes() const {
  uint64_t bytes = lent_spilled_bytes_;
  for (const Table* const table : tables_) bytes += table->spilled_bytes();
  return bytes;
}

uint64_t DataflowMemory::table_bytes() const {
  uint64_t bytes = lent_bytes_;
  for (const Table* const table : tables_) bytes += table->bytes();
  return bytes;
}

bool DataflowMemory::is_epoch_full(size_t record_bytes) const {
  const uint64_t limit = account_.limits().effective();
  if (spiller_ != nullptr && account_.bytes() > limit - limit / kHeadroomShare && should_spill()) return true;
  return std::max(record_bytes, dataflow_.pending_bytes()) > limit / kBufferShare;
}

bool DataflowMemory::is_near_limit() const {
  const uint64_t limit = account_.limits().effective();
  return account_.bytes() > limit - limit / kHeadroomShare || should_spill();
}

OverLimit DataflowMemory::stalled() const {
  return {
      .dataflow = dataflow_.name(),
      .reason = fmt::format("it cannot send its records and uses {}, half of its memory limit. It will continue separately from "
                            "the other objects of its file",
                            memory_text(account_.bytes())),
      .bytes = account_.bytes(),
      .is_budget_limit = false};
}

std::string DataflowMemory::spill_failure_text() const {
  if (write_failure_->code() != ErrorCode::kOutputTooLarge)
    return fmt::format("it cannot spill to disk: {}. It will be retried", write_failure_->message());
  return fmt::format(
      "spilling more would exceed the {} that weir.sql.spill.max allows. Raise either limit, or replace its query with "
      "one that keeps fewer rows",
      memory_text(spiller_->options().bytes_max));
}

OverLimit DataflowMemory::over_limit() const {
  // The engine resumes a dataflow that needs less than its limit. Recovery replaces the spill files.
  const uint64_t resumable_bytes = std::min(table_bytes(), account_.limits().effective() / 2);
  if (read_failure_ && read_failure_->sql_state() == SqlState::kProgramLimitExceeded)
    return {.dataflow = dataflow_.name(), .reason = std::string(read_failure_->message()), .bytes = kStepLimitBytes};
  if (read_failure_) {
    return {.dataflow = dataflow_.name(),
            .reason = fmt::format("its {}. It will be restored from its last stored epoch", read_failure_->message()),
            .bytes = resumable_bytes,
            .is_budget_limit = false};
  }
  const std::optional<MemoryOverrun>& overrun = account_.overrun();
  WEIR_ASSERT(overrun.has_value(), dataflow_.name());
  const uint64_t pending = overrun->bytes - std::min(overrun->bytes, table_bytes());
  const auto largest = std::ranges::max_element(tables_, {}, &Table::bytes);
  const std::string where = largest == tables_.end() || pending > (*largest)->bytes()
                                ? fmt::format("{} are intermediate rows of one epoch", memory_text(pending))
                                : fmt::format("{} are {} rows of its table \"{}\"", memory_text((*largest)->bytes()),
                                              (*largest)->size(), (*largest)->name());
  if (write_failure_ && spiller_ != nullptr) {
    return {.dataflow = dataflow_.name(),
            .reason = fmt::format("{}, and {}", overrun->describe(), spill_failure_text()),
            .bytes = write_failure_->code() == ErrorCode::kOutputTooLarge ? overrun->bytes : resumable_bytes,
            .is_budget_limit = overrun->is_budget_limit};
  }
  return {.dataflow = dataflow_.name(),
          .reason = fmt::format("{}: {}. Raise {}, or replace its query with one that keeps fewer rows", overrun->describe(),
                                where, overrun->option()),
          .bytes = overrun->bytes,
          .is_budget_limit = overrun->is_budget_limit};
}

DataflowMemory::Backlog DataflowMemory::backlog(MonoTime now) {
  const std::optional<uint64_t> progress = dataflow_.backlog_progress();
  if (std::exchange(backlog_progress_, progress) != progress) backlog_progress_at_ = now;
  if (!progress) return Backlog::kNone;
  return now < backlog_progress_at_ + kStallTimeout ? Backlog::kDraining : Backlog::kStalled;
}

}  // namespace weir::streams
