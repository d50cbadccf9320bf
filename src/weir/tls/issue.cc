#include "weir/tls/issue.h"

#include <fmt/format.h>
#include <openssl/pem.h>
#include <openssl/rand.h>

#include "weir/base/assert.h"

namespace weir::tls {
namespace {

constexpr int kSerialBytes = 16;

using ExtensionPtr = std::unique_ptr<X509_EXTENSION, Deleter<X509_EXTENSION_free>>;
using AddressPtr = std::unique_ptr<ASN1_OCTET_STRING, Deleter<ASN1_OCTET_STRING_free>>;
using NamesPtr = std::unique_ptr<GENERAL_NAMES, Deleter<GENERAL_NAMES_free>>;

void set_serial(X509* certificate) {
  unsigned char bytes[kSerialBytes];
  WEIR_ASSERT(RAND_bytes(bytes, kSerialBytes) == 1);
  bytes[0] = static_cast<unsigned char>((bytes[0] & 0x7f) | 0x40);  // positive and of fixed length
  BIGNUM* const number = BN_bin2bn(bytes, kSerialBytes, nullptr);
  BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate));
  BN_free(number);
}

void add_extension(X509* certificate, X509V3_CTX* context, int id, const char* value) {
  const ExtensionPtr extension(X509V3_EXT_conf_nid(nullptr, context, id, value));
  WEIR_ASSERT(extension != nullptr, value);
  X509_add_ext(certificate, extension.get(), -1);
}

void add_names(X509* certificate, const std::vector<std::string>& names) {
  if (names.empty()) return;
  const NamesPtr all(GENERAL_NAMES_new());
  for (const std::string& name : names) {
    GENERAL_NAME* const one = GENERAL_NAME_new();
    if (AddressPtr address(a2i_IPADDRESS(name.c_str())); address != nullptr) {
      GENERAL_NAME_set0_value(one, GEN_IPADD, address.release());
    } else {
      ASN1_IA5STRING* const text = ASN1_IA5STRING_new();
      ASN1_STRING_set(text, name.data(), static_cast<int>(name.size()));
      GENERAL_NAME_set0_value(one, GEN_DNS, text);
    }
    sk_GENERAL_NAME_push(all.get(), one);
  }
  ERR_clear_error();
  X509_add1_ext_i2d(certificate, NID_subject_alt_name, all.get(), 0, X509V3_ADD_APPEND);
}

void add_rules(X509* certificate, X509* issuer, bool is_ca) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  add_extension(certificate, &context, NID_basic_constraints, is_ca ? "critical,CA:TRUE" : "critical,CA:FALSE");
  add_extension(certificate, &context, NID_key_usage, is_ca ? "critical,keyCertSign,cRLSign" : "critical,digitalSignature");
  if (!is_ca) add_extension(certificate, &context, NID_ext_key_usage, "serverAuth,clientAuth");
  add_extension(certificate, &context, NID_subject_key_identifier, "hash");
  if (issuer != certificate) add_extension(certificate, &context, NID_authority_key_identifier, "keyid:always");
}

void add_to_subject(X509* certificate, const char* attribute, const std::string& value) {
  constexpr size_t kNameMax = 64;  // X.520
  const std::string text = value.substr(0, kNameMax);
  if (text.empty()) return;
  const int added =
      X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), attribute, MBSTRING_UTF8,
                                 reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()), -1, 0);
  WEIR_ASSERT(added == 1, take_openssl_error());
}

}  // namespace

Issued issue(const Request& request, const Issued* issuer) {
  Issued issued{KeyPtr(EVP_EC_gen("P-256")), CertificatePtr(X509_new())};
  X509* const certificate = issued.certificate.get();
  WEIR_ASSERT(issued.key != nullptr && certificate != nullptr);
  X509_set_version(certificate, X509_VERSION_3);
  set_serial(certificate);
  ASN1_TIME_set(X509_getm_notBefore(certificate), request.not_before / 1000);
  ASN1_TIME_set(X509_getm_notAfter(certificate), request.not_after / 1000);
  X509_set_pubkey(certificate, issued.key.get());
  add_to_subject(certificate, "OU", request.unit);
  add_to_subject(certificate, "CN", request.common_name);
  X509* const signer = issuer != nullptr ? issuer->certificate.get() : certificate;
  X509_set_issuer_name(certificate, X509_get_subject_name(signer));
  add_rules(certificate, signer, request.is_ca);
  add_names(certificate, request.names);
  const int size = X509_sign(certificate, issuer != nullptr ? issuer->key.get() : issued.key.get(), EVP_sha256());
  WEIR_ASSERT(size > 0, take_openssl_error());
  return issued;
}

std::string certificate_pem(X509* certificate) {
  const BioPtr out(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(out.get(), certificate);
  return text_in(out.get());
}

std::string key_pem(EVP_PKEY* key) {
  const BioPtr out(BIO_new(BIO_s_mem()));
  PEM_write_bio_PKCS8PrivateKey(out.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  return text_in(out.get());
}

std::string fingerprint(X509* certificate) { return fmt::format("{:02X}", fmt::join(certificate_hash(certificate), ":")); }

}  // namespace weir::tls
