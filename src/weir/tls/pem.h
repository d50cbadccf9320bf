// PEM as people keep it, made so that OpenSSL reads it.
#pragma once

#include <string>
#include <string_view>

namespace weir::tls {

// Each block of `text` with lines of its own. Line ends may be Windows', missing altogether (a value in a .properties file is one
// line), or written as \n. What stands between the blocks is left out.
std::string normalize_pem(std::string_view text);

}  // namespace weir::tls
