// Reads key and certificate files, and parses their contents.
//
// Reading is separate from parsing, so that parsing can run on Offload and a reloader can detect changes by comparing bytes.
#pragma once

#include <vector>

#include "weir/runtime/disk.h"
#include "weir/tls/openssl.h"
#include "weir/tls/settings.h"

namespace weir::tls {

// The raw contents of the stores in Settings. A member is empty if its store is not set.
struct Material {
  Bytes certificate;
  Bytes key;
  Bytes trusted;
  Bytes override_certificate;  // read by CertificateReloader
  friend bool operator==(const Material&, const Material&) = default;
};

// Errors, each naming the file and option: kNotFound, kPermissionDenied, kOutputTooLarge, disk errors.
runtime::Task<Result<Material>> read_material(runtime::Disk& disk, Settings settings);

struct Identity {
  KeyPtr key;
  std::vector<CertificatePtr> chain;  // leaf first; each is signed by the next
};

// Errors: kInvalidArgument, with a message for the operator, for a missing certificate or key, a wrong password, a mismatched key
// or chain, or a certificate that is not valid at `now`.
Result<Identity> identity_of(const Settings& settings, const Material& material, TimestampMs now);

// Returns at least one certificate. Returns the same errors as identity_of().
Result<std::vector<CertificatePtr>> trusted_of(const Settings& settings, const Material& material);

}  // namespace weir::tls
