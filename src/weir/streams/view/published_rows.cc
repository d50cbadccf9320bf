#include "weir/streams/view/published_rows.h"

#include <algorithm>
#include <cstring>
#include <numeric>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/state/row_weights.h"
#include "weir/streams/state/table_rows.h"
#include "weir/streams/stored_count.h"
#include "weir/streams/value_forms.h"

namespace weir::streams {

using columnar::BatchBuilder;
using columnar::Value;

namespace {

// Reads of more rows than this are not cached.
constexpr size_t kCachedRowsMax = 10'000;
constexpr size_t kCachedOrdersMax = 16;
// A cached order is dropped after this many epochs without a read.
constexpr size_t kUnreadEpochsMax = 1000;
// A cached order holds some extra rows, so that retractions rarely force a new scan.
constexpr size_t kSpareRows = 100;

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
    const auto is_read = read_row(row, builder, weight);
    WEIR_ASSERT(is_read.has_value(), row.size());
    if (builder.is_full()) net.push_back(builder.finish());
  }
  if (builder.rows() > 0) net.push_back(builder.finish());
  return net;
}

}  // namespace

PublishedRows::PublishedRows(ViewLayout layout)
    : format_(std::move(layout)),
      schema_(format_.layout().schema),
      is_counted_(format_.is_counted()),
      is_row_the_key_(format_.layout().stores_rows_once),
      has_variants_(is_counted_ && !is_row_the_key_ && std::ranges::any_of(schema_->fields, has_several_forms)),
      table_("rows", Table::Order::kHashed) {
  if (is_counted_) set_row_weight(table_, &copies_of);
}

void PublishedRows::on_restored() {
  if (!is_replica_) cached_orders_.clear();
  refresh();
}

void PublishedRows::refresh() {
  indexes_.on_restored();
  size_ = is_counted_ ? total_weight(table_) : static_cast<int64_t>(table_.size());
}

std::unique_ptr<PublishedRows> PublishedRows::snapshot() {
  auto copy = std::make_unique<PublishedRows>(format_.layout());
  copy->table_.rows().copy_from(table_.rows());
  copy->indexes_.table().rows().copy_from(indexes_.table().rows());
  copy->indexes_.on_restored();
  copy->size_ = size_;
  copy->cached_orders_ = std::exchange(cached_orders_, {});
  return copy;
}

std::vector<Batch> PublishedRows::take_replicated_batches() {
  return replicated_ == nullptr ? std::vector<Batch>() : std::exchange(replicated_->batches, {});
}

void PublishedRows::age_cached_orders() {
  std::erase_if(cached_orders_, [](CachedOrder& cached) { return ++cached.unread > kUnreadEpochsMax; });
}

void PublishedRows::before_replicated_row(std::string_view key, std::optional<std::string_view> row, bool collects) {
  if (!collects && cached_orders_.empty()) return;
  if (replicated_ == nullptr) replicated_ = std::make_unique<ReplicatedChanges>(BatchBuilder(schema_), collects);
  const std::optional<std::string_view> stored = table_.peek(key, bytes_);
  const StoredRow before = stored ? format_.row_of(key, *stored) : StoredRow();
  const StoredRow after = row ? format_.row_of(key, *row) : StoredRow();
  if (before.values == after.values) return add_replicated_change(key, after.values, after.count - before.count, after.count > 0);
  add_replicated_change(key, before.values, -before.count, false);
  add_replicated_change(key, after.values, after.count, after.count > 0);
}

void PublishedRows::add_replicated_change(std::string_view key, std::string_view values, int64_t weight, bool is_present) {
  if (weight == 0) return;
  const auto is_read = read_row(values, replicated_->builder, weight);
  WEIR_ASSERT(is_read.has_value(), format_.layout().name);
  replicated_->keys.next() += key;
  replicated_->keys.keep();
  replicated_->is_present.push_back(is_present);
  if (replicated_->builder.is_full()) finish_replicated_batch();
}

