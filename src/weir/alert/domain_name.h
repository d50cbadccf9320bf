// Internationalized domain names, by libidn2. Pure; independent of the locale.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace weir::alert {

bool is_ascii(std::string_view text);
// "bücher.example" is "xn--bcher-kva.example" (IDNA2008 with the mapping of UTS 46). A name in ASCII stays as it is. None: the
// name is not valid.
std::optional<std::string> ascii_domain(std::string_view name);

}  // namespace weir::alert
