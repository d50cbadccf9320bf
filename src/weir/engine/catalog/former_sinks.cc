#include "weir/engine/catalog/former_sinks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/crc32c.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/catalog/state_reuse.h"

namespace weir::engine {
namespace {

constexpr size_t kFormerSinksMax = 1'000;  // beyond it, the oldest are forgotten

bool has_table_as_target(const DataflowDefinition& sink) {
  return sink.connector() != nullptr && sink.connector()->stores_progress();
}

// Whether a sink in the table of another replaces rows is known only to its connector.
bool may_replace_rows(const DataflowDefinition& sink) {
  return has_table_as_target(sink) || effect_of(sink, &sink) == ObjectChange::Effect::kOverwritesRows;
}

uint32_t target_checksum(const DataflowDefinition& sink) {
  return crc32c(as_bytes(sink.connector() != nullptr ? target_stem(sink) : target_name_of(sink)));
}

uint32_t location_checksum(const DataflowDefinition& sink) {
  return crc32c(as_bytes(target_name_of(sink) + (has_table_as_target(sink) ? sink.connector()->location_text() : "")));
}

// The other sinks that remain at a target, as if they had left it.
std::vector<FormerSink> running_sinks_at(uint32_t target, const LossContext& context, const std::string& except) {
  std::vector<FormerSink> sinks;
  for (const ObjectEntry& entry : context.before.file.objects) {
    if (entry.kind != sql::ObjectKind::kSink || entry.name == except || context.next.entry(entry.name) == nullptr) continue;
    const DataflowDefinition* const sink = context.before.dataflow(entry);
    if (sink != nullptr && target_checksum(*sink) == target) note_former_sink(context.before, entry, context.facts, sinks);
  }
  return sinks;
}

// A sink that may have written elsewhere, or that shares the target, matters only for the rows of common inputs.
void keep_only_topics(const Names& topics, Histories& histories) {
  for (auto& [name, history] : histories)
    std::erase_if(history.first, [&](const TopicOffsets& first) { return !topics.contains(first.topic); });
  std::erase_if(histories, [](const auto& named) { return named.second.first.empty(); });
}

}  // namespace

bool may_have_older_rows(const ObjectEntry& sink, const InputFacts& facts) {
  return sink.former_rows == streams::FormerRows::kIrreplaceable || facts.dataflow(sink.name).predates_lossy_recovery;
}

void note_former_sink(const Objects& before, const ObjectEntry& old, const InputFacts& facts, std::vector<FormerSink>& sinks) {
  const DataflowDefinition* const sink = before.dataflow(old);
  WEIR_ASSERT(sink != nullptr && old.kind == sql::ObjectKind::kSink, old.name);
  if (!may_replace_rows(*sink)) return;
  if (has_table_as_target(*sink)) forget_former_sinks(*sink, sinks);
  if (sinks.size() >= kFormerSinksMax) sinks.erase(sinks.begin());
  sinks.push_back({target_checksum(*sink), location_checksum(*sink), histories_of(before, old),
                   sink->connector() != nullptr && may_have_older_rows(old, facts)});
}

void forget_former_sinks(const DataflowDefinition& sink, std::vector<FormerSink>& sinks) {
  if (!may_replace_rows(sink)) return;
  std::erase_if(sinks, [location = location_checksum(sink)](const FormerSink& one) { return one.location == location; });
}

bool is_former_sink(const Objects& objects, const ObjectEntry& sink) {
  const DataflowDefinition* const dataflow = objects.dataflow(sink);
  return dataflow != nullptr && std::ranges::any_of(objects.file.former_sinks, [&](const FormerSink& one) {
           const auto noted = one.histories.find(sink.name);
           return noted != one.histories.end() && noted->second.built_us == sink.history.built_us &&
                  one.location == location_checksum(*dataflow);
         });
}

bool has_same_location(const DataflowDefinition& one, const DataflowDefinition& other) {
  return location_checksum(one) == location_checksum(other);
}

FormerRowsVerdict judge_former_rows(const LossContext& context, const DataflowDefinition& sink) {
  using streams::FormerRows;
  if (!may_replace_rows(sink)) return {FormerRows::kReplaceable};
  FormerRowsVerdict verdict;
  const uint32_t target = target_checksum(sink);
  std::vector<FormerSink> others = running_sinks_at(target, context, sink.name);
  const size_t running = others.size();
  std::ranges::copy_if(context.next.file.former_sinks, std::back_inserter(others),
                       [target](const FormerSink& one) { return one.target == target; });
  for (size_t i = 0; i < others.size(); ++i) {
    const bool is_predecessor = i >= running && others[i].location == location_checksum(sink);
    if (!is_predecessor) keep_only_topics(input_topics_of(context.next.catalog, sink.name), others[i].histories);
    if (std::string loss = find_loss(context, others[i].histories, sink); !loss.empty())
      return {FormerRows::kIrreplaceable, std::move(loss)};
    // The sink that this change moves away has not written to its new target.
    const bool is_itself =
        context.before.entry(sink.name) != nullptr && others[i].histories.contains(sink.name) && !is_predecessor;
    if (others[i].has_older_rows && !others[i].histories.empty() && !is_itself && context.new_dataflows.contains(sink.name))
      return {FormerRows::kIrreplaceable,
              "the target may have rows from before a recovery or from an earlier sink, whose records are lost"};
    if (is_predecessor) verdict.rows = FormerRows::kReplaceable;
  }
  return verdict;
}

}  // namespace weir::engine
