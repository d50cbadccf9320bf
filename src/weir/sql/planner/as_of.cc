#include "weir/sql/planner/as_of.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/replayed_source.h"

namespace weir::sql {
namespace {

Result<columnar::TimestampUs> bind_as_of_time(const SourceText& text, const Expr& time) {
  using columnar::TypeKind;
  constexpr std::string_view kHint = "for example: AS OF '2026-03-29 12:00:00+00'";
  const Scope no_columns = Scope::empty();
  WEIR_TRY(const ExpressionPtr bound, Binder(text, no_columns, "AS OF").value(time));
  const TypeKind kind = bound->type().kind;
  if (kind != TypeKind::kUnknown && kind != TypeKind::kTimestamptz && kind != TypeKind::kTimestamp && kind != TypeKind::kDate) {
    return text.error_at(time.at, SqlState::kDatatypeMismatch,
                         fmt::format("argument of AS OF must be type timestamptz, not type {}", name_of(bound->type())), kHint);
  }
  const Result<ExpressionPtr> cast = columnar::make_cast(bound, {TypeKind::kTimestamptz});
  if (!cast) return text.error_at(time.at, cast.error(), kHint);
  const Result<columnar::Value> value = columnar::constant(**cast);
  // A statement with parameters is only described, so any time will do.
  if (text.parameters() != nullptr && (!value || value->is_null())) return text.now();
  if (!value) return text.error_at(time.at, value.error());
  if (value->is_null())
    return text.error_at(time.at, SqlState::kInvalidParameterValue, "argument of AS OF must not be null", kHint);
  return std::get<int64_t>(value->datum);
}

class ReplayPlanner {
 public:
  ReplayPlanner(const SourceText& text, const Catalog& catalog, Span at, columnar::TimestampUs time,
                std::vector<std::string>& reads)
      : text_(text), catalog_(catalog), at_(at), time_(time), reads_(reads) {}

  Result<PlanPtr> replayed(const PlanPtr& step, size_t depth) {
    if (depth > kPlanDepthMax) {
      return text_.error_at(at_, SqlState::kStatementTooComplex,
                            fmt::format("the views to replay are nested more than {} levels deep", kPlanDepthMax));
    }
    if (const auto known = done_.find(step.get()); known != done_.end()) return known->second;
    WEIR_TRY(PlanPtr result, step->inputs.empty() ? replayed_leaf(step, depth) : replayed_step(*step, depth));
    done_.emplace(step.get(), result);
    return result;
  }

 private:
  Result<PlanPtr> replayed_leaf(const PlanPtr& step, size_t depth) {
    if (step->name.empty()) return step;
    if (parse_leaf_name(step->name).as_of_us) return cannot_replay("a query that has its own AS OF", "remove one of them");
    const ObjectPtr object = catalog_.find(step->name);
    // The catalog of a user omits the logical plans that depend on objects which the user may not see.
    if (object == nullptr || (object->logical_plan == nullptr && object->physical_plan != nullptr)) {
      return text_.error_at(at_, SqlState::kInsufficientPrivilege, "permission denied for an underlying object of the view",
                            "AS OF requires the READ permission on everything that the view is computed from");
    }
    if (std::ranges::find(reads_, object->name) == reads_.end()) reads_.push_back(object->name);
    if (object->kind == ObjectKind::kSystemTable) return cannot_replay("a system table", "remove AS OF");
    if (step->kind == PlanNode::Kind::kSource) {
      auto source = std::make_shared<PlanNode>(*step);
      source->name = replayed_source_name(step->name, time_);
      return source;
    }
    if (object->logical_plan == nullptr)
      return cannot_replay(fmt::format("\"{}\"", object->name), "run SHOW CREATE for the reason");
    if (object->state_options.ttl_us || object->state_options.emits_on_window_close) {
      return cannot_replay(fmt::format("view \"{}\", whose rows depend on the watermark ({})", object->name,
                                       object->state_options.ttl_us ? "ttl" : "EMIT ON WINDOW CLOSE"),
                           "run its query with AS OF on each source instead");
    }
    return replayed(object->logical_plan, depth + 1);
  }

  Result<PlanPtr> replayed_step(const PlanNode& step, size_t depth) {
    if (step.temporal && step.temporal->kind == streams::TemporalMatch::Kind::kCurrent) {
      return cannot_replay("a join FOR SYSTEM_TIME AS OF now(), whose rows depend on when they were processed",
                           "join FOR SYSTEM_TIME AS OF an event time column");
    }
    auto copy = std::make_shared<PlanNode>(step);
    for (PlanPtr& input : copy->inputs) {
      WEIR_TRY(input, replayed(input, depth + 1));
    }
    if (step.kind != PlanNode::Kind::kTimeFilter) return copy;
    std::vector<ExpressionPtr> conditions;
    for (const auto& [bound, comparison] : {std::pair(step.valid_from, "<="), std::pair(step.valid_until, ">")}) {
      if (bound == nullptr) continue;
      WEIR_TRY(ExpressionPtr condition, columnar::make_call(comparison, {bound, columnar::make_literal({bound->type(), time_})}));
      conditions.push_back(std::move(condition));
    }
    return filtered(copy->inputs.front(), conditions);
  }

  std::unexpected<Error> cannot_replay(std::string_view what, std::string_view hint) const {
    return text_.error_at(at_, SqlState::kFeatureNotSupported, fmt::format("AS OF cannot replay {}", what), hint);
  }

  const SourceText& text_;
  const Catalog& catalog_;
  const Span at_;
  const columnar::TimestampUs time_;
  std::vector<std::string>& reads_;
  std::map<const PlanNode*, PlanPtr> done_;
};

}  // namespace

Result<PlanPtr> plan_as_of(const SourceText& text, const Catalog& catalog, const PlanPtr& plan, const Expr& time,
                           std::vector<std::string>& reads) {
  WEIR_TRY(const columnar::TimestampUs moment, bind_as_of_time(text, time));
  return ReplayPlanner(text, catalog, time.at, moment, reads).replayed(plan, 0);
}

}  // namespace weir::sql
