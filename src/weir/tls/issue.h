// Generates keys and certificates.
//
// Keys come from OpenSSL's random generator, which seeded_random.h makes deterministic in a simulation.
#pragma once

#include <string>
#include <vector>

#include "weir/tls/openssl.h"

namespace weir::tls {

struct Issued {
  KeyPtr key;
  CertificatePtr certificate;
};

struct Request {
  std::string common_name;         // empty: no subject
  std::string unit = {};           // OU
  std::vector<std::string> names;  // host names and IP addresses
  bool is_ca = false;
  TimestampMs not_before = 0;
  TimestampMs not_after = 0;
};

// Generates a P-256 key and its certificate, signed by `issuer`, or self-signed if that is null.
Issued issue(const Request& request, const Issued* issuer);

std::string certificate_pem(X509* certificate);
std::string key_pem(EVP_PKEY* key);  // not encrypted
// The SHA-256 fingerprint for display: "3F:A0:...".
std::string fingerprint(X509* certificate);

}  // namespace weir::tls
