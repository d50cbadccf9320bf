// A Network that connects to hosts over TLS once secure() has been called. Unix sockets always use plaintext.
//
// Its users need not know whether TLS is enabled. Without secure(), and for listening, it behaves like the underlying network.
//
// Owner: the code that creates the clients. It outlives their connections.
//
// Shard: runs on the environment's shard.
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
  explicit Dialer(const runtime::Environment& underlying) : underlying_(underlying) {}

  // Call once. Propagates errors from CertificateReloader::open().
  runtime::Task<Result<void>> secure(Settings settings);
  // Reloads changed certificates until `stop`. Returns at once without TLS.
  runtime::Task<void> watch(runtime::StopToken stop);

  // Null without TLS.
  CertificateReloader* reloader() const { return reloader_.get(); }

  // The underlying environment, with this object as its network.
  runtime::Environment environment();

  runtime::Task<Result<std::unique_ptr<runtime::Listener>>> listen(runtime::Endpoint at) override;
  runtime::Task<Result<runtime::Endpoint>> probe(runtime::Endpoint at) override;
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to, Deadline deadline) override;

 private:
  runtime::Environment underlying_;
  std::unique_ptr<CertificateReloader> reloader_;
  std::optional<tls::Network> secure_;
};

}  // namespace weir::tls
