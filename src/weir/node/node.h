// One node: its parts in order (component.h), from the log directories to the pages.
//
// Start    nothing is taken or half made before it is sure: every part looks first. Then directories, metadata, ports; then logs,
//          registration, clients.
// Stop     the SQL process, then the parts in reverse order; at last the marker of a clean stop
// Owner    main, or a test. Destroying a Node that runs is a crash.
// Shard    the broker's; views and alerts run in a child process.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/node/component.h"
#include "weir/node/node_context.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"

namespace weir::metadata {
class MetadataService;
}
namespace weir::replication {
class PartitionManager;
}
namespace weir::server {
class TxnVerifier;
}
namespace weir::storage {
class LogManager;
}

namespace weir::node {

class Broker;
class Controller;
class Directories;
struct ServiceSecurity;
class PgService;
class SqlService;
class Web;

class Node {
 public:
  // What `environment` refers to outlives the node.
  Node(runtime::Environment environment, NodeOptions options);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Starts, serves until `stop`, stops. A start that fails takes down what it had made.
  // Errors, each a sentence for the person who starts us: kLocked, kAddressInUse, kPermissionDenied, kNoSpace,
  // kInconsistentClusterId, kUnsupportedFeature, kMalformedFile, kInvalidConfig, kDiskError. Later: kKafkaStorageError when
  // the disk of the metadata log has failed under it.
  Task<Result<void>> run(runtime::StopToken stop);

  // Set while every listener serves.
  runtime::Event& ready() { return around_.ready; }
  // Where listener `index` of the options really listens; once ready.
  runtime::Endpoint listener(size_t index) const;
  std::optional<runtime::Endpoint> http() const;
  std::optional<runtime::Endpoint> sql() const;
  runtime::Endpoint bootstrap_server() const { return address_for_clients(around_.options); }
  const std::string& cluster_id() const { return around_.options.server.cluster_id; }

  // For tests; once ready.
  metadata::MetadataService& metadata();
  replication::PartitionManager& partitions();
  storage::LogManager& logs();
  server::TxnVerifier& txn_verifier();
  MetricRegistry& metrics() { return around_.metrics; }
  std::vector<std::string> http_routes() const;

 private:
  template <typename Part, typename... Needs>
  Part& add(Needs&&... needs) {
    auto part = std::make_unique<Part>(std::forward<Needs>(needs)...);
    Part& added = *part;
    parts_.push_back(std::move(part));
    return added;
  }
  Task<Result<void>> start();
  static Task<void> limit_start(Node* self, runtime::StopToken stop);
  Task<Result<void>> stop_parts();
  void announce() const;

  NodeContext around_;
  MonoTime constructed_;
  std::vector<std::unique_ptr<Component>> parts_;  // each needs only those before it
  Directories* directories_ = nullptr;
  Controller* controller_ = nullptr;
  const Broker* broker_ = nullptr;
  std::unique_ptr<ServiceSecurity> entrance_;  // to the doors for HTTP and SQL
  SqlService* sql_ = nullptr;
  PgService* sql_door_ = nullptr;
  Web* web_ = nullptr;
  runtime::Event started_;  // or failed to
  runtime::TaskGroup tasks_;
};

}  // namespace weir::node
