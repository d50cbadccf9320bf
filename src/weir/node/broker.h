// The broker component: Kafka listeners, coordinators and background log maintenance.
//
// Shutdown stops accepting connections and requests, waits up to `drain` for in-flight requests, and then cancels the requests
// that are still waiting.
#pragma once

#include <memory>

#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/share/share_partition_manager.h"
#include "weir/coordinator/txn/coordinator.h"
#include "weir/metadata/membership.h"
#include "weir/node/component.h"
#include "weir/node/controller.h"
#include "weir/node/directories.h"
#include "weir/node/dynamic_config.h"
#include "weir/node/node_cleaner_config.h"
#include "weir/node/peers.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"
#include "weir/security/authorizer.h"
#include "weir/security/stored_credentials.h"
#include "weir/server/broker_server.h"
#include "weir/server/identity_provider.h"
#include "weir/server/telemetry/client_telemetry.h"

namespace weir::tier {
class TierManager;
}

namespace weir::node {

class Broker final : public Component, public metadata::RegistrationObserver, public CordonObserver {
 public:
  Broker(NodeContext& context, Directories& directories, Controller& controller, ListenerCertificates& certificates);
  ~Broker() override;

  Task<Result<void>> check() override;
  Task<Result<void>> open() override;
  Task<Result<void>> serve() override;
  Task<Result<void>> stop() override;

  // Returns the services used by the node's internal clients (loopback_transport.h). Valid after open().
  server::Services& services() const { return *services_; }
  const storage::Cleaner& cleaner() const { return *cleaner_; }
  tier::TierManager& tier() const { return *tier_; }

 private:
  protocol::BrokerRegistrationRequest registration() const;
  void init_share_groups();
  Task<Result<void>> init_authentication();
  void cordon();
  void report_directories();
  void report_full_directories();
  Task<Result<void>> join_cluster();
  Task<Result<void>> serve_as_controller();
  Task<void> controlled_shutdown();
  void on_registration_lost(Error why) override;
  void on_cordon_changed() override;
  Task<void> drain_requests();
  static Task<void> expire_records(Broker* self);
  static Task<void> watch_directories(Broker* self);
  static Task<void> watch_disk_space(Broker* self);

  NodeContext& context_;
  Directories& directories_;
  Controller& controller_;
  ListenerCertificates& certificates_;
  runtime::Environment coordinator_environment_;
  runtime::Environment server_environment_;
  runtime::Environment cleaner_environment_;
  runtime::Environment tier_environment_;
  Bytes scratch_;
  std::unique_ptr<tier::TierManager> tier_;
  std::unique_ptr<metadata::Membership> membership_;
  std::unique_ptr<DynamicConfig> dynamic_config_;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  server::ByteBudgets byte_budgets_;
  std::unique_ptr<server::FetchSessionCache> fetch_sessions_;
  std::unique_ptr<NodePeers> peers_;
  std::unique_ptr<coordinator::ProducerIds> producer_ids_;
  std::unique_ptr<coordinator::GroupCoordinator> groups_;
  std::unique_ptr<coordinator::txn::Coordinator> transactions_;
  std::unique_ptr<server::TxnVerifier> txn_verifier_;
  std::unique_ptr<coordinator::share::ShareCoordinator> share_states_;
  std::unique_ptr<coordinator::share::Persister> persister_;
  std::unique_ptr<coordinator::share::SharePartitionManager> shares_;
  std::unique_ptr<server::RequestMetrics> request_metrics_;
  std::unique_ptr<server::ClientQuotas> quotas_;
  std::unique_ptr<server::ClientTelemetry> telemetry_;
  std::unique_ptr<security::StoredCredentials> credentials_;
  std::vector<std::unique_ptr<server::IdentityProvider>> identity_providers_;
  std::unique_ptr<security::Authorizer> authorizer_;
  std::unique_ptr<security::AuditTrail> audit_;
  std::unique_ptr<server::Services> services_;
  std::unique_ptr<server::BrokerServer> server_;
  NodeCleanerConfig cleaner_config_;
  std::unique_ptr<storage::Cleaner> cleaner_;
  runtime::StopSource background_stop_;
  runtime::TaskGroup background_;
};

}  // namespace weir::node
