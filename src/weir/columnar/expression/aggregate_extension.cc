#include "weir/columnar/expression/aggregate_extension.h"

#include <bit>
#include <cmath>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/columnar/expression/compound.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/failure.h"
#include "weir/columnar/expression/special_form.h"
#include "weir/columnar/functions/function.h"

namespace weir::columnar {
namespace {

// Rounds a double to 7 significant bits, which leaves 64 values between two powers of two, like the buckets of a DDSketch. The
// relative error is at most 1/128. No logarithm is involved, so all releases round alike and can retract each other's values.
class PercentileBucket final : public Compound {
 public:
  explicit PercentileBucket(std::vector<ExpressionPtr> value) : Compound({TypeKind::kFloat8}, std::move(value), false) {}

  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    const ColumnPtr values = arguments()[0]->evaluate(batch, selected, errors);
    ColumnBuilder result(type());
    result.reserve(batch.rows);
    for (uint32_t row = 0; row < batch.rows; ++row)
      values->is_null(row) ? result.add_null() : result.add(rounded(values->get<double>(row)));
    return result.finish();
  }
  ExpressionForm form() const override { return {PercentileBucketForm{}}; }
  std::string text() const override { return arguments()[0]->text(); }
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    return std::make_shared<PercentileBucket>(substitute_arguments(by));
  }

 private:
  static double rounded(double value) {
    constexpr uint64_t kUnit = uint64_t{1} << 46;  // a double stores 52 bits after the leading one
    if (!std::isnormal(value)) return value;
    const auto bits = std::bit_cast<uint64_t>(value);
    const auto nearest = std::bit_cast<double>((bits + kUnit / 2) & ~(kUnit - 1));
    return std::isinf(nearest) ? std::bit_cast<double>(bits & ~(kUnit - 1)) : nearest;
  }
};

Result<Aggregate> extended_aggregate(const AggregateExtension& extension, ExpressionPtr argument, ExpressionPtr filter,
                                     Type type) {
  WEIR_TRY(filter, as_filter(std::move(filter)));
  return Aggregate{.kind = AggregateKind::kExtended,
                   .argument = std::move(argument),
                   .is_distinct = false,
                   .filter = std::move(filter),
                   .type = type,
                   .extension = std::make_shared<const AggregateExtension>(extension)};
}

Aggregate with_caught_overflow(const Aggregate& inner, AggregateExtension::Function function, std::string_view name, Type type) {
  const auto extension =
      std::make_shared<const AggregateExtension>(AggregateExtension{.function = function,
                                                                    .name = fmt::format("{}[{}]", name, inner.text()),
                                                                    .inner = std::make_shared<const Aggregate>(inner)});
  return {
      .kind = AggregateKind::kExtended, .argument = inner.argument, .filter = inner.filter, .type = type, .extension = extension};
}

}  // namespace

Aggregate make_aggregate_or_null(const Aggregate& inner) {
  return with_caught_overflow(inner, AggregateExtension::Function::kValueOrNull, kValueOrNull, inner.type);
}

Aggregate make_aggregate_failure(const Aggregate& inner) {
  return with_caught_overflow(inner, AggregateExtension::Function::kFailureOf, kFailureOf, {TypeKind::kText});
}

std::string AggregateExtension::text(const std::string& argument) const {
  switch (function) {
    case Function::kMaxBy: return fmt::format("max_by({})", argument);
    case Function::kMinBy: return fmt::format("min_by({})", argument);
    case Function::kApproxCountDistinct: return fmt::format("approx_count_distinct({})", argument);
    case Function::kApproxPercentile: return fmt::format("approx_percentile({}, {})", argument, fraction);
    case Function::kBitwise:
    case Function::kVariance:
    case Function::kValueOrNull:
    case Function::kFailureOf:
    case Function::kPairStatistic: return fmt::format("{}({})", name, argument);
    case Function::kPercentileCont:
    case Function::kPercentileDisc:
      return fmt::format("percentile_{}({}) WITHIN GROUP (ORDER BY {}{})",
                         function == Function::kPercentileCont ? "cont" : "disc", fraction, argument,
                         is_descending ? " DESC" : "");
  }
  WEIR_UNREACHABLE(static_cast<int>(function));
}

