#include "weir/cli/doctor/views.h"

#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/base/loopback.h"
#include "weir/base/retention_readers.h"
#include "weir/cli/cluster/sql_jobs.h"
#include "weir/cli/doctor/metrics.h"
#include "weir/cli/doctor/served_certificate.h"
#include "weir/codec/json_members.h"

namespace weir::cli {
namespace {

constexpr std::string_view kHttpListenerOption = "weir.http.listener";
constexpr std::string_view kDefaultHttpListener = "localhost:8080";
constexpr uint16_t kUsualKafkaPort = 9092;
constexpr uint16_t kUsualHttpPort = 8080;
constexpr int kHttpPortDistance = 2;  // from --port
constexpr Duration kViewsTimeout = 5s;

std::string text_field_of(const codec::JsonValue& object, std::string_view name) { return member_or_null(object, name).text; }

int64_t integer_field_of(const codec::JsonValue& object, std::string_view name) {
  return member_or_null(object, name).whole.value_or(-1);
}

// Checks the log directories and views of the node at `where`, and returns its id. Without `topics`, it reads only the jobs.
// A guessed address may belong to another program or cluster.
Task<Result<BrokerId>> check_node_views(command::ClientContext* context, command::NodeArgs where,
                                        std::optional<BrokerId> expected, const std::vector<client::TopicPtr>* topics,
                                        ViewReport* report) {
  runtime::Environment* const plain = context->plain == nullptr ? &context->env : context->plain;
  WEIR_CO_TRY(const codec::JsonValue about, co_await command::get_from_node(plain, where, "/api/about", kViewsTimeout));
  const BrokerId id(static_cast<int32_t>(integer_field_of(about, "node")));
  if (text_field_of(about, "cluster") != context->cluster.cluster_id() || id != expected.value_or(id))
    co_return fail(ErrorCode::kNotFound, fmt::format("{} belongs to another node", where.url));
  if (topics != nullptr) {
    const Result<std::string> metrics = co_await command::get_text_from_node(plain, where, "/metrics", kViewsTimeout);
    check_log_directories(fmt::format("broker {}", id), metrics, report->findings);
    if (metrics) check_dead_letters(*metrics, report->findings);
  }
  const Result<codec::JsonValue> response = co_await command::get_from_node(plain, where, "/api/jobs", kViewsTimeout);
  std::optional<admin::SqlJobs> jobs = response ? parse_sql_jobs(*response) : std::nullopt;
  const std::string name = jobs ? "SQL" : fmt::format("broker {}", id);
  // Nodes that share their objects report the same ones.
  if (jobs && report->jobs) co_return id;
  if (jobs) report->jobs = std::move(jobs);
  if (topics == nullptr) co_return id;
  const Result<codec::JsonValue> list = co_await command::get_from_node(plain, where, "/views", kViewsTimeout);
  if (list) {
    const Result<codec::JsonValue> merged = co_await command::get_from_node(plain, where, "/api/findings", kViewsTimeout);
    if (merged)
      check_object_findings(name, *merged, report->findings);
    else
      check_views(name, *list, report->findings);
    for (TopicReader& reader : view_readers(*list, *topics)) report->readers.push_back(std::move(reader));
  } else {
    report->findings.push_back(
        {Severity::kWarning, name, fmt::format("cannot list views: {}", list.error().message()), "see the node's log"});
  }
  co_return id;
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
  for (const codec::JsonValue& one : member_or_null(report, "findings").items) {
    const std::string hint = text_field_of(one, "id").empty() ? "" : "; you can acknowledge it in the web console";
    findings.push_back({Severity::kWarning, subject, text_field_of(one, "what"), text_field_of(one, "advice") + hint});
  }
  for (const codec::JsonValue& one : member_or_null(report, "acknowledged").items)
    findings.push_back({Severity::kOk, subject, "acknowledged: " + text_field_of(one, "what")});
  if (findings.size() == before) findings.push_back({Severity::kOk, subject, "no view, sink or alert has a warning"});
}

void check_views(const std::string& subject, const codec::JsonValue& list, Findings& findings) {
  const codec::JsonValue* const objects = list.field("objects");
  if (objects == nullptr) return;
  const size_t before = findings.size();
  for (const codec::JsonValue& object : objects->items) {
    for (const codec::JsonValue& warning : member_or_null(object, "warnings").items) {
      findings.push_back({Severity::kWarning, subject, warning.text, "see \"Incomplete results\" in docs/sql.md"});
    }
  }
  if (findings.size() == before) findings.push_back({Severity::kOk, subject, "no view, sink or alert has a warning", ""});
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
  ViewReport report;
  Findings& findings = report.findings;
  std::set<BrokerId> checked;
  if (!node_args.url.empty() || !context->state_dir.empty()) {
    const Result<BrokerId> node = co_await check_node_views(context, node_args, std::nullopt, topics, &report);
    if (node) checked.insert(*node);
    if (!node && !node_args.url.empty()) {
      findings.push_back({Severity::kWarning, "cluster",
                          fmt::format("views were not checked at --url: {}", node.error().message()),
                          "specify the HTTP address of a node of this cluster"});
    }
  }
  const std::vector<client::Broker> brokers = context->cluster.brokers();
  std::vector<BrokerId> unreachable;
  for (const client::Broker& broker : brokers) {
    if (topics == nullptr && report.jobs) break;
    const auto own = options->find(broker.id);
    if (own == options->end() || !own->second.contains(kHttpListenerOption)) continue;  // not a Weir node
    for (const std::string& url : http_urls_of(broker.endpoint, own->second)) {
      if (checked.contains(broker.id) || context->stop.stop_requested()) break;
      node_args.url = url;
      const Result<BrokerId> node = co_await check_node_views(context, node_args, broker.id, topics, &report);
      if (node) checked.insert(*node);
    }
    if (!checked.contains(broker.id)) unreachable.push_back(broker.id);
  }
  if (report.jobs) co_return report;
  for (const BrokerId id : unreachable) {
    findings.push_back({Severity::kOk, fmt::format("broker {}", id),
                        "views were not checked because the HTTP listener is unreachable; specify its address with --url", ""});
  }
  co_return report;
}

Task<admin::SqlJobs> fetch_sql_jobs(command::ClientContext* context, const std::map<BrokerId, Options>* options,
                                    command::NodeArgs node_args) {
  ViewReport report = co_await check_cluster_views(context, options, nullptr, std::move(node_args));
  if (report.jobs) co_return std::move(*report.jobs);
  co_return co_await read_jobs_from_group(context, options);
}

}  // namespace weir::cli
