// The headers in which a request carries its credentials.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/text.h"
#include "weir/http/message.h"
#include "weir/http/text.h"

namespace weir::console {

inline constexpr std::string_view kKeyField = "Weir-Login";  // sent only by the console

inline bool is_from_console(const http::Request& request) { return request.field(kKeyField) != nullptr; }

// The credentials after "Basic " or "Bearer ", or nullopt for another scheme.
inline std::optional<std::string_view> credentials_of(const http::Request& request, std::string_view scheme) {
  const std::string* const sent = request.field("Authorization");
  if (sent == nullptr) return std::nullopt;
  const std::string_view text = http::trimmed(*sent);
  const size_t space = std::min(text.find(' '), text.size());
  if (!equals_ignore_case(text.substr(0, space), scheme)) return std::nullopt;
  return http::trimmed(text.substr(space));
}

// For a response with status 401. The console gets no Basic challenge, because the browser would show its own password prompt.
inline http::Response with_challenges(const http::Request& request, http::Response response) {
  if (!is_from_console(request)) response.fields.push_back({"WWW-Authenticate", R"(Basic realm="weir", charset="UTF-8")"});
  response.fields.push_back({"WWW-Authenticate", R"(Bearer realm="weir")"});
  response.fields.push_back({"Cache-Control", "no-store"});
  return response;
}

}  // namespace weir::console
