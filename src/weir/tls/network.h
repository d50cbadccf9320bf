// A Network that adds TLS to the streams of another one, transparently to the servers and clients that use it.
//
//   tls::Network secure(env, &server_reloader, nullptr);
//   http::Server server(..., secure, ...);
//
// A stream uses the Context that was current when the stream was created. The handshake runs on first use. If it fails, that call
// returns an error that names the peer and the cause, and a server also logs it.
//
// Owner: the code that creates the servers and clients. It outlives its streams. The reloaders and the services of `underlying`
// outlive it.
//
// Shard: runs on the shard of `underlying`.
#pragma once

#include <memory>

#include "weir/runtime/environment.h"
#include "weir/tls/stream.h"

namespace weir::tls {

class CertificateReloader;

class Network final : public runtime::Network {
 public:
  // Limit on concurrent handshake computations per Network, because the offload pool has other work too.
  static constexpr int64_t kHandshakesMax = 64;

  // `server` is needed only to listen, and `client` only to connect.
  Network(const runtime::Environment& underlying, const CertificateReloader* server, const CertificateReloader* client);

  // These behave like the underlying network's. The server's certificate must be valid for the host in `to`.
  runtime::Task<Result<std::unique_ptr<runtime::Listener>>> listen(runtime::Endpoint at) override;
  runtime::Task<Result<runtime::Endpoint>> probe(runtime::Endpoint at) override;
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to, Deadline deadline) override;

  // Upgrade a plaintext stream, as server or client, for protocols such as PostgreSQL's that negotiate TLS. No TLS bytes of the
  // peer may have been read from `plain`.
  std::unique_ptr<runtime::Stream> serve(std::unique_ptr<runtime::Stream> plain);
  std::unique_ptr<runtime::Stream> dial(std::unique_ptr<runtime::Stream> plain, const std::string& host);

 private:
  StreamContext common_;
  const CertificateReloader* server_;
  const CertificateReloader* client_;
};

}  // namespace weir::tls
