// Binds aggregate calls: those that columnar implements, and those that are composed of them.
#include <algorithm>
#include <limits>
#include <optional>

#include <fmt/format.h>

#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/expression/volatile.h"
#include "weir/sql/binder/expression/bind_extended_aggregate.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/sql/binder/expression/call_arguments.h"
#include "weir/sql/function_tables.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {

namespace {

using columnar::Aggregate;
using columnar::SortKey;
using columnar::TypeKind;

constexpr std::string_view kCompositeAggregates[] = {
    "array_agg",  "string_agg",     "json_agg", "jsonb_agg",  "json_object_agg", "jsonb_object_agg", "stddev",    "stddev_samp",
    "stddev_pop", "variance",       "var_samp", "var_pop",    "percentile_cont", "percentile_disc",  "mode",      "any_value",
    "bit_and",    "bit_or",         "bit_xor",  "corr",       "covar_pop",       "covar_samp",       "regr_avgx", "regr_avgy",
    "regr_count", "regr_intercept", "regr_r2",  "regr_slope", "regr_sxx",        "regr_sxy",         "regr_syy",
};

bool is_regression_name(std::string_view name) {
  return name.starts_with("corr") || name.starts_with("covar") || name.starts_with("regr");
}

ExpressionPtr number(int64_t value) { return columnar::make_literal({{TypeKind::kInteger}, value}); }
ExpressionPtr double_number(double value) { return columnar::make_literal({{TypeKind::kFloat8}, value}); }

// A factor for squaring `value`. The operator * rejects a product that underflows, while PostgreSQL's variance takes it as 0. The
// factor is therefore 0 for such a value.
Result<ExpressionPtr> square_factor(const ExpressionPtr& value, const BindContext* context) {
  if (value->type().kind != TypeKind::kFloat8 || context == nullptr || !context->rules().guards_variance_underflow) return value;
  constexpr double kSquareUnderflowsBelow = 1.6e-162;
  WEIR_TRY(ExpressionPtr size, columnar::make_call("abs", {value}));
  WEIR_TRY(ExpressionPtr is_tiny, columnar::make_call("<", {std::move(size), double_number(kSquareUnderflowsBelow)}));
  return columnar::make_case({{std::move(is_tiny), double_number(0)}}, value);
}

}  // namespace

bool is_collecting_aggregate(std::string_view name) { return name.ends_with("_agg") && is_aggregate_name(name); }

bool is_aggregate_name(std::string_view name) {
  if (is_extended_aggregate_name(name)) return true;
  if (std::ranges::find(kCompositeAggregates, name) != std::end(kCompositeAggregates)) return true;
  const Result<Aggregate> probe = columnar::make_aggregate(name, nullptr, false, nullptr);
  return probe || probe.error().code() != ErrorCode::kNotFound;
}

Result<void> Binder::check_aggregate(const Expr& expr) const {
  const Identifier& name = expr.words[0];
  if (in_aggregate_)
    return text_.error_at(name.at, SqlState::kGroupingError, "aggregate function calls cannot be nested",
                          "compute the inner aggregate in a subquery or a view");
  if (grouping_ == nullptr) {
    return text_.error_at(name.at, SqlState::kGroupingError, fmt::format("aggregate functions are not allowed in {}", clause_),
                          clause_ == "WHERE" ? "move the condition to HAVING" : "");
  }
  return {};
}

bool Binder::reads_only_outer_columns(std::initializer_list<ExpressionPtr> values) const {
  std::vector<size_t> read;
  for (const ExpressionPtr& value : values) {
    if (value != nullptr) value->collect_columns(read);
  }
  if (in_aggregate_ && std::ranges::count(read, columnar::kDeferredColumn) > 0) read = aggregated_columns_;
  const auto is_outer = [&](size_t column) {
    return std::ranges::any_of(scope_.columns,
                               [&](const ScopeColumn& known) { return known.column == column && known.is_outer; });
  };
  return !read.empty() && std::ranges::all_of(read, is_outer);
}

std::vector<SortKey> Binder::window_input_order() const {
  return grouping_ == nullptr && scope_.first_ordered_column == 0 ? scope_.order : std::vector<SortKey>();
}

