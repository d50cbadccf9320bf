// What a certificate says, for people who look at it.
#pragma once

#include <string>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"

namespace weir::tls {

struct CertificateInfo {
  std::string subject;             // as certificate.h writes it; so is the issuer
  std::string issuer;              // who signed it
  std::vector<std::string> names;  // hosts and addresses that it is for
  TimestampMs from = 0;
  TimestampMs until = 0;
  std::string fingerprint;  // SHA-256: "3F:A0:..."
  bool is_ca = false;
  bool is_for_servers = false;
  bool is_for_clients = false;
};

// Of a certificate as DER. Errors: kInvalidArgument when it is none.
Result<CertificateInfo> certificate_info(ByteView certificate);

// As PEM. Errors: the same.
Result<std::string> pem_of(ByteView certificate);

// The certificates in a file (PEM, PKCS12 or DER), each as DER, in its order. Errors: kInvalidArgument, with a sentence that
// names `file` and, where it needs a password, `option`.
Result<std::vector<Bytes>> certificates_in(ByteView content, const std::string& password, const std::string& file,
                                           std::string_view option);

}  // namespace weir::tls
