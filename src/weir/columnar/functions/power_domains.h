// Checks the arguments of roots, logarithms and powers. Each function fails the row if it returns false.
#pragma once

#include "weir/columnar/functions/each.h"

namespace weir::columnar {

bool check_root_domain(const Numeric& value, Row& row);
bool check_logarithm_domain(const Numeric& value, Row& row);
bool check_logarithm_domain(const Numeric& base, const Numeric& value, Row& row);
bool check_power_domain(const Numeric& base, const Numeric& exponent, Row& row);

}  // namespace weir::columnar
