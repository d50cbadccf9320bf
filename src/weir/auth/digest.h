// The few operations of cryptography that logins are made of, over OpenSSL.
#pragma once

#include <cstdint>
#include <string_view>

#include "weir/base/bytes.h"

namespace weir::auth {

enum class Hash : uint8_t { kSha256, kSha512 };

size_t digest_bytes(Hash hash);
Bytes digest(Hash hash, ByteView bytes);
Bytes hmac(Hash hash, ByteView key, ByteView message);
// PBKDF2 with one block: the Hi() of SCRAM. Milliseconds: for Offload.
Bytes salted_password(Hash hash, std::string_view password, ByteView salt, int32_t iterations);

// Without telling by its duration how much is equal.
bool constant_time_equal(ByteView a, ByteView b);

}  // namespace weir::auth
