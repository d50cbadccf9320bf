// Cryptographic primitives for authentication, implemented with OpenSSL.
#pragma once

#include <cstdint>
#include <string_view>

#include "weir/base/bytes.h"

namespace weir::auth {

enum class Hash : uint8_t { kSha256, kSha512, kSha1 };  // SHA-1 only for MySQL's native passwords

size_t digest_bytes(Hash hash);
Bytes digest(Hash hash, ByteView bytes);
Bytes hmac(Hash hash, ByteView key, ByteView message);
// PBKDF2 with one block, SCRAM's Hi(). Takes milliseconds: call it through Offload.
Bytes salted_password(Hash hash, std::string_view password, ByteView salt, int32_t iterations);

// Compares in a time that does not depend on the contents.
bool constant_time_equal(ByteView a, ByteView b);

}  // namespace weir::auth
