// A certificate that the operator imports to replace the node's own for client connections. Nodes continue to authenticate each
// other with their own certificates.
//
// Owner: `weir cert import` writes the file, and the node reads it.
//
// Format: imported.pem holds the key, the certificate and its chain up to a root CA. A CertificateReloader loads it as
// Settings::override_certificate and notices its removal.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/runtime/environment.h"
#include "weir/tls/settings.h"

namespace weir::tls {

inline constexpr std::string_view kImportedFile = "imported.pem";
// The CAs that clients should trust. Never use it to verify client certificates: an external CA can issue any subject.
inline constexpr std::string_view kTrustedFile = "trusted.pem";

// Returns the key and chain of `given` as PEM, for a node that clients reach as `host`. Errors: any error from identity_of();
// kInvalidArgument if the certificate is not valid for `host` or for servers, or its chain has no root CA.
runtime::Task<Result<std::string>> prepare_import(runtime::Environment env, Settings given, std::string host);

// Writes `text` to `path` unless the file has that content already, so that a node can start on a full disk. Errors: disk errors.
runtime::Task<Result<void>> update_file(runtime::Disk& disk, std::string path, std::string text);

// Writes kTrustedFile in `directory`. It contains `own`, the cluster CA, and the root CA of an imported certificate. Errors: disk
// errors.
runtime::Task<Result<void>> write_trusted(runtime::Disk& disk, std::string directory, std::string own);

}  // namespace weir::tls
