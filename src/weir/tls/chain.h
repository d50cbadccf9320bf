// Chains of certificates, looked at before anybody trusts them.
#pragma once

#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/runtime/environment.h"

namespace weir::tls {

// As DER: somebody's own first, each signed by the next.
using Chain = std::vector<Bytes>;

// What a server shows whoever connects. Nothing is verified, and nothing said but that we would speak TLS. Errors: those of
// Network::connect; kUnsupportedFeature: it speaks no TLS; kDeadlineExceeded.
runtime::Task<Result<Chain>> fetch_server_chain(runtime::Environment env, runtime::Endpoint server, Deadline deadline);

struct VerifiedChain {
  Chain chain;                     // up to an authority that signed itself
  bool is_system_trusted = false;  // this machine knows that authority
};
// Errors: kInvalidArgument, with why `chain` proves nothing: it does not reach an authority, or one has ended.
Result<VerifiedChain> verify_chain(const Chain& chain, TimestampMs now);

}  // namespace weir::tls
