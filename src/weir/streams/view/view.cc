#include "weir/streams/view/view.h"

#include <algorithm>
#include <iterator>

#include <fmt/core.h>

#include "weir/streams/batch_bytes.h"
#include "weir/streams/late/origin_tracer.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/state/table_rows.h"
#include "weir/streams/stored_value.h"
#include "weir/streams/view/published_rows.h"
#include "weir/streams/view/row_loan.h"
#include "weir/streams/view/snapshot_publisher.h"
#include "weir/streams/view/view_publication.h"

namespace weir::streams {

namespace {

// Increment it when the stored row format of views or operators changes.
constexpr int kStateFormat = 1;
constexpr std::string_view kMissingKey = "missing";
// The overhead of a published row: its entry, its slot and its element of the change list.
constexpr size_t kPublishedRowBytes = 48;

std::string_view bytes_of(const int64_t& number) { return {reinterpret_cast<const char*>(&number), sizeof number}; }

// A table with more rows than this in memory is spilled before it is copied for readers.
constexpr size_t kCopiedRowBytesMax = size_t{256} << 10;

// An epoch whose changes are applied before it is published.
struct LargeViewEpoch {
  // Keeps `batches` for the observers, unless that takes more than `bytes_max` in all.
  void list(const std::vector<Batch>& batches, size_t bytes_max) {
    if (!listed) return;
    for (const Batch& batch : batches) listed_bytes += memory_bytes(listed->emplace_back(batch));
    if (listed_bytes <= bytes_max) return;
    listed.reset();
    listed_bytes = 0;
  }

  std::vector<Batch> applied;  // by the last step
  std::optional<std::vector<Batch>> listed{std::in_place};
  size_t listed_bytes = 0;
};

// What the shard knows about rows that are lent.
struct LentViewRows {
  std::shared_ptr<RowLoan> loan;
  StepStatistics statistics;
  size_t pending_bytes = 0;
  bool is_catching_up = false;
};

ResultOptions result_options_of(const ViewDefinition& view) {
  return {view.key.empty() ? std::nullopt : std::optional(view.key), kPublishedRowBytes};
}

// Whether the view has a row for each group, whatever a later release computes for its expressions.
bool has_one_row_per_group(const ViewDefinition& view) {
  const PlanNode* step = view.plan.get();
  for (; step->kind == PlanNode::Kind::kMap; step = step->inputs[0].get()) {
    if (step->condition != nullptr || std::ranges::any_of(step->columns, &columnar::Expression::can_fail)) return false;
  }
  return step->kind == PlanNode::Kind::kGroup && step->method == nullptr && !step->window_key &&
         step->columns.size() == view.key.size();
}

}  // namespace

struct View::State {
  State(const View& view, ViewDefinition made_from)
      : definition(std::move(made_from)),
        graph(*definition.plan, result_options_of(definition)),
        layout(layout_of(definition)),
        published(layout, has_one_row_per_group(definition)),
        missing("missing", Table::Order::kHashed),
        publication(view, published, previous) {}

  void note(const std::vector<FailedRow>& faults);
  void add_change(Batch batch);
  std::vector<Batch> take_changes();
  void take_back_rows() {
    if (lent) (void)std::exchange(lent, std::nullopt)->loan->complete();  // the job handles an error
  }
  PublishedRows& visible() {
    take_back_rows();
    return previous != nullptr ? *previous : published;
  }
  StepStatistics row_statistics();
  // Begins to publish the changes of an ordinary epoch.
  std::vector<Batch> take_published_changes(uint64_t epoch);
  void apply_first_change();
  void publish_large_epoch(uint64_t epoch);

