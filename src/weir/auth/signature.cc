#include "weir/auth/signature.h"

#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

namespace weir::auth {
namespace {

constexpr size_t kCoordinateBytes = 32;

template <typename T, void (*kFree)(T*)>
struct Freed {
  void operator()(T* one) const { kFree(one); }
};
using Number = std::unique_ptr<BIGNUM, Freed<BIGNUM, BN_free>>;
using Builder = std::unique_ptr<OSSL_PARAM_BLD, Freed<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>>;
using Parameters = std::unique_ptr<OSSL_PARAM, Freed<OSSL_PARAM, OSSL_PARAM_free>>;
using KeyContext = std::unique_ptr<EVP_PKEY_CTX, Freed<EVP_PKEY_CTX, EVP_PKEY_CTX_free>>;
using DigestContext = std::unique_ptr<EVP_MD_CTX, Freed<EVP_MD_CTX, EVP_MD_CTX_free>>;
using EcSignature = std::unique_ptr<ECDSA_SIG, Freed<ECDSA_SIG, ECDSA_SIG_free>>;

const unsigned char* octets(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

Number number_of(ByteView bytes) { return Number(BN_bin2bn(octets(bytes), static_cast<int>(bytes.size()), nullptr)); }

std::unexpected<Error> no_key(std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); }

Result<std::shared_ptr<void>> key_from(const char* type, OSSL_PARAM_BLD* numbers) {
  const Parameters parameters(OSSL_PARAM_BLD_to_param(numbers));
  const KeyContext context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) {
    return no_key("invalid public key parameters");
  }
  return std::shared_ptr<void>(key, [](void* one) { EVP_PKEY_free(static_cast<EVP_PKEY*>(one)); });
}

// Converts a JWT signature (r followed by s) to the ASN.1 form that OpenSSL expects. Empty if it is malformed.
Bytes as_asn1(ByteView signature) {
  if (signature.size() != 2 * kCoordinateBytes) return {};
  const EcSignature parts(ECDSA_SIG_new());
  Number r = number_of(signature.first(kCoordinateBytes));
  Number s = number_of(signature.subspan(kCoordinateBytes));
  if (ECDSA_SIG_set0(parts.get(), r.get(), s.get()) != 1) return {};
  (void)r.release();
  (void)s.release();
  unsigned char* written = nullptr;
  const int size = i2d_ECDSA_SIG(parts.get(), &written);
  if (size <= 0) return {};
  const auto* const from = reinterpret_cast<const std::byte*>(written);
  Bytes result(from, from + size);
  OPENSSL_free(written);
  return result;
}

}  // namespace

Result<PublicKey> PublicKey::rsa(ByteView modulus, ByteView exponent) {
  if (modulus.size() < kModulusBytesMin || modulus.size() > kModulusBytesMax || exponent.size() > sizeof(uint64_t)) {
    return no_key(fmt::format("unsupported RSA key of {} bits", modulus.size() * 8));
  }
  const Number n = number_of(modulus);
  const Number e = number_of(exponent);
  const Builder numbers(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_BN(numbers.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
  OSSL_PARAM_BLD_push_BN(numbers.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
  WEIR_TRY(std::shared_ptr<void> key, key_from("RSA", numbers.get()));
  return PublicKey("RS256", std::move(key));
}

Result<PublicKey> PublicKey::p256(ByteView x, ByteView y) {
  if (x.size() != kCoordinateBytes || y.size() != kCoordinateBytes) return no_key("invalid P-256 coordinates");
  Bytes point{std::byte{4}};  // uncompressed
  point.insert(point.end(), x.begin(), x.end());
  point.insert(point.end(), y.begin(), y.end());
  const Builder numbers(OSSL_PARAM_BLD_new());
  OSSL_PARAM_BLD_push_utf8_string(numbers.get(), OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0);
  OSSL_PARAM_BLD_push_octet_string(numbers.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  WEIR_TRY(std::shared_ptr<void> key, key_from("EC", numbers.get()));
  return PublicKey("ES256", std::move(key));
}

bool PublicKey::verify(ByteView message, ByteView signature) const {
  const Bytes asn1 = algorithm_ == "ES256" ? as_asn1(signature) : Bytes(signature.begin(), signature.end());
  const DigestContext context(EVP_MD_CTX_new());
  return !asn1.empty() &&
         EVP_DigestVerifyInit(context.get(), nullptr, EVP_sha256(), nullptr, static_cast<EVP_PKEY*>(key_.get())) == 1 &&
         EVP_DigestVerify(context.get(), octets(asn1), asn1.size(), octets(message), message.size()) == 1;
}

}  // namespace weir::auth
