// Resolves hosts and applies the outbound rules to their addresses.
//
// Shard: runs on the environment's shard.
//
// Errors: kPermissionDenied, with the rule that would allow the address; kUnreachable if the host cannot be resolved.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "weir/http/outbound.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/host_resolver.h"

namespace weir::http {

class OutboundDialer {
 public:
  OutboundDialer(const runtime::Environment& env, OutboundRules rules)
      : env_(env), rules_(std::move(rules)), resolver_(env.executor) {}

  // Connects to a numeric address that was checked, so that a second lookup cannot return another one.
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to, Deadline deadline);
  // Checks a destination that a proxy will connect to. The proxy chooses the address, so all must be allowed. A host that cannot
  // be resolved here must be listed as host:port.
  runtime::Task<Result<void>> check_for_proxy(runtime::Endpoint to, Deadline deadline);

 private:
  Result<void> check(const std::string& address, const runtime::Endpoint& to) const;
  // One of `parts` equal shares of the time until `deadline`.
  Deadline share_of(Deadline deadline, size_t parts) const;

  runtime::Environment env_;
  const OutboundRules rules_;
  runtime::HostResolver resolver_;
};

}  // namespace weir::http