  ViewDefinition definition;
  Graph graph;
  const ViewLayout layout;
  PublishedRows published;
  Table missing;  // one row: MissingRows
  std::vector<Batch> changes;
  size_t change_bytes = 0;
  int64_t growth_bytes = 0;  // an estimate of what `changes` will add to the published rows
  std::vector<FailedRow> failed_rows;
  size_t released_bytes = 0;  // the memory that `changes` need, if the graph releases them in steps
  size_t released_bytes_max = SIZE_MAX;
  size_t listed_bytes_max = SIZE_MAX;
  std::optional<LargeViewEpoch> large;
  std::unique_ptr<PublishedRows> previous;  // what readers see, once a large epoch has changed `published`
  std::optional<LentViewRows> lent;
  std::vector<Batch> lent_changes;
  std::vector<ViewObserver*> observers;
  uint64_t changed_epoch = 0;
  uint64_t applied_rows = 0;         // since the start
  bool has_replicated_rows = false;  // in the epoch that a follower is applying
  ViewPublication publication;
};

void View::State::note(const std::vector<FailedRow>& faults) {
  for (const FailedRow& fault : faults) {
    const auto known = missing.find(kMissingKey);
    const int64_t count = (known ? read_count(known->data()) : 0) + fault.weight;
    if (count == 0) {
      missing.erase(kMissingKey);
      continue;
    }
    const std::string reason(fault.weight < 0 && known ? known->substr(sizeof count) : fault.reason);
    missing.put(kMissingKey, std::string(bytes_of(count)) + reason);
  }
}

void View::State::add_change(Batch batch) {
  change_bytes += memory_bytes(batch);
  if (graph.is_releasing()) released_bytes += memory_bytes(batch) + value_bytes(batch) + batch.rows * kPublishedRowBytes;
  const size_t values = value_bytes(batch) * (layout.key.empty() && !layout.stores_rows_once ? 2 : 1);
  const auto row_bytes = static_cast<int64_t>(kPublishedRowBytes + values / std::max<uint32_t>(batch.rows, 1));
  const int64_t gone = std::ranges::count_if(batch.weights, [](int64_t weight) { return weight < 0; });
  growth_bytes += (int64_t{batch.rows} - 2 * gone) * row_bytes;
  changes.push_back(std::move(batch));
}

std::vector<Batch> View::State::take_changes() {
  change_bytes = released_bytes = 0;
  growth_bytes = 0;
  return std::exchange(changes, {});
}

std::vector<Batch> View::State::take_published_changes(uint64_t epoch) {
  changed_epoch = epoch;
  for (const Batch& batch : changes) applied_rows += batch.rows;
  return take_changes();
}

StepStatistics View::State::row_statistics() {
  if (lent) return lent->statistics;
  const size_t rows = visible().size();
  return {.input_rows = applied_rows,
          .output_rows = applied_rows,
          .state_rows = rows,
          .memory_bytes = published.bytes() + publication.bytes(),
          .spilled_bytes = published.table().spilled_bytes() + published.indexes().table().spilled_bytes()};
}

void View::State::apply_first_change() {
  take_back_rows();
  if (previous == nullptr) previous = published.copy();
  change_bytes -= memory_bytes(changes.front());
  applied_rows += changes.front().rows;
  large->applied = {std::move(changes.front())};
  changes.erase(changes.begin());
  published.apply(large->applied);
  publication.on_changed();
  large->list(large->applied, std::min(listed_bytes_max, released_bytes_max));
}

void View::State::publish_large_epoch(uint64_t epoch) {
  const std::optional<std::vector<Batch>> listed = std::move(large->listed);
  large.reset();
  previous.reset();
  take_changes();
  if (listed && listed->empty()) return publication.on_changed();
  changed_epoch = epoch;
  publication.on_changed();
  for (ViewObserver* const observer : observers) listed ? observer->on_view_changed(*listed) : observer->on_view_replaced();
}

View::View(ViewDefinition definition) : state_(std::make_unique<State>(*this, std::move(definition))) {}
View::~View() {
  take_back_rows();
  for (ViewObserver* const observer : std::exchange(state_->observers, {})) observer->on_view_closed();
}

const ViewDefinition& View::definition() const { return state_->definition; }
const columnar::Schema& View::schema() const { return *state_->definition.plan->schema; }
size_t View::rows() const {
  return state_->lent && state_->lent->is_catching_up ? state_->lent->statistics.state_rows : state_->visible().size();
}

uint64_t View::changed_epoch() const { return state_->changed_epoch; }
const std::string& View::name() const { return state_->definition.name; }
const std::vector<std::string>& View::inputs() const { return state_->graph.inputs(); }
const std::vector<Batch>& View::changes() const { return state_->changes; }

ViewPublication& View::publication() const { return state_->publication; }
SnapshotSourcePtr View::snapshots() const { return publication().publisher(); }

ViewSnapshotPtr View::pin() const {
  while (publication().publisher()->prepare_step(name())) {
  }
  return publication().current();
}

MissingRows View::missing() const {
  std::string buffer;
  const auto row = state_->missing.peek(kMissingKey, buffer);
  if (!row) return {};
  return {read_count(row->data()), fmt::format("{} in view \"{}\"", row->substr(sizeof(int64_t)), name())};
}

void View::add_missing(const std::vector<FailedRow>& rows) { state_->note(rows); }

DroppedRowCounts View::dropped_rows() const {
  DroppedRowCounts dropped = state_->graph.dropped_rows();
  // The stored count includes the rows from before a restart.
  const auto row = state_->missing.find(kMissingKey);
  dropped.failed.count = row ? read_count(row->data()) : 0;
  if (row && dropped.failed.reason.empty()) dropped.failed.reason = row->substr(sizeof(int64_t));
  return dropped;
}

Graph* View::graph() { return &state_->graph; }
OriginLog* View::origin_log() { return graph()->tracer() != nullptr ? &graph()->tracer()->log() : nullptr; }

std::string View::plan_text() const {
  std::string text = fmt::format("format {} key", kStateFormat);
  for (const size_t column : state_->definition.key) text += fmt::format(" {}", column);
  if (state_->layout.stores_rows_once) text += " row";
  return text + "\n" + state_text_of(*state_->definition.plan);
}

Step View::change(size_t input, const Batch& delta) { return state_->graph.change(input, delta); }

// The previous and the changed rows share their files.
WorkerCalls View::worker_calls() const { return state_->large ? WorkerCalls::kChange : WorkerCalls::kChangeAndFinish; }

std::vector<Batch> View::take_early_changes() {
  return state_->large ? std::exchange(state_->large->applied, {}) : std::vector<Batch>();
}

Step View::finish_epoch(const Frontier& at) {
  if (state_->large && !state_->changes.empty()) {
    state_->apply_first_change();
    return Step::kMoreOutput;
  }
  Output out;
  const Step step = state_->graph.finish_epoch(at, out);
  for (Batch& batch : out.batches) state_->add_change(std::move(batch));
  std::ranges::move(out.failed_rows, std::back_inserter(state_->failed_rows));
  if (!state_->large && state_->graph.is_releasing() && state_->released_bytes > state_->released_bytes_max)
    state_->large = LargeViewEpoch();
  if (state_->large) state_->growth_bytes = 0;
  return step;
}

void View::publish(const Frontier& at) {
  take_back_rows();
  state_->note(std::exchange(state_->failed_rows, {}));
  state_->published.work_on_indexes();
  if (state_->large) return state_->publish_large_epoch(at.epoch);
  if (state_->changes.empty()) return state_->publication.on_changed();
  const std::vector<Batch> changes = state_->take_published_changes(at.epoch);
  state_->published.apply(changes);
  state_->publication.on_changed();
  for (ViewObserver* const observer : state_->observers) observer->on_view_changed(changes);
}

bool View::can_lend_rows() const {
  return !state_->large && state_->observers.empty() && !publication().is_active() && row_table().rows().versions() == nullptr;
}

std::shared_ptr<RowLoan> View::lend_rows(Callback<> work, bool is_catching_up) {
  WEIR_ASSERT(can_lend_rows(), name());
  state_->lent = {std::make_shared<RowLoan>(work), state_->row_statistics(), 0, is_catching_up};
  return state_->lent->loan;
}

std::shared_ptr<RowLoan> View::publish_later(const Frontier& at, bool is_catching_up) {
  State* const state = state_.get();
  const auto apply = [state] {
    state->published.work_on_indexes();
    state->published.apply(std::exchange(state->lent_changes, {}));
  };
  std::shared_ptr<RowLoan> loan = lend_rows(apply, is_catching_up);
  state->note(std::exchange(state->failed_rows, {}));
  state->lent->pending_bytes = state->change_bytes + static_cast<size_t>(std::max<int64_t>(state->growth_bytes, 0));
  state->lent_changes = state->take_published_changes(at.epoch);
  return loan;
}

void View::take_back_rows() const { state_->take_back_rows(); }
std::array<Table*, 2> View::lendable_tables() const { return {&state_->published.table(), &state_->published.indexes().table()}; }

const Table& View::row_table() const { return state_->visible().table(); }

void View::set_indexes(std::vector<std::vector<size_t>> indexes) {
  take_back_rows();
  state_->published.indexes().set_wanted(std::move(indexes));
}

void View::add_observer(ViewObserver& observer) { state_->observers.push_back(&observer); }
void View::remove_observer(ViewObserver& observer) { std::erase(state_->observers, &observer); }

std::vector<Table*> View::tables() {
  std::vector<Table*> all = state_->graph.tables();
  for (Table* const table : result_tables()) all.push_back(table);
  return all;
}

std::vector<Table*> View::spillable_tables() {
  std::vector<Table*> all = state_->graph.spillable_tables();
  if (!state_->lent) std::ranges::copy(lendable_tables(), std::back_inserter(all));
  return all;
}

std::vector<Table*> View::tables_to_spill_now() {
  if (!state_->large || state_->previous != nullptr) return {};
  take_back_rows();
  std::vector<Table*> copied = result_tables();
  std::erase_if(copied, [](const Table* table) { return spillable_bytes(*table) <= kCopiedRowBytesMax; });
  return copied;
}

void View::limit_buffers(size_t bytes) { state_->listed_bytes_max = 2 * bytes; }

void View::limit_epoch(size_t bytes) {
  state_->released_bytes_max = bytes;
  state_->graph.limit_epoch(bytes);
}

void View::begin_replicated_parts() {
  if (!state_->large) state_->large = LargeViewEpoch();
  state_->publication.on_changed();
}

std::vector<Table*> View::result_tables() {
  return {&state_->published.table(), &state_->missing, &state_->published.indexes().table()};
}

void View::before_replicated_row(const Table& table, std::string_view key, std::optional<std::string_view> row) {
  std::optional<LargeViewEpoch>& large = state_->large;
  if (large && state_->previous == nullptr) state_->previous = state_->published.copy();
  if (&table != &state_->published.table()) return;
  state_->published.note_write(key, row.value_or(""));
  if (large) {
    if (large->listed) state_->published.before_replicated_row(key, row);
    return large->list(state_->published.take_replicated_batches(), state_->listed_bytes_max);
  }
  state_->has_replicated_rows = true;
  if (!state_->observers.empty()) state_->published.before_replicated_row(key, row);
}

void View::publish_replicated(uint64_t epoch) {
  const std::vector<Batch> changes = state_->published.finish_replicated_epoch();
  if (state_->large) {
    state_->large->list(changes, state_->listed_bytes_max);
    return state_->publish_large_epoch(epoch);
  }
  if (std::exchange(state_->has_replicated_rows, false)) state_->changed_epoch = epoch;
  state_->publication.on_changed();
  if (changes.empty()) return;
  for (ViewObserver* const observer : state_->observers) observer->on_view_changed(changes);
}

size_t View::pending_bytes() const {
  const size_t large_bytes =
      (state_->large ? state_->large->listed_bytes : 0) + (state_->previous != nullptr ? state_->previous->bytes() : 0);
  return state_->graph.pending_bytes() + large_bytes + state_->change_bytes + (state_->lent ? state_->lent->pending_bytes : 0) +
         static_cast<size_t>(std::max<int64_t>(state_->growth_bytes, 0));
}

size_t View::releasable_bytes() const { return state_->graph.table_bytes(); }

void View::release_state() {
  state_->graph.release_state();
  if (state_->large) state_->large->list({}, 0);
  state_->take_changes();
}

void View::on_restored() {
  state_->graph.on_restored();
  state_->published.on_restored();
  if (TopRowsCache* const cache = state_->published.top_rows()) cache->on_unknown_writes();
  state_->publication.on_changed();
}

bool View::needs_epoch(TimestampUs now) const {
  return state_->graph.needs_epoch(now) || (!state_->lent && state_->published.indexes().has_work());
}

std::vector<StepStatistics> View::statistics() const {
  std::vector<StepStatistics> steps = state_->graph.statistics();
  steps.push_back(state_->row_statistics());
  return steps;
}

}  // namespace weir::streams
