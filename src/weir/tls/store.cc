#include "weir/tls/store.h"

#include <algorithm>

#include <fmt/core.h>
#include <openssl/pem.h>

#include "weir/base/text_file.h"
#include "weir/tls/pem.h"

namespace weir::tls {
namespace {

using CertificateStackPtr =
    std::unique_ptr<STACK_OF(X509), decltype([](STACK_OF(X509) * all) { sk_X509_pop_free(all, X509_free); })>;

std::unexpected<Error> bad_store(std::string message) { return fail(ErrorCode::kInvalidArgument, std::move(message)); }

std::string converting(std::string_view file) {
  return fmt::format("keytool -importkeystore -srckeystore {} -destkeystore {}.p12 -deststoretype PKCS12", file, file);
}

// Java's formats before PKCS12: JKS and JCEKS.
bool is_old_java(ByteView content) {
  constexpr std::string_view kMagics[] = {"\xfe\xed\xfe\xed", "\xce\xce\xce\xce"};
  return std::any_of(std::begin(kMagics), std::end(kMagics),
                     [&](std::string_view magic) { return as_text(content).starts_with(magic); });
}

struct PasswordAsked {
  const std::string& password;
  bool asked = false;
};

int give_password(char* buffer, int size, int, void* context) {
  auto& asked = *static_cast<PasswordAsked*>(context);
  asked.asked = true;
  const size_t count = std::min(asked.password.size(), static_cast<size_t>(size));
  std::copy_n(asked.password.data(), count, buffer);
  return count == 0 ? -1 : static_cast<int>(count);
}

BioPtr reading(std::string_view text) { return BioPtr(BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))); }

Result<KeyPtr> pem_key(const std::string& pem, const std::string& password, const StoreName& name) {
  if (pem.find("PRIVATE KEY-----") == std::string::npos) return KeyPtr();
  PasswordAsked asked{password};
  KeyPtr key(PEM_read_bio_PrivateKey(reading(pem).get(), nullptr, give_password, &asked));
  const std::string reason = take_openssl_error();
  if (key != nullptr) return key;
  if (!asked.asked) return bad_store(fmt::format("the private key in {} is corrupt ({})", name.store, reason));
  if (password.empty()) return bad_store(fmt::format("the private key in {} is encrypted; set {}", name.store, name.password));
  return bad_store(fmt::format("incorrect password for the private key in {}; check {}", name.store, name.password));
}

Result<StoreContent> read_pem(ByteView content, const std::string& password, const StoreName& name) {
  const Result<std::string> text = text_of_file(std::string(as_text(content)));
  if (!text) return bad_store(fmt::format("{} is neither PEM nor PKCS12: {}", name.store, text.error().message()));
  const std::string pem = normalize_pem(*text);
  if (pem.empty()) {
    return bad_store(
        fmt::format("{} contains no complete PEM block (-----BEGIN ... to -----END ...); use a PEM or PKCS12 file", name.store));
  }
  StoreContent found;
  WEIR_TRY(found.key, pem_key(pem, password, name));
  const BioPtr bio = reading(pem);
  while (X509* const certificate = PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr))
    found.certificates.emplace_back(certificate);
  const bool is_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string reason = take_openssl_error();
  if (!is_end) {
    return bad_store(fmt::format("certificate {} in {} is corrupt ({})", found.certificates.size() + 1, name.store, reason));
  }
  return found;
}

bool is_unsupported(unsigned long error) {
  const int reason = ERR_GET_REASON(error);
  return reason == ERR_R_UNSUPPORTED || reason == EVP_R_UNSUPPORTED_ALGORITHM;
}

std::unexpected<Error> pkcs12_failure(const std::string& password, const StoreName& name) {
  const bool is_old = is_unsupported(ERR_peek_error()) || is_unsupported(ERR_peek_last_error());
  const bool is_password = ERR_GET_REASON(ERR_peek_last_error()) == PKCS12_R_MAC_VERIFY_FAILURE;
  const std::string reason = take_openssl_error();
  if (is_password && password.empty()) return bad_store(fmt::format("{} requires a password; set {}", name.store, name.password));
  if (is_password) return bad_store(fmt::format("incorrect password for {}; check {}", name.store, name.password));
  if (is_old) {
    return bad_store(fmt::format("{} uses an obsolete encryption algorithm; convert it: {}", name.store, converting(name.store)));
  }
  return bad_store(fmt::format("cannot read {} ({})", name.store, reason));
}

Result<StoreContent> read_pkcs12(PKCS12* store, const std::string& password, const StoreName& name) {
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  ERR_clear_error();
  if (PKCS12_parse(store, password.c_str(), &key, &own, &others) != 1) return pkcs12_failure(password, name);
  StoreContent found;
  found.key.reset(key);
  if (own != nullptr) found.certificates.emplace_back(own);
  const CertificateStackPtr owned(others);
  for (int i = 0; i < sk_X509_num(others); ++i) {
    X509* const certificate = sk_X509_value(others, i);
    X509_up_ref(certificate);
    found.certificates.emplace_back(certificate);
  }
  ERR_clear_error();
  return found;
}

}  // namespace

Result<StoreContent> read_store(ByteView content, const std::string& password, const StoreName& name) {
  if (content.empty()) return bad_store(fmt::format("{} is empty", name.store));
  if (is_old_java(content)) {
    return bad_store(
        fmt::format("{} is a JKS or JCEKS keystore, which is not supported; convert it: {}", name.store, converting(name.store)));
  }
  constexpr std::byte kDerSequence{0x30};
  if (content.front() != kDerSequence) return read_pem(content, password, name);
  const auto* at = reinterpret_cast<const unsigned char*>(content.data());
  if (const Pkcs12Ptr store(d2i_PKCS12(nullptr, &at, static_cast<long>(content.size()))); store != nullptr) {
    return read_pkcs12(store.get(), password, name);
  }
  StoreContent found;
  Result<CertificatePtr> certificate = from_der(content);
  ERR_clear_error();
  if (!certificate) return bad_store(fmt::format("{} is neither PEM nor PKCS12, or it is corrupt", name.store));
  found.certificates.push_back(std::move(*certificate));
  return found;
}

}  // namespace weir::tls
