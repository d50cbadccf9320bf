// Plans window functions: ranking, lag and lead, and aggregates over a frame.
#include <algorithm>
#include <cmath>
#include <variant>

#include <fmt/format.h>

#include "weir/columnar/expression/finite_offset.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/sql/function_tables.h"
#include "weir/sql/planner/clause_planner.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {

namespace {

using columnar::TypeKind;
using Function = streams::RankFunction;
using FunctionKind = Function::Kind;

struct WindowFunctionEntry {
  std::string_view name;
  FunctionKind kind;
  TypeKind type;  // kUnknown for the type of the argument
  size_t arguments_min;
  size_t arguments_max;
};
constexpr WindowFunctionEntry kFunctions[] = {
    {"row_number", FunctionKind::kRowNumber, TypeKind::kBigint, 0, 0},
    {"rank", FunctionKind::kRank, TypeKind::kBigint, 0, 0},
    {"dense_rank", FunctionKind::kDenseRank, TypeKind::kBigint, 0, 0},
    {"percent_rank", FunctionKind::kPercentRank, TypeKind::kFloat8, 0, 0},
    {"cume_dist", FunctionKind::kCumeDist, TypeKind::kFloat8, 0, 0},
    {"ntile", FunctionKind::kNtile, TypeKind::kInteger, 1, 1},
    {"lag", FunctionKind::kLagLead, TypeKind::kUnknown, 1, 3},
    {"lead", FunctionKind::kLagLead, TypeKind::kUnknown, 1, 3},
    {"first_value", FunctionKind::kNthValue, TypeKind::kUnknown, 1, 1},
    {"last_value", FunctionKind::kNthValue, TypeKind::kUnknown, 1, 1},
    {"nth_value", FunctionKind::kNthValue, TypeKind::kUnknown, 2, 2},
};

// Whether the result of a window function depends on the order of rows that are peers.
bool depends_on_row_positions(const Expr& call) {
  using enum FunctionKind;
  const auto* const known = std::ranges::find(kFunctions, call.words[0].text, &WindowFunctionEntry::name);
  if (known == std::end(kFunctions)) return call.over->has_frame && call.over->counts_rows;
  return known->kind == kRowNumber || known->kind == kNtile || known->kind == kLagLead || known->kind == kNthValue;
}

// Rewrites FILTER as CASE: the excluded rows get NULL, which aggregates ignore.
void fold_filter_into_argument(columnar::Aggregate& aggregate) {
  ExpressionPtr value = aggregate.argument;
  if (aggregate.kind == columnar::AggregateKind::kCountRows) {
    aggregate.kind = columnar::AggregateKind::kCount;
    value = columnar::make_literal({{TypeKind::kBoolean}, true});
  }
  aggregate.argument = must_succeed(columnar::make_case({{std::move(aggregate.filter), std::move(value)}}, nullptr));
  aggregate.filter = nullptr;
}

// Evaluates a constant number of rows.
Result<int64_t> constant_row_count(Binder& binder, std::string_view function, const Expr& expr) {
  const SourceText& text = binder.text();
  const Scope no_columns = Scope::empty();
  const Result<ExpressionPtr> bound = Binder(text, no_columns, "OVER").value(expr);
  if (!bound) {
    WEIR_CHECK(binder.bind_operand(expr));
    return text.error_at(expr.at, SqlState::kFeatureNotSupported, fmt::format("this argument of {} must be a constant", function),
                         "use CASE to choose between calls with constants");
  }
  WEIR_TRY(const columnar::Value value, constant_at(text, expr.at, columnar::make_cast(*bound, {TypeKind::kBigint}, true)));
  if (value.is_null()) return text.error_at(expr.at, SqlState::kNullValueNotAllowed, "row count must not be null");
  // No partition is as large as this, and positions that far away are computed without overflow.
  constexpr int64_t kRowsMax = INT64_MAX / 2;
  return std::clamp(std::get<int64_t>(value.datum), -kRowsMax, kRowsMax);
}

// The type of a RANGE offset for an ORDER BY key of type `key`; kUnknown if it cannot have one.
TypeKind range_offset_type(TypeKind key) {
  if (columnar::is_float(key)) return TypeKind::kFloat8;
  if (columnar::is_number(key)) return columnar::is_integer(key) ? TypeKind::kBigint : key;
  const bool is_time = key == TypeKind::kDate || key == TypeKind::kTime || key == TypeKind::kTimestamp ||
                       key == TypeKind::kTimestamptz || key == TypeKind::kInterval;
  return is_time ? TypeKind::kInterval : TypeKind::kUnknown;
}

// Returns the literal that a bound of RANGE adds to the value of `key`. `direction` is negative for PRECEDING.
Result<ExpressionPtr> bind_range_offset(Binder& binder, const Expr& expr, const columnar::SortKey& key, int64_t direction) {
  const SourceText& text = binder.text();
  const std::string unsupported = fmt::format("RANGE with offset PRECEDING/FOLLOWING is not supported for column type {}",
                                              name_of(columnar::without_modifiers(key.value->type())));
  const columnar::Type type{range_offset_type(key.value->type().kind)};
  if (type.kind == TypeKind::kUnknown)
    return text.error_at(expr.at, SqlState::kFeatureNotSupported, unsupported, "order by a number or a time, or use ROWS");
  WEIR_TRY(const ExpressionPtr written, binder.bind_operand(expr));
  if (!columns_read(*written).empty())
    return text.error_at(expr.at, SqlState::kInvalidColumnReference, "argument of RANGE must not contain variables");
  const Result<ExpressionPtr> cast = columnar::make_cast(written, type, true);
  if (!cast && written->type().kind == TypeKind::kUnknown) return text.error_at(expr.at, cast.error());
  if (!cast) {
    return text.error_at(expr.at, SqlState::kFeatureNotSupported,
                         fmt::format("{} and offset type {}", unsupported, name_of(written->type())),
                         fmt::format("cast the offset to {}", name_of(type)));
  }
  const auto evaluate = [&](const Result<ExpressionPtr>& value) { return constant_at(text, expr.at, value); };
  WEIR_TRY(const columnar::Value size, evaluate(cast));
  if (size.is_null() && written->parameter() != nullptr) return ExpressionPtr();  // the statement is only being described
  if (size.is_null()) return text.error_at(expr.at, SqlState::kNullValueNotAllowed, "frame offset must not be null");
  const ExpressionPtr offset = columnar::make_literal(size);
  WEIR_TRY(const columnar::Value negated, evaluate(columnar::make_call("-", {offset})));
  WEIR_TRY(const columnar::Value is_negative, evaluate(columnar::make_call("<", {offset, columnar::make_literal(negated)})));
  const double* const number = std::get_if<double>(&size.datum);
  if (std::get<bool>(is_negative.datum) || (number != nullptr && !std::isfinite(*number))) {
    return text.error_at(expr.at, SqlState::kInvalidPrecedingOrFollowingSize,
                         "invalid preceding or following size in window function", "use a finite offset that is not negative");
  }
  return (direction < 0) != key.order.is_descending ? columnar::make_literal(negated) : offset;
}

// Makes a numeric key fail if a bound needs more than 38 digits. The operator would take that bound to lie beyond all values.
Result<void> check_numeric_bounds(ExpressionPtr& key, const Function::Frame& frame) {
  const ExpressionPtr value = key;
  for (const ExpressionPtr& offset : {frame.begin_offset, frame.end_offset}) {
    if (offset == nullptr) continue;
    WEIR_TRY(ExpressionPtr bound, columnar::make_call("+", {value, offset}));
    WEIR_TRY(ExpressionPtr has_bound, columnar::make_call("is not null", {std::move(bound)}));
    WEIR_TRY(key, columnar::make_case({{std::move(has_bound), key}}, nullptr));
  }
  return {};
}

void keep_bounds_finite(Function::Frame& frame) {
  for (ExpressionPtr* const offset : {&frame.begin_offset, &frame.end_offset}) {
    if (*offset != nullptr) *offset = std::make_shared<columnar::FiniteOffset>(*offset);
  }
}

// Completes a frame of RANGE with offsets.
Result<void> bind_range_frame(Binder& binder, const WindowSpec& over, std::vector<columnar::SortKey>& order,
                              Function::Frame& frame) {
  if (order.size() != 1) {
    return binder.text().error_at(over.at, SqlState::kWindowingError,
                                  "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column");
  }
  if (over.begin_offset != nullptr) {
    WEIR_TRY(frame.begin_offset, bind_range_offset(binder, *over.begin_offset, order[0], *over.begin));
    frame.begin = 0;
  }
  if (over.end_offset != nullptr) {
    WEIR_TRY(frame.end_offset, bind_range_offset(binder, *over.end_offset, order[0], *over.end));
    frame.end = 0;
  }
  // The bounds of these types have a wider type, which neither rounds nor wraps around at midnight.
  const TypeKind key = order[0].value->type().kind;
  if (key == TypeKind::kDate || key == TypeKind::kTime || key == TypeKind::kFloat4) {
    const TypeKind wider = key == TypeKind::kDate ? TypeKind::kTimestamp : range_offset_type(key);
    WEIR_TRY(order[0].value, columnar::make_cast(order[0].value, {wider}));
  }
  return {};
}

}  // namespace

