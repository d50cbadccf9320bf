#include "weir/streams/job/input/lookup_barriers.h"

#include <algorithm>
#include <span>
#include <utility>

#include "weir/base/assert.h"

namespace weir::streams {

LookupBarriers::LookupBarriers(InputSet& inputs) : inputs_(inputs), topics_(inputs.topics.size()), lookups_(inputs.size()) {
  for (const std::set<InputLookup>& lookups : inputs.lookups_of) {
    for (const InputLookup& lookup : lookups) lookups_[lookup.rows].tables.insert(lookup.table);
  }
  find_awaited();
}

void LookupBarriers::find_awaited() {
  awaited_ = awaited_tables(lookups_);
  for (size_t input = 0; input < awaited_.size(); ++input) {
    for (const size_t table : awaited_[input]) WEIR_ASSERT(!awaited_[table].contains(input), input, table);
  }
}

void LookupBarriers::update_databases() {
  bool has_changed = false;
  for (size_t input = 0; input < lookups_.size(); ++input) {
    const InputProgress progress =
        inputs_.is_topic(input) ? inputs_.published[input] : inputs_.views->latest_progress(input - topics_.size());
    for (const auto& [database, cut] : progress.cuts)
      has_changed = lookups_[input].databases.insert(database).second || has_changed;
  }
  if (!has_changed) return;
  find_awaited();
  store_databases();
}

// After a restart, they are needed before the views are attached, and also if this job stays paused.
void LookupBarriers::store_databases() {
  for (size_t dataflow = 0; dataflow < inputs_.dataflows.size(); ++dataflow) {
    std::set<std::string> databases;
    for (const size_t input : inputs_.inputs_of[dataflow]) databases.merge(std::set(lookups_[input].databases));
    inputs_.state(dataflow).set_databases(databases);
  }
}

bool LookupBarriers::has_databases() const {
  return std::ranges::any_of(lookups_, [](const LookupInput& input) { return !input.databases.empty(); });
}

std::optional<EndOffsets> LookupBarriers::update_limit(size_t topic) {
  if (awaited_[topic].empty()) return std::nullopt;
  LeftTopic& own = topics_[topic];
  // One set of offsets waits at a time. If later arrivals replaced it, a busy topic would never pass its barrier.
  if (!own.arrived_at || pass_tables(topic, *own.arrived_at)) {
    own.allowed = std::exchange(own.arrived, inputs_.context.feed.arrived_offsets(topic));
    own.arrived_at = own.arrived != own.allowed ? std::optional(inputs_.context.now()) : std::nullopt;
    // This requests the barriers. A view that no job maintains has passed every barrier already.
    if (own.arrived_at && pass_tables(topic, *own.arrived_at)) own.allowed = own.arrived;
  }
  WEIR_ASSERT(own.arrived_at || own.allowed == own.arrived, topic);
  return own.allowed;
}

// It does not stop at the first table that is behind, so that all barriers are requested together.
bool LookupBarriers::pass_tables(size_t input, MonoTime time) {
  return std::ranges::count_if(awaited_[input], [&](size_t table) { return !inputs_.pass_barrier(table, time); }) == 0;
}

bool LookupBarriers::is_table(size_t input) const {
  return std::ranges::any_of(awaited_, [&](const std::set<size_t>& tables) { return tables.contains(input); });
}

bool LookupBarriers::has_left_view() const {
  return std::ranges::any_of(std::span(awaited_).subspan(topics_.size()), [](const auto& tables) { return !tables.empty(); });
}

}  // namespace weir::streams
