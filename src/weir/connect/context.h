// The services that connectors use to reach other systems, within the limits of the node's configuration.
//
// Owner: the engine (EngineContext::connectors). It outlives all connectors.
//
// Shard: runs on the engine's shard, which all jobs share. Long computations go to env().offload.
//
// Errors: kPermissionDenied if the configuration does not allow an address, a path or a variable. The message names the option
// that would allow it, and never contains a secret.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "weir/base/error.h"
#include "weir/connect/access.h"
#include "weir/http/outbound_proxy.h"
#include "weir/protocol/weir/recovery_state.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/task.h"
#include "weir/tls/settings.h"

namespace weir::database {
struct Address;
}

namespace weir::http {
class Client;
class OutboundDialer;
class OutboundRules;
struct Url;
}  // namespace weir::http

namespace weir::connect {

class Context {
 public:
  Context(const runtime::Environment& env, const http::OutboundRules& rules, AccessOptions access,
          http::OutboundProxy proxy = {});
  ~Context();
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  // The engine's environment, except that its network applies weir.outbound.allow to each resolved address before it connects,
  // and cannot listen. A host that cannot be resolved is kUnreachable. A Unix socket must be an allowed path. For TLS, put a
  // tls::Dialer or a tls::Network on top of this environment.
  runtime::Environment& env() { return env_; }
  SourceOverride* source_override() const { return access_.source_override; }
  // Those of the cluster, without their effects. They can change at any suspension. Empty in a process without a broker.
  const Recoveries& recoveries() const { return recoveries_; }
  bool knows_recoveries() const { return knows_recoveries_; }
  void set_recoveries(Recoveries recoveries) {
    recoveries_ = std::move(recoveries);
    knows_recoveries_ = true;
  }

  // Returns the value of ${file:PATH:KEY}, ${file:PATH} or ${env:NAME}, and any other text unchanged. Call it for each connection
  // attempt, so that a rotated secret takes effect. Errors: kUnavailable if the file, the key or the variable is missing.
  Task<Result<std::string>> resolve_secret(std::string text);

  // Returns `path` with symbolic links and ".." resolved, if a connector may read and write there. Use the result instead of
  // `path`. The path need not exist. Errors: kInvalidArgument for a relative path.
  Task<Result<std::string>> allowed_path(std::string path);
  // The same for an absolute path, on a thread that may block.
  Result<std::string> allowed_path_blocking(const std::string& path) const;

  // Returns the settings of a TLS client that trusts `ca_file`, or the system's CAs, and presents a certificate if one is given.
  // Each file is optional, and must be among the paths that are allowed for secrets.
  Task<Result<tls::Settings>> tls_settings(std::string ca_file, std::string certificate_file = {}, std::string key_file = {});

  // Sets the password of `address` from a secret reference, and replaces its TLS files as tls_settings() does.
  Task<Result<void>> resolve_login(database::Address* address, std::string password);

  // Returns a client for the server of `url`, with the node's outbound rules and proxy. `ca_file` is as for tls_settings().
  Task<Result<std::unique_ptr<http::Client>>> open_http_client(http::Url url, std::string ca_file);
  // Fails if the outbound rules reject the server of `url`, and sends it nothing. A host that is unknown now is accepted.
  Task<Result<void>> check_outbound(http::Url url, Deadline deadline);

  // Succeeds if weir.connectors.credentials lists `provider`.
  Result<void> check_credential_provider(const std::string& provider) const;
  // Returns a client for the server of a credential provider. `url` and `ca_file` must come from the server's environment, never
  // from SQL, because neither the outbound rules nor the allowed paths apply.
  Task<Result<std::unique_ptr<http::Client>>> open_provider_client(http::Url url, std::string ca_file, bool uses_proxy);

 private:
  Task<Result<std::string>> resolve_path(std::string path, bool is_secret);

  AccessOptions access_;
  http::OutboundProxy proxy_;
  runtime::Environment unrestricted_env_;
  std::unique_ptr<http::OutboundDialer> dialer_;
  std::unique_ptr<runtime::Network> network_;
  runtime::Environment env_;
  Recoveries recoveries_;
  bool knows_recoveries_ = false;
};

}  // namespace weir::connect
