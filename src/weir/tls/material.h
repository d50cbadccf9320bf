// Keys and certificates as they lie in files, and what is made of them.
//
// Reading is apart from understanding, so that the second runs on Offload, and so that who looks at the files again can see
// whether anything has changed.
#pragma once

#include <vector>

#include "weir/runtime/disk.h"
#include "weir/tls/openssl.h"
#include "weir/tls/settings.h"

namespace weir::tls {

// What the files of Settings hold, byte for byte; empty where they are.
struct Material {
  Bytes certificate;
  Bytes key;
  Bytes trusted;
  Bytes override_certificate;  // read by a Keeper
  friend bool operator==(const Material&, const Material&) = default;
};

// Errors: kNotFound, kPermissionDenied, kOutputTooLarge, and those of the disk, each naming file and option.
runtime::Task<Result<Material>> read_material(runtime::Disk& disk, Settings settings);

struct Identity {
  KeyPtr key;
  std::vector<CertificatePtr> chain;  // ours first, each signed by the next
};

// Errors: kInvalidArgument, with a sentence for the operator: no certificate, no key, a wrong password, a key that does not fit,
// a chain that does not, a certificate that is not valid at `now`.
Result<Identity> identity_of(const Settings& settings, const Material& material, TimestampMs now);

// At least one. Errors: kInvalidArgument, as above.
Result<std::vector<CertificatePtr>> trusted_of(const Settings& settings, const Material& material);

}  // namespace weir::tls
