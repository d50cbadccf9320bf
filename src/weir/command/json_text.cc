#include "weir/command/json_text.h"

#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/base/utf8.h"

namespace weir::command {

Result<Bytes> from_base64(std::string_view text) {
  std::optional<Bytes> bytes = base64_decode(text);
  if (!bytes) return fail(ErrorCode::kInvalidArgument, "invalid base64");
  return std::move(*bytes);
}

std::string json_bytes_field(std::string_view name, std::optional<ByteView> bytes) {
  if (!bytes) return fmt::format("\"{}\":null", name);
  const std::string_view text = as_text(*bytes);
  if (is_utf8(text)) return fmt::format("\"{}\":{}", name, json_string(text));
  return fmt::format("\"{}_base64\":\"{}\"", name, base64_encode(*bytes));
}

}  // namespace weir::command
