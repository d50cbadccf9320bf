#include "weir/streams/view/published_rows.h"

#include <algorithm>
#include <cstring>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "weir/columnar/row.h"
#include "weir/streams/state/row_weights.h"
#include "weir/streams/state/table_rows.h"
#include "weir/streams/stored_value.h"
#include "weir/streams/value_forms.h"

namespace weir::streams {

using columnar::BatchBuilder;

namespace {

int64_t copies_of(std::string_view row) { return read_count(row.data()); }

// Whether equal values of the field may print differently.
bool has_several_forms(const columnar::Field& field) {
  using enum columnar::TypeKind;
  const columnar::TypeKind kind = field.type.kind == kArray ? field.type.element : field.type.kind;
  return kind == kNumeric ? field.type.precision == 0 : has_multiple_forms(kind);
}

// Sums, for each distinct row, its weights in `gone` and its positive weights in `changes`. Omits rows whose sum is 0.
std::vector<Batch> net_changes(const SchemaPtr& schema, const std::vector<Batch>& gone, const std::vector<Batch>& changes) {
  std::unordered_map<std::string, int64_t> sums;
  std::string bytes;
  for (const std::vector<Batch>* const batches : {&gone, &changes}) {
    for (const Batch& batch : *batches) {
      for (uint32_t row = 0; row < batch.rows; ++row) {
        if (batches == &changes && batch.weight(row) < 0) continue;
        bytes.clear();
        append_row(bytes, batch, row);
        sums[bytes] += batch.weight(row);
      }
    }
  }
  std::vector<Batch> net;
  BatchBuilder builder(schema);
  for (const auto& [row, weight] : sums) {
    if (weight == 0) continue;
    read_stored_row(row, builder, weight);
    if (builder.is_full()) net.push_back(builder.finish());
  }
  if (builder.rows() > 0) net.push_back(builder.finish());
  return net;
}

}  // namespace

PublishedRows::PublishedRows(ViewLayout layout, bool has_exact_retractions)
    : format_(std::move(layout)),
      schema_(format_.layout().schema),
      is_counted_(format_.is_counted()),
      is_row_the_key_(format_.layout().stores_rows_once),
      has_variants_(is_counted_ && !is_row_the_key_ && std::ranges::any_of(schema_->fields, has_several_forms)),
      has_exact_retractions_(has_exact_retractions && !is_counted_),
      table_("rows", Table::Order::kHashed) {
  if (is_counted_) set_row_weight(table_, &copies_of, [this] { return size_; });
}

void PublishedRows::on_restored() {
  indexes_.on_restored();
  size_ = is_counted_ ? total_weight(table_) : static_cast<int64_t>(table_.size());
}

std::unique_ptr<PublishedRows> PublishedRows::copy() {
  auto copy = std::make_unique<PublishedRows>(format_.layout());
  copy->table_.rows().copy_from(table_.rows());
  copy->indexes_.table().rows().copy_from(indexes_.table().rows());
  copy->indexes_.on_restored();
  copy->size_ = size_;
  return copy;
}

std::vector<Batch> PublishedRows::take_replicated_batches() {
  return replicated_ == nullptr ? std::vector<Batch>() : std::exchange(replicated_->batches, {});
}

void PublishedRows::before_replicated_row(std::string_view key, std::optional<std::string_view> row) {
  if (replicated_ == nullptr) replicated_ = std::make_unique<ReplicatedChanges>(BatchBuilder(schema_));
  const std::optional<std::string_view> stored = table_.peek(key, bytes_);
  const StoredRow before = stored ? format_.row_of(key, *stored) : StoredRow();
  const StoredRow after = row ? format_.row_of(key, *row) : StoredRow();
  if (before.values == after.values) return add_replicated_change(after.values, after.count - before.count);
  add_replicated_change(before.values, -before.count);
  add_replicated_change(after.values, after.count);
}

void PublishedRows::add_replicated_change(std::string_view values, int64_t weight) {
  if (weight == 0) return;
  read_stored_row(values, replicated_->builder, weight);
  if (replicated_->builder.is_full()) replicated_->batches.push_back(replicated_->builder.finish());
}

std::vector<Batch> PublishedRows::finish_replicated_epoch() {
  on_restored();
  if (replicated_ == nullptr) return {};
  if (replicated_->builder.rows() > 0) replicated_->batches.push_back(replicated_->builder.finish());
  return std::move(std::exchange(replicated_, nullptr)->batches);
}

// Retractions are applied before insertions, because an update is one of each. Almost always the retracted row is stored. If it
// is not, it was inserted in the same epoch, as happens with joins, and the remaining changes are summed first.
void PublishedRows::apply(const std::vector<Batch>& changes) {
  if (has_exact_retractions_ && table_.spilled_bytes() > 0) {
    for (const Batch& batch : changes) {
      retract_unread(batch);
      apply(batch, true);
    }
    return;
  }
  std::vector<Batch> unmatched;
  for (const Batch& batch : changes) apply(batch, false, &unmatched);
  if (unmatched.empty()) {
    for (const Batch& batch : changes) apply(batch, true);
    return;
  }
  const std::vector<Batch> rest = net_changes(schema_, unmatched, changes);
  for (const bool is_insert : {false, true}) {
    for (const Batch& batch : rest) apply(batch, is_insert);
  }
}

void PublishedRows::retract_unread(const Batch& batch) {
  std::string key;
  for (uint32_t row = 0; row < batch.weights.size(); ++row) {
    if (batch.weight(row) > 0) continue;
    key.clear();
    bytes_.clear();
    format_.append_table_key(key, batch, row);
    append_row(bytes_, batch, row);
    table_.rows().assume_stored(key, bytes_);
    table_.erase(key);
    note_write(key, {});
    if (!indexes_.is_empty()) indexes_.update(key, batch, row, false);
  }
}

void PublishedRows::apply(const Batch& batch, bool is_insert, std::vector<Batch>* unmatched) {
  if (!is_insert && batch.weights.empty()) return;
  keys_.clear();
  rows_.clear();
  for (uint32_t row = 0; row < batch.rows; ++row) {
    if ((batch.weight(row) > 0) != is_insert) continue;
    format_.append_table_key(keys_.next(), batch, row);
    keys_.keep();
    rows_.push_back(row);
  }
  const auto keys = keys_.views();
  table_.prefetch(keys);
  std::vector<uint32_t> left;
  for (size_t i = 0; i < keys.size(); ++i) {
    const int64_t weight = batch.weight(rows_[i]);
    bytes_.clear();
    if (!is_row_the_key_) append_row(bytes_, batch, rows_[i]);
    const std::string_view key = has_variants_ ? stored_key(keys[i], is_insert) : keys[i];
    if (unmatched != nullptr && !is_stored(key, -weight)) {
      left.push_back(rows_[i]);
      continue;
    }
    if (is_counted_) {
      count(key, weight);
    } else if (is_insert) {
      table_.put(key, bytes_);
      note_write(key, bytes_);
    } else {
      table_.erase(key);
      note_write(key, {});
    }
    if (!indexes_.is_empty()) indexes_.update(key, batch, rows_[i], is_counted_ ? has_copies(key) : is_insert);
  }
  if (!is_counted_) size_ = static_cast<int64_t>(table_.size());
  if (!left.empty()) unmatched->push_back(pick(batch, left));
}

// Earlier releases counted all equal rows under the plain key, however they print, so retractions fall back to that key.
std::string_view PublishedRows::stored_key(std::string_view key, bool is_insert) {
  const auto plain = table_.find(key);
  if (plain && plain->substr(sizeof(int64_t)) == bytes_) return key;
  variant_.assign(key).append(bytes_);
  return (plain && is_insert) || table_.find(variant_) ? std::string_view(variant_) : key;
}

bool PublishedRows::is_stored(std::string_view key, int64_t copies) const {
  const auto row = table_.find(key);
  if (!row) return false;
  return is_counted_ ? copies_of(*row) >= copies && row->substr(sizeof copies) == bytes_ : copies == 1 && *row == bytes_;
}

void PublishedRows::count(std::string_view key, int64_t weight) {
  size_ += weight;
  const Table::RowRef place = table_.edit(key, sizeof weight + bytes_.size());
  if (place.is_new) std::ranges::copy(bytes_, place.row.begin() + sizeof weight);
  const int64_t copies = copies_of({place.row.data(), place.row.size()}) + weight;
  std::memcpy(place.row.data(), &copies, sizeof copies);
  note_write(key, {place.row.data(), copies == 0 ? 0 : place.row.size()});
  if (copies == 0) table_.erase(key);
}

bool PublishedRows::has_copies(std::string_view key) const {
  const auto row = table_.find(key);
  return row && copies_of(*row) > 0;
}

}  // namespace weir::streams
