// Verifies JWT signatures with OpenSSL: RS256 and ES256 (RFC 7518).
#pragma once

#include <memory>
#include <string_view>

#include "weir/base/bytes.h"
#include "weir/base/error.h"

namespace weir::auth {

// Thread-safe.
class PublicKey {
 public:
  static constexpr size_t kModulusBytesMin = 256;
  static constexpr size_t kModulusBytesMax = 1024;  // verifying with a larger key would block the shard

  // Errors: kInvalidArgument if the key is invalid, too short or too long.
  static Result<PublicKey> rsa(ByteView modulus, ByteView exponent);
  static Result<PublicKey> p256(ByteView x, ByteView y);

  // Returns "RS256" or "ES256".
  std::string_view algorithm() const { return algorithm_; }
  bool verify(ByteView message, ByteView signature) const;

 private:
  PublicKey(std::string_view algorithm, std::shared_ptr<void> key) : algorithm_(algorithm), key_(std::move(key)) {}

  std::string_view algorithm_;
  std::shared_ptr<void> key_;  // EVP_PKEY
};

}  // namespace weir::auth
