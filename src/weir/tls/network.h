// A Network whose streams speak TLS over those of another: servers and clients above it need not know.
//
//   tls::Network secure(env, &server_keeper, nullptr);
//   http::Server server(..., secure, ...);
//
// Each stream speaks the Keeper's Context of the moment in which it was made. The handshake runs on its first use, and fails it
// with a sentence that says what is wrong with whom; on a server the log has it too.
//
// Owner    whoever wires servers and clients. Outlives its streams; the keepers and all that `below` names outlive it.
// Shard    that of `below`.
#pragma once

#include <memory>

#include "weir/runtime/environment.h"
#include "weir/tls/stream.h"

namespace weir::tls {

class CertificateReloader;

class Network final : public runtime::Network {
 public:
  // Handshakes that compute at the same time, of each Network: a node's offload pool has other work too.
  static constexpr int64_t kHandshakesMax = 64;

  // Who only connects needs no `server`, who only listens no `client`.
  Network(const runtime::Environment& below, const CertificateReloader* server, const CertificateReloader* client);

  // As the network below. The name or address in `to` is the one that the server's certificate must be for.
  runtime::Task<Result<std::unique_ptr<runtime::Listener>>> listen(runtime::Endpoint at) override;
  runtime::Task<Result<runtime::Endpoint>> probe(runtime::Endpoint at) override;
  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> connect(runtime::Endpoint to, Deadline deadline) override;

  // For protocols that begin without TLS and agree on it (PostgreSQL's): the rest of `plain`, on the server's side and on the
  // client's. Nothing of the other side's TLS may have been read from it.
  std::unique_ptr<runtime::Stream> serve(std::unique_ptr<runtime::Stream> plain);
  std::unique_ptr<runtime::Stream> dial(std::unique_ptr<runtime::Stream> plain, const std::string& host);

 private:
  StreamContext common_;
  const CertificateReloader* server_;
  const CertificateReloader* client_;
};

}  // namespace weir::tls
