#include "weir/cli/doctor/views.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/base/loopback.h"
#include "weir/base/retention_readers.h"
#include "weir/base/weir_topics.h"
#include "weir/cli/cluster/sql_jobs.h"
#include "weir/cli/doctor/metrics.h"
#include "weir/cli/doctor/served_certificate.h"
#include "weir/client/admin_groups.h"
#include "weir/codec/json_members.h"

namespace weir::cli {
namespace {

constexpr std::string_view kHttpListenerOption = "weir.http.listener";
constexpr std::string_view kDefaultHttpListener = "localhost:8080";
constexpr uint16_t kUsualKafkaPort = 9092;
constexpr uint16_t kUsualHttpPort = 8080;
constexpr int kHttpPortDistance = 2;  // from --port
constexpr Duration kViewsTimeout = 5s;
constexpr Duration kObjectsTimeout = 15s;  // the node waits for its jobs to start

std::string text_field_of(const codec::JsonValue& object, std::string_view name) { return member_or_null(object, name).text; }

int64_t integer_field_of(const codec::JsonValue& object, std::string_view name) {
  return member_or_null(object, name).whole.value_or(-1);
}

// Visits the HTTP listeners of the nodes, and keeps track of what it could not check.
class NodeChecks {
 public:
  // Without `topics`, it reads only the jobs.
  NodeChecks(command::ClientContext& context, const std::vector<client::TopicPtr>* topics) : context_(context), topics_(topics) {}

  Task<ViewReport> run(const std::map<BrokerId, Options>* options, command::NodeArgs where) {
    if (!where.url.empty() || !context_.state_dir.empty()) {
      const Result<void> reached = co_await check_node(where, std::nullopt);
      if (!reached && !where.url.empty()) {
        report_.findings.push_back({Severity::kError, "cluster", "cannot check the node at --url: " + reached.error().message(),
                                    "specify the HTTP address of a node of this cluster"});
      }
    }
    const std::vector<client::Broker> brokers = context_.cluster.brokers();
    for (const client::Broker& broker : brokers) {
      if (topics_ == nullptr && report_.jobs) break;
      const auto own = options->find(broker.id);
      if (own != options->end()) co_await check_broker(broker, &own->second, where);
    }
    for (const std::string& metrics : metrics_) check_unlisted_objects(metrics, listed_, report_.of_objects);
    if (topics_ != nullptr && !has_shared_objects_ && !unchecked_.empty()) {
      const bool has_objects = co_await may_have_objects();
      add_unchecked(has_objects);
    }
    co_return std::move(report_);
  }

 private:
  runtime::Environment* plain() const { return context_.plain == nullptr ? &context_.env : context_.plain; }

  Task<void> check_broker(client::Broker broker, const Options* options, command::NodeArgs where) {
    if (!options->empty() && !options->contains(kHttpListenerOption)) co_return;  // not a Weir node
    std::string reason = "its HTTP address is unknown, or unreachable from this machine";
    const std::vector<std::string> urls = http_urls_of(broker.endpoint, *options);
    for (const std::string& url : urls) {
      if (reached_.contains(broker.id) || context_.stop.stop_requested()) break;
      where.url = url;
      const Result<void> reached = co_await check_node(where, broker.id);
      if (!reached && url == urls.front()) reason = fmt::format("{}: {}", url, reached.error().message());
      if (reached || reached.error().code() != ErrorCode::kPermissionDenied) continue;
      // On its own machine, a node needs no access token over loopback.
      where.url = url.substr(0, url.find("//")) + "//localhost" + url.substr(url.rfind(':'));
      (void)co_await check_node(where, broker.id);
    }
    if (!reached_.contains(broker.id)) unchecked_[broker.id] = std::move(reason);
  }

