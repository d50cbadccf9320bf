// The component that sets up TLS for listeners and for connections to other nodes. It loads and reloads certificates and provides
// the networks to listen and connect on.
//
// If no certificates are configured, nodes authenticate each other with certificates from a CA that the cluster shares.
//
// Owner: Node. This component opens before every component that listens or connects.
#pragma once

#include <memory>
#include <vector>

#include "weir/auth/invitation.h"
#include "weir/node/auth/listener_certificates.h"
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

  // Errors: invalid certificate files or principal mapping rules of a listener.
  Task<Result<void>> open() override;
  Task<Result<void>> stop() override;

  // The TLS network of the HTTP and PostgreSQL listeners, or null if neither uses TLS. Valid after open().
  tls::Network* service_network() const { return service_network_; }
  // The settings with which that network was opened.
  const std::optional<tls::Settings>& service_settings() const { return service_settings_; }
  ListenerCertificates& certificates() { return certificates_; }

 private:
  struct ListenerState {
    std::unique_ptr<tls::CertificateReloader> reloader;
    std::unique_ptr<tls::PrincipalMapper> principal_mapper;
    std::unique_ptr<tls::Network> network;
  };
  static Task<void> watch(tls::CertificateReloader* reloader, runtime::StopToken stop) {
    co_await reloader->watch(std::move(stop));
  }
  Task<void> prepare_owner_socket();
  Task<Result<void>> enable_tls(server::ListenerOptions& listener, ListenerTls config);
  Task<Result<void>> enable_tls(tls::Dialer& dialer, WayToNodes& way);
  Task<Result<void>> enable_service_tls();
  // Creates the TLS state of the listener `name`. If `is_dynamic`, its ssl.* options can change while the node runs.
  Task<Result<ListenerState*>> add_listener_state(std::string_view name, const ListenerTls& config, bool is_dynamic);
  // Issues a certificate from the cluster CA, for listeners that have none configured. Errors: disk errors, unreadable CA files.
  Task<Result<void>> ensure_own_certificate(const ListenerTls& config);
  static Task<void> renew(tls::CertificateAuthority* ca, std::vector<std::string> names, runtime::StopToken stop) {
    co_await ca->watch(std::move(names), std::move(stop));
  }
  Task<void> write_node_properties(bool is_node_certificate_for_brokers);
  // Lets the listener authenticate nodes by the cluster CA and enroll new ones.
  Task<Result<void>> enable_node_authentication(server::ListenerOptions& listener, ListenerTls& config);
  static Task<void> watch_dialer(tls::Dialer* dialer, runtime::StopToken stop) { co_await dialer->watch(std::move(stop)); }
  std::string imported_file() const;
  void register_metrics(const std::string& listener, const tls::CertificateReloader& reloader);

  NodeContext& context_;
  runtime::Environment environment_;
  ListenerCertificates certificates_;
  std::vector<std::unique_ptr<ListenerState>> listener_states_;
  tls::Network* service_network_ = nullptr;
  std::optional<tls::Settings> service_settings_;
  std::unique_ptr<tls::CertificateAuthority> ca_;  // set if a listener has no configured certificate
  std::unique_ptr<auth::Invitations> invitations_;
  bool is_presented_to_clients_ = false;  // clients see a certificate issued by ca_
  bool owns_socket_ = false;              // this process must remove the owner socket at shutdown
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
