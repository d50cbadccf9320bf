// The rows of a sink outlive it in its target. Their origin is recorded when the sink is dropped or moves to another target, so
// that a later sink cannot replace them with a result that lacks history. Pure.
#pragma once

#include <string>
#include <vector>

#include "weir/engine/catalog/history_loss.h"
#include "weir/engine/catalog/objects.h"

namespace weir::engine {

// See FormerSink::has_older_rows. `sink` has a connector.
bool may_have_older_rows(const ObjectEntry& sink, const InputFacts& facts);
// Adds `old`, a valid sink of `before`, unless no later sink could replace its rows.
void note_former_sink(const Objects& before, const ObjectEntry& old, const InputFacts& facts, std::vector<FormerSink>& sinks);
// Call it once `sink` is responsible for the rows of its target. For a table, note_former_sink() does, because a sink can be
// created for one that it will not be allowed to write.
void forget_former_sinks(const DataflowDefinition& sink, std::vector<FormerSink>& sinks);
// Whether the current state of a valid sink has been noted.
bool is_former_sink(const Objects& objects, const ObjectEntry& sink);
// Unlike has_same_target(), another spelling counts as another location.
bool has_same_location(const DataflowDefinition& one, const DataflowDefinition& other);

struct FormerRowsVerdict {
  streams::FormerRows rows = streams::FormerRows::kUnknown;
  std::string loss = {};  // the reason for kIrreplaceable
};
FormerRowsVerdict judge_former_rows(const LossContext& context, const DataflowDefinition& sink);

}  // namespace weir::engine
