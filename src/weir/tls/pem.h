// Normalizes PEM text so that OpenSSL can parse it.
#pragma once

#include <string>
#include <string_view>

namespace weir::tls {

// Rewrites each block of `text` with standard line breaks. The input may use CRLF, literal \n sequences, or no line breaks at
// all, as in a .properties value. Text between blocks is dropped.
std::string normalize_pem(std::string_view text);

}  // namespace weir::tls
