// Roots, powers and logarithms of numerics, computed with integers, so that every processor returns the same digits. A result is
// rounded to the scale that PostgreSQL 15 gives it, or to 38 digits.
//
// Errors: the caller checks that the arguments are in the function's domain.
#pragma once

#include "weir/columnar/numeric.h"

namespace weir::columnar {

// The decimal exponent: 2 for 129.95, -1 for 0.1, and 0 for 0.
int place_of_first_digit(const Numeric& value);
int scale_of_square_root(const Numeric& value);

Numeric square_root_of(const Numeric& value);
NumericResult exponential_of(const Numeric& value);
NumericResult logarithm_of(const Numeric& value);
NumericResult logarithm_of(const Numeric& value, const Numeric& base);
NumericResult power_of(const Numeric& base, const Numeric& exponent);

}  // namespace weir::columnar