  // Fails if `where` is not that node. A guessed address may belong to another program or cluster.
  Task<Result<void>> check_node(command::NodeArgs where, std::optional<BrokerId> expected) {
    WEIR_CO_TRY(const codec::JsonValue about, co_await command::get_from_node(plain(), where, "/api/about", kViewsTimeout));
    const BrokerId id(static_cast<int32_t>(integer_field_of(about, "node")));
    if (text_field_of(about, "cluster") != context_.cluster.cluster_id() || id != expected.value_or(id))
      co_return fail(ErrorCode::kNotFound, fmt::format("{} belongs to another node", where.url));
    reached_.insert(id);
    if (topics_ != nullptr) {
      const Result<std::string> metrics = co_await command::get_text_from_node(plain(), where, "/metrics", kViewsTimeout);
      check_log_directories(fmt::format("broker {}", id), metrics, report_.findings);
      if (metrics) check_dead_letters(*metrics, report_.findings);
      if (metrics) metrics_.push_back(*metrics);
    }
    const Result<codec::JsonValue> response = co_await command::get_from_node(plain(), where, "/api/jobs", kViewsTimeout);
    const std::optional<admin::SqlJobs> jobs = response ? parse_sql_jobs(*response) : std::nullopt;
    if (!report_.jobs) report_.jobs = jobs;
    // Nodes that share their objects report the same ones.
    if (topics_ == nullptr || (jobs && has_shared_objects_)) co_return Result<void>();
    const std::string subject = jobs ? "SQL" : fmt::format("broker {}", id);
    const Result<void> checked = co_await check_objects(where, subject);
    if (!checked) unchecked_[id] = checked.error().message();
    has_shared_objects_ = has_shared_objects_ || (checked && jobs);
    co_return Result<void>();
  }

  Task<Result<void>> check_objects(command::NodeArgs where, std::string subject) {
    WEIR_CO_TRY(const codec::JsonValue list, co_await command::get_from_node(plain(), where, "/views", kObjectsTimeout));
    WEIR_CO_TRY(const codec::JsonValue found, co_await command::get_from_node(plain(), where, "/api/findings", kObjectsTimeout));
    check_object_findings(subject, found, report_.of_objects);
    report_.readers.append_range(view_readers(list, *topics_));
    for (const codec::JsonValue& object : member_or_null(list, "objects").items) listed_.insert(text_field_of(object, "name"));
    co_return Result<void>();
  }

  // A cluster keeps its objects in topics. A single node shows only the checkpoints of its sources and the groups of its readers.
  Task<bool> may_have_objects() {
    const auto is_of_sql = [](const client::TopicPtr& topic) {
      return topic->name == kSqlObjectsTopic || topic->name.starts_with(kCheckpointTopicPrefix);
    };
    if (admin::has_shared_sql(*topics_) || std::ranges::any_of(*topics_, is_of_sql)) co_return true;
    client::GroupAdmin group_admin(context_.cluster);
    const client::Patience patience{Deadline::at(context_.env.executor.now() + kViewsTimeout), context_.stop};
    const Result<std::vector<client::ListedGroup>> groups = co_await group_admin.list(patience);
    const auto is_reader = [](const client::ListedGroup& group) { return group.name.starts_with(kSqlReaderPrefix); };
    co_return !groups || std::ranges::any_of(*groups, is_reader);
  }

  void add_unchecked(bool has_objects) {
    for (const auto& [id, reason] : unchecked_) {
      const bool is_error = has_objects || reached_.contains(id);
      const std::string_view advice =
          reached_.contains(id) ? "see the node's log" : "specify the HTTP address of a node with --url";
      report_.of_objects.push_back({is_error ? Severity::kError : Severity::kOk, fmt::format("broker {}", id),
                                    "cannot check its views, sinks, alerts and connectors: " + reason,
                                    is_error ? fmt::format("{}, or skip them with --no-sql", advice) : ""});
    }
  }

