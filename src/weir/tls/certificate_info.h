// Extracts the fields of certificates for display.
#pragma once

#include <string>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::tls {

struct CertificateInfo {
  std::string subject;  // subject and issuer are formatted as in certificate.h
  std::string issuer;
  std::vector<std::string> names;  // subject alternative names: host names and IP addresses
  TimestampMs not_before = 0;
  TimestampMs not_after = 0;
  std::string fingerprint;  // SHA-256: "3F:A0:..."
  bool is_ca = false;
  bool is_for_servers = false;
  bool is_for_clients = false;
};

// `certificate` is DER. Errors: kInvalidArgument if it is invalid.
Result<CertificateInfo> certificate_info(ByteView certificate);

// Converts DER to PEM. Returns the same errors as certificate_info().
Result<std::string> pem_of(ByteView certificate);

// The certificates in a PEM, PKCS12 or DER file, as DER and in file order. Errors: kInvalidArgument, naming `file` and, if a
// password is needed, `option`.
Result<std::vector<Bytes>> certificates_in(ByteView content, const std::string& password, const std::string& file,
                                           std::string_view option);

}  // namespace weir::tls