bool is_window_function_name(std::string_view name) {
  return std::ranges::find(kFunctions, name, &WindowFunctionEntry::name) != std::end(kFunctions);
}

Result<ExpressionPtr> ClausePlanner::bind_window_call(const Expr& expr, Binder& binder) {
  constexpr size_t kWindowsMax = 200;
  const SourceText& text = planner_.text();
  if (!allows_windows_) {
    return text.error_at(expr.words[0].at, SqlState::kWindowingError,
                         fmt::format("window functions are not allowed in {}", clause_), "compute it in a subquery in FROM");
  }
  if (windows_.size() >= kWindowsMax)
    return text.error_at(expr.at, SqlState::kStatementTooComplex,
                         fmt::format("a query can have at most {} window functions", kWindowsMax));
  if (is_in_window_call_)
    return text.error_at(expr.at, SqlState::kWindowingError, "window function calls cannot be nested",
                         "compute the inner one in a subquery in FROM");
  const size_t arrays_before = set_returning_calls_.size();
  is_in_window_call_ = true;
  Result<ExpressionPtr> value = bind_window(expr, binder);
  is_in_window_call_ = false;
  if (value && set_returning_calls_.size() != arrays_before) {
    return text.error_at(expr.at, SqlState::kFeatureNotSupported,
                         "window function calls cannot contain set-returning function calls",
                         "move the set-returning function to FROM");
  }
  return value;
}

