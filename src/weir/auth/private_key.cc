#include "weir/auth/private_key.h"

#include <array>

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>

namespace weir::auth {
namespace {

constexpr size_t kP256Bytes = 32;
constexpr size_t kP256SignatureBytesMax = 72;  // in ASN.1

unsigned char* writable_octets(std::byte* bytes) { return reinterpret_cast<unsigned char*>(bytes); }

}  // namespace

Result<PrivateKey> PrivateKey::generate() {
  const std::shared_ptr<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), &EVP_PKEY_free);
  Bytes point(1 + (2 * kP256Bytes));  // uncompressed: a tag, x and y
  if (key == nullptr || EVP_PKEY_get_octet_string_param(key.get(), OSSL_PKEY_PARAM_PUB_KEY, writable_octets(point.data()),
                                                        point.size(), nullptr) != 1)
    return fail(ErrorCode::kUnavailable, "cannot generate a P-256 key");
  const auto y = point.end() - kP256Bytes;
  return PrivateKey(key, Bytes(point.begin() + 1, y), Bytes(y, point.end()));
}

Result<Bytes> PrivateKey::sign(ByteView message) const {
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  std::array<unsigned char, kP256SignatureBytesMax> asn1{};
  size_t size = asn1.size();
  const bool is_signed =
      EVP_DigestSignInit(context.get(), nullptr, EVP_sha256(), nullptr, static_cast<EVP_PKEY*>(key_.get())) == 1 &&
      EVP_DigestSign(context.get(), asn1.data(), &size, reinterpret_cast<const unsigned char*>(message.data()), message.size()) ==
          1;
  const unsigned char* from = asn1.data();
  const std::unique_ptr<ECDSA_SIG, decltype(&ECDSA_SIG_free)> parts(
      is_signed ? d2i_ECDSA_SIG(nullptr, &from, static_cast<int64_t>(size)) : nullptr, &ECDSA_SIG_free);
  if (parts == nullptr) return fail(ErrorCode::kUnavailable, "cannot sign with the P-256 key");
  Bytes signature(2 * kP256Bytes);  // r, then s
  (void)BN_bn2binpad(ECDSA_SIG_get0_r(parts.get()), writable_octets(signature.data()), kP256Bytes);
  (void)BN_bn2binpad(ECDSA_SIG_get0_s(parts.get()), writable_octets(&signature[kP256Bytes]), kP256Bytes);
  return signature;
}

}  // namespace weir::auth
