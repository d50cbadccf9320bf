// The routes for health, findings, nodes, groups and MQTT (docs/admin-api.md).
//
// Owner: UserContext. The references must outlive it.
//
// Invariants: a summary of the cluster is read at most once per kCacheAge, however many browsers of the user request it.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "weir/admin/groups.h"
#include "weir/admin/record_times.h"
#include "weir/console/console_user.h"
#include "weir/console/engine_reader.h"
#include "weir/http/router.h"
#include "weir/runtime/wait_queue.h"

namespace weir::console {

class StoredState;
struct HealthReport;

class ClusterRoutes {
 public:
  static constexpr Duration kCacheAge = 2s;

  ClusterRoutes(client::Cluster& cluster, EngineReader& engine, StoredState& state, ConsoleUser user)
      : cluster_(cluster), engine_(engine), state_(state), user_(std::move(user)) {}
  void add_routes(http::Router& router);

 private:
  enum Summary : uint8_t { kHealth, kNodes, kGroups, kSummaries };
  struct Cached {
    Result<std::string> json;
    MonoTime expires;
    bool is_reading = false;
    runtime::WaitQueue readers;
  };

  Task<http::Response> get_health(http::Request /*request*/) { return respond(kHealth); }
  Task<http::Response> get_nodes(http::Request /*request*/) { return respond(kNodes); }
  Task<http::Response> get_groups(http::Request /*request*/) { return respond(kGroups); }
  Task<http::Response> handle_group(http::Request request);
  Task<http::Response> get_findings(http::Request request);
  Task<http::Response> handle_acknowledgement(http::Request request);
  Task<http::Response> get_mqtt(http::Request request);

  Task<http::Response> respond(Summary summary);
  Task<Result<std::string>> read(Summary summary);
  Task<void> check_objects(const std::vector<client::TopicPtr>* topics, HealthReport* report);
  bool may_acknowledge() const;

  client::Cluster& cluster_;
  EngineReader& engine_;
  StoredState& state_;
  const ConsoleUser user_;
  admin::RecordTimes record_times_;
  std::array<Cached, kSummaries> cache_;
};

}  // namespace weir::console