// The ORDER BY of the call, or else that of the input. Ties are then ordered by the values of the query's earlier aggregates, so
// that the elements at one position of their results belong to one row.
Result<std::vector<SortKey>> Binder::collection_order(const Expr& expr, const ExpressionPtr& value) {
  const std::string& name = expr.words[0].text;
  if (!expr.order.empty() || expr.is_distinct || !is_collecting_aggregate(name) || reads_only_outer_columns({value}) ||
      !rules().has_view_order)
    return order(expr.order);
  if (expr.over != nullptr) return window_input_order();
  const auto is_ordered = [&](size_t column) { return column >= scope_.first_ordered_column; };
  std::vector<SortKey> keys = std::ranges::any_of(columns_read(*value), is_ordered) ? scope_.order : std::vector<SortKey>();
  if (name.ends_with("object_agg") || is_volatile(*value) || columns_read(*value).empty()) return keys;
  WEIR_TRY(const ExpressionPtr filter, filter_of(expr));
  std::vector<SortKey>& shared = grouping_->collection_orders[filter != nullptr ? filter->text() : ""];
  const auto share = [&](const SortKey& key) {
    if (std::ranges::none_of(shared, [&](const SortKey& other) { return other.value->text() == key.value->text(); }))
      shared.push_back(key);
  };
  std::ranges::for_each(keys, share);
  keys = shared;
  share({value, {}});
  return keys;
}

Result<ExpressionPtr> Binder::add_aggregate(const Expr& expr, Result<Aggregate> one) {
  if (!one) return text_.error_at(expr.words[0].at, one.error());
  if (expr.over != nullptr) return window_->add(std::move(*one));
  // In SQL, an aggregate of outer columns alone belongs to the outer query.
  if (reads_only_outer_columns({one->argument, one->filter}) && rules().rejects_outer_aggregates) {
    return text_.error_at(expr.words[0].at, SqlState::kFeatureNotSupported,
                          "an aggregate of the outer query's columns is not supported in a subquery",
                          "compute it in a subquery in FROM");
  }
  // Identical aggregates are computed once.
  const size_t key_count = grouping_->keys.size();
  const auto [place, is_new] = grouping_->positions.try_emplace(one->text(), key_count + grouping_->aggregates.size());
  if (is_new) grouping_->aggregates.push_back(std::move(*one));
  const columnar::Type type = grouping_->aggregates[place->second - key_count].type;
  return columnar::make_column(scope_.schema->fields.size() + place->second, type, place->first);
}

Result<ExpressionPtr> Binder::aggregate(const Expr& expr) {
  WEIR_CHECK(check_aggregate(expr));
  const Identifier& name = expr.words[0];
  in_aggregate_ = true;
  aggregated_columns_.clear();
  const bool is_composite = std::ranges::find(kCompositeAggregates, name.text) != std::end(kCompositeAggregates);
  Result<ExpressionPtr> result = fail(ErrorCode::kInvalidArgument);
  if (is_composite) {
    result = composite_aggregate(expr);
  } else {
    Result<Aggregate> one = aggregate_of(expr);
    result = one ? add_aggregate(expr, std::move(one)) : fail(one.error());
  }
  in_aggregate_ = false;
  return result;
}

Result<ExpressionPtr> Binder::window_aggregate(const Expr& expr, const AggregateWindow& window) {
  const bool is_composite = std::ranges::find(kCompositeAggregates, expr.words[0].text) != std::end(kCompositeAggregates);
  if (!is_composite || !rules().has_window_aggregates) {
    WEIR_TRY(Aggregate one, aggregate_of(expr));
    return window.add(std::move(one));
  }
  window_ = &window;
  Result<ExpressionPtr> result = composite_aggregate(expr);
  window_ = nullptr;
  return result;
}

Result<ExpressionPtr> Binder::filter_of(const Expr& expr) {
  return expr.filter == nullptr ? ExpressionPtr() : bind(*expr.filter);
}

Result<Aggregate> Binder::aggregate_of(const Expr& expr) {
  const Identifier& name = expr.words[0];
  if (is_extended_aggregate_name(name.text)) return bind_extended_aggregate(*this, expr);
  if (expr.operands.size() > 1 || (expr.operands.empty() && !expr.is_star_call())) {
    const bool lacks_star = name.text == "count" && expr.operands.empty();
    return text_.error_at(name.at, lacks_star ? SqlState::kWrongObjectType : SqlState::kUndefinedFunction,
                          fmt::format("function {} requires exactly one argument", name.text),
                          name.text == "count" ? "use count(*) to count rows" : "");
  }
  ExpressionPtr argument;
  if (!expr.is_star_call()) {
    WEIR_TRY(argument, name.text == "count" ? json_operand(*expr.operands[0]) : bind(*expr.operands[0]));
  }
  WEIR_TRY(ExpressionPtr filter, filter_of(expr));
  if (name.text == "array_agg" && argument != nullptr) {
    WEIR_TRY(std::vector<SortKey> by, collection_order(expr, argument));
    return text_.locate(name.at,
                        columnar::make_collection(std::move(argument), std::move(by), expr.is_distinct, std::move(filter)));
  }
  return text_.locate(name.at, columnar::make_aggregate(name.text, std::move(argument), expr.is_distinct, std::move(filter)));
}

