// What a node answers over HTTP: /metrics, /healthz, /readyz, /rebalances, and at / what is here.
//
// Owner    Node. Shard    the broker shard.
// Format   Prometheus text 0.0.4; Kafka's JMX names in Prometheus spelling, Weir's own begin with weir_.
#pragma once

#include "weir/base/metrics.h"
#include "weir/coordinator/group_coordinator.h"
#include "weir/coordinator/share/share_partition_manager.h"
#include "weir/http/server.h"
#include "weir/node/options.h"
#include "weir/replication/partition_manager.h"
#include "weir/server/mirror_requests.h"
#include "weir/server/telemetry/client_telemetry.h"
#include "weir/storage/clean/cleaner.h"

namespace weir::tier {
class TierManager;
}

namespace weir::node {

class SqlService;

// What the pages tell of. All of it outlives them.
struct PageSources {
  runtime::Environment& environment;
  const NodeOptions& options;
  const runtime::Event& ready;
  const MetricRegistry& metrics;
  metadata::MetadataService& metadata;
  const replication::PartitionManager& partitions;
  const coordinator::GroupCoordinator& groups;
  const coordinator::share::ShareCoordinator& share_states;
  const coordinator::share::SharePartitionManager& shares;
  const storage::Cleaner& cleaner;
  const tier::TierManager& tier;
  server::ClientTelemetry& telemetry;
  SqlService& sql;
  const server::MirrorRequests* mirrors = nullptr;  // null on a dedicated controller
};

class Pages final : public http::Handler {
 public:
  explicit Pages(const PageSources& sources) : of_(sources) {}

  runtime::Task<http::Response> handle(http::Request request) override;

 private:
  http::Response front_page() const;
  http::Response rebalances(const http::Request& request) const;
  runtime::Task<std::string> metrics_text() const;
  runtime::Task<void> add_disk_metrics(std::string& text) const;

  const PageSources of_;
};

// In front of all pages: while the node starts, those that programs watch are answered, and the others are told to come again.
class StartGate final : public http::Handler {
 public:
  // Both outlive the gate.
  // Without a console, as on a dedicated controller, the other pages are never served.
  StartGate(const runtime::Event& ready, http::Handler& pages, bool has_console = true)
      : ready_(ready), pages_(pages), has_console_(has_console) {}

  runtime::Task<http::Response> handle(http::Request request) override;
  http::BodyRule body_rule(const http::Request& head) const override { return pages_.body_rule(head); }

 private:
  const runtime::Event& ready_;
  http::Handler& pages_;
  const bool has_console_;
};

}  // namespace weir::node
