// Window functions: rank, lag, sums over the rows beside this one.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/sql/planner/columns.h"
#include "weir/sql/planner/stage.h"

namespace weir::sql {

namespace {

using columnar::TypeKind;
using Function = streams::RankFunction;
using FunctionKind = Function::Kind;

struct FunctionRow {
  std::string_view name;
  FunctionKind kind;
  TypeKind type;  // unknown: that of the argument
  size_t arguments_min;
  size_t arguments_max;
};
constexpr FunctionRow kFunctions[] = {
    {"row_number", FunctionKind::kRowNumber, TypeKind::kBigint, 0, 0},
    {"rank", FunctionKind::kRank, TypeKind::kBigint, 0, 0},
    {"dense_rank", FunctionKind::kDenseRank, TypeKind::kBigint, 0, 0},
    {"percent_rank", FunctionKind::kPercentRank, TypeKind::kFloat8, 0, 0},
    {"cume_dist", FunctionKind::kCumulativeShare, TypeKind::kFloat8, 0, 0},
    {"ntile", FunctionKind::kNtile, TypeKind::kInteger, 1, 1},
    {"lag", FunctionKind::kNeighbour, TypeKind::kUnknown, 1, 3},
    {"lead", FunctionKind::kNeighbour, TypeKind::kUnknown, 1, 3},
    {"first_value", FunctionKind::kNth, TypeKind::kUnknown, 1, 1},
    {"last_value", FunctionKind::kNth, TypeKind::kUnknown, 1, 1},
    {"nth_value", FunctionKind::kNth, TypeKind::kUnknown, 2, 2},
};

// The other rows have NULL instead, which aggregates pass over.
void take_filter(columnar::Aggregate& aggregate) {
  ExpressionPtr value = aggregate.argument;
  if (aggregate.kind == columnar::AggregateKind::kCountRows) {
    aggregate.kind = columnar::AggregateKind::kCount;
    value = columnar::make_literal({{TypeKind::kBoolean}, true});
  }
  Result<ExpressionPtr> filtered = columnar::make_case({{std::move(aggregate.filter), std::move(value)}}, nullptr);
  WEIR_ASSERT(filtered.has_value(), "a filter is boolean");
  aggregate.argument = std::move(*filtered);
  aggregate.filter = nullptr;
}

// A number that is the same for every row.
Result<int64_t> number_of(const SourceText& text, const Term& term) {
  const Scope nothing = Scope::nothing();
  WEIR_TRY(const ExpressionPtr bound, Binder(text, nothing, "OVER").value(term));
  const Result<ExpressionPtr> whole = columnar::make_cast(bound, {TypeKind::kBigint}, true);
  const Result<columnar::Value> value = whole ? columnar::constant(**whole) : fail(whole.error());
  if (!value) return text.refuse(term.at, value.error());
  if (value->is_null()) return text.refuse(term.at, SqlState::kNullValueNotAllowed, "a number of rows is expected here");
  // No partition is as large as this, and positions that far away are computed without overflow.
  constexpr int64_t kRowsMax = INT64_MAX / 2;
  return std::clamp(std::get<int64_t>(value->is), -kRowsMax, kRowsMax);
}

}  // namespace

bool is_window_function_name(std::string_view name) {
  return std::ranges::find(kFunctions, name, &FunctionRow::name) != std::end(kFunctions);
}

Result<ExpressionPtr> Stage::over_window(const Term& term, Binder& binder) {
  constexpr size_t kWindowsMax = 200;
  const SourceText& text = planner_.text();
  if (!has_windows_) {
    return text.refuse(term.words[0].at, SqlState::kWindowingError, fmt::format("a window function cannot stand in {}", place_),
                       "compute it in a query within FROM, then ask for it");
  }
  if (windows_.size() == kWindowsMax)
    return text.refuse(term.at, SqlState::kStatementTooComplex,
                       fmt::format("there are more than {} window functions", kWindowsMax));
  const size_t windows_before = windows_.size();
  const size_t arrays_before = arrays_.size();
  Window window{.slot = std::make_shared<ExpressionPtr>()};
  for (const TermPtr& by : term.over->partition) {
    WEIR_TRY(ExpressionPtr key, binder.part(*by));
    window.partition.push_back(std::move(key));
  }
  WEIR_TRY(window.order, binder.order(term.over->order));
  WEIR_CHECK(bind_function(term, binder, window));
  if (windows_.size() != windows_before)
    return text.refuse(term.at, SqlState::kWindowingError, "window function calls cannot be nested",
                       "compute the inner one in a subquery in FROM");
  if (arrays_.size() != arrays_before) {
    return text.refuse(term.at, SqlState::kFeatureNotSupported,
                       "window function calls cannot contain set-returning function calls",
                       "move the set-returning function to FROM");
  }
  const columnar::Type type = window.function.type;
  std::string name = fmt::format("{} over {}", window.function.name, planner_.fresh_name("window"));
  ExpressionPtr value = later(type, std::move(name), window.slot);
  windows_.push_back(std::move(window));
  return value;
}

Result<void> Stage::bind_function(const Term& term, Binder& binder, Window& window) const {
  const SourceText& text = planner_.text();
  const Word& name = term.words[0];
  Function& function = window.function;
  const WindowSpec& over = *term.over;
  if (over.has_frame) {
    function.frame = {.begin = over.begin, .end = over.end, .counts_rows = over.counts_rows};
  } else if (!over.order.empty()) {
    function.frame.end = 0;
  }
  const auto known = std::ranges::find(kFunctions, name.text, &FunctionRow::name);
  if (known == std::end(kFunctions)) {
    if (!is_aggregate_name(name.text))
      return text.refuse(name.at, SqlState::kWrongObjectType, fmt::format("{} is no window function", name.text));
    WEIR_TRY(columnar::Aggregate aggregate, binder.aggregate_of(term));
    if (aggregate.is_distinct)
      return text.refuse(name.at, SqlState::kFeatureNotSupported, "DISTINCT is not implemented for window functions");
    if (aggregate.filter != nullptr) {
      if (aggregate.kind == columnar::AggregateKind::kCollect)
        return text.refuse(name.at, SqlState::kFeatureNotSupported, "FILTER is not there yet for this function with OVER",
                           "filter the rows in a query within FROM");
      take_filter(aggregate);
    }
    function.kind = FunctionKind::kAggregate;
    function.type = aggregate.type;
    function.name = aggregate.text();
    if (aggregate.argument != nullptr) window.arguments.push_back(aggregate.argument);
    function.aggregate = std::move(aggregate);
    return {};
  }
  if (term.operands.size() < known->arguments_min || term.operands.size() > known->arguments_max || term.has_first) {
    return text.refuse(name.at, SqlState::kUndefinedFunction,
                       fmt::format("{} takes {} to {} arguments", name.text, known->arguments_min, known->arguments_max));
  }
  function.kind = known->kind;
  function.type = {known->type};
  std::string arguments;
  if (known->type == TypeKind::kUnknown) {
    WEIR_TRY(ExpressionPtr value, binder.part(*term.operands[0]));
    if (value->type().kind == TypeKind::kUnknown) {
      WEIR_TRY(value, columnar::make_cast(std::move(value), {TypeKind::kText}));
    }
    function.type = value->type();
    arguments = value->text();
    window.arguments.push_back(std::move(value));
  }
  const size_t number_at = known->type == TypeKind::kUnknown ? 1 : 0;
  if (term.operands.size() > number_at) {
    WEIR_TRY(function.offset, number_of(text, *term.operands[number_at]));
    const bool may_be_any = known->kind == FunctionKind::kNeighbour;
    if (!may_be_any && function.offset < 1)
      return text.refuse(
          term.operands[number_at]->at,
          name.text == "ntile" ? SqlState::kInvalidArgumentForNtileFunction : SqlState::kInvalidArgumentForNthValueFunction,
          "this number must be greater than zero");
  }
  if (term.operands.size() > 2) {
    WEIR_TRY(ExpressionPtr otherwise, binder.part(*term.operands[2]));
    Result<ExpressionPtr> same = columnar::make_cast(std::move(otherwise), columnar::plain(function.type), true);
    if (!same) return text.refuse(term.operands[2]->at, same.error());
    arguments += ", " + (*same)->text();
    window.arguments.push_back(std::move(*same));
  }
  if (name.text == "lag") function.offset = -function.offset;
  if (name.text == "last_value") function.offset = -1;
  function.name = fmt::format("{}({})", name.text, arguments);
  if (function.offset != 1) function.name += fmt::format(" by {}", function.offset);
  return {};
}

// `windows` look at the same rows in the same order.
PlanPtr Stage::rank(PlanPtr plan, const std::vector<ExpressionPtr>& by, const std::vector<size_t>& carried,
                    std::vector<Window*> windows) {
  std::vector<ExpressionPtr> columns = columns_of(*plan->schema);
  std::vector<std::string> names;
  for (const columnar::Field& field : plan->schema->fields) names.push_back(field.name);
  std::vector<streams::RankFunction> functions;
  for (Window* const window : windows) {
    streams::RankFunction& function = functions.emplace_back(window->function);
    for (size_t i = 0; i < window->arguments.size(); ++i) {
      (i == 0 ? function.argument : function.otherwise) = columns.size();
      columns.push_back(window->arguments[i]->substitute(by));
      names.push_back(planner_.fresh_name("argument"));
    }
  }
  std::vector<ExpressionPtr> partition;
  for (const size_t column : carried) partition.push_back(column_of(*plan->schema, column));
  for (const ExpressionPtr& key : windows[0]->partition) partition.push_back(key->substitute(by));
  std::vector<columnar::SortKey> order;
  for (const columnar::SortKey& key : windows[0]->order) order.push_back({key.value->substitute(by), key.order});
  if (columns.size() > plan->schema->fields.size()) plan = mapped(std::move(plan), std::move(columns), std::move(names));
  for (streams::RankFunction& function : functions) {
    if (function.aggregate && function.argument) function.aggregate->argument = column_of(*plan->schema, *function.argument);
  }
  const size_t before = plan->schema->fields.size();
  std::vector<std::string> ranks;
  for (size_t i = 0; i < functions.size(); ++i) ranks.push_back(planner_.fresh_name("rank"));
  plan = ranked(std::move(plan), std::move(partition), std::move(order), std::move(functions), std::move(ranks));
  for (size_t i = 0; i < windows.size(); ++i) *windows[i]->slot = column_of(*plan->schema, before + i);
  return plan;
}

}  // namespace weir::sql
