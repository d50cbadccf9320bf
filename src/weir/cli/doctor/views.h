// What `weir doctor` reports about the views, sinks and alerts of each node. They are read over HTTP: the Kafka protocol has
// none.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/cli/doctor/findings.h"
#include "weir/codec/json.h"
#include "weir/command/client_command.h"
#include "weir/command/node_client.h"

namespace weir::cli {

// Where a broker with these options may serve HTTP, the likeliest first. A broker reports the default of weir.http.listener even
// when --port has moved it. Empty: it has no HTTP listener that this machine can reach. Pure.
std::vector<std::string> http_urls_of(const runtime::Endpoint& broker, const Options& options);

// `list` is the response of GET /views. Pure.
void check_views(const std::string& about, const codec::JsonValue& list, Findings& findings);

// `typed`: --url, --command-config and --data-dir.
runtime::Task<Findings> check_cluster_views(command::ClientContext* context, const std::map<BrokerId, Options>* options,
                                            command::NodeArgs typed);

}  // namespace weir::cli
