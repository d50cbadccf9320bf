// The `weir doctor` checks of each node's views, sinks and alerts. They use HTTP, because the Kafka protocol does not expose
// these objects.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/admin/retention.h"
#include "weir/admin/sql_jobs.h"
#include "weir/cli/doctor/findings.h"
#include "weir/codec/json.h"
#include "weir/command/client_command.h"
#include "weir/command/node_client.h"

namespace weir::cli {

using admin::TopicReader;

// Returns the URLs at which the broker may serve HTTP, most likely first, or none if this machine cannot reach its HTTP listener.
// A broker reports the default of weir.http.listener even if --port overrides it. Performs no I/O.
std::vector<std::string> http_urls_of(const runtime::Endpoint& broker, const Options& options);

// `report` is the response of GET /api/findings. Performs no I/O.
void check_object_findings(const std::string& subject, const codec::JsonValue& report, Findings& findings);

// Returns the position of each object of `list` in each of `topics` that it reads. Performs no I/O.
std::vector<TopicReader> view_readers(const codec::JsonValue& list, const std::vector<client::TopicPtr>& topics);

struct ViewReport {
  Findings findings;    // about the nodes
  Findings of_objects;  // with an error if they could not be checked
  std::vector<TopicReader> readers;
  std::optional<admin::SqlJobs> jobs;  // from the first node that shares its objects
};

// `node_args` holds --url, --command-config and --data-dir.
runtime::Task<ViewReport> check_cluster_views(command::ClientContext* context, const std::map<BrokerId, Options>* options,
                                              const std::vector<client::TopicPtr>* topics, command::NodeArgs node_args);

// Asks the nodes for the shared jobs until one responds, and otherwise reads them from their group.
runtime::Task<admin::SqlJobs> fetch_sql_jobs(command::ClientContext* context, const std::map<BrokerId, Options>* options,
                                             command::NodeArgs node_args);

}  // namespace weir::cli
