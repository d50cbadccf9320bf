// The steps of binding that materialized views, sinks and alerts share: their options, their physical plan and their key.
//
// Errors: kInvalidArgument, positioned at the invalid construct.
#pragma once

#include <optional>
#include <vector>

#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/planner/query_planner.h"

namespace weir::sql {

// Whether `option` is ttl or allowed_lateness.
bool is_state_option(const Option& option);
Result<OnChange> bind_on_change(const SourceText& text, const std::vector<Option>& options);
// Rejects other options, and options that are repeated.
Result<StateOptions> bind_state_options(const SourceText& text, const std::vector<Option>& options, bool emits_on_window_close);

// Sets the members of `object` that describe its query, which is at `at`. Its kind must be set.
Result<void> set_dataflow_plan(const StatementContext& context, Span at, const PlanPtr& logical, const StateOptions& options,
                               Object& object);

// The smallest unique key of the object's physical plan; empty for a single row. Returns nullopt if there is none, and before
// planner version 5.
std::optional<std::vector<size_t>> derived_key_of(const Object& object, const Catalog& catalog);

// Converts a string such as '30 days' to microseconds, like bind_duration().
Result<int64_t> bind_duration_text(const SourceText& text, const Identifier& written, bool may_be_zero);

}  // namespace weir::sql
