#include "weir/streams/view/view_indexes.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/operator.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

// A step ends after the range in which it reaches this number of rows, or kStepBytesMax.
constexpr size_t kIndexRowsPerStep = 32'768;
constexpr std::string_view kIndexProgressPrefix{"\0", 1};
constexpr auto kIndexComplete = static_cast<int32_t>(kRanges);

std::string_view index_number_bytes(const int32_t& number) { return {reinterpret_cast<const char*>(&number), sizeof number}; }

std::string index_prefix_of(const std::vector<size_t>& columns) {
  WEIR_ASSERT(!columns.empty() && columns.size() <= INT8_MAX, columns.size());
  std::string prefix(1, static_cast<char>(columns.size()));
  for (const size_t column : columns) prefix += index_number_bytes(static_cast<int32_t>(column));
  return prefix;
}

}  // namespace

void ViewIndexes::on_restored() {
  indexes_.clear();
  table_.scan(kIndexProgressPrefix, [&](std::string_view key, std::string_view progress) {
    if (!key.starts_with(kIndexProgressPrefix)) return false;
    Index index{.columns = {}, .prefix = std::string(key.substr(1)), .progress = load_stored<int32_t>(progress)};
    for (size_t at = 2; at < key.size(); at += sizeof(int32_t))
      index.columns.push_back(static_cast<size_t>(load_stored<int32_t>(key.substr(at))));
    indexes_.push_back(std::move(index));
    return true;
  });
  update_has_work();
}

void ViewIndexes::set_wanted(std::vector<std::vector<size_t>> indexes) {
  wanted_ = std::move(indexes);
  update_has_work();
}

bool ViewIndexes::is_wanted(const Index& index) const {
  return index.progress != kDeleting && (!wanted_ || std::ranges::find(*wanted_, index.columns) != wanted_->end());
}

void ViewIndexes::update_has_work() {
  has_work_ = std::ranges::any_of(indexes_, [&](const Index& one) { return !is_wanted(one) || one.progress != kIndexComplete; });
  if (has_work_ || !wanted_) return;
  has_work_ = std::ranges::any_of(*wanted_, [&](const std::vector<size_t>& columns) {
    return std::ranges::find(indexes_, columns, &Index::columns) == indexes_.end();
  });
}

void ViewIndexes::store_progress(const Index& index) {
  table_.put(std::string(kIndexProgressPrefix) + index.prefix, index_number_bytes(index.progress));
}

// Obsolete indexes are deleted first, which frees memory for the new ones.
void ViewIndexes::work(const Table& rows, const StoredRows& format) {
  if (!has_work_) return;
  const auto obsolete = std::ranges::find_if(indexes_, [&](const Index& index) { return !is_wanted(index); });
  if (obsolete != indexes_.end()) {
    obsolete->progress = kDeleting;
    store_progress(*obsolete);
    if (delete_some(*obsolete)) {
      table_.erase(std::string(kIndexProgressPrefix) + obsolete->prefix);
      indexes_.erase(obsolete);
    }
    return update_has_work();
  }
  for (const std::vector<size_t>& columns : wanted_.value_or(std::vector<std::vector<size_t>>())) {
    if (std::ranges::find(indexes_, columns, &Index::columns) != indexes_.end()) continue;
    store_progress(indexes_.emplace_back(columns, index_prefix_of(columns)));
  }
  const auto incomplete = std::ranges::find_if(indexes_, [](const Index& index) { return index.progress != kIndexComplete; });
  if (incomplete != indexes_.end()) build_some(*incomplete, rows, format);
  update_has_work();
}

void ViewIndexes::build_some(Index& index, const Table& rows, const StoredRows& format) {
  columnar::BatchBuilder builder(format.layout().schema);
  KeyList keys;  // of the rows in the builder
  size_t indexed = 0;
  const size_t bytes_max = table_.bytes() + kStepBytesMax;
  const auto add_entries = [&] {
    const columnar::Batch batch = builder.finish();
    const auto views = keys.views();
    for (uint32_t row = 0; row < batch.rows; ++row) update_entry(index, views[row], batch, row, true);
    keys.clear();
  };
  while (index.progress != kIndexComplete && indexed < kIndexRowsPerStep && table_.bytes() < bytes_max) {
    rows.scan_range(static_cast<size_t>(index.progress++), [&](std::string_view key, std::string_view value) {
      read_stored_row(format.row_of(key, value).values, builder);
      keys.add(key);
      ++indexed;
      if (builder.is_full()) add_entries();
      return true;
    });
  }
  add_entries();
  store_progress(index);
}

bool ViewIndexes::delete_some(const Index& index) {
  std::vector<std::string> entries;
  table_.scan(index.prefix, [&](std::string_view entry, std::string_view) {
    if (!entry.starts_with(index.prefix)) return false;
    entries.emplace_back(entry);
    return entries.size() < kIndexRowsPerStep;
  });
  for (const std::string& entry : entries) table_.erase(entry);
  return entries.size() < kIndexRowsPerStep;
}

void ViewIndexes::update_entry(const Index& index, std::string_view key, const columnar::Batch& batch, uint32_t row,
                               bool is_present) {
  entry_ = index.prefix;
  append_key(entry_, batch, row, index.columns);
  entry_ += key;
  if (is_present)
    table_.put(entry_, index_number_bytes(static_cast<int32_t>(key.size())));
  else
    table_.erase(entry_);
}

void ViewIndexes::update(std::string_view key, const columnar::Batch& batch, uint32_t row, bool is_present) {
  for (const Index& index : indexes_) {
    if (index.progress != kDeleting) update_entry(index, key, batch, row, is_present);
  }
}

std::vector<ViewIndexes::Index> ViewIndexes::complete() const {
  std::vector<Index> found = indexes_;
  std::erase_if(found, [](const Index& index) { return index.progress != kIndexComplete; });
  return found;
}

std::string_view ViewIndexes::table_key_of(std::string_view entry, std::string_view value) {
  return entry.substr(entry.size() - static_cast<size_t>(load_stored<int32_t>(value)));
}

}  // namespace weir::streams
