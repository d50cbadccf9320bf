#include "weir/tls/openssl.h"

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/time.h"

namespace weir::tls {

std::string take_openssl_error() {
  const unsigned long code = ERR_peek_last_error();
  const char* const reason = ERR_reason_error_string(code);
  std::string text = reason != nullptr ? reason : fmt::format("error {:x}", code);
  ERR_clear_error();
  return text;
}

TimestampMs to_timestamp(const ASN1_TIME* time) {
  const TimePtr epoch(ASN1_TIME_set(nullptr, 0));
  int days = 0;
  int seconds = 0;
  if (ASN1_TIME_diff(&days, &seconds, epoch.get(), time) != 1) return kNoTimestamp;
  return (int64_t{days} * 86'400 + seconds) * 1000;
}

std::string date_text(TimestampMs when) {
  const std::chrono::sys_days day =
      std::chrono::floor<std::chrono::days>(std::chrono::sys_time<std::chrono::milliseconds>(std::chrono::milliseconds(when)));
  const std::chrono::year_month_day date(day);
  return fmt::format("{:04}-{:02}-{:02}", static_cast<int>(date.year()), static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()));
}

Bytes to_der(X509* certificate) {
  const int size = i2d_X509(certificate, nullptr);
  WEIR_ASSERT(size > 0, size);
  Bytes der(static_cast<size_t>(size));
  auto* at = reinterpret_cast<unsigned char*>(der.data());
  i2d_X509(certificate, &at);
  return der;
}

Result<CertificatePtr> from_der(ByteView der) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  CertificatePtr certificate(d2i_X509(nullptr, &at, static_cast<long>(der.size())));
  if (certificate != nullptr) return certificate;
  return fail(ErrorCode::kInvalidArgument, fmt::format("invalid certificate: {}", take_openssl_error()));
}

Bytes certificate_hash(const X509* certificate, const EVP_MD* digest) {
  Bytes hash(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  if (X509_digest(certificate, digest, reinterpret_cast<unsigned char*>(hash.data()), &size) != 1) return {};
  hash.resize(size);
  return hash;
}

std::string text_in(BIO* bio) {
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio, &text);
  return {text, static_cast<size_t>(size)};
}

Bytes end_point_hash(X509* certificate) {
  int hash = NID_undef;
  X509_get_signature_info(certificate, &hash, nullptr, nullptr, nullptr);
  // RFC 5929: the hash of the signature, but nothing weaker than SHA-256.
  const EVP_MD* digest = EVP_get_digestbynid(hash);
  if (digest == nullptr || hash == NID_md5 || hash == NID_sha1) digest = EVP_sha256();
  return certificate_hash(certificate, digest);
}

}  // namespace weir::tls
