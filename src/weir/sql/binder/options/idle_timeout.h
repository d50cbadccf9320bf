// The option idle_timeout of sources and tables, and its default for the objects that read them.
#pragma once

#include <string_view>
#include <vector>

#include "weir/sql/binder/statement/statements.h"
#include "weir/streams/plan.h"

namespace weir::sql {

inline constexpr std::string_view kIdleTimeoutOption = "idle_timeout";

// Sets `source.idle_timeout_us`, and ignores other options.
Result<void> bind_idle_timeout(const SourceText& text, const std::vector<Option>& options, streams::SourceDefinition& source);
// For a view or a sink that is planned against `catalog`.
streams::IdleDefault idle_default_of(const Catalog& catalog);

}  // namespace weir::sql
