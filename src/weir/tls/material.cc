#include "weir/tls/material.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/tls/store.h"

namespace weir::tls {
namespace {

// The Kafka options of a store: its file, inline PEM and password.
struct StoreOptions {
  std::string_view file;
  std::string_view text;
  std::string_view password;
};
constexpr StoreOptions kCertificateOptions{"ssl.keystore.location", "ssl.keystore.certificate.chain", "ssl.keystore.password"};
constexpr StoreOptions kKeyOptions{"ssl.keystore.key", "ssl.keystore.key", "ssl.key.password"};
constexpr StoreOptions kTrustedOptions{"ssl.truststore.location", "ssl.truststore.certificates", "ssl.truststore.password"};

StoreName name_of(const Store& store, const StoreOptions& options) {
  return {store.file.empty() ? options.text : std::string_view(store.file), options.password};
}

std::unexpected<Error> bad_material(std::string message) { return fail(ErrorCode::kInvalidArgument, std::move(message)); }

runtime::Task<Result<Bytes>> read_content(runtime::Disk& disk, Store store, StoreOptions options) {
  if (store.file.empty()) co_return to_bytes(store.text);
  Result<Bytes> content = co_await runtime::read_file(disk, store.file, kStoreBytesMax);
  if (content) co_return content;
  const ErrorCode code = content.error().code();
  std::string message = fmt::format("cannot read {} (from {}): {}", store.file, options.file, content.error().message());
  if (code == ErrorCode::kNotFound) message = fmt::format("{} does not exist; check {}", store.file, options.file);
  if (code == ErrorCode::kPermissionDenied) {
    message =
        fmt::format("permission denied for {} (from {}); make it readable by the user that runs Weir", store.file, options.file);
  }
  co_return fail(code, std::move(message));
}

// Removes the issuer of `certificate` from `certificates` and returns it.
CertificatePtr take_issuer(X509* certificate, std::vector<CertificatePtr>& certificates) {
  const auto it = std::find_if(certificates.begin(), certificates.end(), [&](const CertificatePtr& one) {
    return X509_check_issued(one.get(), certificate) == X509_V_OK && X509_verify(certificate, X509_get0_pubkey(one.get())) == 1;
  });
  ERR_clear_error();
  if (it == certificates.end()) return nullptr;
  CertificatePtr issuer = std::move(*it);
  certificates.erase(it);
  return issuer;
}

Result<std::vector<CertificatePtr>> chain_of(EVP_PKEY* key, std::vector<CertificatePtr> certificates, const std::string& file,
                                             const std::string& key_file) {
  const auto own = std::find_if(certificates.begin(), certificates.end(),
                                [&](const CertificatePtr& one) { return X509_check_private_key(one.get(), key) == 1; });
  ERR_clear_error();
  if (own == certificates.end()) {
    return bad_material(
        fmt::format("the private key in {} does not match the certificate in {}; use the key that the certificate was issued for",
                    key_file, file));
  }
  std::vector<CertificatePtr> chain;
  chain.push_back(std::move(*own));
  certificates.erase(own);
  const bool has_others = !certificates.empty();
  while (X509_check_issued(chain.back().get(), chain.back().get()) != X509_V_OK) {
    CertificatePtr issuer = take_issuer(chain.back().get(), certificates);
    if (issuer == nullptr) break;
    chain.push_back(std::move(issuer));
  }
  if (has_others && chain.size() == 1 && X509_check_issued(chain[0].get(), chain[0].get()) != X509_V_OK) {
    return bad_material(
        fmt::format("none of the other certificates in {} signed the leaf certificate; add the complete chain", file));
  }
  return chain;
}

Result<void> check_time(X509* certificate, const std::string& file, TimestampMs now) {
  const TimestampMs from = to_timestamp(X509_get0_notBefore(certificate));
  const TimestampMs until = to_timestamp(X509_get0_notAfter(certificate));
  if (now >= until) return bad_material(fmt::format("the certificate in {} expired on {}; renew it", file, date_text(until)));
  if (now < from) {
    return bad_material(
        fmt::format("the certificate in {} is not valid before {}; wait, or correct the system clock", file, date_text(from)));
  }
  return {};
}

}  // namespace

runtime::Task<Result<Material>> read_material(runtime::Disk& disk, Settings settings) {
  Material material;
  WEIR_CO_TRY(material.certificate, co_await read_content(disk, settings.certificate, kCertificateOptions));
  WEIR_CO_TRY(material.key, co_await read_content(disk, settings.key, kKeyOptions));
  WEIR_CO_TRY(material.trusted, co_await read_content(disk, settings.trusted, kTrustedOptions));
  co_return material;
}

Result<Identity> identity_of(const Settings& settings, const Material& material, TimestampMs now) {
  const StoreName name = name_of(settings.certificate, kCertificateOptions);
  const std::string file(name.store);
  const std::string& key_password = settings.key.password.empty() ? settings.certificate.password : settings.key.password;
  const bool is_der = !material.certificate.empty() && material.certificate.front() == std::byte{0x30};
  const std::string& password = is_der ? settings.certificate.password : key_password;
  WEIR_TRY(StoreContent found, read_store(material.certificate, password, {file, is_der ? name.password : kKeyOptions.password}));
  if (found.certificates.empty())
    return bad_material(fmt::format("{} contains no certificate; add the certificate and its chain", file));
  std::string key_file = file;
  if (!settings.key.empty()) {
    const StoreName key_name = name_of(settings.key, kKeyOptions);
    key_file = key_name.store;
    WEIR_TRY(StoreContent apart, read_store(material.key, key_password, key_name));
    found.key = std::move(apart.key);
  }
  if (found.key == nullptr)
    return bad_material(fmt::format("{} contains no private key; add the certificate's private key", key_file));
  Identity identity;
  WEIR_TRY(identity.chain, chain_of(found.key.get(), std::move(found.certificates), file, key_file));
  identity.key = std::move(found.key);
  WEIR_CHECK(check_time(identity.chain.front().get(), file, now));
  return identity;
}

Result<std::vector<CertificatePtr>> trusted_of(const Settings& settings, const Material& material) {
  const StoreName name = name_of(settings.trusted, kTrustedOptions);
  WEIR_TRY(StoreContent found, read_store(material.trusted, settings.trusted.password, name));
  if (found.certificates.empty()) {
    return bad_material(fmt::format("{} contains no certificate; add the certificates of the trusted CAs", name.store));
  }
  return std::move(found.certificates);
}

}  // namespace weir::tls
