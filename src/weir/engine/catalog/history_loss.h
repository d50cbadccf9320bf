// Detects that a rebuilt dataflow would lack results that its old version has. Doubt counts as loss. Pure.
//
// Both versions are compared topic by topic, together with the views below them. A topic that the new version no
// longer reads counts only if the old version could not be rebuilt from it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/engine/catalog/input_facts.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/visible_objects.h"

namespace weir::engine {

struct LossContext {
  const Objects& before;
  const Objects& next;         // the views below the dataflow have their recipes and histories
  const Names& new_dataflows;  // of `next`
  const Names& lossy;          // the views whose loss is known already
  InputFacts& facts;
  int64_t now_us = 0;
  std::string_view copied_table = {};  // its new topic has only the current rows of the old one
  std::string_view truncated_table = {};
};

// Returns the reason, or an empty string. `old` is a valid dataflow of `before`, and `wanted` starts without state.
std::string find_loss(const LossContext& context, const ObjectEntry& old, const DataflowDefinition& wanted);

// By name: what the dataflow and the views below it have read.
using Histories = std::map<std::string, StateHistory>;
Histories histories_of(const Objects& objects, const ObjectEntry& entry);
// The same for a dataflow of which only that is left. Here `wanted` may also keep its state.
std::string find_loss(const LossContext& context, const Histories& old, const DataflowDefinition& wanted);

// The same for a saved version that was stopped while records were deleted.
std::string find_gap(const Objects& objects, const ObjectEntry& saved, InputFacts& facts);

// The sources below one side of the joins FOR SYSTEM_TIME AS OF now() of `dataflow`.
enum class LookupSide : uint8_t { kRows, kTable };
std::vector<streams::SourceDefinition> lookup_sources(const Objects& objects, const DataflowDefinition& dataflow,
                                                      LookupSide side);

// Whether the result needs each record of the source, rather than the latest one of each key.
bool needs_every_record(const DataflowDefinition& dataflow, const streams::SourceDefinition& source);

}  // namespace weir::engine
