#include "weir/tls/certificate_authority.h"

#include <algorithm>

#include <fmt/core.h>
#include <openssl/hmac.h>

#include "weir/runtime/private_file.h"
#include "weir/runtime/wait_queue.h"
#include "weir/tls/certificate.h"
#include "weir/tls/issue.h"
#include "weir/tls/material.h"

namespace weir::tls {
namespace {

constexpr int64_t kDayMs = 86'400'000;
// Certificates are backdated by a day to allow for clock skew.
constexpr int64_t kEarlyDays = 1;

Issued make_ca(const std::string& host, TimestampMs now) {
  return issue({.common_name = "Weir authority of " + host,
                .is_ca = true,
                .not_before = now - kEarlyDays * kDayMs,
                .not_after = now + CertificateAuthority::kDays * kDayMs},
               nullptr);
}

Result<Issued> read_ca(const std::string& file, const Bytes& content, TimestampMs now) {
  const Settings settings{.certificate = {.file = file}};
  WEIR_TRY(Identity identity, identity_of(settings, {.certificate = content}, now));
  return Issued{std::move(identity.key), std::move(identity.chain.front())};
}

bool is_for(X509* certificate, const std::string& name) {
  return X509_check_ip_asc(certificate, name.c_str(), 0) == 1 ||
         X509_check_host(certificate, name.data(), name.size(), 0, nullptr) == 1;
}

}  // namespace

CertificateAuthority::CertificateAuthority(const runtime::Environment& env, std::string directory, Issued ca)
    : env_(env), directory_(std::move(directory)), ca_(std::make_unique<Issued>(std::move(ca))) {
  env_.log = env.log.named("tls");
}

CertificateAuthority::~CertificateAuthority() = default;

runtime::Task<Result<std::unique_ptr<CertificateAuthority>>> CertificateAuthority::open(runtime::Environment env,
                                                                                        std::string directory, std::string host) {
  const std::string file = fmt::format("{}/{}", directory, kFile);
  const TimestampMs now = env.clock.wall_ms();
  const Result<Bytes> content = co_await runtime::read_file(env.disk, file, kStoreBytesMax);
  if (content) {
    WEIR_CO_TRY(Issued ca, read_ca(file, *content, now));
    co_return std::unique_ptr<CertificateAuthority>(new CertificateAuthority(env, std::move(directory), std::move(ca)));
  }
  if (content.error().code() != ErrorCode::kNotFound) co_return fail(content.error());
  Issued ca = make_ca(host, now);
  const std::string pem = key_pem(ca.key.get()) + certificate_pem(ca.certificate.get());
  WEIR_CO_CHECK(co_await env.disk.create_directories(directory));
  WEIR_CO_CHECK(co_await runtime::write_private_file(env.disk, file, to_bytes(pem)));
  co_return std::unique_ptr<CertificateAuthority>(new CertificateAuthority(env, std::move(directory), std::move(ca)));
}

bool CertificateAuthority::is_reusable(const Bytes& server, const std::vector<std::string>& names) const {
  const TimestampMs now = env_.clock.wall_ms();
  const Result<Identity> identity = identity_of(this->server(), {.certificate = server}, now);
  if (!identity) return false;
  X509* const certificate = identity->chain.front().get();
  const bool is_ours = X509_verify(certificate, ca_->key.get()) == 1;
  ERR_clear_error();
  const TimestampMs ends = to_timestamp(X509_get0_notAfter(certificate));
  return is_ours && is_node_certificate(to_der(certificate)) && ends - now > (kServerDays - kRenewAfterDays) * kDayMs &&
         std::all_of(names.begin(), names.end(), [&](const std::string& name) { return is_for(certificate, name); });
}

runtime::Task<Result<bool>> CertificateAuthority::renew(std::vector<std::string> names) {
  const Result<Bytes> present = co_await runtime::read_file(env_.disk, server_file(), kStoreBytesMax);
  if (!present && present.error().code() != ErrorCode::kNotFound) co_return fail(present.error());
  if (present && is_reusable(*present, names)) co_return false;
  WEIR_ASSERT(!names.empty());
  WEIR_CO_CHECK(co_await runtime::write_private_file(env_.disk, server_file(),
                                                     to_bytes(make(kNodeUnit, names.front(), names, kServerDays))));
  co_return true;
}

runtime::Task<void> CertificateAuthority::watch(std::vector<std::string> names, runtime::StopToken stop) {
  while (!stop.stop_requested()) {
    const Result<void> slept = co_await runtime::sleep_until(env_.executor, env_.executor.now() + kCheckInterval, stop);
    if (!slept) break;
    const Result<bool> renewed = co_await renew(names);
    if (!renewed)
      env_.log.warning("cannot renew the certificate in {}: {}", server_file(), renewed.error().message());
    else if (*renewed)
      env_.log.info("renewed the certificate in {}", server_file());
  }
}

std::string CertificateAuthority::make(std::string_view unit, const std::string& common_name,
                                       const std::vector<std::string>& names, int64_t days) const {
  const TimestampMs now = env_.clock.wall_ms();
  const TimestampMs until = std::min(now + days * kDayMs, to_timestamp(X509_get0_notAfter(ca_->certificate.get())));
  const Issued issued = issue({.common_name = common_name,
                               .unit = std::string(unit),
                               .names = names,
                               .not_before = now - kEarlyDays * kDayMs,
                               .not_after = until},
                              ca_.get());
  return key_pem(issued.key.get()) + certificate_pem(issued.certificate.get()) + certificate();
}

std::string CertificateAuthority::certificate() const { return certificate_pem(ca_->certificate.get()); }

std::string CertificateAuthority::fingerprint() const { return tls::fingerprint(ca_->certificate.get()); }

Bytes CertificateAuthority::digest() const { return certificate_hash(ca_->certificate.get()); }

Bytes CertificateAuthority::secret_for(std::string_view purpose) const {
  unsigned char* der = nullptr;
  const int der_size = i2d_PrivateKey(ca_->key.get(), &der);
  WEIR_ASSERT(der_size > 0, take_openssl_error());
  Bytes secret(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  HMAC(EVP_sha256(), der, der_size, reinterpret_cast<const unsigned char*>(purpose.data()), purpose.size(),
       reinterpret_cast<unsigned char*>(secret.data()), &size);
  OPENSSL_clear_free(der, static_cast<size_t>(der_size));
  secret.resize(size);
  return secret;
}

}  // namespace weir::tls
