// Maps each API that the active controller handles to its handler function.
#pragma once

#include <optional>
#include <vector>

#include "weir/metadata/controller/broker_sessions.h"
#include "weir/metadata/controller/decision.h"
#include "weir/raft/quorum.h"

namespace weir::metadata {

// The inputs of a handler, other than the request.
struct DecisionInputs {
  const ControllerContext& context;
  BrokerSessions& sessions;
  MonoTime now;
  const raft::Quorum& quorum;
};

struct ControllerResult {
  std::vector<MetadataRecord> records;
  bool atomic = true;               // the records must be committed in one batch
  std::optional<Error> error = {};  // a failed request's error, for logging
};

// Fills in `response` and returns the records to append. A failure is returned as an error only if the response has no top-level
// error code; in that case no records are appended.
using DecideFunction = Result<ControllerResult> (*)(DecisionInputs& inputs, const void* request, void* response);

// Returns null if the controller does not handle the API.
DecideFunction find_controller_request(int16_t api_key);

}  // namespace weir::metadata