Result<ExpressionPtr> ClausePlanner::bind_window(const Expr& expr, Binder& binder) {
  const WindowSpec& over = *expr.over;
  Window window;
  for (const ExprPtr& by : over.partition) {
    WEIR_TRY(ExpressionPtr key, binder.bind_operand(*by));
    window.partition.push_back(std::move(key));
  }
  WEIR_TRY(window.order, binder.order(over.order));
  Function::Frame& frame = window.function.frame;
  if (over.has_frame) {
    frame = {.begin = over.begin, .end = over.end, .counts_rows = over.counts_rows};
    if (over.begin_offset != nullptr || over.end_offset != nullptr) {
      WEIR_CHECK(bind_range_frame(binder, over, window.order, frame));
      ExpressionPtr& key = window.order[0].value;
      if (key->type().kind == TypeKind::kNumeric && rules().handles_edge_cases) WEIR_CHECK(check_numeric_bounds(key, frame));
      if (columnar::has_date(key->type().kind) && rules().handles_edge_cases) keep_bounds_finite(frame);
    }
  } else if (!over.order.empty()) {
    frame.end = 0;
  }
  if (over.order.empty() && depends_on_row_positions(expr)) {
    window.order = binder.window_input_order();
    if (!window.order.empty() && !frame.counts_rows) frame = {};  // all rows remain peers
  }
  if (!is_window_function_name(expr.words[0].text)) return bind_window_aggregate(expr, binder, window);
  WEIR_CHECK(bind_function(expr, binder, window));
  return add_window(std::move(window));
}

