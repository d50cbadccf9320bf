#include "weir/node/pages.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/metric_text.h"
#include "weir/codec/json.h"
#include "weir/coordinator/lag_metrics.h"
#include "weir/coordinator/rebalances_json.h"
#include "weir/http/text.h"
#include "weir/metadata/metrics.h"
#include "weir/node/http/process_metrics.h"
#include "weir/node/sql/sql_service.h"
#include "weir/node/version.h"
#include "weir/replication/metrics.h"
#include "weir/storage/clean/metrics.h"
#include "weir/storage/journal_metrics.h"
#include "weir/storage/recovery_metrics.h"
#include "weir/tier/tier_manager.h"

namespace weir::node {
runtime::Task<http::Response> Pages::handle(http::Request request) {
  http::Response response;
  constexpr std::string_view kPaths[] = {"/metrics", "/healthz", "/readyz", "/rebalances", "/"};
  const bool is_known = std::ranges::find(kPaths, request.path()) != std::end(kPaths);
  if (is_known && request.method != "GET" && request.method != "HEAD") {
    response.status = 405;
    response.fields.push_back({"Allow", "GET, HEAD"});
    response.body = "method not allowed; use GET or HEAD\n";
  } else if (request.path() == "/metrics") {
    response.content_type = "text/plain; version=0.0.4; charset=utf-8";
    response.body = co_await metrics_text();
  } else if (request.path() == "/healthz") {
    response.body = "alive\n";
  } else if (request.path() == "/readyz") {
    response.status = of_.ready.is_set() ? 200 : 503;
    response.body = of_.ready.is_set() ? "ready\n" : "not serving\n";
  } else if (request.path() == "/rebalances") {
    co_return rebalances(request);
  } else if (request.path() == "/") {
    co_return front_page();
  } else {
    response.status = 404;
    response.body = "not found; / lists the available paths\n";
  }
  co_return response;
}

http::Response Pages::rebalances(const http::Request& request) const {
  const std::string_view target = request.target;
  const size_t mark = std::min(target.find('?'), target.size());
  const auto query = http::parse_query(target.substr(std::min(mark + 1, target.size()))).value_or(std::vector<http::Field>());
  const std::string* const group = http::find_field(query, "group");
  const Result<std::string> found = group == nullptr ? fail(ErrorCode::kInvalidArgument, "missing query parameter ?group=NAME")
                                                     : coordinator::rebalances_json(of_.groups, *group);
  http::Response response;
  response.content_type = "application/json";
  if (found) {
    response.body = *found;
    return response;
  }
  const bool is_elsewhere = found.error().code() == ErrorCode::kNotCoordinator;
  response.status = group == nullptr ? 400 : 404;
  response.body = fmt::format("{{\"error\":{}}}\n", codec::json_string(is_elsewhere ? "this node is not the coordinator of the group; weir group describe shows the coordinator" : found.error().message()));
  return response;
}

http::Response Pages::front_page() const {
  const metadata::MetadataImage& image = *of_.metadata.image();
  http::Response response;
  response.body = fmt::format(
      "weir {} ({}), node {} of cluster {}\n"
      "{} topics, {} partitions; Kafka clients connect to {}\n"
      "\n"
      "/metrics   counters and gauges for Prometheus\n"
      "/healthz   200 while the process is alive\n"
      "/readyz    200 while the node is ready, otherwise 503\n"
      "/rebalances?group=NAME   why a group rebalanced (weir group rebalances)\n",
      kVersion, built_commit(), of_.options.server.node_id, of_.options.server.cluster_id, image.topics_by_name.size(), of_.partitions.size(), kafka_addresses(of_.options));
  return response;
}

runtime::Task<std::string> Pages::metrics_text() const {
  std::string text = of_.metrics.prometheus_text();
  if (of_.options.process != nullptr) add_process_metrics(text, of_.options.process->stats());
  if (of_.options.server.shards != nullptr) add_shard_metrics(text, *of_.options.server.shards);
  replication::add_metrics(text, of_.partitions);
  of_.tier.add_metrics(text);
  if (of_.mirrors != nullptr) of_.mirrors->add_metrics(text);
  const raft::QuorumDescription quorum = of_.metadata.quorum().describe();
  metadata::add_metrics(text, *of_.metadata.image(), of_.options.server.node_id, quorum.has_leader_contact ? quorum.leader : kNoBroker);
  storage::add_recovery_metrics(text, of_.partitions.logs());
  co_await storage::add_journal_metrics(text, of_.environment.disk, of_.partitions.logs());
  storage::add_cleaner_metrics(text, of_.cleaner, of_.environment.executor.now());
  of_.telemetry.add_metrics(text, of_.environment.executor.now());
  co_await add_disk_metrics(text);
  co_await coordinator::add_lag_metrics(text, of_.environment.executor, of_.groups, of_.partitions, of_.share_states);
  coordinator::add_share_metrics(text, of_.shares);
  co_await of_.sql.add_metrics(&text);
  co_return text;
}

runtime::Task<void> Pages::add_disk_metrics(std::string& text) const {
  std::vector<std::pair<std::string, runtime::DiskSpace>> disks;
  for (const std::string& directory : of_.options.logs.dirs) {
    const Result<runtime::DiskSpace> space = co_await of_.environment.disk.space(directory);
    if (space) disks.emplace_back(fmt::format("dir=\"{}\"", escaped_label(directory)), *space);
  }
  MetricRows total(text, "weir_disk_total_bytes", "gauge", "Size of the file system that holds the log directory.");
  for (const auto& [labels, space] : disks) total.add(labels, space.total_bytes);
  MetricRows usable(text, "weir_disk_usable_bytes", "gauge", "Usable bytes on the file system that holds the log directory.");
  for (const auto& [labels, space] : disks) usable.add(labels, space.usable_bytes);
  MetricRows full(text, "weir_disk_full", "gauge", "1 while the log directory rejects records for lack of space.");
  for (const storage::DirectoryInfo& directory : of_.partitions.logs().directories()) {
    full.add(fmt::format("dir=\"{}\"", escaped_label(directory.path)), directory.is_full ? 1 : 0);
  }
}

runtime::Task<http::Response> StartGate::handle(http::Request request) {
  const std::string_view path = request.path();
  const bool is_watched = path == "/metrics" || path == "/healthz" || path == "/readyz";
  if (is_watched || (has_console_ && ready_.is_set())) co_return co_await pages_.handle(std::move(request));
  http::Response response;
  if (!has_console_) {
    response.status = 404;
    response.body = "a dedicated controller serves only /metrics, /healthz and /readyz; use a broker for the console and the API\n";
    co_return response;
  }
  response.status = 503;
  response.fields.push_back({"Retry-After", "1"});
  response.body = "not serving yet; /metrics shows the progress of recovery\n";
  co_return response;
}

}  // namespace weir::node
