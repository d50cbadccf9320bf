// Makes keys and certificates.
//
// OpenSSL's own generator makes the keys: seeded_random.h makes it repeat itself in a simulation.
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
  std::string common_name;         // empty: no subject at all
  std::string unit = {};           // OU
  std::vector<std::string> names;  // of hosts, and addresses
  bool is_ca = false;
  TimestampMs from = 0;
  TimestampMs until = 0;
};

// A P-256 key and a certificate for it, signed by `issuer`, or by itself.
Issued issue(const Request& request, const Issued* issuer);

std::string certificate_pem(X509* certificate);
std::string key_pem(EVP_PKEY* key);  // not encrypted
// SHA-256, as people compare it: "3F:A0:...".
std::string fingerprint(X509* certificate);

}  // namespace weir::tls
