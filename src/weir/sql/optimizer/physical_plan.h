// Turns a simplified logical plan into the plan that runs, by choosing a method for each step. No I/O.
//
// Plain views keep their logical plans, because the queries that read them optimize them again. Planner versions before 5 have no
// physical plans: their steps use the general operators, whose state layouts never change.
//
// Errors: kInvalidArgument with a SQLSTATE, positioned at the query, if the plan cannot run with the given options.
#pragma once

#include "weir/base/error.h"
#include "weir/sql/catalog.h"
#include "weir/sql/parser/source_text.h"

namespace weir::sql {

struct PhysicalContext {
  const SourceText& text;
  Span at;  // the query
  const Catalog& catalog;
  StateOptions options = {};
  // The plan runs as a single epoch over inputs that are complete. No row is late, no state expires, and no step may wait for
  // the watermark.
  bool is_ad_hoc = false;
  bool stores_result = true;  // false for a sink or an alert, whose result rows need not expire

  // Whether every window closes as if its time column followed the watermark.
  bool assumes_watermarks() const { return !catalog.rules().has_column_watermarks || options.requests_closing(); }
};

Result<streams::PlanPtr> physical_plan(const streams::PlanPtr& logical, const PhysicalContext& context);

// The rules that physical_plan() applies to each step, in this order, after it has applied them to the step's inputs. A rule
// returns `step` if it does not apply. Otherwise it returns a plan with the same schema, and may also replace steps below.
Result<streams::PlanPtr> choose_time_method(const streams::PlanPtr& step, const PhysicalContext& context);  // time_methods.cc
Result<streams::PlanPtr> choose_rank_method(const streams::PlanPtr& step, const PhysicalContext& context);  // rank_methods.cc
Result<streams::PlanPtr> choose_join_method(const streams::PlanPtr& step, const PhysicalContext& context);  // join_methods.cc
// The rules for the whole plan, which are in ttl.cc and time_methods.cc. The first precedes the rules above, and the second
// follows them.
Result<streams::PlanPtr> apply_ttl(const streams::PlanPtr& plan, const PhysicalContext& context);
Result<streams::PlanPtr> finish_time_methods(const streams::PlanPtr& plan, const PhysicalContext& context);

}  // namespace weir::sql
