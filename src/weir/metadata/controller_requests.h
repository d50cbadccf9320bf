// Which requests the active controller answers, and the function that decides each. A new one is a line in the table.
//
// Owner    Controller asks it.
#pragma once

#include <optional>
#include <vector>

#include "weir/metadata/controller/broker_sessions.h"
#include "weir/metadata/controller/decision.h"

namespace weir::metadata {

// What a decision may look at, beside its request.
struct DecisionInputs {
  const ControllerContext& context;
  BrokerSessions& sessions;
  MonoTime now;
};

struct ControllerResult {
  std::vector<MetadataRecord> records;
  bool atomic = true;               // as in Decision
  std::optional<Error> error = {};  // its code is in the answer, which has no place for the sentence
};

// Fills in `response` and returns what to append. Errors, of requests whose answer has no code of its own: nothing was decided.
using DecideFunction = Result<ControllerResult> (*)(DecisionInputs& inputs, const void* request, void* response);

// Null when the request is not the controller's.
DecideFunction find_controller_request(int16_t api_key);

}  // namespace weir::metadata
