// The state row of a group: a byte for whether its result is emitted, its row count, the bytes of its accumulators, and the
// values of those keys whose printed form the table key does not determine.
#include "weir/streams/ops/aggregate/group.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/aggregate/group_changes.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/ops/rank/rank_row.h"
#include "weir/streams/ops/time/window.h"
#include "weir/streams/stored_value.h"
#include "weir/streams/value_forms.h"

namespace weir::streams {

using columnar::Aggregate;
using columnar::AggregateKind;
using columnar::BatchBuilder;
using columnar::Column;
using columnar::kBatchRowsMax;
using columnar::RowError;
using columnar::Schema;

namespace {

constexpr size_t kRowsOffset = 1;
constexpr size_t kResultsOffset = kRowsOffset + sizeof(int64_t);
// The number of batches of groups that one step of finish_epoch() emits.
constexpr size_t kEmittedPerStep = 4;
// The number of rows that finish_epoch() scans for expired windows: a base amount, plus an amount per changed group.
constexpr size_t kSweptRows = 4096;
constexpr size_t kSweptRowsPerGroup = 4;
constexpr size_t kPrefetchedGroupsAhead = 16;
// The per-epoch memory of a changed group, apart from its key.
constexpr size_t kNumberedGroupBytes = 56;

// Loads a state into the CPU cache. The accumulators visit all groups one after the other, and each would wait for its own bytes.
void prefetch_group_state(const char* state, size_t size) {
  constexpr size_t kCacheLineBytes = 64;
  for (size_t at = 0; at < size; at += kCacheLineBytes) __builtin_prefetch(state + at, 1);
  __builtin_prefetch(state + size - 1, 1);
}

std::optional<Closing> closing_of_window_key(const PlanNode& plan) {
  const std::optional<int64_t> window_us = window_of(plan);
  return window_us ? std::optional(Closing{*window_us, kWindowRetentionUs}) : std::nullopt;
}

}  // namespace

// The results before this epoch of up to one batch of changed groups.
struct Group::Touched {
  Touched(const SchemaPtr& schema, size_t first_group) : before(schema), begin(first_group) {}

  size_t measure() {
    size_t total = 0;
    for (size_t i = 0; i < before.schema()->fields.size(); ++i) {
      const columnar::ColumnBuilder& column = before.column(i);
      total += column.heap_bytes() + before.rows() * std::max(fixed_width(column.type().kind), sizeof(uint32_t));
    }
    return total;
  }

