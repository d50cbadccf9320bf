// Percent-encoding (RFC 3986, section 2.1).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace weir::codec {

// Encodes every byte except ASCII letters, digits and those in `kept`, with uppercase hexadecimal digits.
std::string percent_encoded(std::string_view text, std::string_view kept = "-._~");

// Decodes "%7B" as "{". Set `plus_is_space` for query strings. Returns nullopt if a "%" is not followed by two hexadecimal
// digits.
std::optional<std::string> percent_decoded(std::string_view text, bool plus_is_space = false);

}  // namespace weir::codec
