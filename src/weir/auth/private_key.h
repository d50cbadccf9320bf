// Signs JWTs with OpenSSL: ES256 (RFC 7518).
#pragma once

#include <memory>
#include <utility>

#include "weir/base/bytes.h"
#include "weir/base/error.h"

namespace weir::auth {

// A P-256 key that exists only in memory. Errors: kUnavailable if OpenSSL fails.
class PrivateKey {
 public:
  static Result<PrivateKey> generate();

  // The coordinates of the public key.
  const Bytes& x() const { return x_; }
  const Bytes& y() const { return y_; }
  Result<Bytes> sign(ByteView message) const;

 private:
  PrivateKey(std::shared_ptr<void> key, Bytes x, Bytes y) : key_(std::move(key)), x_(std::move(x)), y_(std::move(y)) {}

  std::shared_ptr<void> key_;  // EVP_PKEY
  Bytes x_;
  Bytes y_;
};

}  // namespace weir::auth