  BatchBuilder before;
  size_t bytes = 0;  // as last measured
  size_t begin;      // the number of the first group
};

Group::Group(const PlanNode& plan, const std::string& name, bool is_append_only)
    : Group(plan, name, is_append_only, closing_of_window_key(plan), plan.window_key.value_or(0)) {}

Group::Group(const PlanNode& plan, const std::string& name, bool is_append_only, std::optional<Closing> closing,
             size_t closing_key)
    : schema_(plan.schema),
      keys_(plan.columns),
      key_order_(keys_.size()),
      groups_(name + ".groups", Table::Order::kHashed),
      failure_counts_(name + ".faults", Table::Order::kHashed),
      state_size_(kResultsOffset),
      closing_(closing) {
  WEIR_ASSERT(plan.kind == PlanNode::Kind::kGroup && schema_->fields.size() == keys_.size() + plan.aggregates.size());
  std::iota(key_order_.begin(), key_order_.end(), 0);
  const bool has_method = plan.method != nullptr;
  if (closing_) {
    const auto key = key_order_.begin() + static_cast<ptrdiff_t>(closing_key);
    std::rotate(key_order_.begin(), key, key + 1);
    sweep_.emplace(closing_->lag_us + closing_->lateness_us);
    if (has_method) progress_.emplace(name + ".progress");
  }
  Schema forms;
  for (size_t i = 0; i < keys_.size(); ++i) {
    if (!has_multiple_forms(keys_[i]->type().kind)) continue;
    variant_keys_.push_back(i);
    forms.fields.push_back(schema_->fields[i]);
  }
  variant_schema_ = std::make_shared<const Schema>(std::move(forms));
  for (const Aggregate& aggregate : plan.aggregates) add_result(aggregate, name, is_append_only, has_method && is_append_only);
}

Group::~Group() = default;

void Group::add_result(const Aggregate& aggregate, const std::string& name, bool is_append_only, bool shares_distinct) {
  Result& result = results_.emplace_back();
  const bool is_known = aggregate.kind == AggregateKind::kCountRows && aggregate.filter == nullptr;
  const bool is_shared = shares_distinct && needs_distinct_values(aggregate);
  const AccumulatorLayout layout{.offset = is_known ? kRowsOffset : state_size_,
                                 .is_append_only = is_append_only,
                                 .table = name + ".values" + std::to_string(results_.size())};
  Aggregate own = aggregate;
  own.is_distinct = own.is_distinct && !is_shared;
  result.accumulator = make_accumulator(own, layout);
  if (is_known) return;
  state_size_ += result.accumulator->size();
  const size_t argument = arguments_.add(aggregate);
  if (!is_shared) {
    result.argument = argument;
    return;
  }
  auto values = std::ranges::find_if(distinct_, [&](const auto& other) { return other->accepts(*aggregate.argument); });
  if (values == distinct_.end())
    values = distinct_.insert(values, std::make_unique<SharedDistinct>(aggregate.argument, layout.table));
  (*values)->add_aggregate(*result.accumulator, argument);
}

std::vector<Table*> Group::tables() {
  std::vector<Table*> all = {&groups_, &failure_counts_};
  for (const Result& result : results_) {
    for (Table* table : result.accumulator->tables()) all.push_back(table);
  }
  for (const auto& values : distinct_) all.push_back(&values->table());
  if (progress_) all.push_back(&progress_->table());
  return all;
}

void Group::skip_late_rows(const Column& times, Output& out) {
  const TimestampUs closed = closing_->closed_at(progress_->get());
  if (closed == kNoTime) return;
  std::erase_if(rows_, [&](uint32_t row) {
    const bool is_late = times.get<TimestampUs>(row) <= closed && !times.is_null(row);
    if (is_late) closing_->count_late(row, out);
    return is_late;
  });
}

Step Group::change(size_t, const Batch& delta, Output& out) {
  const std::vector<ColumnPtr> keys = evaluate_columns(keys_, delta, rows_, out);
  if (progress_) skip_late_rows(*keys[key_order_.front()], out);
  if (rows_.empty()) return Step::kDone;

  std::vector<ColumnPtr> ordered;
  for (const size_t key : key_order_) ordered.push_back(keys[key]);
  numbers_.assign(ordered, rows_);
  find_states(keys);
  touch(keys, out);

  weights_.assign(rows_.size(), 1);
  if (!delta.weights.empty()) std::ranges::transform(rows_, weights_.begin(), [&](uint32_t row) { return delta.weights[row]; });
  const GroupStates states{state_keys_, state_rows_};
  const GroupedRows grouped{rows_, weights_, numbers_.row_groups()};
  for (size_t i = 0; i < rows_.size(); ++i) {
    if (i + kPrefetchedGroupsAhead < rows_.size())
      prefetch_group_state(state_rows_[grouped.groups[i + kPrefetchedGroupsAhead]], state_size_);
    if (!add_to_count(state_rows_[grouped.groups[i]] + kRowsOffset, weights_[i]))
      out.failed_rows.push_back({"a group has more than 2^63 rows", 1, SqlState::kNumericValueOutOfRange});
  }
  RowErrors errors;
  arguments_.evaluate(delta, grouped, errors);
  for (const Result& result : results_) {
    if (!result.argument) continue;
    const Arguments::Evaluated& argument = arguments_[*result.argument];
    if (!argument.rows.rows.empty()) result.accumulator->add(argument.values, argument.rows, states);
  }
  for (const auto& values : distinct_) values->add(arguments_, delta.rows, states);
  record_failed_rows(std::move(errors), delta, out);
  return Step::kDone;
}

void Group::find_states(const std::vector<ColumnPtr>& keys) {
  Batch forms{.schema = variant_schema_, .columns = {}, .weights = {}, .rows = 0};
  for (const size_t key : variant_keys_) forms.columns.push_back(keys[key]);
  std::string form;
  new_variants_.clear();
  groups_.prefetch(numbers_.new_keys());
  for (size_t group = 0; group < numbers_.new_keys().size(); ++group) {
    form.clear();
    append_row(form, forms, numbers_.first_rows()[group]);
    const Table::RowRef place = groups_.edit(numbers_.new_keys()[group], state_size_ + form.size());
    const std::span<char> kept = place.row.subspan(state_size_);
    if (place.is_new) std::ranges::copy(form, kept.begin());
    if (place.is_new && sweep_) sweep_->add(place.key);
    prefetch_group_state(place.row.data(), state_size_);
    number_bytes_ += kNumberedGroupBytes + place.key.size();
    state_keys_.push_back(place.key);
    state_rows_.push_back(place.row.data());
    new_variants_.emplace_back(kept.data(), kept.size());
  }
}

void Group::touch(const std::vector<ColumnPtr>& keys, Output& out) {
  const size_t groups = new_variants_.size();
  const size_t first = state_keys_.size() - groups;
  for (size_t done = 0, count = 0; done < groups; done += count) {
    if (touched_.empty() || touched_.back()->before.is_full()) {
      touched_.push_back(std::make_unique<Touched>(schema_, first + done));
    }
    BatchBuilder& before = touched_.back()->before;
    count = std::min<size_t>(groups - done, kBatchRowsMax - before.rows());
    add_keys(done, count, keys, before);
    const GroupStates states{std::span(state_keys_).subspan(first + done, count),
                             std::span(state_rows_).subspan(first + done, count)};
    RowErrors errors;
    for (size_t i = 0; i < results_.size(); ++i) {
      results_[i].accumulator->finish(states, before.column(keys_.size() + i), errors);
    }
    // Retract the previous faults. emit() reports them again if they persist.
    for (RowError& error : errors) out.failed_rows.push_back({std::move(error.reason), -1, error.state});
    for (size_t i = 0; i < count; ++i) before.end_row();
    Touched& last = *touched_.back();
    touched_bytes_ -= std::exchange(last.bytes, last.measure());
    touched_bytes_ += last.bytes;
  }
}

void Group::add_keys(size_t begin, size_t count, const std::vector<ColumnPtr>& keys, BatchBuilder& into) const {
  for (size_t key = 0; key < keys.size(); ++key) {
    if (has_multiple_forms(keys[key]->type.kind)) continue;
    for (const uint32_t row : numbers_.first_rows().subspan(begin, count)) into.column(key).add_from(*keys[key], row);
  }
  if (variant_keys_.empty()) return;
  BatchBuilder builder(variant_schema_);
  for (const std::string_view form : std::span(new_variants_).subspan(begin, count)) read_stored_row(form, builder);
  const Batch forms = builder.finish();
  for (size_t i = 0; i < variant_keys_.size(); ++i) {
    for (uint32_t row = 0; row < forms.rows; ++row) into.column(variant_keys_[i]).add_from(*forms.columns[i], row);
  }
}

void Group::record_failed_rows(RowErrors errors, const Batch& delta, Output& out) {
  for (RowError& error : errors) {
    const auto at = std::ranges::lower_bound(rows_, error.row) - rows_.begin();
    const std::string_view key = state_keys_[numbers_.row_groups()[static_cast<size_t>(at)]];
    const int64_t weight = delta.weight(error.row);
    add_to_counted_row(failure_counts_, key, weight);
    out.failed_rows.push_back({std::move(error.reason), weight, error.state, error.row});
  }
}

bool Group::has_result(std::string_view key, const char* state) const {
  return (keys_.empty() || read_count(state + kRowsOffset) > 0) && (failure_counts_.size() == 0 || !failure_counts_.find(key));
}

Step Group::finish_epoch(const Frontier& at, Output& out) {
  if (keys_.empty() && groups_.size() == 0) {  // an aggregate without keys has a row even for no input
    numbers_.assign({}, std::vector<uint32_t>{0});
    find_states({});
    touch({}, out);
  }
  for (size_t step = 0; emitted_ < touched_.size(); ++step) {
    if (step == kEmittedPerStep) return Step::kMoreOutput;
    emit(*touched_[emitted_], out);
    touched_bytes_ -= touched_[emitted_]->bytes;
    touched_[emitted_++].reset();
  }
  if (sweep_) sweep(at.watermark);
  for (const auto& values : distinct_) values->end_epoch();
  touched_.clear();
  emitted_ = 0;
  numbers_.clear();
  number_bytes_ = 0;
  state_keys_.clear();
  state_rows_.clear();
  return Step::kDone;
}

void Group::sweep(TimestampUs watermark) {
  std::vector<Table*> swept = tables();
  if (progress_) {
    swept.pop_back();
    watermark = progress_->advance(watermark, !touched_.empty() || sweep_->is_due(closing_->closed_at(watermark), swept));
  }
  // A group may have a row in each table.
  const size_t rows = kSweptRows + kSweptRowsPerGroup * (swept.size() - 1) * kBatchRowsMax * touched_.size();
  sweep_->run(closing_->closed_at(watermark), swept, rows);
}

void Group::emit(Touched& touched, Output& out) {
  GroupResults before{touched.before.finish(), {}};
  const uint32_t count = before.rows.rows;
  const GroupStates states{std::span(state_keys_).subspan(touched.begin, count),
                           std::span(state_rows_).subspan(touched.begin, count)};
  for (const char* state : states.rows) prefetch_group_state(state, state_size_);
  GroupResults after{before.rows, std::vector<char>(count, 1)};
  RowErrors errors;
  for (size_t i = 0; i < results_.size(); ++i) {
    ColumnPtr& column = after.rows.columns[keys_.size() + i];
    ColumnBuilder builder(column->type);
    builder.reserve(count);
    results_[i].accumulator->finish(states, builder, errors);
    column = builder.finish();
  }
  for (RowError& error : errors) {
    after.is_shown[error.row] = 0;
    out.failed_rows.push_back({std::move(error.reason), 1, error.state});
  }
  before.is_shown.resize(count);
  for (uint32_t i = 0; i < count; ++i) {
    char* state = states.rows[i];
    if (!has_result(states.keys[i], state)) after.is_shown[i] = 0;
    before.is_shown[i] = std::exchange(*state, after.is_shown[i]);
    if (!keys_.empty() && read_count(state + kRowsOffset) == 0) groups_.erase(states.keys[i]);
  }
  emit_difference(before, after, out);
}

GroupLayout Group::group_layout() {
  GroupLayout layout{.states = &groups_, .header_size = kResultsOffset, .state_size = state_size_, .failures = &failure_counts_};
  for (const Result& result : results_) {
    AggregateSlot slot{result.accumulator->offset(), result.accumulator->size(), result.accumulator->tables()};
    for (const auto& values : distinct_) {
      if (const uint8_t bit = values->bit_of(*result.accumulator)) slot = {slot.offset, slot.size, {&values->table()}, bit};
    }
    slot.key_table = result.accumulator->key_table();
    layout.aggregates.push_back(std::move(slot));
  }
  return layout;
}

size_t Group::key_size(std::string_view key) const {
  size_t size = 0;
  for (const size_t column : key_order_) size += key_size_of_value(key.substr(size), keys_[column]->type());
  return size;
}

// A table key and the values after the state together have the format of RankRowCodec.
Batch Group::read_keys(std::span<const std::string_view> table_keys, std::span<const std::string> rows) const {
  Schema ordered;
  for (const size_t key : key_order_) ordered.fields.push_back(schema_->fields[key]);
  BatchBuilder builder(std::make_shared<const Schema>(ordered));
  const RankRowCodec codec(builder.schema());
  for (size_t i = 0; i < rows.size(); ++i) {
    codec.read(std::string(table_keys[i]).append(rows[i], state_size_), builder);
    builder.end_row();
  }
  const Batch stored = builder.finish();
  Batch keys = stored;
  for (size_t i = 0; i < key_order_.size(); ++i) {
    keys.columns[key_order_[i]] = stored.columns[i];
    ordered.fields[i] = schema_->fields[i];
  }
  keys.schema = std::make_shared<const Schema>(std::move(ordered));
  return keys;
}

std::string Group::write_keys(const Batch& keys, std::string& state) const {
  std::string table_key;
  for (const size_t key : key_order_) append_key(table_key, *keys.columns[key], 0);
  for (const size_t key : variant_keys_) append_cell(state, *keys.columns[key], 0);
  return table_key;
}

// The sweep may not have reached a closed group yet, or only some of its tables.
void Group::emit_open_rows(size_t range, Output& out) {
  const TimestampUs closed = progress_ ? closing_->closed_at(progress_->get()) : kNoTime;
  const std::string least = closed == kNoTime ? "" : first_key_after(closed);
  scan_group_states(groups_, range, least, [&](const GroupStates& states, std::span<const std::string> rows) {
    GroupResults results{read_keys(states.keys, rows), {}};
    results.rows.schema = schema_;
    for (const char* state : states.rows) results.is_shown.push_back(*state);
    RowErrors errors;
    for (const Result& result : results_) {
      ColumnBuilder column(schema_->fields[results.rows.columns.size()].type);
      result.accumulator->finish(states, column, errors);
      results.rows.columns.push_back(column.finish());
    }
    for (RowError& error : errors) out.failed_rows.push_back({std::move(error.reason), 1, error.state});
    emit_shown(results, 1, out);
  });
}

}  // namespace weir::streams
