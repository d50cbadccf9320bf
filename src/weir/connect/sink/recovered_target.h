// Decides how a sink continues with its target after a recovery, in which the original may have written more. Performs no I/O.
#pragma once

#include <optional>
#include <vector>

#include "weir/connect/sink/connector_sink.h"
#include "weir/protocol/weir/recovery_state.h"

namespace weir::connect {

struct RecoveredTarget {
  Result<void> outcome = {};                                // kObjectNotInPrerequisiteState if the sink must not write
  std::optional<std::vector<RecoveryEffect>> effects = {};  // to be stored with the newest recovery
};

// Call it before CommitOutbox::open(). It adjusts `target` and the outbox. `topics` has the IDs of the sink's inputs.
RecoveredTarget recover_target(const Recoveries& known, const std::vector<Uuid>& topics, ConnectorSink& sink, SinkTarget& target);

// How the user makes the target equal to the result again.
std::string rebuild_advice(const ConnectorSink& sink);

}  // namespace weir::connect
