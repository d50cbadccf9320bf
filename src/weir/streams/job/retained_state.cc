#include "weir/streams/job/retained_state.h"

#include <algorithm>

#include "weir/streams/job/job_state.h"
#include "weir/streams/state/table_rows.h"
#include "weir/streams/view/snapshot_publisher.h"
#include "weir/streams/view/view.h"

namespace weir::streams {
namespace {

// The rows in memory must be written for a cache, which is worth it if the spilled bytes exceed this share of them.
constexpr uint64_t kCachedSpillShare = 8;

// The tables of `filled` that are not null, each after the number of its dataflow.
std::vector<std::pair<size_t, Table*>> with_dataflow_numbers(const std::vector<Table*>& filled, const JobDataflows& dataflows) {
  std::vector<std::pair<size_t, Table*>> numbered;
  size_t next = 0;
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    for (Table* const table : dataflows.tables(dataflow)) {
      if (filled[next++] != nullptr) numbered.emplace_back(dataflow, table);
    }
  }
  return numbered;
}

void adopt_retained_table(const RetainedState::RetainedTable& kept, Table& table, Spiller* spiller) {
  if (spiller != nullptr && kept.space != nullptr) spiller->adopt_space(kept.space);
  kept.table->rows().take_owner_of(table.rows());
  table.share_rows(*kept.table);
}

}  // namespace

const RetainedState::RetainedTable* RetainedState::find(const std::string& dataflow, const std::string& table) const {
  const auto found = tables.find({dataflow, table});
  return found == tables.end() ? nullptr : &found->second;
}

bool RetainedState::lacks(const std::string& dataflow, const std::string& table) const {
  const auto has_table = [&](const LogCatalog::DataflowState& stored) {
    return stored.name == dataflow && std::ranges::count(stored.tables, table) > 0;
  };
  return find(dataflow, table) == nullptr && std::ranges::any_of(progress.catalog.dataflows, has_table);
}

std::shared_ptr<const RetainedState> RetainedState::renamed(const LogRenames& renames) const {
  const auto next = std::make_shared<RetainedState>();
  next->progress = progress;
  rename_in_catalog(next->progress.catalog, renames);
  for (const auto& [names, kept] : tables) next->tables[{streams::renamed(names.first, renames), names.second}] = kept;
  return next;
}

bool Job::equals_log() const { return state_->equals_log(); }

bool Job::State::equals_log() const {
  if (phase.is(JobPhase::kClosed) || is_released || failure || log.failure() || dataflows.is_abandoned() || has_changes())
    return false;
  if (is_following()) return frontier.epoch > 0 && follower->is_between_epochs();
  return log.is_settled();
}

std::shared_ptr<const RetainedState> Job::State::retain(LogProgress progress) {
  const auto retained = std::make_shared<RetainedState>();
  retained->progress = std::move(progress);
  retained->topic = options.state_topic;
  if (topic_log != nullptr) retained->bookmark = topic_log->topic_store().bookmark();
  for (const auto& [dataflow, table] : with_dataflow_numbers(filled_tables(), dataflows)) {
    table->rows().mark_restored();
    RetainedState::RetainedTable& kept = retained->tables[{dataflows[dataflow].name(), table->name()}];
    kept.table = std::make_shared<Table>(table->name(), Table::Order::kHashed);
    kept.table->share_rows(*table);
    kept.owner = dataflows[dataflow].kind();
    if (const Spiller* const spiller = dataflows.spiller(dataflow)) kept.space = spiller->space();
  }
  return retained;
}

std::shared_ptr<const RetainedState> Job::retain_state() {
  State& job = *state_;
  if (!job.equals_log() || (job.topic_log != nullptr && !job.topic_log->topic_store().bookmark())) return nullptr;
  return job.retain(job.stored_progress());
}

LogProgress Job::State::stored_progress() const {
  if (is_following()) return follower->progress();
  EpochHeader head = epoch_header();
  head.epoch = log.store().written_epoch();  // later epochs have changed no table
  return log.store().encoder().progress(std::move(head));
}

CachedJob Job::State::cached_job() const {
  CachedJob cached{options.dir, log_catalog(), {}, MemoryLimits{options.memory_max, options.budget}.effective()};
  for (const auto& [dataflow, table] : with_dataflow_numbers(tables, dataflows))
    cached.tables.emplace_back(table, dataflows.spiller(dataflow));
  return cached;
}

