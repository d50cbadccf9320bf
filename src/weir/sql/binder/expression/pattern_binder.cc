#include "weir/sql/binder/expression/pattern_binder.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/sql/binder/expression/function_scope.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

std::string pattern_value_text(const streams::PatternValue& value) {
  if (value.aggregate) return value.aggregate->text();
  if (value.is_last_row() && as_column(*value.argument)) return value.argument->text();
  return fmt::format("{}({}{})", value.is_first ? "first" : "last", value.argument->text(),
                     value.offset == 0 ? "" : fmt::format(", {}", value.offset));
}

std::vector<ExpressionPtr*> expressions_in(streams::PatternValue& value) {
  std::vector<ExpressionPtr*> all{&value.argument};
  if (value.aggregate) all = {&value.aggregate->argument, &value.aggregate->filter};
  std::erase_if(all, [](const ExpressionPtr* one) { return *one == nullptr; });
  return all;
}

}  // namespace

PatternBinder::PatternBinder(const SourceText& text, const Scope& input, const streams::RowPattern& pattern, size_t time_column,
                             BindContext& query)
    : text_(text), query_(query), pattern_(pattern), input_(input.schema), time_column_(time_column) {
  columnar::Schema schema;
  for (size_t copy = 0; copy <= pattern.variables.size(); ++copy) {
    const std::string variable = copy == 0 ? "" : pattern.variables[copy - 1].name;
    for (const ScopeColumn& column : input.columns)
      scope_.columns.push_back({variable, column.name, schema.fields.size() + column.column, column.is_visible, copy > 0});
    // Expressions are compared by their text, in which no two of these names may be equal.
    for (size_t i = 0; i < input_->fields.size(); ++i) {
      const std::string name = column_of(*input_, i)->text();
      schema.fields.push_back({copy == 0 ? name : fmt::format("{}.{}", print_name(variable), name), input_->fields[i].type});
    }
  }
  scope_.schema = std::make_shared<const columnar::Schema>(std::move(schema));
}

std::unexpected<Error> PatternBinder::unsupported(const Expr& expr, std::string_view what) const {
  return text_.error_at(expr.at, SqlState::kFeatureNotSupported, fmt::format("{} are not supported in MATCH_RECOGNIZE", what),
                        "compute the value in its input, or from its result");
}

void PatternBinder::collect_copies(const Expr& expr, std::set<size_t>& copies) const {
  if (expr.kind == Expr::Kind::kName) {
    const size_t width = input_->fields.size();
    const std::optional<size_t> column = scope_.find(text_, expr).value_or(std::nullopt);
    if (column && *column != width - 1) copies.insert(*column / width);
  }
  for (const ExprPtr& operand : expr.operands) collect_copies(*operand, copies);
  for (const OrderItem& item : expr.order) collect_copies(*item.value, copies);
  if (expr.filter != nullptr) collect_copies(*expr.filter, copies);
}

Result<ExpressionPtr> PatternBinder::bind_pattern_call(const Expr& expr, Binder& binder) {
  constexpr std::string_view kNavigations[] = {"first",      "last",         "prev",           "next",
                                               "classifier", "match_number", "match_proctime", "match_rowtime"};
  const Identifier& name = expr.words[0];
  const bool is_navigation =
      std::ranges::contains(kNavigations, name.text) && !expr.is_star_call() && !expr.is_distinct && expr.filter == nullptr;
  if (&expr == aggregate_call_ || (!is_navigation && !is_aggregate_name(name.text))) return nullptr;
  std::set<size_t> copies;
  collect_copies(expr, copies);
  Result<ExpressionPtr> result = nullptr;
  if (is_navigation) {
    std::vector<ExpressionPtr> arguments;
    for (const ExprPtr& operand : expr.operands) {
      WEIR_TRY(arguments.emplace_back(), binder.bind_operand(*operand));
    }
    WEIR_TRY(result, text_.locate(name.at, bind_navigation(name.text, arguments, !copies.empty())));
  } else {
    grouping_.positions.clear();  // the aggregates of two variables can have the same text
    const Expr* const outer = std::exchange(aggregate_call_, &expr);
    result = binder.bind_operand(expr);
    aggregate_call_ = outer;
  }
  named_copies_.resize(grouping_.aggregates.size(), copies);
  return result;
}