Result<ExpressionPtr> ClausePlanner::bind_window_aggregate(const Expr& expr, Binder& binder, const Window& window) {
  const SourceText& text = planner_.text();
  const Identifier& name = expr.words[0];
  if (!is_aggregate_name(name.text))
    return text.error_at(name.at, SqlState::kWrongObjectType,
                         fmt::format("OVER specified, but {} is not a window function nor an aggregate function", name.text));
  if (expr.is_distinct)
    return text.error_at(name.at, SqlState::kFeatureNotSupported, "DISTINCT is not implemented for window functions");
  if (expr.filter != nullptr && name.text == "array_agg" && !rules().has_window_aggregates)
    return text.error_at(name.at, SqlState::kFeatureNotSupported, "FILTER is not supported for this window function",
                         "filter the rows in a subquery in FROM");
  const auto add = [&](columnar::Aggregate aggregate) {
    if (aggregate.filter != nullptr) fold_filter_into_argument(aggregate);
    Window part = window;
    part.function.kind = FunctionKind::kAggregate;
    part.function.type = aggregate.type;
    part.function.name = aggregate.text();
    if (aggregate.argument != nullptr) part.arguments.push_back(aggregate.argument);
    part.function.aggregate = std::move(aggregate);
    return add_window(std::move(part));
  };
  return binder.window_aggregate(expr, {window.order, add});
}

ExpressionPtr ClausePlanner::add_window(Window window) {
  window.slot = std::make_shared<ExpressionPtr>();
  const columnar::Type type = window.function.type;
  std::string name = fmt::format("{} over {}", window.function.name, planner_.generate_column_name("window"));
  ExpressionPtr value = columnar::make_deferred(type, std::move(name), window.slot);
  windows_.push_back(std::move(window));
  return value;
}

Result<void> ClausePlanner::bind_function(const Expr& expr, Binder& binder, Window& window) const {
  const SourceText& text = planner_.text();
  const Identifier& name = expr.words[0];
  Function& function = window.function;
  const auto known = std::ranges::find(kFunctions, name.text, &WindowFunctionEntry::name);
  if (expr.operands.size() < known->arguments_min || expr.operands.size() > known->arguments_max || expr.is_star_call()) {
    return text.error_at(
        name.at, SqlState::kUndefinedFunction,
        fmt::format("function {} requires {} to {} arguments", name.text, known->arguments_min, known->arguments_max));
  }
  function.kind = known->kind;
  function.type = {known->type};
  std::string arguments;
  if (known->type == TypeKind::kUnknown) {
    WEIR_TRY(ExpressionPtr value, binder.bind_operand(*expr.operands[0]));
    if (value->type().kind == TypeKind::kUnknown) {
      WEIR_TRY(value, columnar::make_cast(std::move(value), {TypeKind::kText}));
    }
    function.type = value->type();
    arguments = value->text();
    window.arguments.push_back(std::move(value));
  }
  const size_t number_at = known->type == TypeKind::kUnknown ? 1 : 0;
  if (expr.operands.size() > number_at) {
    WEIR_TRY(function.offset, constant_row_count(binder, name.text, *expr.operands[number_at]));
    const bool may_be_any = known->kind == FunctionKind::kLagLead;
    if (!may_be_any && function.offset < 1)
      return text.error_at(
          expr.operands[number_at]->at,
          name.text == "ntile" ? SqlState::kInvalidArgumentForNtileFunction : SqlState::kInvalidArgumentForNthValueFunction,
          fmt::format("argument of {} must be greater than zero", name.text));
  }
  if (expr.operands.size() > 2) {
    WEIR_TRY(ExpressionPtr otherwise, binder.bind_operand(*expr.operands[2]));
    Result<ExpressionPtr> same = columnar::make_cast(std::move(otherwise), columnar::without_modifiers(function.type), true);
    if (!same) return text.error_at(expr.operands[2]->at, same.error());
    arguments += ", " + (*same)->text();
    window.arguments.push_back(std::move(*same));
  }
  if (name.text == "lag") function.offset = -function.offset;
  if (name.text == "last_value") function.offset = -1;
  function.name = fmt::format("{}({})", name.text, arguments);
  if (function.offset != 1) function.name += fmt::format(" by {}", function.offset);
  return {};
}