// Collects the values of the group into an array.
Result<ExpressionPtr> Binder::collect_values(const Expr& expr, ExpressionPtr value, std::vector<SortKey> order, bool has_nulls) {
  WEIR_TRY(ExpressionPtr filter, filter_of(expr));
  if (expr.over != nullptr && expr.order.empty()) order.insert(order.begin(), window_->order.begin(), window_->order.end());
  if (!has_nulls) {
    WEIR_TRY(ExpressionPtr is_present, columnar::make_call("is not null", {value}));
    if (filter != nullptr) {
      WEIR_TRY(filter, columnar::make_call("and", {std::move(filter), std::move(is_present)}));
    } else {
      filter = std::move(is_present);
    }
  }
  return add_aggregate(expr, columnar::make_collection(std::move(value), std::move(order), expr.is_distinct, std::move(filter)));
}

Result<ExpressionPtr> Binder::composite_aggregate(const Expr& expr) {
  const std::string& name = expr.words[0].text;
  if (name.starts_with("std") || name.starts_with("var")) return variance(expr);
  if (name.starts_with("percentile") || name == "mode") return percentile(expr);
  if (name.ends_with("object_agg")) return json_object_aggregate(expr);
  if (is_regression_name(name)) return regression_aggregate(expr);
  const size_t wanted = name == "string_agg" ? 2 : 1;
  if (expr.operands.size() != wanted) {
    return text_.error_at(
        expr.words[0].at, SqlState::kUndefinedFunction,
        fmt::format("function {} requires {}", name, wanted == 1 ? "exactly one argument" : "a value and a delimiter"),
        wanted == 2 ? "for example: string_agg(name, ', ')" : "");
  }
  WEIR_TRY(ExpressionPtr value, name.starts_with("json") ? json_operand(*expr.operands[0]) : bind(*expr.operands[0]));
  if (name == "any_value") {
    ExpressionPtr filter;
    if (expr.filter != nullptr && rules().filters_any_value) {
      WEIR_TRY(filter, bind(*expr.filter));
    }
    return add_aggregate(expr, columnar::make_aggregate("min", std::move(value), false, std::move(filter)));
  }
  WEIR_TRY(std::vector<SortKey> by, collection_order(expr, value));
  if (name == "string_agg") return string_aggregate(expr, std::move(value), std::move(by));
  if (name.starts_with("bit_") && !columnar::is_integer(value->type().kind)) {
    return text_.error_at(expr.words[0].at, SqlState::kUndefinedFunction,
                          fmt::format("function {}({}) does not exist", name, name_of(value->type())));
  }
  if (name.starts_with("bit_") && expr.over != nullptr) {
    WEIR_TRY(ExpressionPtr filter, filter_of(expr));
    WEIR_TRY(ExpressionPtr bits, add_aggregate(expr, columnar::make_bitwise_aggregate(name, value, std::move(filter))));
    return columnar::make_cast(std::move(bits), value->type());
  }
  if (name.starts_with("json") && value->type().kind == TypeKind::kArray) {
    WEIR_TRY(value, call(expr, expr.words[0].at, "to_jsonb", {std::move(value)}));
  }
  WEIR_TRY(ExpressionPtr all, collect_values(expr, std::move(value), std::move(by), true));
  if (name == "array_agg") return all;
  if (name.starts_with("bit_")) {
    const columnar::Type type = element_of(all->type());
    WEIR_TRY(ExpressionPtr bits, call(expr, expr.words[0].at, name, {std::move(all)}));
    return rules().keeps_bit_aggregate_type ? columnar::make_cast(std::move(bits), type) : bits;
  }
  return call(expr, expr.words[0].at, "to_jsonb", {std::move(all)});
}