Result<ExpressionPtr> PatternBinder::bind_navigation(std::string_view name, const std::vector<ExpressionPtr>& arguments,
                                                     bool names_column) {
  if (name == "prev" || name == "next" || name == "classifier" || name == "match_number" || name == "match_proctime") {
    return fail(SqlState::kFeatureNotSupported,
                fmt::format("{} is not supported in MATCH_RECOGNIZE{}", ascii_upper(name),
                            name == "prev" ? "; LAST(column, 1) is the previous row of the match" : ""));
  }
  if (name == "match_rowtime" && (arguments.empty() || (arguments.size() == 1 && as_column(*arguments[0]) == time_column_)))
    return column_of(*scope_.schema, time_column_);
  if (name == "match_rowtime")
    return fail(SqlState::kUndefinedFunction, "MATCH_ROWTIME accepts only the time column of ORDER BY");
  const columnar::Value* const constant = arguments.size() == 2 ? arguments[1]->literal() : nullptr;
  const auto* const offset =
      constant != nullptr && is_integer(constant->type.kind) ? std::get_if<int64_t>(&constant->datum) : nullptr;
  if ((arguments.size() != 1 && (offset == nullptr || *offset < 0)) || (!names_column && columns_read(*arguments[0]).empty())) {
    return fail(SqlState::kInvalidParameterValue,
                fmt::format("{} requires a column, and optionally a constant offset that is not negative", ascii_upper(name)));
  }
  const size_t column = scope_.schema->fields.size() + grouping_.aggregates.size();
  grouping_.aggregates.emplace_back();
  streams::PatternValue& value = navigations_[column];
  value = {
      .argument = arguments[0], .is_first = name == "first", .offset = offset == nullptr ? 0 : static_cast<uint64_t>(*offset)};
  return columnar::make_column(column, value.type(), fmt::format("{} {}", name, column));
}

Result<ExpressionPtr> PatternBinder::bind(const Expr& expr, std::string_view clause, Values& into) {
  const size_t random_uses = FunctionScope::random_uses();
  WEIR_TRY(ExpressionPtr bound, Binder(text_, scope_, clause, &grouping_, this).bind_operand(expr));
  if (FunctionScope::random_uses() > random_uses) return unsupported(expr, "calls of random()");
  const bool is_untyped = bound->type().kind == columnar::TypeKind::kUnknown;
  Result<ExpressionPtr> typed = bound;
  if (is_untyped && clause != "DEFINE") typed = columnar::make_cast(bound, {columnar::TypeKind::kText});
  if (clause == "DEFINE") typed = columnar::as_condition(clause, bound);
  if (!typed) return text_.error_at(expr.at, typed.error());
  const size_t width = scope_.schema->fields.size();
  std::vector<ExpressionPtr> by(width + grouping_.aggregates.size());
  for (const size_t column : columns_read(**typed)) {
    streams::PatternValue value;
    if (column < width) {
      value.argument = column_of(*scope_.schema, column);
    } else if (navigations_.contains(column)) {
      value = navigations_[column];
    } else {
      value.aggregate = grouping_.aggregates[column - width];
    }
    std::set<size_t> copies = column < width ? std::set<size_t>() : named_copies_[column - width];
    WEIR_TRY(by[column], text_.locate(expr.at, add_value(std::move(value), std::move(copies), into)));
  }
  return (*typed)->substitute(by);
}

ExpressionPtr PatternBinder::bind_column(size_t column, bool is_first, Values& into) {
  return *add_value({.argument = column_of(*scope_.schema, column), .is_first = is_first}, {}, into);
}

// `value` reads the columns of the scope, and has no variable yet.
Result<ExpressionPtr> PatternBinder::add_value(streams::PatternValue value, std::set<size_t> copies, Values& into) {
  const size_t width = input_->fields.size();
  std::vector<size_t> columns;
  for (const ExpressionPtr* const expression : expressions_in(value)) (*expression)->collect_columns(columns);
  std::vector<ExpressionPtr> named(scope_.schema->fields.size());
  std::vector<ExpressionPtr> by(named.size());
  for (const size_t column : columns) {
    if (column >= by.size()) return fail(SqlState::kFeatureNotSupported, "FIRST, LAST and aggregates cannot be nested");
    if (column != width - 1) copies.insert(column / width);
    by[column] = stored(column % width);
    named[column] = columnar::make_column(column, by[column]->type(), scope_.schema->fields[column].name);
  }
  if (copies.size() > 1)
    return fail(SqlState::kFeatureNotSupported, "all columns in FIRST, LAST or an aggregate must have the same pattern variable");
  if (!copies.empty() && *copies.begin() > 0) value.variable = *copies.begin() - 1;
  for (ExpressionPtr* const expression : expressions_in(value)) *expression = (*expression)->substitute(named);
  std::string name = pattern_value_text(value);
  if (value.variable && std::ranges::all_of(columns, [&](size_t column) { return column < width; })) {
    name += " of " + print_name(pattern_.variables[*value.variable].name);
  }
  for (ExpressionPtr* const expression : expressions_in(value)) *expression = (*expression)->substitute(by);
  const size_t index = into.schema.find(name).value_or(into.values.size());
  if (index == into.values.size()) {
    into.schema.fields.push_back({name, value.type()});
    into.values.push_back(std::move(value));
  }
  return columnar::make_column(index, into.schema.fields[index].type, name);
}

ExpressionPtr PatternBinder::stored(size_t column) {
  const auto index = static_cast<size_t>(std::ranges::find(stored_columns_, column) - stored_columns_.begin());
  if (index == stored_columns_.size()) stored_columns_.push_back(column);
  return columnar::make_column(index, input_->fields[column].type, scope_.schema->fields[column].name);
}

}  // namespace weir::sql
