#include "weir/console/cluster/cluster_routes.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/admin/checks.h"
#include "weir/admin/sql_jobs.h"
#include "weir/base/internal_topics.h"
#include "weir/console/cluster/cluster_json.h"
#include "weir/console/cluster/group_actions.h"
#include "weir/http/json_response.h"

namespace weir::console {
namespace {

constexpr std::string_view kGroupBodyTypes[] = {"application/json"};
constexpr std::string_view kNoBodyTypes[] = {"", "application/json"};
constexpr uint64_t kGroupBodyBytesMax = 8 << 20;
constexpr int64_t kMqttTopicShownMs = int64_t{30} * 24 * 3'600'000;

http::Response group_error_response(const Error& error) {
  const std::string reason = admin::reason_of(error);
  switch (error.code()) {
    case ErrorCode::kGroupIdNotFound: return http::json_error(404, reason);
    case ErrorCode::kGroupAuthorizationFailed:
    case ErrorCode::kTopicAuthorizationFailed: return http::json_error(403, "permission denied: " + reason);
    case ErrorCode::kNonEmptyGroup:
    case ErrorCode::kGroupSubscribedToTopic: return http::json_error(409, reason);
    default: return http::json_error(error);
  }
}

admin::SqlJobs jobs_to_check(const engine::JobSummaries& summaries) {
  admin::SqlJobs found{.warning = engine::warnings_text(summaries.warnings),
                       .has_catalog_failure = summaries.has_catalog_failure};
  for (const engine::JobSummary& job : summaries.jobs) {
    found.jobs.push_back({job.job, job.objects, job.state, job.owner, job.standbys, job.lag_records, job.standby_lag_records,
                          job.reason, job.wants_standby});
  }
  return found;
}

// Returns whether this node shares its objects, and therefore knows those of the others.
Task<bool> check_sql_failover(client::Cluster* cluster, EngineReader* engine, const admin::ClusterSnapshot* snapshot,
                              admin::Findings* findings) {
  size_t brokers = 0;
  std::set<BrokerId> up;
  for (const admin::Node& node : snapshot->nodes) {
    brokers += node.is_broker ? 1 : 0;
    if (node.is_broker && node.state == admin::NodeState::kUp) up.insert(node.id);
  }
  const Result<engine::JobSummaries> jobs = co_await engine->jobs();
  if (jobs && jobs->is_shared) admin::check_sql_jobs(jobs_to_check(*jobs), up.size(), *findings);
  if (admin::has_shared_sql(snapshot->topics) && !snapshot->has_lost_quorum()) {
    admin::check_sql_topics(snapshot->topics, brokers, *findings);
    const Result<placement::GroupDescription> group = co_await admin::describe_sql_group(cluster);
    admin::check_sql_members(group, up, *findings);
  }
  co_return jobs && jobs->is_shared;
}

}  // namespace

void ClusterRoutes::add_routes(http::Router& router) {
  router.add("GET", "/api/health", *this, &ClusterRoutes::get_health);
  router.add("GET", "/api/findings", *this, &ClusterRoutes::get_findings);
  for (const std::string_view method : {"PUT", "DELETE"}) {
    router.add(method, "/api/findings/{id}/acknowledgement", *this, &ClusterRoutes::handle_acknowledgement,
               {.content_types = kNoBodyTypes});
  }
  router.add("GET", "/api/mqtt", *this, &ClusterRoutes::get_mqtt);
  router.add("GET", "/api/nodes", *this, &ClusterRoutes::get_nodes);
  router.add("GET", "/api/groups", *this, &ClusterRoutes::get_groups);
  router.add("GET", "/api/groups/{name}", *this, &ClusterRoutes::handle_group);
  const http::RouteOptions with_body{.content_types = kGroupBodyTypes, .body_bytes_max = kGroupBodyBytesMax};
  router.add("POST", "/api/groups/{name}/reset-preview", *this, &ClusterRoutes::handle_group, with_body);
  router.add("PUT", "/api/groups/{name}/offsets", *this, &ClusterRoutes::handle_group, with_body);
  for (const std::string_view path : {"/api/groups/{name}", "/api/groups/{name}/offsets/{topic}"})
    router.add("DELETE", path, *this, &ClusterRoutes::handle_group, {.content_types = kNoBodyTypes});
}

Task<http::Response> ClusterRoutes::respond(Summary summary) {
  Cached& cached = cache_[summary];
  runtime::Executor& executor = cluster_.environment().executor;
  if (cached.is_reading) {
    (void)co_await cached.readers.wait(executor, Deadline::never(), {});
  } else if (executor.now() >= cached.expires) {
    cached.is_reading = true;
    cached.json = co_await read(summary);
    cached.is_reading = false;
    cached.expires = executor.now() + kCacheAge;
    cached.readers.notify_all();
  }
  co_return cached.json ? http::json_response(*cached.json) : http::json_error(cached.json.error());
}

Task<Result<std::string>> ClusterRoutes::read(Summary summary) {
  if (summary == kGroups) {
    WEIR_CO_TRY(const admin::GroupsSnapshot groups, co_await admin::read_groups(&cluster_, &record_times_));
    co_return json_of_groups(groups);
  }
  WEIR_CO_TRY(const admin::ClusterSnapshot snapshot, co_await admin::read_cluster(&cluster_, {.configs = summary == kHealth}));
  if (summary == kNodes) co_return json_of_nodes(snapshot);
  HealthReport report;
  admin::Findings& findings = report.findings;
  admin::check_cluster(snapshot, findings);
  std::map<BrokerId, admin::Options> options;
  for (const admin::Node& node : snapshot.nodes) {
    if (node.configs) options[node.id] = admin::options_of(*node.configs);
  }
  const admin::Findings of_tier = co_await admin::check_tiered_storage(&cluster_, options);
  findings.insert(findings.end(), of_tier.begin(), of_tier.end());
  if (!snapshot.has_lost_quorum()) {
    const auto mirrors = co_await admin::read_mirrors_to_check(&cluster_, options);
    admin::check_mirrors(mirrors, findings);
    if (mirrors) {
      for (const admin::MirrorStatus& mirror : *mirrors) report.mirrors.push_back(admin::mirror_json(mirror, false));
    }
    const Result<admin::GroupsSnapshot> groups = co_await admin::read_groups(&cluster_, &record_times_);
    admin::check_groups(groups, findings);
    // The check waits for each topic's leaders in turn, and the missing broker is already reported.
    if (groups && groups->warnings.empty()) {
      const admin::Findings more = co_await admin::check_cluster_retention(&cluster_, &*groups, {}, {});
      findings.insert(findings.end(), more.begin(), more.end());
    }
  }
  co_await check_objects(&snapshot.topics, &report);
  const bool is_shared = co_await check_sql_failover(&cluster_, &engine_, &snapshot, &findings);
  if (!is_shared && snapshot.nodes.size() > 1 && admin::find_topic(snapshot.topics, kSqlObjectsTopic) != nullptr) {
    findings.push_back(admin::not_checked("SQL", "the views, connectors and alerts of other nodes are not checked here",
                                          "open the console of each node, or run weir doctor"));
  }
  co_return json_of_health(&snapshot, report);
}

bool ClusterRoutes::may_acknowledge() const {
  return user_.access_control.is_allowed_on_cluster(user_.caller, auth::Permission::kAlterConfigs);
}

Task<void> ClusterRoutes::check_objects(const std::vector<client::TopicPtr>* topics, HealthReport* report) {
  const auto add_failure = [report](const std::string& what, const Error& error) {
    report->findings.push_back(admin::not_checked("SQL", what + admin::reason_of(error)));
  };
  const Result<std::vector<engine::ObjectStatus>> objects = co_await engine_.objects();
  if (!objects) co_return add_failure("cannot check views, connectors and alerts: ", objects.error());
  Result<StoredState::Entries> acknowledged = co_await state_.read(kAcknowledgedSection);
  if (!acknowledged) {
    add_failure("cannot read the acknowledgements: ", acknowledged.error());
    report->findings.back().check = "acknowledgements";
    acknowledged = StoredState::Entries();
  }
  report->of_objects = object_findings(*objects, *topics, *acknowledged);
  report->may_acknowledge = may_acknowledge();
}

Task<http::Response> ClusterRoutes::get_findings(http::Request /*request*/) {
  const Result<std::vector<client::TopicPtr>> topics = co_await admin::read_topics(&cluster_);
  if (!topics) co_return http::json_error(topics.error());
  HealthReport report;
  co_await check_objects(&*topics, &report);
  co_return http::json_response(json_of_health(nullptr, report));
}

Task<http::Response> ClusterRoutes::handle_acknowledgement(http::Request request) {
  if (!may_acknowledge())
    co_return http::json_error(403, "permission denied: acknowledging a finding requires ALTER_CONFIGS on the cluster");
  const Result<std::vector<client::TopicPtr>> topics = co_await admin::read_topics(&cluster_);
  if (!topics) co_return http::json_error(topics.error());
  HealthReport report;
  co_await check_objects(&*topics, &report);
  if (!report.findings.empty()) co_return http::json_error(503, report.findings.front().what);
  const auto finding = std::ranges::find(report.of_objects, request.path_value("id"), &ObjectFinding::id);
  if (finding == report.of_objects.end())
    co_return http::json_error(404, "the finding does not exist, or a newer record has replaced it");
  Result<void> stored;
  if (request.method == "DELETE") {
    stored = co_await state_.remove(kAcknowledgedSection, finding->key);
  } else {
    const std::string user = user_.has_revocable_permissions() ? user_.caller.principal.name : "";
    const StoredState::Entries entry{{finding->key, {cluster_.environment().clock.wall_ms(), finding->acknowledgement(user)}}};
    stored = co_await state_.put(kAcknowledgedSection, entry);
  }
  cache_[kHealth].expires = MonoTime();
  co_return stored ? http::json_response("{}\n") : http::json_error(stored.error());
}

Task<http::Response> ClusterRoutes::get_mqtt(http::Request /*request*/) {
  const Result<StoredState::Entries> published = co_await state_.read(kMqttSection);
  if (!published) co_return http::json_error(published.error());
  Result<std::vector<client::TopicPtr>> topics;
  if (!published->empty()) topics = co_await admin::read_topics(&cluster_);
  if (!topics) co_return http::json_error(topics.error());
  const TimestampMs since = cluster_.environment().clock.wall_ms() - kMqttTopicShownMs;
  codec::JsonWriter json;
  json.begin_object().key("topics").begin_array();
  for (const client::TopicPtr& topic : *topics) {
    const auto entry = published->find(topic->id.text());
    if (entry != published->end() && entry->second.time >= since) json.value(topic->name);
  }
  co_return http::json_response(json.end_array().end_object().take_line());
}

Task<http::Response> ClusterRoutes::handle_group(http::Request request) {
  const std::string& name = request.path_values.at(0).value;
  const bool is_read = request.method == "GET" || request.method == "HEAD";
  const Result<admin::GroupsSnapshot> snapshot = co_await admin::read_groups(&cluster_, is_read ? &record_times_ : nullptr, name);
  if (!snapshot) co_return http::json_error(snapshot.error());
  if (snapshot->groups.empty() && !snapshot->warnings.empty()) co_return http::json_error(503, snapshot->warnings.front());
  if (snapshot->groups.empty()) co_return http::json_error(404, fmt::format("group \"{}\" does not exist", name));
  const admin::Group& group = snapshot->groups.front();
  if (!group.has_offsets && group.error) co_return group_error_response(*group.error);
  if (is_read) co_return http::json_response(json_of_group(group));
  const Result<std::string> result = co_await run_group_action(&cluster_, &*snapshot, &request);
  if (request.method != "POST") cache_[kGroups].expires = cache_[kHealth].expires = MonoTime();
  co_return result ? http::json_response(*result) : group_error_response(result.error());
}

}  // namespace weir::console
