#include "weir/chain/find_start.h"

#include <algorithm>

#include "weir/chain/record_reader.h"

namespace weir::chain {
namespace {

constexpr int64_t kSearchStepMax = 4096;

// Returns a base of at least `lowest` that one of the newest records before `end` names, or kNoOffset.
Task<Result<Offset>> search_base(PartitionClient* partition, Offset lowest, Offset end, client::Patience patience) {
  RecordReader reader(*partition);
  for (int64_t step = 1; end > lowest; step = std::min(step * 8, kSearchStepMax)) {
    const Offset from = std::max(lowest, end + -step);
    Offset base = kNoOffset;
    for (Offset offset = from; offset < end;) {
      const LogRecord* const record = reader.find(offset);
      if (record == nullptr) {
        if (base >= lowest) break;
        WEIR_CO_CHECK(co_await reader.fetch(offset, patience));
        continue;
      }
      if (record->link && record->link->version == Link::kVersion && record->link->base < offset) {
        base = std::max(base, record->link->base);
      }
      offset = offset.next();
    }
    if (base >= lowest) co_return base;
    end = from;
  }
  co_return kNoOffset;
}

}  // namespace

Task<Result<LogStart>> find_start(PartitionClient* partition, Offset first_base, PlantedBugs planted, client::Patience patience) {
  for (;;) {
    // In this order: the link that permitted the last trim is then before `end`.
    WEIR_CO_TRY(const Offset log_start, co_await partition->start_offset(patience));
    const MonoTime asked_at = partition->executor().now();
    WEIR_CO_TRY(const Offset end, co_await partition->end_offset(patience));
    if (planted.starts_at_log_start && log_start > Offset(0)) co_return LogStart{ChainState::at_base(log_start), end, asked_at};
    const Result<Offset> base = co_await search_base(partition, std::max(log_start, first_base), end, patience);
    if (!base) {
      if (base.error().code() != ErrorCode::kOffsetOutOfRange) co_return fail(base.error());
      const Error trimmed(ErrorCode::kOffsetNotAvailable, "the log was trimmed while it was being opened");
      WEIR_CO_CHECK(co_await partition->back_off(partition->route().leader(), trimmed, patience));
      continue;
    }
    if (*base != kNoOffset) co_return LogStart{ChainState::at_base(*base), end, asked_at};
    // The writer of the first cycle may have failed before it named the base.
    if (first_base > Offset(0) && first_base >= log_start && first_base < end) {
      co_return LogStart{ChainState::at_base(first_base), end, asked_at};
    }
    if (first_base == Offset(0) && log_start == Offset(0)) co_return LogStart{ChainState(), end, asked_at};
    co_return fail(partition->named({ErrorCode::kUnknownTopicId, "records were deleted, and no complete state is left"}));
  }
}

}  // namespace weir::chain
