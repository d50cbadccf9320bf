#include <algorithm>

#include <fmt/core.h>

#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/expression/signature.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/hinted_error.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

struct AggregateRow {
  std::string_view name;
  AggregateKind kind;
  TypeKind argument;
  TypeKind result;
};
constexpr AggregateRow kAggregates[] = {
    {"sum", AggregateKind::kSum, kSmallint, kBigint},
    {"sum", AggregateKind::kSum, kInteger, kBigint},
    {"sum", AggregateKind::kSum, kBigint, kNumeric},
    {"sum", AggregateKind::kSum, kNumeric, kNumeric},
    {"sum", AggregateKind::kSum, kFloat4, kFloat4},
    {"sum", AggregateKind::kSum, kFloat8, kFloat8},
    {"sum", AggregateKind::kSum, kInterval, kInterval},
    {"avg", AggregateKind::kAverage, kInterval, kInterval},
    {"avg", AggregateKind::kAverage, kSmallint, kNumeric},
    {"avg", AggregateKind::kAverage, kInteger, kNumeric},
    {"avg", AggregateKind::kAverage, kBigint, kNumeric},
    {"avg", AggregateKind::kAverage, kNumeric, kNumeric},
    {"avg", AggregateKind::kAverage, kFloat4, kFloat8},
    {"avg", AggregateKind::kAverage, kFloat8, kFloat8},
    {"bool_and", AggregateKind::kBoolAnd, kBoolean, kBoolean},
    {"every", AggregateKind::kBoolAnd, kBoolean, kBoolean},
    {"bool_or", AggregateKind::kBoolOr, kBoolean, kBoolean},
};

constexpr std::string_view kAggregatesOfAnyType[] = {"count", "min", "max"};

std::string_view sql_name(AggregateKind kind) {
  switch (kind) {
    case AggregateKind::kCountRows:
    case AggregateKind::kCount: return "count";
    case AggregateKind::kSum: return "sum";
    case AggregateKind::kAverage: return "avg";
    case AggregateKind::kMin: return "min";
    case AggregateKind::kMax: return "max";
    case AggregateKind::kBoolAnd: return "bool_and";
    case AggregateKind::kBoolOr: return "bool_or";
    case AggregateKind::kCollect: return "array_agg";
    case AggregateKind::kExtended: break;
  }
  return "";
}

bool is_aggregate(std::string_view name) {
  return std::ranges::contains(kAggregatesOfAnyType, name) || std::ranges::count(kAggregates, name, &AggregateRow::name) > 0;
}

bool has_order(TypeKind kind) { return kind != kBoolean && kind != kJsonb && kind != kUuid && kind != kBytea; }

std::unexpected<Error> undefined_aggregate(std::string_view name, const Type& type) {
  return fail(SqlState::kUndefinedFunction, fmt::format("function {}({}) does not exist", name, name_of({type.kind})));
}

}  // namespace

std::string Aggregate::text() const {
  const std::string of = argument == nullptr ? "*" : argument->text();
  std::string text = kind == AggregateKind::kExtended
                         ? extension->text(of)
                         : fmt::format("{}({}{})", sql_name(kind), is_distinct ? "DISTINCT " : "", of);
  if (filter != nullptr) text += fmt::format(" FILTER (WHERE {})", filter->text());
  return text;
}

Result<Aggregate> make_aggregate(std::string_view name, ExpressionPtr argument, bool is_distinct, ExpressionPtr filter) {
  if (!is_aggregate(name)) {
    return fail(Error(ErrorCode::kNotFound, fmt::format("aggregate function {} does not exist", name))
                    .with(SqlState::kUndefinedFunction));
  }
  WEIR_TRY(filter, as_filter(std::move(filter)));
  if (argument == nullptr) {
    if (name != "count")
      return fail_with_hint(SqlState::kUndefinedFunction, fmt::format("function {}(*) does not exist", name),
                            "only count accepts *");
    return Aggregate{AggregateKind::kCountRows, nullptr, is_distinct, std::move(filter), {kBigint}};
  }
  WEIR_TRY(argument, with_known_type(std::move(argument)));
  if (argument->type().kind == kTime && (name == "sum" || name == "avg")) {
    WEIR_TRY(argument, make_cast(std::move(argument), {kInterval}));
  }
  const Type type = argument->type();
  if (name == "count") return Aggregate{AggregateKind::kCount, std::move(argument), is_distinct, std::move(filter), {kBigint}};
  if (name == "min" || name == "max") {
    if (!has_order(type.kind)) return undefined_aggregate(name, type);
    // The accumulators of min and max compare stored keys, which do not have the order of jsonb.
    if (type.kind == kArray && type.element == kJsonb && handles_edge_cases())
      return make_extreme_by(name == "max", argument, argument, std::move(filter));
    const AggregateKind kind = name == "min" ? AggregateKind::kMin : AggregateKind::kMax;
    return Aggregate{kind, std::move(argument), is_distinct, std::move(filter), without_modifiers(type)};
  }
  for (const AggregateRow& row : kAggregates) {
    if (row.name == name && row.argument == type.kind) {
      return Aggregate{row.kind, std::move(argument), is_distinct, std::move(filter), {row.result}};
    }
  }
  return undefined_aggregate(name, type);
}

void list_basic_aggregates(Signatures& list) {
  for (const std::string_view name : kAggregatesOfAnyType) list.push_back({name, {kUnknown}, kUnknown, 'a'});
  for (const AggregateRow& row : kAggregates) list.push_back({row.name, {row.argument}, row.result, 'a'});
}

}  // namespace weir::columnar
