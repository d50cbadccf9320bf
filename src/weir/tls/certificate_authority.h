// A built-in certificate authority, so that a node can use TLS without manually issued certificates.
//
// Owner: the node.
//
// Shard: runs on the node's shard.
//
// Format: two PEM files with mode 0600. Each is replaced atomically.
// - authority.pem: the CA's P-256 key and certificate, valid for 10 years. Every node of a cluster has a copy and issues its own
//   certificate with it. Anyone with this key can impersonate any node: back it up and keep it secret.
// - server.pem: the node's P-256 key and chain, valid for 90 days and renewed after 60. A CertificateReloader loads it like any
//   other certificate.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/tls/settings.h"

namespace weir::tls {

struct Issued;

class CertificateAuthority {
 public:
  static constexpr std::string_view kFile = "authority.pem";
  static constexpr int64_t kDays = 3650;
  static constexpr int64_t kServerDays = 90;
  static constexpr int64_t kRenewAfterDays = 60;
  static constexpr Duration kCheckInterval = 60min;

  // Loads the CA in `directory`, or creates one with `host` in its name. An unreadable file is never replaced, because clients
  // trust the CA in it. Errors: kInvalidArgument, disk errors.
  static runtime::Task<Result<std::unique_ptr<CertificateAuthority>>> open(runtime::Environment env, std::string directory,
                                                                           std::string host);
  ~CertificateAuthority();

  // Issues server.pem if it is missing, expires soon, was not issued by this CA, or lacks one of `names` (host names and IP
  // addresses). Returns true if it did.
  runtime::Task<Result<bool>> renew(std::vector<std::string> names);
  // Calls renew() periodically until `stop`.
  runtime::Task<void> watch(std::vector<std::string> names, runtime::StopToken stop);

  // Settings for a server that presents server.pem, and for a client that trusts this CA.
  Settings server() const { return {.certificate = {.file = server_file()}}; }
  Settings client() const { return {.trusted = {.text = certificate()}}; }
  // Settings between nodes: for a server that recognizes node certificates (certificate.h), and for a connecting node.
  Settings node_server() const {
    return {.certificate = {.file = server_file()},
            .trusted = {.text = certificate()},
            .client_certificate = ClientCertificate::kIfTrusted};
  }
  Settings node() const { return {.certificate = {.file = server_file()}, .trusted = {.text = certificate()}, .is_node = true}; }

  // Issues a key and chain as PEM that do not identify a node: for a client named `common_name`, or a server with `names`. The
  // certificate expires after `days`, or with the CA if that is earlier.
  std::string sign(const std::string& common_name, const std::vector<std::string>& names, int64_t days = kServerDays) const {
    return make("", common_name, names, days);
  }
  std::string certificate() const;  // PEM, for truststores
  std::string fingerprint() const;  // SHA-256, formatted for display
  Bytes digest() const;             // the fingerprint as bytes
  // Derives a secret from the CA key. Each purpose gets a different one.
  Bytes secret_for(std::string_view purpose) const;

 private:
  CertificateAuthority(const runtime::Environment& env, std::string directory, Issued ca);
  std::string server_file() const { return directory_ + "/server.pem"; }
  std::string make(std::string_view unit, const std::string& common_name, const std::vector<std::string>& names,
                   int64_t days) const;
  bool is_reusable(const Bytes& server, const std::vector<std::string>& names) const;

  runtime::Environment env_;
  std::string directory_;
  std::unique_ptr<Issued> ca_;
};

}  // namespace weir::tls
