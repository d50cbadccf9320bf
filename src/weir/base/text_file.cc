#include "weir/base/text_file.h"

#include <fmt/format.h>

#include "weir/base/text_decoder.h"

namespace weir {

Result<std::string> text_of_file(std::string_view bytes) {
  Result<std::string> text = to_utf8(bytes);
  if (!text) return fail(ErrorCode::kMalformedFile, text.error().message());
  if (text->contains('\0')) return fail(ErrorCode::kMalformedFile, "not a text file in UTF-8: it contains a zero byte");
  return text;
}

Result<std::string_view> text_of_first_piece(std::string_view bytes) {
  const std::optional<Encoding> marked = marked_encoding(bytes);
  if (!marked) return bytes;
  if (marked == Encoding::kUtf8) return bytes.substr(kUtf8Mark.size());
  return fail(
      ErrorCode::kMalformedFile,
      fmt::format("{0} input is not supported; save it as UTF-8, or pipe it through iconv -f {0} -t UTF-8", name_of(*marked)));
}

}  // namespace weir
