// MD5 (RFC 1321), for the SQL function md5(). Not for cryptographic use.
#pragma once

#include <string>
#include <string_view>

namespace weir::columnar {

// Appends 32 hexadecimal digits.
void append_md5(std::string_view text, std::string& out);

}  // namespace weir::columnar
