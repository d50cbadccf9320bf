// Messages between the broker and the SQL process. codec.h encodes them, one message per frame (frames.h).
//
// The first stream that the broker opens is the control stream: ChildStart, then a Heartbeat and its response once per second.
// Closing it stops the SQL process. Every other stream carries requests, one at a time, each followed by a Result of its
// Response. Closing such a stream abandons its request.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "weir/engine/dashboard/dashboard_query.h"
#include "weir/engine/engine.h"
#include "weir/engine/object_status.h"
#include "weir/http/message.h"
#include "weir/node/options.h"
#include "weir/node/sql/codec.h"
#include "weir/node/sql/crash_history.h"
#include "weir/node/sql/view_metrics.h"
#include "weir/pgwire/session_start.h"

namespace weir::node {

// Per-source watermarks are internal to a job and are not sent.
template <>
struct SentFields<streams::Frontier> {
  static auto of(auto& frontier) { return std::tie(frontier.epoch, frontier.positions, frontier.watermark, frontier.now); }
};

// Startup parameters that the SQL process cannot read from the configuration.
struct ChildStart {
  engine::ClusterMembership membership;
  bool requires_login = false;
  runtime::Endpoint broker;          // this broker's inter-broker address, which the SQL process reaches through the link
  std::optional<tls::Settings> tls;  // TLS settings for connections to other brokers
  std::map<std::string, std::string> crashed;  // objects to pause, with the reason
  std::vector<RejectedStatement> rejected;
  std::string directory_id = {};                  // see EngineOptions
  std::optional<tls::Settings> service_tls = {};  // of the HTTP listener, for that of endpoints
};

struct Heartbeat {
  using Response = ProcessStats;
  engine::ClusterMembership membership;
};

// --- from the broker to the SQL process ---

// The response is sent when engine recovery has succeeded or failed.
struct WaitForEngine {
  using Response = void;
};
struct ListObjects {
  using Response = std::vector<engine::ObjectStatus>;
  auth::Caller caller;
};
struct ListJobs {
  using Response = engine::JobSummaries;
  auth::Caller caller;
};
struct GetMetrics {
  using Response = EngineMetrics;
};
struct ReadViews {
  using Response = std::vector<Result<engine::ViewRows>>;
  auth::Caller caller;
  std::vector<engine::Engine::ReadQuery> queries;
};
struct ReadDashboard {
  using Response = engine::DashboardRows;
  auth::Caller caller;
  engine::DashboardQuery query;
};
struct WaitForChange {
  using Response = uint64_t;
  uint64_t change = 0;
  Duration within{0};
};
// The response omits the message bodies.
struct ListFirings {
  using Response = std::vector<alert::Firing>;
  auth::Caller caller;
  std::string alert;
  size_t limit = 0;
  alert::FiringFilter filter = {};
};
struct GetFiring {
  using Response = alert::Firing;
  auth::Caller caller;
  uint64_t id = 0;
};
struct ListPeriods {
  using Response = std::vector<engine::AlertPeriods>;
  auth::Caller caller;
  engine::PeriodQuery query;
};
struct CancelSession {
  using Response = void;
  int32_t pid = 0;
  int32_t secret = 0;
};

struct HttpResponseHead {
  int status = 0;
  std::string content_type;
  std::vector<http::Field> fields;
  std::string body;
  bool is_streamed = false;  // the body follows in frames instead; an empty frame ends it
};
struct RelayHttp {
  using Response = HttpResponseHead;
  auth::Caller caller;
  std::string method;
  std::string target;
  std::vector<http::Field> fields;
  std::string body;
  runtime::Endpoint peer;
};

// No response: the rest of the stream is a PostgreSQL session, from AuthenticationOk on.
struct OpenSession {
  pgwire::SessionStart start;
};

using ChildRequest = std::variant<WaitForEngine, ListObjects, GetMetrics, ReadViews, WaitForChange, ListFirings, GetFiring,
                                  CancelSession, RelayHttp, OpenSession, ReadDashboard, ListJobs, ListPeriods>;

// --- from the SQL process to the broker ---

struct Authorize {
  using Response = std::vector<bool>;
  auth::Caller caller;
  std::vector<engine::AclCheck> needs;
};
struct AuthorizeAlterCluster {
  using Response = bool;
  auth::Caller caller;
};
struct GetRoles {
  using Response = auth::RoleDirectory;
  auth::Caller caller;
};
struct GetUserId {
  using Response = std::optional<Uuid>;
  std::string user;
};
// Audit log calls, as in auth::AccessControl. Secrets in `statement` are masked.
struct BeginChange {
  using Response = void;
  auth::Caller caller;
  std::string statement;
};
struct EndChange {
  using Response = void;
  auth::Caller caller;
  std::string statement;
  std::string outcome;
};

// No response: the rest of the stream is a Kafka connection with the permissions of the node itself.
struct OpenKafkaConnection {};

using BrokerRequest =
    std::variant<Authorize, AuthorizeAlterCluster, GetUserId, BeginChange, EndChange, OpenKafkaConnection, GetRoles>;

}  // namespace weir::node
