// Converts text to UTF-8 with iconv. The encoding is that of a byte order mark, or otherwise the given one. No I/O.
//
// UTF-8 is passed on without validation, so that its reader can name the place of an invalid byte.
#pragma once

#include <iconv.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "weir/base/error.h"

namespace weir {

// kUtf16 and kUtf32 are little-endian unless a byte order mark says otherwise.
enum class Encoding : uint8_t { kUtf8, kLatin1, kWindows1252, kUtf16, kUtf16Big, kUtf32 };

inline constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

// Nullopt unless `bytes` begin with a byte order mark.
std::optional<Encoding> marked_encoding(std::string_view bytes);
std::string_view name_of(Encoding encoding);

// For one streamed input.
class TextDecoder {
 public:
  explicit TextDecoder(Encoding encoding = Encoding::kUtf8) : encoding_(encoding) {}

  // Appends the text of `piece` to `out`, without a byte order mark. An empty piece ends the input.
  //
  // Errors: kInvalidArgument for bytes that the encoding does not have. `out` then has the text before them.
  Result<void> add(std::string_view piece, std::string& out);

 private:
  struct Close {
    void operator()(iconv_t converter) const { iconv_close(converter); }
  };

  Result<void> begin();
  Result<void> convert(bool is_last, std::string& out);

  Encoding encoding_;
  bool has_begun_ = false;
  std::unique_ptr<std::remove_pointer_t<iconv_t>, Close> converter_;  // null for UTF-8
  std::string pending_;  // too few bytes to recognize a mark, or an incomplete character
};

// For a whole input.
Result<std::string> to_utf8(std::string_view bytes, Encoding encoding = Encoding::kUtf8);

}  // namespace weir
