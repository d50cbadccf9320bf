#include "weir/tls/imported.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/tls/certificate_info.h"
#include "weir/tls/chain.h"
#include "weir/tls/issue.h"
#include "weir/tls/material.h"

namespace weir::tls {
namespace {

std::unexpected<Error> cannot_import(std::string message) { return fail(ErrorCode::kInvalidArgument, std::move(message)); }

bool is_for_host(X509* certificate, const std::string& host) {
  const bool fits = X509_check_ip_asc(certificate, host.c_str(), 0) == 1 ||
                    X509_check_host(certificate, host.data(), host.size(), X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, nullptr) == 1;
  ERR_clear_error();
  return fits;
}

}  // namespace

runtime::Task<Result<std::string>> prepare_import(runtime::Environment env, Settings given, std::string host) {
  const std::string& file = given.certificate.file;
  const TimestampMs now = env.clock.wall_ms();
  WEIR_CO_TRY(const Material material, co_await read_material(env.disk, given));
  WEIR_CO_TRY(const Identity identity, identity_of(given, material, now));
  X509* const own = identity.chain.front().get();
  if (!is_for_host(own, host)) {
    co_return cannot_import(
        fmt::format("the certificate in {} is valid for {}, but clients connect to this node as {}; reissue it with that name",
                    file, fmt::join(names_in(own), ", "), host));
  }
  if (X509_check_purpose(own, X509_PURPOSE_SSL_SERVER, 0) != 1)
    co_return cannot_import(fmt::format("the certificate in {} is not valid for server authentication", file));
  Chain chain;
  for (const CertificatePtr& one : identity.chain) chain.push_back(to_der(one.get()));
  const Result<VerifiedChain> judged = verify_chain(chain, now);
  if (!judged) {
    co_return cannot_import(
        fmt::format("the chain in {} does not lead to a root CA ({}); add all intermediate and root certificates", file,
                    judged.error().message()));
  }
  std::string pem = key_pem(identity.key.get());
  for (const Bytes& one : judged->chain) pem += pem_of(one).value_or("");
  co_return pem;
}

runtime::Task<Result<void>> update_file(runtime::Disk& disk, std::string path, std::string text) {
  const Result<Bytes> content = co_await runtime::read_file(disk, path, kStoreBytesMax);
  if (content && as_text(*content) == text) co_return Result<void>();
  co_return co_await runtime::write_file_atomically(disk, std::move(path), to_bytes(text));
}

runtime::Task<Result<void>> write_trusted(runtime::Disk& disk, std::string directory, std::string own) {
  const std::string file = fmt::format("{}/{}", directory, kImportedFile);
  const Result<Bytes> content = co_await runtime::read_file(disk, file, kStoreBytesMax);
  if (content) {
    const auto imported = certificates_in(*content, "", file, "");
    if (imported) own += pem_of(imported->back()).value_or("");
  }
  co_return co_await update_file(disk, fmt::format("{}/{}", directory, kTrustedFile), std::move(own));
}

}  // namespace weir::tls
