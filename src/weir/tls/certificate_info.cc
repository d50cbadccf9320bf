#include "weir/tls/certificate_info.h"

#include <fmt/core.h>

#include "weir/tls/issue.h"
#include "weir/tls/store.h"

namespace weir::tls {
namespace {

using AllNamesPtr = std::unique_ptr<GENERAL_NAMES, Deleter<GENERAL_NAMES_free>>;

std::string address_text(const ASN1_OCTET_STRING* address) {
  const unsigned char* const bytes = ASN1_STRING_get0_data(address);
  if (ASN1_STRING_length(address) == 4) return fmt::format("{}.{}.{}.{}", bytes[0], bytes[1], bytes[2], bytes[3]);
  std::string text;
  for (int i = 0; i + 1 < ASN1_STRING_length(address); i += 2)
    text += fmt::format("{}{:x}", i == 0 ? "" : ":", bytes[i] << 8 | bytes[i + 1]);
  return text;
}

bool serves(X509* certificate, int purpose) { return X509_check_purpose(certificate, purpose, 0) == 1; }

}  // namespace

std::vector<std::string> names_in(X509* certificate) {
  const AllNamesPtr all(static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(all.get(), i);
    if (name->type == GEN_IPADD) names.push_back(address_text(name->d.iPAddress));
    if (name->type != GEN_DNS) continue;
    names.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                       static_cast<size_t>(ASN1_STRING_length(name->d.dNSName)));
  }
  return names;
}

Result<CertificateInfo> certificate_info(ByteView certificate) {
  WEIR_TRY(const CertificatePtr parsed, from_der(certificate));
  X509* const one = parsed.get();
  CertificateInfo facts{.subject = name_text(X509_get_subject_name(one)),
                        .issuer = name_text(X509_get_issuer_name(one)),
                        .names = names_in(one),
                        .not_before = to_timestamp(X509_get0_notBefore(one)),
                        .not_after = to_timestamp(X509_get0_notAfter(one)),
                        .fingerprint = fingerprint(one),
                        .is_ca = X509_check_ca(one) > 0,
                        .is_for_servers = serves(one, X509_PURPOSE_SSL_SERVER),
                        .is_for_clients = serves(one, X509_PURPOSE_SSL_CLIENT)};
  ERR_clear_error();
  return facts;
}

Result<std::string> pem_of(ByteView certificate) {
  WEIR_TRY(const CertificatePtr parsed, from_der(certificate));
  return certificate_pem(parsed.get());
}

Result<std::vector<Bytes>> certificates_in(ByteView content, const std::string& password, const std::string& file,
                                           std::string_view option) {
  WEIR_TRY(const StoreContent found, read_store(content, password, {file, option}));
  if (found.certificates.empty()) return fail(ErrorCode::kInvalidArgument, fmt::format("{} contains no certificate", file));
  std::vector<Bytes> certificates;
  for (const CertificatePtr& one : found.certificates) certificates.push_back(to_der(one.get()));
  return certificates;
}

}  // namespace weir::tls
