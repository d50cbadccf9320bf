// The aggregates of kind kExtended: max_by, min_by, approximate aggregates, percentiles with a constant fraction, and bitwise
// and statistical aggregates with a state of constant size.
//
// Errors: the same as make_call().
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "weir/columnar/expression/collection.h"
#include "weir/columnar/expression/expression.h"

namespace weir::columnar {

struct AggregateExtension {
  enum class Function : uint8_t {
    kMaxBy,  // the argument is packed like that of array_agg (collection.h), and the smallest sort key wins
    kMinBy,
    kApproxCountDistinct,
    kApproxPercentile,  // like kPercentileDisc; the argument is rounded, so that it has few distinct values
    kPercentileCont,
    kPercentileDisc,
    kBitwise,
    kVariance,
    kPairStatistic,  // the argument is the array {y, x}, without NULLs
    kValueOrNull,    // the result of `inner`, without its error
    kFailureOf,      // that error (failure.h)
  };
  Function function = Function::kMaxBy;
  double fraction = 0;  // of a percentile, from 0 to 1
  bool is_descending = false;
  std::string name = {};                        // of the last five
  bool has_wide_json_numbers = false;           // as in SortOrder
  std::shared_ptr<const Aggregate> inner = {};  // of the last two; only the type of its argument matters

  // The call without FILTER. It is part of stored plans, so it must never change.
  std::string text(const std::string& argument) const;
};

// In all of these, `filter` may be null.
// max_by(value, key) and min_by. Rows with a NULL key are ignored. Among equal keys the smallest value wins.
Result<Aggregate> make_extreme_by(bool is_max, ExpressionPtr value, ExpressionPtr key, ExpressionPtr filter);
Result<Aggregate> make_approx_count_distinct(ExpressionPtr value, ExpressionPtr filter);
// `percentile` is one of the three kinds of percentiles.
Result<Aggregate> make_percentile(const AggregateExtension& percentile, ExpressionPtr value, ExpressionPtr filter);
// bit_and, bit_or or bit_xor of an integer. The result is a bigint.
Result<Aggregate> make_bitwise_aggregate(const std::string& name, ExpressionPtr value, ExpressionPtr filter);
// var_pop or var_samp of a value of type double precision.
Result<Aggregate> make_float_variance(bool is_population, ExpressionPtr value, ExpressionPtr filter);
// regr_count, or an aggregate of functions/pair_statistics.h. Both arguments have type double precision.
Result<Aggregate> make_pair_aggregate(const std::string& name, const ExpressionPtr& y, const ExpressionPtr& x,
                                      ExpressionPtr filter);
// For an aggregate whose result can overflow: that result or NULL, and the failure. Neither reports an error.
Aggregate make_aggregate_or_null(const Aggregate& inner);
Aggregate make_aggregate_failure(const Aggregate& inner);

// The argument of max_by and min_by, which is NULL if the key is. Defined in collection.cc.
ExpressionPtr make_keyed_value(ExpressionPtr value, SortKey key);

}  // namespace weir::columnar
