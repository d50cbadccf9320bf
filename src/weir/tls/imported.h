// A certificate that a node's owner gives it, in the place of the one that it makes itself: for what clients connect to. Nodes
// of a cluster go on knowing each other by their own.
//
//   state/imported.pem   key, certificate and chain up to an authority. A Keeper takes it up, and its end, as Settings::instead
//
// Owner    `weir cert import` writes it, the node reads it.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/runtime/environment.h"
#include "weir/tls/settings.h"

namespace weir::tls {

inline constexpr std::string_view kImportedFile = "imported.pem";
// Whom clients are to trust. Not for telling clients by their certificates: others sign what they like.
inline constexpr std::string_view kTrustedFile = "trusted.pem";

// What `given` names, as PEM that a node can show to clients that know it as `host`. Errors, each a sentence: those of
// identity_of, and where `host` is not in it, it is not for servers, or the chain reaches no authority.
runtime::Task<Result<std::string>> prepare_import(runtime::Environment env, Settings given, std::string host);

// Writes that file into `directory`: `own`, the node's authority, and that of a certificate that was imported. Errors: those of
// the disk.
runtime::Task<Result<void>> write_trusted(runtime::Disk& disk, std::string directory, std::string own);

}  // namespace weir::tls
