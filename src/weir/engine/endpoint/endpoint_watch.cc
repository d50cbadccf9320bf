#include "weir/engine/endpoint/endpoint_watch.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/expression/parameter.h"
#include "weir/columnar/row.h"
#include "weir/sql/planner/key_ranges.h"

namespace weir::engine {
namespace {

// A change that cannot be attributed marks all subscribers. These bound how often.
constexpr Duration kMarkAllIntervalMin = 50ms;
constexpr Duration kMarkAllTimePerSubscriber = 1ms;
constexpr Duration kSubscriberPollInterval = 1s;

}  // namespace

EndpointWatch::Input::Input(EndpointWatch& watch, const sql::Endpoint::Input& input) : owner(watch), planned(input) {
  for (const sql::KeyCondition& equality : planned.equalities) columns.push_back(equality.column.index);
}

EndpointWatch::Key EndpointWatch::Input::key() const {
  std::string all;
  for (const sql::KeyCondition& equality : planned.equalities) {
    const auto ranges = sql::key_ranges_of(equality, planned.schema->fields[equality.column.index].type);
    if (ranges && ranges->empty()) return "";  // no row has an empty key
    if (!ranges || ranges->size() > 1 || !ranges->front().is_single_value()) return std::nullopt;
    all += ranges->front().begin;
  }
  return all;
}

void EndpointWatch::Input::on_view_changed(const std::vector<columnar::Batch>& changes) {
  changed_epoch = view->changed_epoch();
  const auto is_as_planned = [&](size_t column) {
    return column < view->schema().fields.size() && view->schema().fields[column] == planned.schema->fields[column];
  };
  if (columns.empty() || !std::ranges::all_of(columns, is_as_planned)) return owner.note_other_change();
  if (!std::exchange(has_whole_changes, true)) owner.note_other_change();
  std::set<uint64_t>& ids = owner.marked_.ids;
  std::set<const std::set<uint64_t>*> seen;
  const auto mark = [&](const Key& of_row) {
    const auto found = subscribers.find(of_row);
    if (found != subscribers.end() && seen.insert(&found->second).second) ids.insert(found->second.begin(), found->second.end());
  };
  mark(std::nullopt);
  Key of_row = "";
  for (const columnar::Batch& batch : changes) {
    for (uint32_t row = 0; row < batch.rows; ++row) {
      of_row->clear();
      columnar::append_key(*of_row, batch, row, columns);
      mark(of_row);
    }
  }
  if (!ids.empty()) owner.marked_.changed.notify_all();
}

EndpointWatch::EndpointWatch(std::shared_ptr<const sql::Endpoint> endpoint, MarkedSubscribers& marked)
    : endpoint_(std::move(endpoint)), marked_(marked) {
  for (const sql::Endpoint::Input& input : endpoint_->inputs) inputs_.emplace_back(*this, input);
}

void EndpointWatch::add(uint64_t id, std::span<const columnar::Value> values) {
  const columnar::ParameterScope parameters(values);
  WEIR_ASSERT(!keys_.contains(id), id);
  std::vector<Key>& keys = keys_[id];
  for (Input& input : inputs_) input.subscribers[keys.emplace_back(input.key())].insert(id);
}

void EndpointWatch::remove(uint64_t id) {
  WEIR_ASSERT(keys_.contains(id), id);
  const std::vector<Key> keys = std::move(keys_.extract(id).mapped());
  for (size_t i = 0; i < inputs_.size(); ++i) {
    const auto found = inputs_[i].subscribers.find(keys[i]);
    WEIR_ASSERT(found != inputs_[i].subscribers.end() && found->second.contains(id), id, i);
    found->second.erase(id);
    if (found->second.empty()) inputs_[i].subscribers.erase(found);
    WEIR_ASSERT(inputs_[i].subscribers.size() <= keys_.size(), i, inputs_[i].subscribers.size(), keys_.size());
  }
}

void EndpointWatch::observe(size_t input, streams::View* view) {
  WEIR_ASSERT(input < inputs_.size(), input, inputs_.size());
  Input& one = inputs_[input];
  if (view == one.view && (view == nullptr || view->changed_epoch() == one.changed_epoch)) return;
  note_other_change();
  if (one.view != nullptr) one.view->remove_observer(one);
  one.view = view;
  if (view == nullptr) return;
  view->add_observer(one);
  one.changed_epoch = view->changed_epoch();
  one.has_whole_changes = false;
}

void EndpointWatch::note_other_change() {
  if (!std::exchange(has_other_change_, true)) marked_.changed.notify_all();
}

MonoTime EndpointWatch::mark_all_if_due(MonoTime now) {
  const bool is_polled = endpoint_->is_polled || std::ranges::count(inputs_, nullptr, &Input::view) > 0;
  if (!has_other_change_ && !is_polled) return now + kSubscriberPollInterval;
  const Duration interval = std::max<Duration>(has_other_change_ ? kMarkAllIntervalMin : kSubscriberPollInterval,
                                               kMarkAllTimePerSubscriber * std::ssize(keys_));
  if (now < all_marked_at_ + interval) return all_marked_at_ + interval;
  for (const auto& [id, keys] : keys_) marked_.ids.insert(id);
  has_other_change_ = false;
  all_marked_at_ = now;
  return now + interval;
}

}  // namespace weir::engine
