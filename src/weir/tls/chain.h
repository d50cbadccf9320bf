// Fetches and verifies certificate chains that are not trusted yet.
#pragma once

#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/runtime/environment.h"

namespace weir::tls {

// DER certificates, leaf first. Each is signed by the next.
using Chain = std::vector<Bytes>;

// The chain that a server presents. It is not verified, and only handshake messages are sent. Errors: any error from
// Network::connect(); kUnsupportedFeature if the server does not use TLS; kDeadlineExceeded.
runtime::Task<Result<Chain>> fetch_server_chain(runtime::Environment env, runtime::Endpoint server, Deadline deadline);

struct VerifiedChain {
  Chain chain;                     // ends with a self-signed CA
  bool is_system_trusted = false;  // that CA is in the system's trust store
};
// Errors: kInvalidArgument with the reason, such as a missing root CA or an expired certificate.
Result<VerifiedChain> verify_chain(const Chain& chain, TimestampMs now);

}  // namespace weir::tls
