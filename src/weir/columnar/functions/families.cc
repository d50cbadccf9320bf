#include "weir/columnar/functions/families.h"

namespace weir::columnar {

std::span<const std::span<const Function>> function_families() {
  static const std::span<const Function> kFamilies[] = {
      comparison_functions(),     arithmetic_functions(), boolean_functions(),
      null_functions(),           number_casts(),         text_casts(),
      text_functions(),           like_functions(),       math_functions(),
      power_functions(),          time_functions(),       time_part_functions(),
      time_format_functions(),    json_functions(),       regex_functions(),
      quoting_functions(),        bit_functions(),        trigonometric_functions(),
      divisor_functions(),        text_edit_functions(),  number_format_functions(),
      time_from_text_functions(), justify_functions(),    json_edit_functions(),
      byte_functions(),
  };
  return kFamilies;
}

}  // namespace weir::columnar
