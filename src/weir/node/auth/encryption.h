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
#include "weir/node/surroundings.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"
#include "weir/tls/authority.h"
#include "weir/tls/keeper.h"
#include "weir/tls/name_rules.h"
#include "weir/tls/network.h"

namespace weir::node {

class Encryption final : public Component {
 public:
  explicit Encryption(Surroundings& around);

  // Errors: what is wrong with the files of a listener, or with its rules for names.
  Task<Result<void>> open() override;
  Task<Result<void>> stop() override;

  // For the doors of HTTP and SQL; null where neither speaks TLS. Once open.
  tls::Network* for_doors() const { return for_doors_; }

 private:
  struct Side {
    std::unique_ptr<tls::Keeper> keeper;
    std::unique_ptr<tls::NameRules> names;
    std::unique_ptr<tls::Network> network;
  };
  static Task<void> watch(tls::Keeper* keeper, runtime::StopToken stop) { co_await keeper->watch(std::move(stop)); }
  Task<void> make_way_for_owner();
  Task<Result<void>> secure(server::ListenerOptions& listener, ListenerTls wanted);
  Task<Result<void>> secure(tls::Dialer& dialer, WayToNodes& way);
  Task<Result<void>> secure_doors();
  // The side of a listener that clients know as `name`.
  Task<Result<Side*>> add_side(std::string_view name, const ListenerTls& wanted);
  // Makes the certificate that nobody configured. Errors: those of the disk, and of files that cannot be read.
  Task<Result<void>> sign_own(const ListenerTls& wanted);
  static Task<void> renew(tls::Authority* authority, std::vector<std::string> names, runtime::StopToken stop) {
    co_await authority->watch(std::move(names), std::move(stop));
  }
  Task<void> tell_owner(bool is_as_node_to_brokers);
  // What our own authority lets the listener do for nodes.
  Task<Result<void>> know_nodes(server::ListenerOptions& listener, ListenerTls& wanted);
  static Task<void> watch_way(tls::Dialer* dialer, runtime::StopToken stop) { co_await dialer->watch(std::move(stop)); }
  std::string imported_file() const;
  void measure(const std::string& listener, const tls::Keeper& keeper);

  Surroundings& around_;
  runtime::Environment environment_;
  std::vector<std::unique_ptr<Side>> sides_;
  tls::Network* for_doors_ = nullptr;
  std::unique_ptr<tls::Authority> authority_;  // where a listener has no certificate of somebody else's
  std::unique_ptr<auth::Invitations> invitations_;
  bool is_shown_to_clients_ = false;  // what authority_ signs
  bool is_open_ = false;              // and the owner's socket ours
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
