// Inspects the certificate chain that a broker serves to clients. The node's owner and other nodes may receive a different chain.
#pragma once

#include <optional>

#include "weir/base/ids.h"
#include "weir/cli/doctor/findings.h"
#include "weir/runtime/environment.h"

namespace weir::cli {

// Returns the earliest expiry in the chain of the first advertised TLS listener, or nullopt if the broker has no such listener or
// it does not respond.
runtime::Task<std::optional<TimestampMs>> served_certificate_expiry(runtime::Environment env, Options options);

// Returns the address of the first advertised TLS listener. Performs no I/O.
std::optional<runtime::Endpoint> tls_listener_address(const Options& options);

}  // namespace weir::cli
