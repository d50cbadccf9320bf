// Converts internationalized domain names with libidn2. Pure and independent of the locale.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace weir::alert {

bool is_ascii(std::string_view text);
// Converts "bücher.example" to "xn--bcher-kva.example" (IDNA2008 with the UTS 46 mapping). An ASCII name is unchanged. Returns
// nullopt for an invalid name.
std::optional<std::string> ascii_domain(std::string_view name);

}  // namespace weir::alert