  command::ClientContext& context_;
  const std::vector<client::TopicPtr>* const topics_;
  ViewReport report_;
  std::set<BrokerId> reached_;
  std::map<BrokerId, std::string> unchecked_;  // why the objects of a node are unknown
  bool has_shared_objects_ = false;            // they have been checked
  std::vector<std::string> metrics_;
  std::set<std::string> listed_;  // the objects that the user may describe
};

std::string advice_of_finding(const codec::JsonValue& finding) {
  const std::string remedy = text_field_of(finding, "remedy");
  if (remedy.empty()) return text_field_of(finding, "advice");
  if (!member_or_null(finding, "acknowledgeable").flag) return remedy;
  std::vector<std::string> ids;
  for (const codec::JsonValue& id : member_or_null(finding, "warning_ids").items) ids.push_back(id.text);
  return fmt::format("{} To accept the loss so far, run ALTER WARNING '{}' ACKNOWLEDGE.", remedy, fmt::join(ids, "', '"));
}

Severity severity_of_finding(const codec::JsonValue& finding) {
  const std::string severity = text_field_of(finding, "severity");
  // Without the acknowledgements, more is reported and not less.
  const bool is_unchecked = severity == "unknown" && text_field_of(finding, "check") != "acknowledgements";
  return severity == "error" || is_unchecked ? Severity::kError : Severity::kWarning;
}

}  // namespace

std::vector<std::string> http_urls_of(const runtime::Endpoint& broker, const Options& options) {
  std::string_view address = admin::option_of(options, kHttpListenerOption);
  if (address.empty()) return {};
  const bool is_local = is_loopback_address(broker.host);
  const bool has_tls = tls_listener_address(options).has_value();
  const auto url = [&](std::string_view scheme, int port) {
    return fmt::format("{}{}", scheme, runtime::Endpoint{broker.host, static_cast<uint16_t>(port)}.text());
  };
  std::string_view scheme = has_tls && !is_local ? "https://" : "http://";
  if (address == kDefaultHttpListener) {
    if (!is_local && !has_tls) return {};
    const std::string usual = url(scheme, kUsualHttpPort);
    const std::string moved = url(scheme, broker.port + kHttpPortDistance);
    return broker.port == kUsualKafkaPort ? std::vector{usual, moved} : std::vector{moved, usual};
  }
  if (const size_t mark = address.find("://"); mark != std::string_view::npos) {
    scheme = address.substr(0, mark + 3);
    address.remove_prefix(scheme.size());
  }
  const std::optional<runtime::Endpoint> bound = runtime::Endpoint::parse(address);
  if (!bound || (is_loopback_address(bound->host) && !is_local)) return {};
  return {url(scheme, bound->port)};
}

void check_object_findings(const std::string& subject, const codec::JsonValue& report, Findings& findings) {
  const size_t before = findings.size();
  for (const codec::JsonValue& one : member_or_null(report, "findings").items)
    findings.push_back({severity_of_finding(one), subject, text_field_of(one, "what"), advice_of_finding(one)});
  for (const codec::JsonValue& one : member_or_null(report, "acknowledged").items)
    findings.push_back({Severity::kOk, subject, "acknowledged: " + text_field_of(one, "what")});
  if (findings.size() == before) findings.push_back({Severity::kOk, subject, "no view, sink or alert has a warning"});
}

std::vector<TopicReader> view_readers(const codec::JsonValue& list, const std::vector<client::TopicPtr>& topics) {
  std::vector<TopicReader> readers;
  std::map<std::string, std::string> names;
  for (const client::TopicPtr& topic : topics) names[fmt::to_string(topic->id)] = topic->name;
  for (const codec::JsonValue& object : member_or_null(list, "objects").items) {
    std::map<std::string, std::map<PartitionIndex, Offset>> by_topic;
    for (const codec::JsonValue& row : member_or_null(object, "offsets").items) {
      const auto name = names.find(text_field_of(row, "topic_id"));
      if (name == names.end()) continue;
      by_topic[name->second][PartitionIndex(static_cast<int32_t>(integer_field_of(row, "partition")))] =
          Offset(integer_field_of(row, "offset"));
    }
    const std::string about = fmt::format("{} {}", text_field_of(object, "kind"), text_field_of(object, "name"));
    const std::string group = fmt::format("{}{}", kSqlReaderPrefix, text_field_of(object, "name"));
    for (auto& [topic, next] : by_topic) readers.push_back({false, about, topic, std::move(next), group});
  }
  return readers;
}

Task<ViewReport> check_cluster_views(command::ClientContext* context, const std::map<BrokerId, Options>* options,
                                     const std::vector<client::TopicPtr>* topics, command::NodeArgs node_args) {
  NodeChecks checks(*context, topics);
  co_return co_await checks.run(options, std::move(node_args));
}

Task<admin::SqlJobs> fetch_sql_jobs(command::ClientContext* context, const std::map<BrokerId, Options>* options,
                                    command::NodeArgs node_args) {
  ViewReport report = co_await check_cluster_views(context, options, nullptr, std::move(node_args));
  if (report.jobs) co_return std::move(*report.jobs);
  co_return co_await read_jobs_from_group(context, options);
}

}  // namespace weir::cli
