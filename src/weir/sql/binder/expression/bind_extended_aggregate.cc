#include "weir/sql/binder/expression/bind_extended_aggregate.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/sql/function_tables.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {
namespace {

using ExtendedFunction = columnar::AggregateExtension::Function;

struct ExtendedAggregateEntry {
  std::string_view name;
  ExtendedFunction function;
  size_t arguments;
  std::string_view example;
};
constexpr ExtendedAggregateEntry kExtendedAggregates[] = {
    {"max_by", ExtendedFunction::kMaxBy, 2, "max_by(product, price)"},
    {"min_by", ExtendedFunction::kMinBy, 2, "min_by(product, price)"},
    {"approx_count_distinct", ExtendedFunction::kApproxCountDistinct, 1, "approx_count_distinct(user_id)"},
    {"approx_percentile", ExtendedFunction::kApproxPercentile, 2, "approx_percentile(price, 0.95)"},
    {"median", ExtendedFunction::kPercentileCont, 1, "median(price)"},
};

Result<columnar::Value> constant_fraction(const ExpressionPtr& fraction) {
  if (!columns_read(*fraction).empty())
    return fail(SqlState::kFeatureNotSupported, "the fraction of a percentile must be a constant");
  WEIR_TRY(const ExpressionPtr number, columnar::make_cast(fraction, {columnar::TypeKind::kFloat8}, true));
  return columnar::constant(*number);
}

Result<columnar::Aggregate> make_approx_percentile(ExpressionPtr value, const ExpressionPtr& fraction, ExpressionPtr filter) {
  WEIR_TRY(const columnar::Value known, constant_fraction(fraction));
  // A NULL fraction has a NULL result, as in percentile_cont.
  if (known.is_null()) filter = columnar::make_literal({{columnar::TypeKind::kBoolean}, false});
  const double part = known.is_null() ? 0 : std::get<double>(known.datum);
  return columnar::make_percentile({ExtendedFunction::kApproxPercentile, part}, std::move(value), std::move(filter));
}

Result<columnar::Aggregate> make_extended_call(ExtendedFunction function, const ExpressionPtr& value, const ExpressionPtr& second,
                                               const ExpressionPtr& filter) {
  switch (function) {
    case ExtendedFunction::kMaxBy: return columnar::make_extreme_by(true, value, second, filter);
    case ExtendedFunction::kMinBy: return columnar::make_extreme_by(false, value, second, filter);
    case ExtendedFunction::kApproxCountDistinct: return columnar::make_approx_count_distinct(value, filter);
    case ExtendedFunction::kApproxPercentile: return make_approx_percentile(value, second, filter);
    default: return columnar::make_percentile({function, 0.5}, value, filter);
  }
}

}  // namespace

bool is_extended_aggregate_name(std::string_view name) {
  return std::ranges::find(kExtendedAggregates, name, &ExtendedAggregateEntry::name) != std::end(kExtendedAggregates);
}

Result<columnar::Aggregate> bind_extended_aggregate(Binder& binder, const Expr& call) {
  const SourceText& text = binder.text();
  const Identifier& name = call.words[0];
  const ExtendedAggregateEntry& entry = *std::ranges::find(kExtendedAggregates, name.text, &ExtendedAggregateEntry::name);
  const std::string example = fmt::format("for example: {}", entry.example);
  if (call.operands.size() != entry.arguments) {
    return text.error_at(
        name.at, SqlState::kUndefinedFunction,
        fmt::format("function {} requires {}", name.text, entry.arguments == 1 ? "one argument" : "two arguments"), example);
  }
  if (call.is_distinct || !call.order.empty()) {
    return text.error_at(name.at, SqlState::kFeatureNotSupported,
                         fmt::format("function {} does not support {}", name.text, call.is_distinct ? "DISTINCT" : "ORDER BY"),
                         example);
  }
  WEIR_TRY(const ExpressionPtr value, binder.bind_operand(*call.operands[0]));
  ExpressionPtr second;
  if (entry.arguments == 2) {
    WEIR_TRY(second, binder.bind_operand(*call.operands[1]));
  }
  WEIR_TRY(const ExpressionPtr filter, binder.filter_of(call));
  return text.locate(name.at, make_extended_call(entry.function, value, second, filter));
}

Result<std::optional<columnar::Aggregate>> bind_constant_percentile(Binder& binder, const Expr& call,
                                                                    const columnar::SortKey& order) {
  // Binding the fraction here has no side effects if it needs neither columns nor subqueries.
  const Scope no_columns = Scope::empty();
  const Result<ExpressionPtr> written = Binder(binder.text(), no_columns, "WITHIN GROUP").value(*call.operands[0]);
  const Result<columnar::Value> fraction = written ? constant_fraction(*written) : fail(written.error());
  if (!fraction || fraction->is_null() || call.is_distinct) return std::nullopt;
  const bool is_continuous = call.words[0].text == "percentile_cont";
  const columnar::AggregateExtension percentile{
      is_continuous ? ExtendedFunction::kPercentileCont : ExtendedFunction::kPercentileDisc,
      std::get<double>(fraction->datum),
      order.order.is_descending,
      {},
      order.order.has_wide_json_numbers};
  if (!columnar::make_percentile(percentile, order.value, nullptr)) return std::nullopt;
  WEIR_TRY(ExpressionPtr filter, binder.filter_of(call));
  return binder.text().locate(call.words[0].at, columnar::make_percentile(percentile, order.value, std::move(filter)));
}

void list_extended_aggregates(columnar::Signatures& list) {
  for (const ExtendedAggregateEntry& entry : kExtendedAggregates)
    list_arities(list, {.name = entry.name, .kind = 'a'}, entry.arguments, entry.arguments);
}

}  // namespace weir::sql
