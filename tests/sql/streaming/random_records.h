// The records of a script's \random command (README.md).
#pragma once

#include <span>
#include <string>
#include <vector>

#include "replay_views.h"
#include "weir/base/prng.h"

namespace weir::replay {

// `columns` has the form COLUMN=KIND. `first` is the number of random records that the source already has.
std::vector<Record> random_records(const streams::SourceDefinition& source, std::span<const std::string> columns, int64_t first,
                                   int64_t count, columnar::TimestampUs now, Prng& random);

}  // namespace weir::replay
