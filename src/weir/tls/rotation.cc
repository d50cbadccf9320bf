#include "weir/tls/rotation.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/tls/material.h"

namespace weir::tls {
namespace {

std::unexpected<Error> bad_rotation(std::string message) { return fail(ErrorCode::kInvalidArgument, std::move(message)); }

struct FreeBorrowedStack {
  void operator()(STACK_OF(X509) * all) const { sk_X509_free(all); }
};

// As in a handshake, any trusted certificate is a trust anchor.
bool is_trusted_by(const std::vector<CertificatePtr>& trusted, const Identity& identity, TimestampMs now) {
  const std::unique_ptr<X509_STORE, Deleter<X509_STORE_free>> store(X509_STORE_new());
  for (const CertificatePtr& one : trusted) X509_STORE_add_cert(store.get(), one.get());
  const std::unique_ptr<STACK_OF(X509), FreeBorrowedStack> chain(sk_X509_new_null());
  for (const CertificatePtr& one : identity.chain) sk_X509_push(chain.get(), one.get());
  const std::unique_ptr<X509_STORE_CTX, Deleter<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
  X509_STORE_CTX_init(check.get(), store.get(), identity.chain.front().get(), chain.get());
  X509_VERIFY_PARAM* const parameters = X509_STORE_CTX_get0_param(check.get());
  X509_VERIFY_PARAM_set_time(parameters, now / 1000);
  X509_VERIFY_PARAM_set_flags(parameters, X509_V_FLAG_PARTIAL_CHAIN);
  const bool is_good = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  return is_good;
}

Result<void> check_same_owner(X509* before, X509* after, RotationRules rules) {
  if (!rules.allows_subject_change && X509_NAME_cmp(X509_get_subject_name(before), X509_get_subject_name(after)) != 0) {
    return bad_rotation(fmt::format(
        "the distinguished name would change from {} to {}; keep it, or start the broker with ssl.allow.dn.changes=true",
        name_text(X509_get_subject_name(before)), name_text(X509_get_subject_name(after))));
  }
  if (rules.allows_name_removal) return {};
  const std::vector<std::string> names = names_in(after);
  for (const std::string& name : names_in(before)) {
    if (std::ranges::find(names, name) != names.end()) continue;
    return bad_rotation(fmt::format(
        "the new certificate lacks the subject alternative name {}; add it, or start the broker with ssl.allow.san.changes=true",
        name));
  }
  return {};
}

Result<void> check_same_purposes(X509* before, X509* after, bool is_also_client) {
  const auto loses = [&](int purpose) {
    return X509_check_purpose(before, purpose, 0) == 1 && X509_check_purpose(after, purpose, 0) != 1;
  };
  if (loses(X509_PURPOSE_SSL_SERVER))
    return bad_rotation("the new certificate is not valid for servers; add serverAuth to its extended key usage");
  if (is_also_client && loses(X509_PURPOSE_SSL_CLIENT))
    return bad_rotation(
        "the new certificate is not valid for connections to other nodes; add clientAuth to its extended key usage");
  return {};
}

}  // namespace

Result<void> check_rotation(const Settings& old_settings, const Material& old_material, const Settings& settings,
                            const Material& material, RotationRules rules, TimestampMs now) {
  // A trust store that is not in use yet must be readable too.
  std::vector<CertificatePtr> trusted;
  if (!settings.trusted.empty()) {
    WEIR_TRY(trusted, trusted_of(settings, material));
  }
  if (settings.certificate.empty()) return {};
  WEIR_TRY(const Identity identity, identity_of(settings, material, now));
  // An expired certificate can be replaced by any valid one.
  const Result<Identity> old_identity = identity_of(old_settings, old_material, now);
  if (!old_identity) return {};
  X509* const before = old_identity->chain.front().get();
  X509* const after = identity.chain.front().get();
  WEIR_CHECK(check_same_owner(before, after, rules));
  WEIR_CHECK(
      check_same_purposes(before, after, rules.is_between_nodes && settings.client_certificate != ClientCertificate::kNone));
  if (!rules.is_between_nodes || old_settings.trusted.empty()) return {};
  const Result<std::vector<CertificatePtr>> old_trusted = trusted_of(old_settings, old_material);
  if (!old_trusted || !is_trusted_by(*old_trusted, *old_identity, now)) return {};
  if (!is_trusted_by(*old_trusted, identity, now))
    return bad_rotation("other nodes would not trust the new certificate; first add its CA to the trust store of every node");
  if (!is_trusted_by(trusted, *old_identity, now))
    return bad_rotation(
        "the new trust store does not trust the certificates in use; keep their CA until every node has a new one");
  return {};
}

}  // namespace weir::tls
