#include "weir/engine/catalog/former_sinks.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/bytes.h"
#include "weir/base/crc32c.h"
#include "weir/engine/catalog/output_effects.h"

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
  return crc32c(as_bytes(has_table_as_target(sink) ? target_stem(sink) : target_name_of(sink)));
}

uint32_t location_checksum(const DataflowDefinition& sink) {
  return crc32c(as_bytes(target_name_of(sink) + (has_table_as_target(sink) ? sink.connector()->location_text() : "")));
}

}  // namespace

void note_former_sink(const Objects& before, const ObjectEntry& old, std::vector<FormerSink>& sinks) {
  const DataflowDefinition* const sink = before.dataflow(old);
  WEIR_ASSERT(sink != nullptr && old.kind == sql::ObjectKind::kSink, old.name);
  if (!may_replace_rows(*sink)) return;
  if (has_table_as_target(*sink)) forget_former_sinks(*sink, sinks);
  if (sinks.size() >= kFormerSinksMax) sinks.erase(sinks.begin());
  sinks.push_back({target_checksum(*sink), location_checksum(*sink), histories_of(before, old)});
}

void forget_former_sinks(const DataflowDefinition& sink, std::vector<FormerSink>& sinks) {
  if (!may_replace_rows(sink)) return;
  std::erase_if(sinks, [location = location_checksum(sink)](const FormerSink& one) { return one.location == location; });
}

bool has_same_location(const DataflowDefinition& one, const DataflowDefinition& other) {
  return location_checksum(one) == location_checksum(other);
}

FormerRowsVerdict judge_former_rows(const LossContext& context, const DataflowDefinition& sink) {
  using streams::FormerRows;
  if (!may_replace_rows(sink)) return {FormerRows::kReplaceable};
  FormerRowsVerdict verdict;
  const uint32_t target = target_checksum(sink);
  for (const FormerSink& former : context.next.file.former_sinks) {
    if (former.target != target) continue;
    if (std::string loss = find_loss(context, former.histories, sink); !loss.empty())
      return {FormerRows::kIrreplaceable, std::move(loss)};
    if (former.location == location_checksum(sink)) verdict.rows = FormerRows::kReplaceable;
  }
  return verdict;
}

}  // namespace weir::engine
