// The WITH options of sources and tables that say what happens to a record that cannot be read, or is late.
//
// Errors: kInvalidArgument, positioned at the invalid option.
#pragma once

#include <string_view>
#include <vector>

#include "weir/sql/catalog.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

inline constexpr std::string_view kErrorOptions[] = {"on_error", "dead_letter_topic", "skip_offsets", "late_topic"};

bool is_error_option(const Option& option);

// Sets `source.on_error` and the topics for dead letters and late records, and ignores other options. The name and topic of
// `source` must be set.
Result<void> bind_error_options(const SourceText& text, const std::vector<Option>& options, streams::SourceDefinition& source,
                                Object& object);

// Fails if a late record could return to its topic once `object` is in the catalog. A cycle of dead-letter topics alone is
// accepted, as in version 0.3.
Result<void> check_late_cycle(const SourceText& text, Span at, const Object& object, const Catalog& catalog);

}  // namespace weir::sql
