#include "weir/columnar/functions/families.h"

#include <algorithm>
#include <array>

#include "weir/columnar/functions/math_v1.h"

namespace weir::columnar {
namespace {

// The revisions that only stored plans can call.
auto retired_functions() { return std::array{math_v1_functions(), std::span<const Function>(&initcap_v1_function(), 1)}; }

}  // namespace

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

const Function* find_kernel(std::string_view name, int revision, std::span<const TypeKind> parameters, TypeKind result) {
  const auto is_wanted = [&](const Function& function) {
    return function.name == name && function.revision == revision && function.result == result &&
           std::ranges::equal(std::span(function.parameters).first(function.arity()), parameters);
  };
  const auto retired = retired_functions();
  for (const auto families : {function_families(), std::span<const std::span<const Function>>(retired)}) {
    for (const std::span<const Function> family : families) {
      if (const auto found = std::ranges::find_if(family, is_wanted); found != family.end()) return &*found;
    }
  }
  return nullptr;
}

}  // namespace weir::columnar