void PublishedRows::finish_replicated_batch() {
  ReplicatedChanges& changes = *replicated_;
  if (changes.builder.rows() == 0) return;
  Batch batch = changes.builder.finish();
  for (uint32_t row = 0; row < batch.rows; ++row) update_cached_orders(changes.keys[row], batch, row, changes.is_present[row]);
  changes.keys.clear();
  changes.is_present.clear();
  if (changes.is_collected) changes.batches.push_back(std::move(batch));
}

std::vector<Batch> PublishedRows::finish_replicated_epoch() {
  is_replica_ = true;
  refresh();
  if (replicated_ == nullptr) return {};
  finish_replicated_batch();
  age_cached_orders();
  return std::move(std::exchange(replicated_, nullptr)->batches);
}

// Retractions are applied before insertions, because an update is one of each. Almost always the retracted row is stored. If it
// is not, it was inserted in the same epoch, as happens with joins, and the remaining changes are summed first.
void PublishedRows::apply(const std::vector<Batch>& changes) {
  age_cached_orders();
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
    } else {
      table_.erase(key);
    }
    if (cached_orders_.empty() && indexes_.is_empty()) continue;
    const bool is_present = is_counted_ ? has_copies(key) : is_insert;
    update_cached_orders(key, batch, rows_[i], is_present);
    indexes_.update(key, batch, rows_[i], is_present);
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
  if (copies == 0) table_.erase(key);
}

bool PublishedRows::has_copies(std::string_view key) const {
  const auto row = table_.find(key);
  return row && copies_of(*row) > 0;
}

bool PublishedRows::append_place(std::string& place, const RowOrder& order, const Batch& batch, uint32_t row) const {
  if (!order.append(place, batch, row)) return false;
  if (is_row_the_key_) append_key(place, batch, row);  // the bytes of a row do not sort like its values
  return true;
}

void PublishedRows::update_cached_orders(std::string_view key, const Batch& batch, uint32_t row, bool is_present) {
  for (CachedOrder& cached : cached_orders_) {
    scratch_.clear();
    if (!append_place(scratch_, cached.order, batch, row)) continue;
    const size_t key_begin = scratch_.size();
    scratch_ += key;
    if (is_present) {
      cached.rows.add(scratch_, key_begin);
    } else {
      cached.rows.remove(scratch_);
    }
  }
}

std::optional<std::string> PublishedRows::full_key(const RowOrder& order) const {
  return has_variants_ || is_row_the_key_ ? std::nullopt : order.full_key(format_.key_columns());
}

void PublishedRows::scan_candidates(const RowOrder& order, Table::Visit visit) const {
  std::string buffer;
  const auto visit_key = [&](std::string_view key) {
    const auto value = table_.peek(key, buffer);
    return !value || visit(key, *value);
  };
  if (const std::optional<std::string> key = full_key(order)) {
    visit_key(*key);
  } else if (const std::optional<std::string> prefix = indexes_.lookup_prefix(order)) {
    indexes_.for_each_key(*prefix, visit_key);
  } else {
    table_.scan_all(visit);
  }
}

void PublishedRows::for_each_match(const RowOrder& order,
                                   FunctionRef<bool(std::string_view place, size_t key_begin)> visit) const {
  BatchBuilder builder(schema_);
  KeyList keys;  // of the rows in the builder
  std::string place;
  bool wants_more = true;
  const auto filter = [&] {
    const Batch batch = builder.finish();
    for (uint32_t row = 0; row < batch.rows && wants_more; ++row) {
      place.clear();
      if (!append_place(place, order, batch, row)) continue;
      const size_t key_begin = place.size();
      place += keys[row];
      wants_more = visit(place, key_begin);
    }
    keys.clear();
  };
  scan_candidates(order, [&](std::string_view key, std::string_view value) {
    const auto is_read = read_row(format_.row_of(key, value).values, builder);
    WEIR_ASSERT(is_read.has_value(), table_.name());
    keys.next() += key;
    keys.keep();
    if (builder.is_full()) filter();
    return wants_more;
  });
  filter();
}

void PublishedRows::rank_all(const RowOrder& order, RankedRows& into, size_t charged) const {
  for_each_match(order, [&](std::string_view place, size_t key_begin) {
    into.add(place, key_begin);
    if (charged == 0) return true;
    --charged;
    return charge_memory(kMapEntryBytes + sizeof(std::string) + place.size());
  });
}

