#include "weir/streams/view/view.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/view/published_rows.h"

namespace weir::streams {

using columnar::Value;

namespace {

// Increment it when the stored row format of views or operators changes.
constexpr int kStateFormat = 1;
constexpr std::string_view kMissingKey = "missing";
// The overhead of a published row: its entry, its slot and its element of the change list.
constexpr size_t kPublishedRowBytes = 48;

int64_t read_number(std::string_view bytes) {
  int64_t number = 0;
  std::memcpy(&number, bytes.data(), sizeof number);
  return number;
}
std::string_view bytes_of(const int64_t& number) { return {reinterpret_cast<const char*>(&number), sizeof number}; }

}  // namespace

struct View::State {
  explicit State(ViewDefinition made_from)
      : definition(std::move(made_from)),
        graph(*definition.plan),
        published(definition.plan->schema, definition.key),
        missing("missing", Table::Order::kHashed) {}

  void note(const std::vector<FailedRow>& faults);
  void add_change(Batch batch);
  std::vector<Batch> take_changes();

  ViewDefinition definition;
  Graph graph;
  PublishedRows published;
  Table missing;  // one row: MissingRows
  std::vector<Batch> changes;
  size_t change_bytes = 0;
  int64_t growth_bytes = 0;  // an estimate of what `changes` will add to the published rows
  std::vector<FailedRow> failed_rows;
  std::vector<ViewObserver*> observers;
  uint64_t changed_epoch = 0;
};

void View::State::note(const std::vector<FailedRow>& faults) {
  for (const FailedRow& fault : faults) {
    const auto known = missing.find(kMissingKey);
    const int64_t count = (known ? read_number(*known) : 0) + fault.weight;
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
  // Without a key, all values are stored twice: as the key and as the row.
  const size_t values = value_bytes(batch) * (definition.key.empty() ? 2 : 1);
  const auto row_bytes = static_cast<int64_t>(kPublishedRowBytes + values / std::max<uint32_t>(batch.rows, 1));
  const int64_t gone = std::ranges::count_if(batch.weights, [](int64_t weight) { return weight < 0; });
  growth_bytes += (int64_t{batch.rows} - 2 * gone) * row_bytes;
  changes.push_back(std::move(batch));
}

std::vector<Batch> View::State::take_changes() {
  change_bytes = 0;
  growth_bytes = 0;
  return std::exchange(changes, {});
}

View::View(ViewDefinition definition) : state_(std::make_unique<State>(std::move(definition))) {}
View::~View() {
  for (ViewObserver* const observer : std::exchange(state_->observers, {})) observer->on_view_closed();
}

const ViewDefinition& View::definition() const { return state_->definition; }
const columnar::Schema& View::schema() const { return *state_->definition.plan->schema; }
size_t View::rows() const { return state_->published.size(); }
std::vector<std::vector<Value>> View::read(const ReadRequest& request) const { return state_->published.read(request); }
std::vector<Batch> View::snapshot(const ReadRequest& request) const { return state_->published.snapshot(request); }
uint64_t View::changed_epoch() const { return state_->changed_epoch; }
const std::string& View::name() const { return state_->definition.name; }
const std::vector<std::string>& View::inputs() const { return state_->graph.inputs(); }
const std::vector<Batch>& View::changes() const { return state_->changes; }

MissingRows View::missing() const {
  const auto row = state_->missing.find(kMissingKey);
  if (!row) return {};
  return {read_number(*row), fmt::format("{} in view \"{}\"", row->substr(sizeof(int64_t)), name())};
}

DroppedRowCounts View::dropped_rows() const {
  DroppedRowCounts dropped = state_->graph.dropped_rows();
  // The stored count includes the rows from before a restart.
  const auto row = state_->missing.find(kMissingKey);
  dropped.failed.count = row ? read_number(*row) : 0;
  if (row && dropped.failed.reason.empty()) dropped.failed.reason = row->substr(sizeof(int64_t));
  return dropped;
}

std::string View::plan_text() const {
  std::string text = fmt::format("format {} key", kStateFormat);
  for (const size_t column : state_->definition.key) text += fmt::format(" {}", column);
  return text + "\n" + state_text_of(*state_->definition.plan);
}

Step View::change(size_t input, const Batch& delta) { return state_->graph.change(input, delta); }

Step View::finish_epoch(const Frontier& at) {
  Output out;
  const Step step = state_->graph.finish_epoch(at, out);
  for (Batch& batch : out.batches) state_->add_change(std::move(batch));
  std::ranges::move(out.failed_rows, std::back_inserter(state_->failed_rows));
  return step;
}

void View::publish(const Frontier& at) {
  state_->note(std::exchange(state_->failed_rows, {}));
  if (state_->changes.empty()) return;
  const std::vector<Batch> changes = state_->take_changes();
  state_->published.apply(changes);
  state_->changed_epoch = at.epoch;
  for (ViewObserver* const observer : state_->observers) observer->on_view_changed(changes);
}

const Table& View::row_table() const { return state_->published.table(); }
void View::add_observer(ViewObserver& observer) { state_->observers.push_back(&observer); }
void View::remove_observer(ViewObserver& observer) { std::erase(state_->observers, &observer); }

std::vector<Table*> View::tables() {
  std::vector<Table*> all = state_->graph.tables();
  all.push_back(&state_->published.table());
  all.push_back(&state_->missing);
  return all;
}

size_t View::pending_bytes() const {
  return state_->graph.pending_bytes() + state_->change_bytes + static_cast<size_t>(std::max<int64_t>(state_->growth_bytes, 0));
}

size_t View::releasable_bytes() const { return state_->graph.table_bytes(); }

void View::release_state() {
  state_->graph.release_state();
  state_->take_changes();
}

void View::on_restored() {
  state_->graph.on_restored();
  state_->published.on_restored();
}

bool View::needs_epoch(TimestampUs now) const { return state_->graph.needs_epoch(now); }

std::vector<StepStatistics> View::statistics() const { return state_->graph.statistics(); }

}  // namespace weir::streams
