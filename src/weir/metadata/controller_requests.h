// The table of the requests that the active controller handles, with the function that decides each.
#pragma once

#include <optional>
#include <vector>

#include "weir/metadata/controller/broker_sessions.h"
#include "weir/metadata/controller/decision.h"

namespace weir::metadata {

// The inputs of a decision other than its request.
struct DecisionInputs {
  const ControllerContext& context;
  BrokerSessions& sessions;
  MonoTime now;
};

struct ControllerResult {
  std::vector<MetadataRecord> records;
  bool atomic = true;               // the records must be committed in one batch
  std::optional<Error> error = {};  // a failed request's error, for logging
};

// Fills in `response` and returns the records to append. A failure is returned as an error only if the response has no top-level
// error code; nothing is appended then.
using DecideFunction = Result<ControllerResult> (*)(DecisionInputs& inputs, const void* request, void* response);

// Returns null if the controller does not handle the API.
DecideFunction find_controller_request(int16_t api_key);

}  // namespace weir::metadata
