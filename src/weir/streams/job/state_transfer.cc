#include "weir/streams/job/state_transfer.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/streams/job/job_state.h"
#include "weir/streams/job/retained_state.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/takeover/takeover.h"

namespace weir::streams {
namespace {

// Gives the dataflows of the new job the names and plans that they have in the origin's log.
LogCatalog catalog_in_origin(LogCatalog catalog, const StateTransfer& transfer) {
  for (LogCatalog::DataflowState& dataflow : catalog.dataflows) {
    const auto conversion = transfer.conversions.find(dataflow.name);
    if (conversion == transfer.conversions.end()) continue;
    dataflow.name = conversion->second.old_name;
    if (conversion->second.old != nullptr) dataflow.plan_text = conversion->second.old->plan_text();
  }
  return catalog;
}

Result<EpochHeader> transferred_header(LogCatalog catalog, const std::vector<SourceDefinition>& sources,
                                       const StateTransfer& transfer) {
  WEIR_TRY(Recovered last, recovered_from(transfer.origin->progress, catalog_in_origin(std::move(catalog), transfer)));
  for (size_t source = 0; source < sources.size(); ++source) {
    const SourceDefinition& next = sources[source];
    const auto old = std::ranges::find(transfer.old_sources, next.name, &SourceDefinition::name);
    if (old == transfer.old_sources.end())
      return fail(ErrorCode::kInvalidArgument, fmt::format("source \"{}\" has no stored offsets", next.name));
    // A longer delay moves the watermark back. After a shorter one, the next epoch advances it from the times of the partitions.
    TimestampUs& clock = last.source_watermarks[source];
    if (clock != kNoTime && next.delay_us > old->delay_us) clock = shifted_time(clock, old->delay_us - next.delay_us);
  }
  return EpochHeader{.epoch = last.epoch,
                     .now = last.now,
                     .watermark = last.watermark,
                     .positions = std::move(last.positions),
                     .stopped = std::move(last.stopped),
                     .source_watermarks = std::move(last.source_watermarks)};
}

Result<const Table*> required_origin_table(const RetainedState& origin, const std::string& dataflow, const Table& like) {
  if (const RetainedState::RetainedTable* const kept = origin.find(dataflow, like.name())) return kept->table.get();
  return fail(ErrorCode::kInvalidArgument, fmt::format("the stored state of \"{}\" has no table \"{}\"", dataflow, like.name()));
}

Result<void> make_state_converter(const StateTransfer& transfer, Dataflow& next, std::optional<StateConverter>& converter) {
  const StateTransfer::Conversion& conversion = transfer.conversions.at(next.name());
  if (conversion.old == nullptr) {
    Table& rows = *next.tables().front();
    WEIR_TRY(const Table* const old_rows, required_origin_table(*transfer.origin, conversion.old_name, rows));
    return catch_spill_failure([&] { converter.emplace(*conversion.takeover, *old_rows, rows); });
  }
  for (Table* const table : conversion.old->tables()) {
    WEIR_TRY(const Table* const stored, required_origin_table(*transfer.origin, conversion.old_name, *table));
    table->share_rows(*stored);
  }
  return catch_spill_failure([&] { converter.emplace(*conversion.takeover, *conversion.old, next); });
}

std::vector<EditOffset> offsets_of_edit(const EpochHeader& head, const std::vector<SourceDefinition>& sources,
                                        const Dataflow& edited) {
  std::vector<EditOffset> offsets;
  for (const StoredPosition& stored : head.positions) {
    const SourceDefinition& source = sources[stored.position.source];
    if (stored.position.next != kNoOffset && std::ranges::count(edited.inputs(), source.name) > 0)
      offsets.push_back({source.topic, stored.position.partition.value(), stored.position.next.value()});
  }
  return offsets;
}

}  // namespace

Task<Result<void>> Job::State::convert_tables(const StateTransfer* transfer, size_t dataflow, runtime::StopToken stop) {
  Dataflow& next = dataflows[dataflow];
  std::optional<StateConverter> converter;
  WEIR_CO_CHECK(make_state_converter(*transfer, next, converter));
  TimeSlice slice(env);
  slice.restart();
  for (Result<Step> step = Step::kMoreOutput; *step == Step::kMoreOutput;) {
    if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    if (const Result<void> called = dataflows.run_limited_step([&] { step = converter->step(); }); !called)
      step = fail(called.error());
    if (!step) {
      co_return fail(ErrorCode::kInvalidArgument,
                     fmt::format("the state of \"{}\" cannot be converted: {}", next.name(), step.error().message()));
    }
    for (Table* const table : next.tables()) table->take_changes([](std::string_view, std::optional<std::string_view>) {});
    WEIR_CO_CHECK(co_await spill_filled(&slice));
  }
  co_return Result<void>();
}

Task<Result<std::vector<Table*>>> Job::State::transfer_tables(const StateTransfer* transfer, size_t dataflow,
                                                              runtime::StopToken stop) {
  const std::string& name = dataflows[dataflow].name();
  const auto conversion = transfer->conversions.find(name);
  const bool is_continued = conversion != transfer->conversions.end();
  const std::string& old_name = is_continued ? conversion->second.old_name : name;
  std::vector<Table*> stored = dataflows.tables(dataflow);
  // LateRecords follows its reader under the same name, and its tables do not depend on the plan.
  if (!is_continued || find_dataflow(name) != dataflow) {
    for (Table*& table : stored) {
      if (const auto* const kept = transfer->origin->find(old_name, table->name())) table = kept->table.get();
    }
    co_return stored;
  }
  WEIR_CO_CHECK(co_await convert_tables(transfer, dataflow, stop));
  DataflowIssues& issues = dataflows.progress().issues(dataflow);
  WEIR_CO_TRY(const Table* const old_issues, required_origin_table(*transfer->origin, old_name, issues.table()));
  WEIR_CO_CHECK(co_await copy_rows(old_issues, &issues.table()));
  if (dataflows[dataflow].kind() == DataflowKind::kView) issues.recount_failed(dataflows[dataflow].dropped_rows().failed);
  co_return stored;
}

Task<Result<chain::LogTopic>> Job::write_first_state(const StateTransfer* transfer, client::Patience patience) {
  State& job = *state_;
  job.enable_spilling();
  WEIR_CO_TRY(EpochHeader head, transferred_header(job.log_catalog(), job.sources, *transfer));
  if (head.now == 0) head.now = job.wall_us();  // the origin has stored no epoch
  std::vector<Table*> stored;
  for (size_t dataflow = 0; dataflow < job.dataflows.size(); ++dataflow) {
    WEIR_CO_TRY(const std::vector<Table*> own, co_await job.transfer_tables(transfer, dataflow, patience.stop));
    stored.insert(stored.end(), own.begin(), own.end());
  }
  for (const auto& [name, conversion] : transfer->conversions) {
    if (!conversion.is_from_now_on || conversion.old == nullptr) continue;
    const size_t edited = *job.find_dataflow(name);
    job.dataflows.progress().issues(edited).set_edit_offsets(offsets_of_edit(head, job.sources, job.dataflows[edited]));
  }
  co_return co_await job.log.initialize(job.log_catalog(), std::move(stored), std::move(head), patience);
}

}  // namespace weir::streams