Task<void> Job::save_spill_cache(MonoTime deadline) {
  State& job = *state_;
  if (job.topic_log != nullptr || !job.equals_log()) co_return;
  if (job.dataflows.spilled_bytes() <= job.dataflows.bytes() / kCachedSpillShare) co_return;
  const Result<void> saved = co_await streams::save_spill_cache(&job.env, job.cached_job(), job.stored_progress(), deadline);
  if (!saved)
    job.env.log.info("{}: cannot keep the spilled state for the next start: {}", job.options.dir, saved.error().describe());
}

Task<Result<std::shared_ptr<const RetainedState>>> Job::read_state(std::string member, client::Patience patience) {
  State& job = *state_;
  job.enable_spilling();
  if (job.follower != nullptr) {
    WEIR_CO_CHECK(co_await job.follower->load());
    WEIR_CO_CHECK(co_await job.follower->take_over(std::move(member), patience));
    co_return job.retain(job.follower->progress());
  }
  const LogCatalog catalog = job.log_catalog();
  const RecoverySpill spill = [&job] { return job.dataflows.spill_recovered_step(); };
  WEIR_CO_TRY(LogProgress progress, co_await read_epoch_files(job.env, job.options.dir, &catalog, &job.tables, spill));
  co_return job.retain(std::move(progress));
}

Task<Result<std::optional<LogProgress>>> Job::State::reuse_tables(ReusedState reused) {
  // The tables that are not adopted are freed before anything is read from the log.
  const std::shared_ptr<const RetainedState> retained = std::move(reused.retained);
  if (retained == nullptr || retained->topic != options.state_topic || !recovered_from(retained->progress, log_catalog()))
    co_return std::optional<LogProgress>();
  const std::vector<std::pair<size_t, Table*>> wanted = with_dataflow_numbers(filled_tables(), dataflows);
  for (const auto& [dataflow, table] : wanted) {
    if (retained->lacks(dataflows[dataflow].name(), table->name())) co_return std::optional<LogProgress>();
  }
  std::vector<std::pair<const Table*, Table*>> copied;
  for (const auto& [dataflow, table] : wanted) {
    const RetainedState::RetainedTable* const kept = retained->find(dataflows[dataflow].name(), table->name());
    if (kept == nullptr) continue;
    // The table of a view that has left the job has structures for readers, which the job's copy of it does not maintain.
    if (reused.copies_rows || kept->owner != dataflows[dataflow].kind())
      copied.emplace_back(kept->table.get(), table);
    else
      adopt_retained_table(*kept, *table, dataflows.spiller(dataflow));
  }
  for (const auto& [from, to] : copied) WEIR_CO_CHECK(co_await copy_rows(from, to));
  if (topic_log != nullptr) topic_log->topic_store().seek(*retained->bookmark);
  co_return std::optional(retained->progress);
}

Task<Result<void>> Job::State::copy_rows(const Table* from, Table* to) {
  const auto restore_row = [to](std::string_view key, std::string_view row) {
    to->rows().restore(key, row);
    return true;
  };
  TimeSlice slice(env);
  slice.restart();
  for (size_t range = 0; range < kRanges && to->size() < from->size(); ++range) {
    if (follower != nullptr && follower->is_load_cancelled()) co_return fail(ErrorCode::kCancelled);
    WEIR_CO_CHECK(catch_spill_failure([&] { from->scan_range(range, restore_row); }));
    WEIR_CO_CHECK(co_await spill_filled(&slice));
  }
  co_return Result<void>();
}

Task<Result<void>> Job::State::spill_filled(TimeSlice* slice) {
  for (bool has_more = true; has_more;) {
    WEIR_CO_TRY(has_more, dataflows.spill_recovered_step());
    if (slice->is_expired()) co_await slice->yield_turn();
  }
  co_return Result<void>();
}

void Job::State::resume_snapshots() {
  for (size_t dataflow = 0; dataflow < dataflows.size(); ++dataflow) {
    const View* const view = as_view(dataflows[dataflow]);
    if (view != nullptr && view->row_table().rows().versions() != nullptr) dataflows.snapshots().prepare_step(view->name());
  }
}

}  // namespace weir::streams
