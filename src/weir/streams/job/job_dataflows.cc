#include "weir/streams/job/job_dataflows.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/prefetch.h"
#include "weir/streams/sink/topic_sink.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/view/snapshot_publisher.h"
#include "weir/streams/view/view.h"
#include "weir/streams/view/view_publication.h"

namespace weir::streams {

namespace {

// For a view the columns are derived from its plan. Other dataflows report them through reads_column().
std::vector<size_t> columns_read_by(const Dataflow& dataflow, size_t input, size_t columns) {
  if (const View* const view = as_view(dataflow))
    return streams::columns_read(*view->definition().plan, dataflow.inputs()[input]);
  std::vector<size_t> read;
  for (size_t column = 0; column < columns; ++column) {
    if (dataflow.reads_column(input, column)) read.push_back(column);
  }
  return read;
}

bool is_dead_letter_sink(const Dataflow& dataflow) {
  return dataflow.kind() == DataflowKind::kTopicSink && static_cast<const TopicSink&>(dataflow).definition().writes_dead_letters;
}

}  // namespace

JobDataflows::JobDataflows(runtime::Environment& env, std::vector<std::unique_ptr<Dataflow>> dataflows,
                           const std::vector<SourceDefinition>& sources, MemoryLimits limits, runtime::WorkerPool* workers,
                           Callback<> on_over_limit)
    : env_(env),
      limits_(limits),
      workers_(workers),
      time_slice_(env),
      on_over_limit_(on_over_limit),
      snapshots_(std::make_shared<SnapshotPublisher>()),
      source_readers_(sources.size()) {
  std::vector<const Dataflow*> all;
  for (std::unique_ptr<Dataflow>& dataflow : dataflows) {
    const size_t number = members_.size();
    for (size_t input = 0; input < dataflow->inputs().size(); ++input) {
      const std::string& name = dataflow->inputs()[input];
      const auto source = std::ranges::find(sources, name, &SourceDefinition::name);
      const auto member =
          std::ranges::find(members_, name, [](const Member& other) -> const std::string& { return other.dataflow->name(); });
      WEIR_ASSERT(source != sources.end() || member != members_.end(), dataflow->name(), name);
      if (source == sources.end()) {
        member->readers.push_back({number, input});
        continue;
      }
      source_readers_[static_cast<size_t>(source - sources.begin())].push_back(
          {number, input, columns_read_by(*dataflow, input, source->schema->fields.size()), is_dead_letter_sink(*dataflow)});
    }
    all.push_back(dataflow.get());
    auto memory = std::make_unique<DataflowMemory>(*dataflow, limits, [this, number] { on_overrun(number); });
    const View* const view = as_view(*dataflow);
    if (view != nullptr) view->publication().join(snapshots_);
    const bool is_view = view != nullptr || dataflow->kind() == DataflowKind::kViewCopy;
    has_only_views_ = has_only_views_ && is_view;
    members_.push_back({std::move(dataflow), {}, {}, std::move(memory)});
  }
  progress_ = std::make_unique<DataflowProgress>(all, sources);
}

std::vector<Table*> JobDataflows::tables(size_t dataflow) const {
  std::vector<Table*> all = members_[dataflow].dataflow->tables();
  // LateRecords has the name of its reader, whose table names it must not repeat.
  if (dataflow > 0 && (*this)[dataflow].name() == (*this)[dataflow - 1].name()) return all;
  all.push_back(&progress_->issues(dataflow).table());
  return all;
}

std::vector<size_t> JobDataflows::sources_read() const {
  std::vector<size_t> read;
  for (size_t source = 0; source < source_readers_.size(); ++source) {
    if (reads_source(source)) read.push_back(source);
  }
  return read;
}

std::vector<size_t> JobDataflows::columns_read(size_t source) const {
  std::set<size_t> columns;
  for (const Reader& reader : source_readers_[source]) columns.insert(reader.columns.begin(), reader.columns.end());
  return {columns.begin(), columns.end()};
}

uint64_t JobDataflows::late_rows() const {
  if (is_on_worker_) return status_snapshot_.late_rows;
  uint64_t rows = 0;
  for (const Member& member : members_) rows += static_cast<uint64_t>(member.dataflow->dropped_rows().late.count);
  return rows;
}

std::vector<StepStatistics> JobDataflows::statistics(size_t dataflow) const {
  return is_on_worker_ ? status_snapshot_.statistics[dataflow] : members_[dataflow].dataflow->statistics();
}

void JobDataflows::prefetch() const {
  prefetch_front(members_);
  prefetch_front(source_readers_);
  prefetch_front(finishing_.positions);
  prefetch_front(finishing_.inputs);
  prefetch_object(*progress_);
  if (members_.empty()) return;
  __builtin_prefetch(members_.front().dataflow.get());
  prefetch_object(*members_.front().memory);
  prefetch_front(members_.front().watermarks.inputs);
  if (!source_readers_.empty()) prefetch_front(source_readers_.front());
}

void JobDataflows::check_grace_period() {
  if (!stop_.stop_requested()) return;
  if (!stop_requested_at_) stop_requested_at_ = env_.executor.now();
  grace_period_expired_ = env_.executor.now() >= *stop_requested_at_ + kStopGrace;
}

// All dataflows publish, even if one exceeds its limit by doing so: the views of a job must be consistent at every read.
void JobDataflows::publish(const Frontier& at, bool is_catching_up) {
  WEIR_ASSERT(!has_loans_, at.epoch);
  for (Member& member : members_) {
    if (member.stopped) continue;
    member.memory->uninterruptible_step([&] {
      if (!publish_later(member, at, is_catching_up)) member.dataflow->publish(at);
    });
    progress_->publish(static_cast<size_t>(&member - members_.data()), at.is_held);
  }
  progress_->end_epoch();
  snapshots_->publish();
}

void JobDataflows::before_store() {
  for (const Member& member : members_) {
    if (!member.stopped) member.memory->uninterruptible_step([&] { member.dataflow->before_store(); });
  }
}

void JobDataflows::on_durable(uint64_t epoch) {
  for (const Member& member : members_) {
    if (!member.stopped) member.memory->uninterruptible_step([&] { member.dataflow->on_durable(epoch); });
  }
}

void JobDataflows::enable_spilling(const SpillOptions& options, PartStore& parts) {
  parts_ = &parts;
  for (const Member& member : members_) member.memory->enable_spilling(options, &parts);
}

Result<bool> JobDataflows::spill_recovered_step() {
  for (const Member& member : members_) {
    WEIR_TRY(const bool has_more, member.memory->spill_recovered_step());
    if (has_more) return true;
  }
  return false;
}

void JobDataflows::cancel_spilling() {
  for (const Member& member : members_) member.memory->cancel_spilling();
}

runtime::Task<void> JobDataflows::spill() {
  for (const Member& member : members_) {
    if (member.stopped || !member.memory->is_near_limit()) continue;
    if (has_loans_) co_await end_loans();
    while (!is_abandoned() && !stop_.stop_requested() && member.memory->spill_step()) {
      if (time_slice_.is_expired()) co_await time_slice_.yield_turn();
    }
    snapshots_->publish();
  }
}

void JobDataflows::on_unreadable(const Table& table, const Error& error) {
  for (const Member& member : members_) {
    if (std::ranges::count(member.dataflow->tables(), &table) > 0) member.memory->check(fail(error));
  }
}

bool JobDataflows::has_read_failure() const {
  return over_limit_ && std::ranges::any_of(members_, [](const Member& member) { return member.memory->is_damaged(); });
}

void JobDataflows::on_restored() {
  for (const Member& member : members_) {
    const ActivityScope activity(Activity::Kind::kObject, member.dataflow->name());
    member.dataflow->on_restored();
  }
  progress_->on_restored();
  snapshots_->publish();
}

void JobDataflows::start(runtime::StopToken stop, bool is_stored) {
  is_stored_ = is_stored;
  stop_ = std::move(stop);
  for (const Member& member : members_) member.stopped ? member.memory->set_idle() : member.memory->update();
}

void JobDataflows::on_overrun(size_t dataflow) {
  if (over_limit_) return;
  if (is_on_worker_) {  // the report reads the tables
    deferred_overrun_ = deferred_overrun_.value_or(dataflow);
    return;
  }
  over_limit_ = members_[dataflow].memory->over_limit();
  on_over_limit_();
}

bool JobDataflows::is_epoch_full(size_t record_bytes) const {
  return std::ranges::any_of(members_,
                             [&](const Member& member) { return !member.stopped && member.memory->is_epoch_full(record_bytes); });
}

bool JobDataflows::needs_store() const {
  return over_limit_ || std::ranges::any_of(members_, [](const Member& member) {
           if (member.stopped) return false;
           return member.memory->is_near_limit() ||
                  (member.dataflow->backlog_progress() && member.dataflow->has_unsynced_output());
         });
}

bool JobDataflows::check_backpressure() {
  bool waits = false;
  for (const Member& member : members_) {
    if (member.stopped) continue;
    const DataflowMemory::Backlog backlog = member.memory->backlog(env_.executor.now());
    waits = waits || backlog == DataflowMemory::Backlog::kDraining;
    // A sink that cannot send must not stall other dataflows. It buffers up to half of its limit, which leaves it room to send
    // later. Then it waits if it is alone; otherwise the job ends, so that the sink can continue in a job of its own.
    if (backlog != DataflowMemory::Backlog::kStalled || !member.memory->is_half_full()) continue;
    const auto is_other = [&](const Member& other) {
      return other.dataflow->name() != member.dataflow->name() && !other.stopped &&
             other.dataflow->kind() != DataflowKind::kViewCopy;
    };
    if (std::ranges::none_of(members_, is_other)) {
      waits = true;
      continue;
    }
    over_limit_ = member.memory->stalled();
    on_over_limit_();
    return false;
  }
  return waits;
}

void JobDataflows::release_state() {
  for (const Member& member : members_) member.memory->release_state();
}

void JobDataflows::set_idle() {
  for (const Member& member : members_) member.memory->set_idle();
}

bool JobDataflows::has_unsynced_output() const {
  return std::ranges::any_of(members_,
                             [](const Member& member) { return !member.stopped && member.dataflow->has_unsynced_output(); });
}

// Finding the next timer may read a spilled table.
bool JobDataflows::needs_epoch(TimestampUs now) const {
  return std::ranges::any_of(members_, [now](const Member& member) {
    bool needs = false;
    if (!member.stopped) member.memory->check(catch_spill_failure([&] { needs = member.dataflow->needs_epoch(now); }));
    return needs;
  });
}

void JobDataflows::stop(size_t dataflow, std::string reason) {
  if (members_[dataflow].stopped) return;
  members_[dataflow].stopped = std::move(reason);
  for (const Reader& reader : members_[dataflow].readers) {
    stop(reader.dataflow, fmt::format("it reads \"{}\", which has stopped", members_[dataflow].dataflow->name()));
  }
}

uint64_t JobDataflows::spilled_bytes() const {
  if (is_on_worker_) return status_snapshot_.spilled_bytes;
  uint64_t bytes = 0;
  for (const Member& member : members_) bytes += member.memory->spilled_bytes();
  return bytes;
}

uint64_t JobDataflows::bytes() const {
  if (is_on_worker_) return status_snapshot_.bytes;
  uint64_t bytes = 0;
  for (const Member& member : members_) bytes += member.memory->table_bytes();
  return bytes;
}

}  // namespace weir::streams
