// Reports on standard error the records that a consumer skipped because the broker had deleted them.
#pragma once

#include <string>

#include "weir/client/consumer.h"
#include "weir/command/report.h"

namespace weir::command {

// Returns a message like "clicks-0: records 100 to 199 were deleted before they were read".
std::string gap_text(const client::Gap& gap);

// `Reader` is a Consumer or GroupConsumer with `passes_gaps` set.
template <typename Reader>
void report_gaps(Reader& reader) {
  while (const std::optional<client::Gap> gap = reader.take_gap()) report(gap_text(*gap));
}

}  // namespace weir::command