RankedRows& PublishedRows::ranked(const RowOrder& order, size_t limit) {
  auto found = std::ranges::find(cached_orders_, order, &CachedOrder::order);
  if (found != cached_orders_.end() && found->rows.covers_limit(limit)) {
    found->unread = 0;
    return found->rows;
  }
  if (found == cached_orders_.end() && cached_orders_.size() == kCachedOrdersMax)
    found = std::ranges::max_element(cached_orders_, {}, &CachedOrder::unread);
  if (found != cached_orders_.end()) cached_orders_.erase(found);
  // Cached only when complete, because reading a spilled row can fail.
  RankedRows rows(limit + limit / 2 + kSpareRows);
  rank_all(order, rows);
  return cached_orders_.emplace_back(order, std::move(rows)).rows;
}

void PublishedRows::for_each_row(const ReadRequest& request, FunctionRef<bool(std::string_view row, int64_t copies)> visit) {
  size_t left = request.limit;
  const auto give = [&](std::string_view key, std::string_view value) {
    const StoredRow row = format_.row_of(key, value);
    if (row.count <= 0) return true;
    const size_t given = std::min(static_cast<size_t>(row.count), left);
    left -= given;
    return visit(row.values, static_cast<int64_t>(given)) && left > 0;
  };
  std::string buffer;
  const auto give_key = [&](std::string_view key) {
    const auto value = table_.peek(key, buffer);
    return !value || give(key, *value);
  };
  const size_t limit = std::min(request.limit, table_.size());
  if (limit == 0) return;
  const RowOrder order(request);
  const bool is_whole_table = request.equals.empty() && request.order.empty();
  if (limit <= kCachedRowsMax && !full_key(order) && !indexes_.lookup_prefix(order)) {
    ranked(order, limit).for_each_key(give_key);
  } else if (is_whole_table && request.accepts_any_order) {
    table_.scan_all(give);
  } else if (request.order.empty() && request.accepts_any_order) {
    for_each_match(order, [&](std::string_view place, size_t key_begin) { return give_key(place.substr(key_begin)); });
  } else if (is_whole_table && !is_row_the_key_) {
    // Sorting the keys needs no decoding.
    KeyList keys;
    table_.scan_all([&](std::string_view key, std::string_view) {
      keys.next() += key;
      keys.keep();
      return charge_memory(key.size() + sizeof(size_t) + sizeof(uint32_t));
    });
    if (is_memory_denied()) return;
    std::vector<uint32_t> sorted(keys.size());
    std::iota(sorted.begin(), sorted.end(), 0);
    std::ranges::sort(sorted, {}, [&](uint32_t index) { return keys[index]; });
    for (const uint32_t index : sorted) {
      if (!give_key(keys[index])) return;
    }
  } else {
    RankedRows once(limit);
    rank_all(order, once, limit);
    once.for_each_key(give_key);
  }
}

std::vector<std::vector<Value>> PublishedRows::read(const ReadRequest& request) {
  std::vector<std::vector<Value>> values;
  for_each_row(request, [&](std::string_view row, int64_t copies) {
    if (!charge_memory(row.size() + schema_->fields.size() * sizeof(Value), static_cast<uint64_t>(copies))) return false;
    for (; copies > 0; --copies) values.push_back(*read_row(row, *schema_));
    return true;
  });
  return values;
}

void PublishedRows::scan(const ReadRequest& request, FunctionRef<bool(Batch rows)> consume) {
  BatchBuilder builder(schema_);
  size_t bytes = 0;  // in the builder
  for_each_row(request, [&](std::string_view row, int64_t copies) {
    const auto is_read = read_row(row, builder, copies);
    WEIR_ASSERT(is_read.has_value(), table_.name());
    bytes += row.size();
    if (!builder.is_full() && bytes < kStepBytesMax) return true;
    bytes = 0;
    return consume(builder.finish());
  });
  if (builder.rows() > 0) consume(builder.finish());
}

}  // namespace weir::streams
