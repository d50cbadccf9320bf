// Steps of plans, each put where it costs least: conditions go down as far as they may, and of every step only the columns stay
// that somebody wants. Pure.
//
// Holds    - a plan's schema names each column once
//          - an expression is never computed twice for it, nor a condition that can fail moved before one that may guard it
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/streams/plan.h"

namespace weir::sql {

using columnar::ExpressionPtr;
using streams::PlanNode;
using streams::PlanPtr;

// Steps that a plan may have: they are walked by recursion. A materialized view between begins anew.
inline constexpr size_t kPlanDepthMax = 200;
size_t plan_depth(const PlanNode& plan);

// Conditions come with room for one AND more: less deep than columnar::kExpressionDepthMax, and at most kConditionsMax of them.
inline constexpr size_t kConditionsMax = 5000;
ExpressionPtr all_of(std::vector<ExpressionPtr> conditions);

PlanPtr leaf(PlanNode::Kind kind, std::string name, columnar::SchemaPtr schema);
// The rows of `input` for which all `conditions` are true.
PlanPtr filtered(const PlanPtr& input, const std::vector<ExpressionPtr>& conditions);
PlanPtr mapped(PlanPtr input, std::vector<ExpressionPtr> columns, std::vector<std::string> names);
// `input` with window_start and window_end behind its columns. `slide_us`: how often a window begins; 0: one after another.
PlanPtr windowed(PlanPtr input, size_t time_column, int64_t window_us, int64_t slide_us = 0);
// Pairs of rows: the columns of `left`, then those of `right`.
PlanPtr joined(const PlanPtr& left, const PlanPtr& right, std::vector<streams::JoinKey> keys, bool keeps_left, bool keeps_right);
// All rows of `inputs`, which have the same types; the columns are called as in the first.
PlanPtr union_all(std::vector<PlanPtr> inputs);
// A row for each element of `arrays`, behind the columns of `input`; with `has_ordinal` a last column counts them.
PlanPtr unnested(PlanPtr input, std::vector<ExpressionPtr> arrays, std::vector<std::string> names, bool has_ordinal,
                 bool keeps_empty);
// Window functions behind the columns of `input`.
PlanPtr ranked(PlanPtr input, std::vector<ExpressionPtr> partition, std::vector<columnar::SortKey> order,
               std::vector<streams::RankFunction> functions, std::vector<std::string> names);
// Of each partition the rows from `skipped` on, at most `first`.
PlanPtr top_n(PlanPtr input, std::vector<ExpressionPtr> partition, std::vector<columnar::SortKey> order, uint64_t skipped,
              std::optional<uint64_t> first);
// `names`: of the keys, then of the aggregates.
PlanPtr grouped(PlanPtr input, std::vector<ExpressionPtr> keys, std::vector<columnar::Aggregate> aggregates,
                std::vector<std::string> names);

// The same rows from fewer and thinner steps.
PlanPtr simplified(const PlanPtr& plan);

}  // namespace weir::sql
