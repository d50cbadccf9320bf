// Owning pointers and helpers for OpenSSL objects. Internal to this module, whose other headers forward-declare OpenSSL's types.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pkcs12.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::tls {

template <auto kFree>
struct Deleter {
  template <typename T>
  void operator()(T* object) const {
    kFree(object);
  }
};
using BioPtr = std::unique_ptr<BIO, Deleter<BIO_free_all>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, Deleter<EVP_PKEY_free>>;
using CertificatePtr = std::unique_ptr<X509, Deleter<X509_free>>;
using Pkcs12Ptr = std::unique_ptr<PKCS12, Deleter<PKCS12_free>>;
using TimePtr = std::unique_ptr<ASN1_TIME, Deleter<ASN1_TIME_free>>;

// The reason for this thread's last OpenSSL failure. Clears the error queue.
std::string take_openssl_error();

TimestampMs to_timestamp(const ASN1_TIME* time);
std::string date_text(TimestampMs when);  // 2031-02-28
Bytes to_der(X509* certificate);
// Errors: kInvalidArgument if the certificate is invalid.
Result<CertificatePtr> from_der(ByteView der);
// The hash of the certificate's DER form. Empty if it cannot be computed.
Bytes certificate_hash(const X509* certificate, const EVP_MD* digest = EVP_sha256());
// The content of a memory BIO.
std::string text_in(BIO* bio);
// Formatted as in Java (certificate.h).
std::string name_text(const X509_NAME* name);
// The subject alternative names: host names and IP addresses.
std::vector<std::string> names_in(X509* certificate);
// tls-server-end-point of RFC 5929.
Bytes end_point_hash(X509* certificate);

}  // namespace weir::tls
