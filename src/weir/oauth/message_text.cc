#include "weir/oauth/message_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/http/text.h"

namespace weir::oauth {

std::string error_line(std::string_view error, std::string_view description) {
  constexpr size_t kLineBytesMax = 300;
  std::string line = fmt::format("{}{}{}", error, error.empty() || description.empty() ? "" : ": ", description);
  line = http::sanitize_utf8(line.substr(0, kLineBytesMax));
  std::ranges::replace_if(line, [](unsigned char c) { return c < ' ' || c == 0x7F; }, ' ');
  return line;
}

Result<codec::JsonValue> unverified_claims(std::string_view token) {
  const size_t first = token.find('.');
  const size_t second = first == std::string_view::npos ? first : token.find('.', first + 1);
  const std::optional<Bytes> claims =
      second == std::string_view::npos ? std::nullopt : base64url_decode(token.substr(first + 1, second - first - 1));
  if (!claims) return fail(ErrorCode::kInvalidArgument, "the token is not a JWT");
  return codec::parse_json(as_text(*claims));
}

}  // namespace weir::oauth