Result<ExpressionPtr> Binder::string_aggregate(const Expr& expr, ExpressionPtr value, std::vector<SortKey> order) {
  const auto apply = [&](std::string_view function, std::vector<ExpressionPtr> arguments) {
    return call(expr, expr.words[0].at, function, std::move(arguments));
  };
  WEIR_TRY(ExpressionPtr separator, bind(*expr.operands[1]));
  // Bytes are joined as their hexadecimal digits.
  const bool is_bytea = value->type().kind == TypeKind::kBytea;
  const ExpressionPtr hex = columnar::make_literal({{TypeKind::kText}, std::string("hex")});
  const auto finish = [&](Result<ExpressionPtr> joined) { return joined && is_bytea ? apply("decode", {*joined, hex}) : joined; };
  if (is_bytea) {
    WEIR_TRY(value, apply("encode", {std::move(value), hex}));
    WEIR_TRY(separator, apply("encode", {std::move(separator), hex}));
  } else if (value->type().kind != TypeKind::kText) {
    WEIR_TRY(value, columnar::make_cast(std::move(value), {TypeKind::kText}));
  }
  const ExpressionPtr empty = columnar::make_literal({{TypeKind::kText}, std::string()});
  if (columns_read(*separator).empty() && !is_volatile(*separator)) {
    const bool is_null = separator->literal() != nullptr && separator->literal()->is_null() && separator->parameter() == nullptr;
    if (is_null && rules().accepts_null_delimiter) separator = empty;
    WEIR_TRY(ExpressionPtr all, collect_values(expr, std::move(value), std::move(order), false));
    return finish(apply("array_to_string", {std::move(all), std::move(separator)}));
  }
  // Each row has its own separator, which precedes its value. The first row's separator is cut off the result.
  WEIR_CHECK(apply("length", {separator}));  // it must be a string
  WEIR_TRY(separator, apply("coalesce", {std::move(separator), empty}));
  order.push_back({value, {}});
  order.push_back({separator, {}});
  WEIR_TRY(ExpressionPtr piece, apply("||", {separator, value}));
  WEIR_TRY(ExpressionPtr pieces, collect_values(expr, std::move(piece), order, false));
  WEIR_TRY(ExpressionPtr has_value, apply("is not null", {value}));
  WEIR_TRY(ExpressionPtr length, apply("length", {separator}));
  WEIR_TRY(length, columnar::make_case({{std::move(has_value), std::move(length)}}, nullptr));
  WEIR_TRY(ExpressionPtr lengths, collect_values(expr, std::move(length), std::move(order), false));
  WEIR_TRY(ExpressionPtr whole, apply("array_to_string", {std::move(pieces), empty}));
  WEIR_TRY(ExpressionPtr cut, apply("[]", {std::move(lengths), number(1)}));
  WEIR_TRY(ExpressionPtr start, apply("+", {std::move(cut), number(1)}));
  return finish(apply("substr", {std::move(whole), std::move(start)}));
}

// json_object_agg: collects the keys and the values in the same order, whatever their types.
Result<ExpressionPtr> Binder::json_object_aggregate(const Expr& expr) {
  if (expr.operands.size() != 2)
    return text_.error_at(expr.words[0].at, SqlState::kUndefinedFunction,
                          fmt::format("function {} requires a key and a value", expr.words[0].text));
  WEIR_TRY(ExpressionPtr name, bind(*expr.operands[0]));
  WEIR_TRY(ExpressionPtr value, json_operand(*expr.operands[1]));
  WEIR_TRY(std::vector<SortKey> by, collection_order(expr, value));
  by.push_back({name, {}});
  by.push_back({value, {}});
  WEIR_TRY(ExpressionPtr names, collect_values(expr, std::move(name), by, true));
  WEIR_TRY(ExpressionPtr values, collect_values(expr, std::move(value), by, true));
  return call(expr, expr.words[0].at, "json_object_of_arrays", {std::move(names), std::move(values)});
}

