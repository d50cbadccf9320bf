// The certificates that clients of a broker are shown: those of its owner and of other nodes may see others.
#pragma once

#include <optional>

#include "weir/base/ids.h"
#include "weir/cli/doctor/findings.h"
#include "weir/runtime/environment.h"

namespace weir::cli {

// When the first of them ends, at the first address that the broker's options advertise and that speaks TLS. Nothing: there is
// none, or it does not answer.
runtime::Task<std::optional<TimestampMs>> served_certificate_expiry(runtime::Environment env, Options options);

// That address in such options. Pure.
std::optional<runtime::Endpoint> encrypted_address(const Options& options);

}  // namespace weir::cli
