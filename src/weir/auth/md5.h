// MD5, only for the legacy password authentication of PostgreSQL. It is implemented in digest.cc.
#pragma once

#include <string>
#include <string_view>

namespace weir::auth {

// Returns 32 lowercase hexadecimal digits, or "" if OpenSSL does not provide MD5 (FIPS mode).
std::string md5_hex(std::string_view bytes);

}  // namespace weir::auth
