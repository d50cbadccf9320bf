// The steps of DDL that concern sources with a connector, wherever they run. Called under the DDL lock.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/job/deployment.h"
#include "weir/sql/resolution.h"
#include "weir/streams/connector_options.h"

namespace weir::engine {

// Validates the options, and asks the connector for its tables. Moves `request->at` to an invalid option.
Task<Result<sql::Resolution>> resolve_connector_source(EngineContext* context, const DeploymentStatus* deployment,
                                                       sql::ResolveRequest* request, client::Patience patience);
// Changes nothing but the results.
Task<Result<void>> check_connector_sources(EngineContext* context, const ObjectStore* store, DdlChange change);
// Creates the topics of new sources, and warns about what dropped ones will leave behind.
Task<Result<void>> prepare_connector_sources(EngineContext* context, const ObjectStore* store, DdlChange change);

struct SourceRequest {
  enum class Action : uint8_t {
    kApply,     // run or pause the source as it is defined, and retry it if it has failed
    kSnapshot,  // of `table`
    kCleanUp,   // delete `topics`, after removing the remote resources if the source was dropped with `options`
  };
  Action action = Action::kApply;
  std::string source;
  std::string table = {};
  std::vector<std::string> topics = {};
  streams::ConnectorOptions options = {};
  uint64_t revision = 0;
  std::string key = {};  // set by source_requests()
};

// RESUME and a repeated CREATE retry at once, also after a permanent error.
std::vector<SourceRequest> requests_of_statements(const std::vector<sql::Prepared>& statements, const Objects& objects,
                                                  uint64_t revision);

}  // namespace weir::engine
