#include "weir/streams/job/dataflow_memory.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

// The share of the limit for one epoch's rows, and for each buffer of a sink. Such rows exist in several forms at once.
constexpr uint64_t kBufferShare = 8;
// The share of the limit that is still free when a dataflow counts as near its limit.
constexpr uint64_t kHeadroomShare = 4;

}  // namespace

DataflowMemory::DataflowMemory(Dataflow& dataflow, MemoryLimits limits, Callback<> on_overrun)
    : dataflow_(dataflow),
      tables_(dataflow.tables()),
      account_(limits, {Activity::Kind::kObject, dataflow.name()}, on_overrun,
               [this] { return table_bytes() - dataflow_.releasable_bytes(); }) {
  dataflow_.limit_buffers(limits.effective() / kBufferShare);
}

void DataflowMemory::release_state() {
  dataflow_.release_state();
  tables_ = dataflow_.tables();
}

uint64_t DataflowMemory::table_bytes() const {
  uint64_t bytes = 0;
  for (const Table* const table : tables_) bytes += table->bytes();
  return bytes;
}

bool DataflowMemory::is_epoch_full(size_t record_bytes) const {
  return std::max(record_bytes, dataflow_.pending_bytes()) > account_.limits().effective() / kBufferShare;
}

bool DataflowMemory::is_near_limit() const {
  const uint64_t limit = account_.limits().effective();
  return account_.bytes() > limit - limit / kHeadroomShare;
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

OverLimit DataflowMemory::over_limit() const {
  const std::optional<MemoryOverrun>& overrun = account_.overrun();
  WEIR_ASSERT(overrun.has_value(), dataflow_.name());
  const uint64_t pending = overrun->bytes - std::min(overrun->bytes, table_bytes());
  const auto largest = std::ranges::max_element(tables_, {}, &Table::bytes);
  const std::string where = largest == tables_.end() || pending > (*largest)->bytes()
                                ? fmt::format("{} are intermediate rows of one epoch", memory_text(pending))
                                : fmt::format("{} are {} rows of its table \"{}\"", memory_text((*largest)->bytes()),
                                              (*largest)->size(), (*largest)->name());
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
