// A certificate authority of our own, so that a node speaks TLS without anybody making certificates.
//
//   state/authority.pem   its key and certificate: P-256, 10 years. Who has the key can be any node and any server of ours: back
//                         it up, show it nobody. Each node of a cluster has a copy, and makes its own certificates with it
//   state/server.pem      a node's key and its chain: P-256, 90 days, made anew after 60
//
// Both are PEM, of mode 0600, and replaced as wholes: after a crash the old or the new one is there. A Keeper takes up the second
// as it takes up any other.
//
// Owner    the node. Shard: its own.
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
  static constexpr int64_t kRenewedAfterDays = 60;
  static constexpr Duration kCheckInterval = 60min;

  // Reads the authority in `directory`, or makes one; `host` goes into its name. A file that cannot be read is never replaced:
  // clients trust what was in it. Errors: kInvalidArgument, and those of the disk.
  static runtime::Task<Result<std::unique_ptr<CertificateAuthority>>> open(runtime::Environment env, std::string directory,
                                                                           std::string host);
  ~CertificateAuthority();

  // Puts another node's authority (`copy`) into `directory`, for open. Errors: those of the disk.
  static runtime::Task<Result<void>> install_copy(runtime::Environment env, std::string directory, std::string copy);

  // Makes server.pem when it is missing, ends soon, is not ours, or lacks one of `names` (of hosts, and addresses). True when it
  // did.
  runtime::Task<Result<bool>> renew(std::vector<std::string> names);
  // Does so from time to time, until `stop`.
  runtime::Task<void> watch(std::vector<std::string> names, runtime::StopToken stop);

  // Of a server that shows server.pem, and of who trusts this authority.
  Settings server() const { return {.certificate = {.file = server_file()}}; }
  Settings client() const { return {.trusted = {.text = certificate()}}; }
  // Between nodes: of a server that learns which of its clients are nodes (certificate.h), and of a node that dials.
  Settings server_of_nodes() const {
    return {.certificate = {.file = server_file()},
            .trusted = {.text = certificate()},
            .client_certificate = ClientCertificate::kIfTrusted};
  }
  Settings node() const { return {.certificate = {.file = server_file()}, .trusted = {.text = certificate()}, .is_node = true}; }

  // A new key and its chain as PEM, for somebody who is no node: a client whose name is `common_name`, or a server that is
  // reached by `names`. It ends after `days`, or with the authority.
  std::string sign(const std::string& common_name, const std::vector<std::string>& names, int64_t days = kServerDays) const {
    return make("", common_name, names, days);
  }
  std::string certificate() const;  // PEM, for those who are to trust it
  std::string fingerprint() const;  // SHA-256 of it, for people to compare
  Bytes digest() const;             // the same as bytes
  std::string copy() const;         // key and certificate as PEM, for another node of the cluster
  // A secret that everybody has who has the key, another one for each purpose.
  Bytes secret_for(std::string_view purpose) const;

 private:
  CertificateAuthority(const runtime::Environment& env, std::string directory, Issued own);
  std::string server_file() const { return directory_ + "/server.pem"; }
  std::string make(std::string_view unit, const std::string& common_name, const std::vector<std::string>& names,
                   int64_t days) const;
  bool is_good(const Bytes& server, const std::vector<std::string>& names) const;

  runtime::Environment env_;
  std::string directory_;
  std::unique_ptr<Issued> own_;
};

}  // namespace weir::tls
