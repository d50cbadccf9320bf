// The function tables. Each is defined by one file in this directory.
#pragma once

#include <span>

#include "weir/columnar/functions/function.h"

namespace weir::columnar {

std::span<const Function> arithmetic_functions();
std::span<const Function> comparison_functions();
std::span<const Function> boolean_functions();
std::span<const Function> null_functions();
std::span<const Function> number_casts();
std::span<const Function> text_casts();
std::span<const Function> text_functions();
std::span<const Function> like_functions();
std::span<const Function> regex_functions();
std::span<const Function> quoting_functions();
std::span<const Function> math_functions();
std::span<const Function> power_functions();
std::span<const Function> time_functions();
std::span<const Function> json_functions();
std::span<const Function> time_part_functions();
std::span<const Function> time_format_functions();
std::span<const Function> time_from_text_functions();
std::span<const Function> justify_functions();
std::span<const Function> bit_functions();
std::span<const Function> trigonometric_functions();
std::span<const Function> divisor_functions();
std::span<const Function> text_edit_functions();
std::span<const Function> number_format_functions();
std::span<const Function> json_edit_functions();
std::span<const Function> byte_functions();

// This function is not listed in any table; only `make_initcap_v1` uses it.
const Function& initcap_v1_function();

// The last step of every cast to numeric(precision, scale): rounds the results, and fails the rows that have too many digits
// before the decimal point.
void apply_numeric_typmod(Frame& frame);
template <Kernel cast>
void with_typmod(Frame& frame) {
  cast(frame);
  apply_numeric_typmod(frame);
}
// The last step of a function that returns real: rounds the doubles to floats, and fails the rows that overflow or underflow.
void round_to_real(Frame& frame);
// The cast from numeric to real.
double nearest_real(Numeric value);

}  // namespace weir::columnar