// All `windows` have the same partitioning and order.
PlanPtr ClausePlanner::rank(PlanPtr plan, const std::vector<ExpressionPtr>& by, const std::vector<size_t>& outer_columns,
                            std::vector<Window*> windows) {
  std::vector<ExpressionPtr> columns = columns_of(*plan->schema);
  std::vector<std::string> names = names_of_fields(*plan->schema);
  std::vector<streams::RankFunction> functions;
  for (Window* const window : windows) {
    streams::RankFunction& function = functions.emplace_back(window->function);
    for (size_t i = 0; i < window->arguments.size(); ++i) {
      ExpressionPtr argument = window->arguments[i]->substitute(by);
      const std::optional<size_t> column = rules().shares_window_arguments ? as_column(*argument) : std::nullopt;
      const auto is_argument = [&](const columnar::SortKey& key) { return as_column(*key.value->substitute(by)) == column; };
      const bool is_shared = column && std::ranges::any_of(window->order, is_argument);
      (i == 0 ? function.argument : function.otherwise) = is_shared ? *column : columns.size();
      if (is_shared) continue;
      columns.push_back(std::move(argument));
      names.push_back(planner_.generate_column_name("argument"));
    }
  }
  std::vector<ExpressionPtr> partition;
  for (const size_t column : outer_columns) partition.push_back(column_of(*plan->schema, column));
  for (const ExpressionPtr& key : windows[0]->partition) partition.push_back(key->substitute(by));
  std::vector<columnar::SortKey> order;
  for (const columnar::SortKey& key : windows[0]->order) order.push_back({key.value->substitute(by), key.order});
  // The step stores all columns of its input, and unused ones can be pruned only from a projection.
  if (rules().projects_window_input || columns.size() > plan->schema->fields.size())
    plan = mapped(std::move(plan), std::move(columns), std::move(names));
  for (streams::RankFunction& function : functions) {
    if (function.aggregate && function.argument) function.aggregate->argument = column_of(*plan->schema, *function.argument);
  }
  const size_t before = plan->schema->fields.size();
  std::vector<std::string> ranks;
  for (size_t i = 0; i < functions.size(); ++i) ranks.push_back(planner_.generate_column_name("rank"));
  plan = ranked(std::move(plan), std::move(partition), std::move(order), std::move(functions), std::move(ranks));
  for (size_t i = 0; i < windows.size(); ++i) *windows[i]->slot = column_of(*plan->schema, before + i);
  return plan;
}

void list_window_functions(columnar::Signatures& list) {
  for (const WindowFunctionEntry& entry : kFunctions)
    list_arities(list, {.name = entry.name, .result = entry.type, .kind = 'w'}, entry.arguments_min, entry.arguments_max);
}

}  // namespace weir::sql