// corr(y, x) and similar: collects both columns in the same order, over the rows where neither is NULL.
Result<ExpressionPtr> Binder::regression_aggregate(const Expr& expr) {
  const Identifier& name = expr.words[0];
  if (expr.operands.size() != 2)
    return text_.error_at(name.at, SqlState::kUndefinedFunction,
                          fmt::format("function {} requires two numeric arguments", name.text));
  WEIR_TRY(std::vector<ExpressionPtr> sides, bind_all(expr.operands));
  for (ExpressionPtr& side : sides) {
    WEIR_TRY(side, locate_error(expr, name.at, columnar::make_cast(std::move(side), {TypeKind::kFloat8})));
  }
  if (expr.over != nullptr) {
    WEIR_TRY(ExpressionPtr filter, filter_of(expr));
    return add_aggregate(expr, columnar::make_pair_aggregate(name.text, sides[0], sides[1], std::move(filter)));
  }
  WEIR_TRY(ExpressionPtr first, call(expr, name.at, "is not null", {sides[0]}));
  WEIR_TRY(ExpressionPtr second, call(expr, name.at, "is not null", {sides[1]}));
  WEIR_TRY(const ExpressionPtr both_not_null, call(expr, name.at, "and", {std::move(first), std::move(second)}));
  const std::vector<SortKey> order = {{sides[0], {}}, {sides[1], {}}};
  std::vector<ExpressionPtr> arrays;
  for (const ExpressionPtr& side : sides) {
    WEIR_TRY(ExpressionPtr value, locate_error(expr, name.at, columnar::make_case({{both_not_null, side}}, nullptr)));
    WEIR_TRY(ExpressionPtr all, collect_values(expr, std::move(value), order, false));
    arrays.push_back(std::move(all));
  }
  return call(expr, name.at, name.text, std::move(arrays));
}

Result<ExpressionPtr> Binder::sum_of_squares(const Expr& expr, const ExpressionPtr& value, const ExpressionPtr& filter) {
  const auto sum = [&](ExpressionPtr of) {
    return add_aggregate(expr, columnar::make_aggregate("sum", std::move(of), expr.is_distinct, filter));
  };
  WEIR_TRY(const ExpressionPtr factor, square_factor(value, context_));
  if (!expr.is_distinct || !rules().squares_distinct_values) {
    WEIR_TRY(ExpressionPtr square, columnar::make_call("*", {factor, value}));
    return sum(std::move(square));
  }
  // -1 and 1 are distinct, but their squares are not: each sign has a sum of its own.
  std::vector<ExpressionPtr> sums;
  for (const std::string_view side : {"greatest", "least"}) {
    WEIR_TRY(const ExpressionPtr part, columnar::make_call(side, {value, number(0)}));
    WEIR_TRY(ExpressionPtr square, columnar::make_call("*", {part, factor}));
    WEIR_TRY(ExpressionPtr total, sum(std::move(square)));
    sums.push_back(std::move(total));
  }
  return columnar::make_call("+", std::move(sums));
}

// (n * sum(x * x) - sum(x) ^ 2) / (n * (n - 1)): exact until the division.
Result<ExpressionPtr> Binder::variance(const Expr& expr) {
  const Identifier& name = expr.words[0];
  if (expr.operands.size() != 1)
    return text_.error_at(name.at, SqlState::kUndefinedFunction,
                          fmt::format("function {} requires exactly one argument", name.text));
  WEIR_TRY(ExpressionPtr value, bind(*expr.operands[0]));
  WEIR_TRY(ExpressionPtr filter, filter_of(expr));
  const TypeKind kind = is_float(value->type().kind) ? TypeKind::kFloat8 : TypeKind::kNumeric;
  if (!columnar::is_number(value->type().kind))
    return text_.error_at(name.at, SqlState::kUndefinedFunction,
                          fmt::format("function {} requires a numeric argument", name.text));
  WEIR_TRY(value, columnar::make_cast(std::move(value), {kind}));
  const bool is_population = name.text.ends_with("_pop");
  if (kind == TypeKind::kFloat8 && !expr.is_distinct && context_ != nullptr && rules().has_exact_variance) {
    WEIR_TRY(ExpressionPtr result, add_aggregate(expr, columnar::make_float_variance(is_population, value, filter)));
    return name.text.starts_with("std") ? call(expr, name.at, "sqrt", {std::move(result)}) : result;
  }
  const auto add = [&](std::string_view function, ExpressionPtr of) {
    return add_aggregate(expr, columnar::make_aggregate(function, std::move(of), expr.is_distinct, filter));
  };
  WEIR_TRY(ExpressionPtr count, add("count", value));
  WEIR_TRY(const ExpressionPtr sum, add("sum", value));
  WEIR_TRY(const ExpressionPtr squares, sum_of_squares(expr, value, filter));
  WEIR_TRY(const ExpressionPtr wide, columnar::make_cast(count, {kind}));
  const auto apply = [&](std::string_view sign, ExpressionPtr a, ExpressionPtr b) {
    return call(expr, name.at, sign, {std::move(a), std::move(b)});
  };
  WEIR_TRY(ExpressionPtr left, apply("*", wide, squares));
  WEIR_TRY(ExpressionPtr factor, square_factor(sum, context_));
  WEIR_TRY(ExpressionPtr right, apply("*", std::move(factor), sum));
  WEIR_TRY(const ExpressionPtr numerator, apply("-", std::move(left), std::move(right)));
  WEIR_TRY(ExpressionPtr others, apply("-", wide, number(is_population ? 0 : 1)));
  WEIR_TRY(const ExpressionPtr denominator, apply("*", wide, std::move(others)));
  WEIR_TRY(ExpressionPtr result, apply("/", numerator, denominator));
  if (name.text.starts_with("std")) {
    WEIR_TRY(result, call(expr, name.at, "sqrt", {std::move(result)}));
  }
  WEIR_TRY(const ExpressionPtr has_enough, apply(">", std::move(count), number(is_population ? 0 : 1)));
  WEIR_TRY(ExpressionPtr is_same, apply("=", numerator, number(0)));  // a numeric 0 then has no fractional digits
  if (kind == TypeKind::kFloat8 && context_ != nullptr && rules().guards_variance_underflow) {
    // The result is also 0 if the quotient would underflow, or if rounding has made the numerator negative.
    WEIR_TRY(ExpressionPtr least, apply("*", denominator, double_number(std::numeric_limits<double>::denorm_min())));
    WEIR_TRY(is_same, apply("<", numerator, std::move(least)));
  }
  WEIR_TRY(is_same, apply("and", has_enough, std::move(is_same)));
  return locate_error(expr, name.at,
                      columnar::make_case({{std::move(is_same), number(0)}, {has_enough, std::move(result)}}, nullptr));
}

