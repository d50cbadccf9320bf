// A Network that dials hosts over TLS, once it is told how, and sockets of this machine in the clear.
//
// Who is given one need not know whether there is TLS: before secure(), or without it, all is as the network below does it. It
// listens like that network, too.
//
// Owner    whoever wires clients; outlives their connections. Shard    that of the environment.
#pragma once

#include <memory>
#include <optional>

#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/network.h"

namespace weir::tls {

class Dialer final : public runtime::Network {
 public:
  explicit Dialer(const runtime::Environment& below) : below_(below) {}

  // Once. Errors: those of Keeper::open.
  runtime::Task<Result<void>> secure(Settings settings);
  // Takes up new certificates until `stop`; returns at once without TLS.
  runtime::Task<void> watch(runtime::StopToken stop);

  // The environment that it was made of, with this network.
  runtime::Environment environment();

  runtime::Task<Result<std::unique_ptr<runtime::Listener>>> listen(runtime::Endpoint at) override;
  runtime::Task<Result<runtime::Endpoint>> probe(runtime::Endpoint at) override;
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to, Deadline deadline) override;

 private:
  runtime::Environment below_;
  std::unique_ptr<CertificateReloader> reloader_;
  std::optional<tls::Network> secure_;
};

}  // namespace weir::tls