Result<Aggregate> make_extreme_by(bool is_max, ExpressionPtr value, ExpressionPtr key, ExpressionPtr filter) {
  using enum AggregateExtension::Function;
  WEIR_TRY(value, with_known_type(std::move(value)));
  WEIR_TRY(key, with_known_type(std::move(key)));
  const Type type = value->type();
  ExpressionPtr argument = make_keyed_value(std::move(value), {std::move(key), {is_max, is_max}});
  return extended_aggregate({.function = is_max ? kMaxBy : kMinBy}, std::move(argument), std::move(filter), type);
}

Result<Aggregate> make_approx_count_distinct(ExpressionPtr value, ExpressionPtr filter) {
  WEIR_TRY(value, with_known_type(std::move(value)));
  return extended_aggregate({.function = AggregateExtension::Function::kApproxCountDistinct}, std::move(value), std::move(filter),
                            {TypeKind::kBigint});
}

Result<Aggregate> make_percentile(const AggregateExtension& percentile, ExpressionPtr value, ExpressionPtr filter) {
  using enum AggregateExtension::Function;
  if (!(percentile.fraction >= 0 && percentile.fraction <= 1)) {
    return fail(SqlState::kNumericValueOutOfRange,
                fmt::format("percentile value {} is not between 0 and 1", percentile.fraction));
  }
  WEIR_TRY(value, with_known_type(std::move(value)));
  if (percentile.function != kPercentileDisc) {
    if (!is_number(value->type().kind))
      return fail(SqlState::kUndefinedFunction, fmt::format("cannot compute a percentile of type {}", name_of(value->type())));
    WEIR_TRY(value, make_cast(std::move(value), {TypeKind::kFloat8}));
  }
  if (percentile.function == kApproxPercentile) value = std::make_shared<PercentileBucket>(std::vector{std::move(value)});
  const Type type = without_modifiers(value->type());
  return extended_aggregate(percentile, std::move(value), std::move(filter), type);
}

Result<Aggregate> make_bitwise_aggregate(const std::string& name, ExpressionPtr value, ExpressionPtr filter) {
  WEIR_TRY(value, make_cast(std::move(value), {TypeKind::kBigint}));
  return extended_aggregate({.function = AggregateExtension::Function::kBitwise, .name = name}, std::move(value),
                            std::move(filter), {TypeKind::kBigint});
}

Result<Aggregate> make_pair_aggregate(const std::string& name, const ExpressionPtr& y, const ExpressionPtr& x,
                                      ExpressionPtr filter) {
  WEIR_TRY(ExpressionPtr has_y, make_call("is not null", {y}));
  WEIR_TRY(ExpressionPtr has_x, make_call("is not null", {x}));
  WEIR_TRY(ExpressionPtr has_both, make_call("and", {std::move(has_y), std::move(has_x)}));
  WEIR_TRY(ExpressionPtr pair, make_call("array", {y, x}));
  WEIR_TRY(pair, make_case({{std::move(has_both), std::move(pair)}}, nullptr));
  if (name == "regr_count") return make_aggregate("count", std::move(pair), false, std::move(filter));
  return extended_aggregate({.function = AggregateExtension::Function::kPairStatistic, .name = name}, std::move(pair),
                            std::move(filter), {TypeKind::kFloat8});
}

Result<Aggregate> make_float_variance(bool is_population, ExpressionPtr value, ExpressionPtr filter) {
  return extended_aggregate({.function = AggregateExtension::Function::kVariance, .name = is_population ? "var_pop" : "var_samp"},
                            std::move(value), std::move(filter), {TypeKind::kFloat8});
}

ExpressionPtr restore(const PercentileBucketForm& /*form*/, const Type& /*type*/, Operands operands) {
  if (operands.size() != 1 || !have_kind(operands, TypeKind::kFloat8)) return nullptr;
  return std::make_shared<PercentileBucket>(std::move(operands));
}

}  // namespace weir::columnar
