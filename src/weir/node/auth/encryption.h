// TLS for the listeners that speak it, and on the way to other nodes: certificates, looked at again and again, and the networks
// on which to listen and dial.
//
// Where no certificates are configured, nodes of a cluster know each other by those of an authority that they share.
//
// Owner    Node, before all parts that listen or dial.
#pragma once

#include <memory>
#include <vector>

#include "weir/auth/invitation.h"
#include "weir/node/component.h"
#include "weir/node/node_context.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"
#include "weir/tls/certificate_authority.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/network.h"
#include "weir/tls/principal_mapper.h"

namespace weir::node {

class Encryption final : public Component {
 public:
  explicit Encryption(NodeContext& context);

  // Errors: what is wrong with the files of a listener, or with its rules for names.
  Task<Result<void>> open() override;
  Task<Result<void>> stop() override;

  // For the doors of HTTP and SQL; null where neither speaks TLS. Once open.
  tls::Network* service_network() const { return service_network_; }

 private:
  struct ListenerState {
    std::unique_ptr<tls::CertificateReloader> reloader;
    std::unique_ptr<tls::PrincipalMapper> names;
    std::unique_ptr<tls::Network> network;
  };
  static Task<void> watch(tls::CertificateReloader* reloader, runtime::StopToken stop) {
    co_await reloader->watch(std::move(stop));
  }
  Task<void> prepare_owner_socket();
  Task<Result<void>> secure(server::ListenerOptions& listener, ListenerTls wanted);
  Task<Result<void>> secure(tls::Dialer& dialer, WayToNodes& way);
  Task<Result<void>> secure_services();
  // The side of a listener that clients know as `name`.
  Task<Result<ListenerState*>> add_listener_state(std::string_view name, const ListenerTls& wanted);
  // Makes the certificate that nobody configured. Errors: those of the disk, and of files that cannot be read.
  Task<Result<void>> ensure_own_certificate(const ListenerTls& wanted);
  static Task<void> renew(tls::CertificateAuthority* ca, std::vector<std::string> names, runtime::StopToken stop) {
    co_await ca->watch(std::move(names), std::move(stop));
  }
  Task<void> write_node_properties(bool is_node_certificate_for_brokers);
  // What our own authority lets the listener do for nodes.
  Task<Result<void>> enable_node_authentication(server::ListenerOptions& listener, ListenerTls& wanted);
  static Task<void> watch_dialer(tls::Dialer* dialer, runtime::StopToken stop) { co_await dialer->watch(std::move(stop)); }
  std::string imported_file() const;
  void register_metrics(const std::string& listener, const tls::CertificateReloader& reloader);

  NodeContext& context_;
  runtime::Environment environment_;
  std::vector<std::unique_ptr<ListenerState>> listener_states_;
  tls::Network* service_network_ = nullptr;
  std::unique_ptr<tls::CertificateAuthority> ca_;  // where a listener has no certificate of somebody else's
  std::unique_ptr<auth::Invitations> invitations_;
  bool is_presented_to_clients_ = false;  // what authority_ signs
  bool is_open_ = false;                  // and the owner's socket ours
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
