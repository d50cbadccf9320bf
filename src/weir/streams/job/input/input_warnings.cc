#include "weir/streams/job/input/input_warnings.h"

#include <algorithm>
#include <utility>

#include "weir/streams/source/version_warnings.h"

namespace weir::streams {
namespace {

// A shorter wait is part of normal operation, and is not reported.
constexpr Duration kReportedInputWait = 3s;
constexpr std::string_view kDisagreementWarning = "waits until all inputs of its job have reached the same transaction";
constexpr std::string_view kUnorderedLookupWarning =
    "depends on a lookup that may miss recent records, because its table cannot be read ahead of its left input; create the "
    "object with the lookup again by itself, with a separate materialized view for each side";
constexpr std::string_view kSharedDatabaseWarning =
    "depends on a lookup that may miss recent records, because its sides advance with one database and also have other sources; "
    "create the object with the lookup again by itself, over the tables and topics instead of a view that joins them";

}  // namespace

std::string_view InputWarnings::lookup_warning(size_t dataflow, InputLookup lookup) const {
  const InputProgress& rows = inputs.published[lookup.rows];
  const InputProgress& table = inputs.published[lookup.table];
  if (lookups.tables_of(lookup.rows).contains(lookup.table)) return {};
  // Without a barrier, cuts, event time or the offsets of a single partition may give the order.
  const bool is_captured = !rows.has_other_topics && !table.has_other_topics;
  if (is_captured && (rows.cuts.empty() || table.cuts.empty())) return {};  // not known yet
  // A cut orders the records of its own database only.
  if (std::ranges::any_of(rows.cuts, [&](const auto& cut) { return table.cuts.contains(cut.first); }))
    return is_captured && rows.cuts.size() == 1 && table.cuts.size() == 1 ? std::string_view() : kSharedDatabaseWarning;
  if (!inputs.is_topic(std::max(lookup.rows, lookup.table))) return kUnorderedLookupWarning;
  const bool has_one_partition = lookup.rows == lookup.table && inputs.context.feed.taken_offsets(lookup.rows).size() <= 1;
  const bool is_alert = inputs.dataflows[dataflow].kind() == DataflowKind::kAlert;
  // An alert processes the records of its topics in the order of event time.
  return has_one_partition || is_alert ? std::string_view() : kUnorderedLookupWarning;
}

std::optional<InputWarning> InputWarnings::wait_reason(size_t input) const {
  const size_t topics = inputs.topics.size();
  const bool is_topic = inputs.is_topic(input);
  const std::optional<MonoTime> since = is_topic ? lookups.waiting_since(input) : inputs.views->waiting_since(input - topics);
  if (!since || inputs.context.now() < *since + kReportedInputWait) return std::nullopt;
  for (const size_t table : lookups.tables_of(input)) {
    if (inputs.complete_before(table) > *since) continue;
    return InputWarning{"waits for the table of a lookup, which is behind, has stopped or has an open transaction",
                        inputs.is_topic(table) ? inputs.context.feed.scan(table).topic : inputs.views->name(table - topics)};
  }
  return is_topic ? std::nullopt : std::optional(InputWarning{std::string(kDisagreementWarning)});
}

void InputWarnings::amend(size_t dataflow, DataflowStatus& status) const {
  const auto wait_for = [&](InputWarning reason) {
    status.is_catching_up = true;
    add_input_warning(status.input_warnings, std::move(reason));
  };
  const bool is_stalled = is_running && held_since && inputs.context.now() >= *held_since + kReportedInputWait;
  for (size_t input = 0; input < inputs.size(); ++input) {
    const bool is_read = inputs.inputs_of[dataflow].contains(input);
    if (std::optional<InputWarning> reason = is_read && is_running ? wait_reason(input) : std::nullopt)
      wait_for(std::move(*reason));
    const CutTracker* const cuts = inputs.is_topic(input) ? inputs.topics[input].cuts : nullptr;
    // A table that stalls the job also stalls the dataflows that do not read it.
    if (cuts == nullptr || !(is_read || (is_stalled && !cuts->is_at_cut()))) continue;
    cuts->add_warnings(input, status.input_warnings);
    status.is_catching_up = status.is_catching_up || (is_running && cuts->is_catching_up());
    // A job that has a target still has a result, even if it cannot read further checkpoints.
    if (!status.failure && cuts->target() == nullptr) status.failure = cuts->error();
    if (cuts->target() == nullptr) continue;
    for (const TopicSubscription::Source& source : inputs.context.feed.decodings(input)) {
      for (std::string& detail : version_warnings(*cuts->target(), *source.definition, inputs.dataflows, dataflow))
        add_input_warning(status.input_warnings, {"depends on versions of a table that may be inexact", std::move(detail)});
    }
  }
  for (const InputLookup& lookup : inputs.lookups_of[dataflow]) {
    const std::string_view warning = lookup_warning(dataflow, lookup);
    if (!warning.empty()) add_input_warning(status.input_warnings, {std::string(warning)});
  }
  if (is_running && held_since) {
    // A short hold is normal for a job that has been current. Readers do not see its records yet, so the lag is not 0.
    status.is_catching_up = status.is_catching_up || is_stalled || !has_been_current;
    if (status.records_lag == 0) status.records_lag = -1;
  }
  if (is_stalled && !views_agree) wait_for({std::string(kDisagreementWarning)});
  if (is_stalled && inputs.is_repairing()) wait_for({"is looking for deletes whose tombstones have expired"});
}

}  // namespace weir::streams