Result<ExpressionPtr> Binder::percentile(const Expr& expr) {
  const Identifier& name = expr.words[0];
  const size_t wanted = name.text == "mode" ? 0 : 1;
  if (expr.order.size() != 1 || expr.operands.size() != wanted) {
    const bool has_all_arguments = expr.order.empty() && expr.operands.size() == wanted + 1;
    return text_.error_at(name.at, has_all_arguments ? SqlState::kWrongObjectType : SqlState::kUndefinedFunction,
                          fmt::format("WITHIN GROUP is required for ordered-set aggregate {}", name.text),
                          wanted == 0 ? "for example: mode() WITHIN GROUP (ORDER BY price)"
                                      : "for example: percentile_cont(0.5) WITHIN GROUP (ORDER BY price)");
  }
  WEIR_TRY(std::vector<SortKey> by, order(expr.order));
  ExpressionPtr value = by[0].value;
  const columnar::Type type = value->type();
  if (wanted == 1 && context_ != nullptr && rules().has_incremental_percentiles) {
    WEIR_TRY(std::optional<Aggregate> incremental, bind_constant_percentile(*this, expr, by[0]));
    if (incremental) return add_aggregate(expr, std::move(*incremental));
  }
  const bool is_array = type.kind == TypeKind::kArray && name.text != "percentile_cont";
  if (is_array) {  // an array cannot hold arrays, but it can hold their text
    WEIR_TRY(value, columnar::make_cast(std::move(value), {TypeKind::kText}));
  }
  WEIR_TRY(ExpressionPtr all, collect_values(expr, std::move(value), std::move(by), false));
  std::vector<ExpressionPtr> arguments = {std::move(all)};
  if (wanted == 1) {
    in_aggregate_ = false;  // the fraction is evaluated once per group, so it can read only grouped columns
    WEIR_TRY(ExpressionPtr part, bind(*expr.operands[0]));
    if (auto results = written_elements(*part); results && !results->empty() && !is_array && has_tool_queries()) {
      for (ExpressionPtr& one : *results) {  // an array of fractions
        WEIR_TRY(one, call(expr, name.at, name.text, {arguments[0], one}));
      }
      WEIR_TRY(ExpressionPtr array, call(expr, name.at, "array", std::move(*results)));
      WEIR_TRY(ExpressionPtr has_values, call(expr, name.at, "is not null", {arguments[0]}));
      return columnar::make_case({{std::move(has_values), std::move(array)}}, nullptr);
    }
    arguments.push_back(std::move(part));
  }
  WEIR_TRY(ExpressionPtr result, call(expr, name.at, name.text, std::move(arguments)));
  return is_array ? locate_error(expr, name.at, columnar::make_cast(std::move(result), type)) : result;
}

void list_composite_aggregates(columnar::Signatures& list) {
  for (const std::string_view name : kCompositeAggregates)
    list.push_back({.name = name, .arguments = std::vector<TypeKind>(is_regression_name(name) ? 2 : 1), .kind = 'a'});
}

}  // namespace weir::sql
