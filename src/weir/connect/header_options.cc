#include "weir/connect/header_options.h"

#include <algorithm>
#include <string>

#include <fmt/core.h>

#include "weir/base/text.h"

namespace weir::connect {

Result<std::vector<http::Field>> read_header_options(Options& options, std::string_view prefix) {
  constexpr std::string_view kOwnHeaders[] = {"host",   "connection", "content-length",  "transfer-encoding",
                                              "expect", "upgrade",    "idempotency-key", "proxy-authorization"};
  std::vector<http::Field> headers;
  for (const std::string& option : options.names_with_prefix(prefix)) {
    std::string name = ascii_lower(option.substr(prefix.size()));
    std::ranges::replace(name, '_', '-');
    if (name.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos)
      return options.invalid(option, "the name of a header consists of letters, digits and underscores");
    if (std::ranges::contains(kOwnHeaders, name)) return options.invalid(option, "Weir sets this header itself");
    WEIR_TRY(std::string value, options.secret(option));
    headers.push_back({std::move(name), std::move(value)});
  }
  return headers;
}

Task<Result<std::vector<http::Field>>> resolve_headers(Context& context, std::vector<http::Field> headers) {
  for (http::Field& header : headers) {
    WEIR_CO_TRY(header.value, co_await context.resolve_secret(header.value));
    if (std::ranges::any_of(header.value, [](unsigned char c) { return c < ' ' && c != '\t'; }))
      co_return fail(ErrorCode::kInvalidConfig, fmt::format("the header {} contains a control character", header.name));
  }
  co_return headers;
}

}  // namespace weir::connect
