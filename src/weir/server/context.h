// What a handler may use, and what it knows of the request it answers.
//
// Services are owned by the node and outlive every request. A handler has no socket, no version check and no throttle: the
// pipeline did that. It authorises, resolves, validates, acts and answers.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/base/metrics.h"
#include "weir/base/time.h"
#include "weir/codec/compression.h"
#include "weir/coordinator/producer_ids.h"
#include "weir/metadata/service.h"
#include "weir/metadata/static_config.h"
#include "weir/replication/partition_manager.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/security/audit_trail.h"
#include "weir/security/authorizer.h"
#include "weir/server/txn_verifier.h"
#include "weir/server/byte_budget.h"
#include "weir/server/fetch_session.h"
#include "weir/server/options.h"
#include "weir/server/quota/client_quotas.h"
#include "weir/server/quota/user_pace.h"
#include "weir/server/request.h"
#include "weir/server/request_metrics.h"
#include "weir/storage/log_manager.h"

namespace weir::coordinator {
class GroupCoordinator;
class Peers;
namespace txn {
class Coordinator;
}
}  // namespace weir::coordinator
namespace weir::coordinator::share {
class SharePartitionManager;
class ShareCoordinator;
class Persister;
}  // namespace weir::coordinator::share

namespace weir::metadata {
struct ConfigContext;
class Membership;
}  // namespace weir::metadata

namespace weir::server {

using runtime::Task;

inline constexpr int64_t kControllerPatienceMs = 30'000;

class ClientTelemetry;
class ConfigValidator;
class MirrorRequests;
class RecentKeys;

struct Services {
  runtime::Environment& environment;
  const ServerOptions& options;
  const metadata::StaticConfig& static_config;
  metadata::MetadataService& metadata;
  replication::PartitionManager& partitions;
  storage::LogManager& logs;
  ByteBudgets& bytes;
  FetchSessionCache& fetch_sessions;
  coordinator::ProducerIds& producer_ids;
  coordinator::GroupCoordinator& groups;
  TxnVerifier& txn_verifier;
  codec::Codecs& codecs;
  Bytes& scratch;                    // for decompressed records; used between two awaits only
  MetricRegistry& metrics;
  RequestMetrics& request_metrics;
  coordinator::Peers& peers;
  coordinator::txn::Coordinator& transactions;
  coordinator::share::SharePartitionManager& shares;
  coordinator::share::ShareCoordinator& share_states;
  coordinator::share::Persister& persister;
  ClientQuotas& quotas;
  ClientTelemetry& telemetry;
  const auth::Credentials& credentials;
  const security::Authorizer& authorizer;
  security::AuditTrail& audit;
  ConfigValidator* config_validator = nullptr;
  metadata::Endpoint owner = {};  // by which the node's owner reaches it; not in the metadata
  const metadata::Membership* membership = nullptr;  // null until the broker registers
  std::shared_ptr<RecentKeys> recent_keys = {};      // null until the first conditional append
  MirrorRequests* mirrors = nullptr;                 // null unless a broker is serving
  UserPaces paces = {};
};

// What somebody asked for and may not do.
struct Refusal {
  security::Operation operation;
  security::ResourceType type;
  std::string name;
};

class HandlerContext {
 public:
  HandlerContext(Services& services, const RequestInfo& request) : services_(services), request_(request) {}

  Services& services() const { return services_; }
  const RequestInfo& request() const { return request_; }
  int16_t version() const { return request_.version; }
  runtime::Executor& executor() const { return services_.environment.executor; }
  MonoTime now() const { return executor().now(); }
  TimestampMs wall_ms() const { return services_.environment.clock.wall_ms(); }
  Deadline deadline_in(int64_t ms) const { return Deadline::at(now() + std::chrono::milliseconds(ms < 0 ? 0 : ms)); }
  BrokerId self() const { return services_.options.node_id; }
  // As it is now: not to be held across a wait.
  const metadata::MetadataImage& image() const { return *services_.metadata.image(); }
  // The options in effect now; as the image, not to be held across a wait.
  metadata::ConfigContext config() const;
  // A partition that this broker holds. Errors: kUnknownTopicOrPartition, and kNotLeaderOrFollower while its log is being
  // recovered, so that clients ask again.
  Result<replication::PartitionRef> partition(std::string_view topic, PartitionIndex index) const;
  // Errors: also kUnknownTopicId.
  Result<replication::PartitionRef> partition(Uuid topic_id, PartitionIndex index) const;
  // The partition that took an append in `epoch`. A handler that waits for several appends references one partition at a time, because
  // the deletion of a topic waits until each partition is unreferenced. Errors: kNotLeaderOrFollower.
  Result<replication::PartitionRef> appended_to(replication::PartitionId id, LeaderEpoch epoch) const;
  // Where clients of this request's listener reach `broker`; nullptr where they do not.
  const metadata::Endpoint* endpoint_of(const metadata::Broker* broker) const;

  // Whether who asks may do that: everything where no authorizer is named, and for this node's own parts.
  bool may(security::Operation operation, const security::Resource& resource) const;
  bool may_on_any(security::Operation operation, security::ResourceType type) const;
  // The last no of may(): for the audit log.
  const std::optional<Refusal>& refusal() const { return refusal_; }
  bool has_denial() const { return has_denial_; }
  // As bits, 1 << operation, for clients that ask.
  int32_t operations(const security::Resource& resource) const;

  // Whether the request came to the controller's listener.
  bool on_controller() const { return request_.session->listener->serves_controller; }
  // Who decides about this request: the controller that was asked, or whichever leads.
  metadata::ControllerLink& controller() const { return on_controller() ? services_.metadata.here() : services_.metadata; }

  // How long it is looked for, while nobody leads: as long as Kafka's clients wait for an answer.
  rpc::Patience for_controller() const { return {deadline_in(kControllerPatienceMs), request_.stop}; }

  // A request of another broker: its work is charged to nobody.
  void exempt_from_quotas() { is_exempt_from_quotas_ = true; }
  bool is_exempt_from_quotas() const { return is_exempt_from_quotas_; }

  // The client asked for no answer (acks = 0).
  void suppress_response() { response_suppressed_ = true; }
  bool response_suppressed() const { return response_suppressed_; }
  // The only way to tell a client that wants no answer that something went wrong.
  void close_connection() { close_connection_ = true; }
  bool must_close_connection() const { return close_connection_; }

 private:
  Services& services_;
  const RequestInfo& request_;
  mutable std::optional<Refusal> refusal_;
  mutable bool has_denial_ = false;
  bool is_exempt_from_quotas_ = false;
  bool response_suppressed_ = false;
  bool close_connection_ = false;
};

}  // namespace weir::server
