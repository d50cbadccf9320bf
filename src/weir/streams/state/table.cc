#include "weir/streams/state/table.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/state/key_hash.h"
#include "weir/streams/state/order_builder.h"
#include "weir/streams/state/row_weights.h"
#include "weir/streams/state/spilled_rows.h"
#include "weir/streams/state/table_rows.h"
#include "weir/streams/state/table_versions.h"

namespace weir::streams {
namespace {

// The change list frees its memory after an epoch with more changes than this.
constexpr size_t kRetainedChangesMax = 65'536;
// prefetch() works on groups of keys whose slots fit into the first-level cache.
constexpr size_t kPrefetchedKeysMax = 128;
constexpr size_t kFetchedBytesMax = size_t{1} << 20;  // by one prefetch()
constexpr size_t kRetainedReadBufferBytesMax = 4096;

// The epoch log stores a key and a row with at least one byte for each size.
size_t logged_bytes_of(const Entry* entry) { return size_t{entry->key_size} + entry->row_size + 2; }

auto keep_first_row(std::optional<Table::Found>& found, std::string_view prefix) {
  return [&found, prefix](std::string_view key, std::string_view row) {
    if (key.starts_with(prefix)) found = {key, row};
    return false;
  };
}

void fill_entry(Entry* entry, std::string_view row) {
  if (!row.empty()) std::memmove(entry->row_begin(), row.data(), row.size());
}

}  // namespace

TableRows::TableRows(std::string name, Table::Order order) : name_(std::move(name)), is_sorted_(order == Table::Order::kSorted) {
  if (is_sorted_) order_ = std::make_unique<KeyOrder>();
}

TableRows::~TableRows() {
  free_entries(index_);
  if (spilled_) free_entries(spilled_->cache());
  if (spilled_ && !is_copy_) spilled_->clear();
  if (versions_) versions_->tree().adopt();
}

TableVersions& TableRows::start_versions() {
  if (!versions_) versions_ = std::make_unique<TableVersions>(*this);
  return *versions_;
}

void TableRows::stop_versions() {
  versions_->sync();
  WEIR_ASSERT(!versions_->tree().has_versions(), name_);
  versions_.reset();
  index_.for_all([](Entry* entry) { entry->is_shared = 0; });
}

void TableRows::free_entries(HashIndex& index) {
  index.for_all([&](Entry* entry) {
    if (!entry->is_shared) allocator_.free(entry);
  });
  index.clear();
}

const KeyOrder& TableRows::order() {
  if (order_) return *order_;
  WEIR_ASSERT(is_sorted_, name_);
  for (OrderBuilder builder(*this); builder.step();) {
  }
  return *order_;
}

void TableRows::keep_order() {
  if (is_sorted_) order();
  keeps_order_ = true;
}

SpilledRows& TableRows::spilled() {
  if (!spilled_) spilled_ = std::make_unique<SpilledRows>();
  return *spilled_;
}

size_t TableRows::evictable_bytes() const {
  return allocator_.bytes() + index_.bytes() + changed_.capacity() * sizeof(Entry*) + (order_ ? order_->bytes() : 0) +
         (spilled_ ? spilled_->cache().bytes() : 0) - (versions_ ? versions_->allocated_bytes() : 0);
}

void TableRows::evict() {
  WEIR_ASSERT(changed_.empty(), name_);
  changed_.shrink_to_fit();
  if (order_) order_ = std::make_unique<KeyOrder>();
  free_entries(index_);
  if (spilled_) free_entries(spilled_->cache());
  if (size_ == 0 && spilled_) std::exchange(spilled_, nullptr)->clear();
  if (versions_) versions_->on_evicted();
}

Entry* TableRows::add_to_cache(std::string_view key, uint64_t hash, std::string_view row) {
  Entry* const entry = allocator_.make(key, row.size());
  entry->is_spilled = 1;
  fill_entry(entry, row);
  spilled_->cache().insert(entry, hash);
  return entry;
}

Entry* TableRows::find_spilled(std::string_view key, uint64_t hash) {
  if (Entry* const cached = spilled_->cache().find(key, hash)) return cached;
  if (!spilled_->find(key, hash, read_buffer_)) return nullptr;
  Entry* const entry = add_to_cache(key, hash, read_buffer_);
  if (read_buffer_.capacity() > kRetainedReadBufferBytesMax) std::string().swap(read_buffer_);
  return entry;
}

void TableRows::assume_stored(std::string_view key, std::string_view row) {
  const uint64_t hash = hash_of_key(key);
  if (spilled_ && index_.find(key, hash) == nullptr && spilled_->cache().find(key, hash) == nullptr) add_to_cache(key, hash, row);
}

void TableRows::put_scanned(std::string_view key, std::string_view row) {
  Entry* entry = reinterpret_cast<Entry*>(const_cast<char*>(key.data())) - 1;
  WEIR_ASSERT(entry->key_size == key.size() && !entry->is_erased, name_);
  if (entry->change == 0 || versions_ || entry->row_size != row.size()) {
    const uint64_t hash = hash_of_key(key);
    entry = place(find_for_change(key, hash), key, hash, row.size());
    mark_changed(entry);
  }
  fill_entry(entry, row);
}

void TableRows::fetch_spilled(std::span<const std::string_view> keys) {
  constexpr size_t kFiltersAhead = 8;
  std::vector<std::pair<uint64_t, std::string_view>> absent;
  for (const std::string_view key : keys) {
    const uint64_t hash = hash_of_key(key);
    if (index_.find(key, hash) == nullptr) absent.emplace_back(hash, key);
  }
  std::ranges::sort(absent, {}, [](const auto& one) { return one.first; });
  const size_t bytes_max = allocator_.bytes() + kFetchedBytesMax;
  for (size_t i = 0; i < absent.size() && allocator_.bytes() < bytes_max; ++i) {
    if (i + kFiltersAhead < absent.size()) spilled_->prefetch(absent[i + kFiltersAhead].first);
    find_spilled(absent[i].second, absent[i].first);
  }
}

Entry* TableRows::unshare(Entry* entry, std::string_view key, uint64_t hash) {
  const Entry* const shared = entry != nullptr && entry->is_shared ? entry : nullptr;
  versions_->on_change(key, hash, shared);
  if (shared == nullptr) return entry;
  Entry* const copy = replace(shared, hash, shared->row_size);
  fill_entry(copy, shared->row());
  return copy;
}

Entry* TableRows::find_for_change(std::string_view key, uint64_t hash) {
  Entry* entry = index_.find(key, hash);
  if (versions_) entry = unshare(entry, key, hash);
  if (entry != nullptr || !spilled_) return entry;
  entry = find_spilled(key, hash);
  if (entry == nullptr) return nullptr;
  spilled_->cache().erase(entry, hash);
  index_.insert(entry, hash);
  if (order_) order_->insert(entry);
  return entry;
}

Entry* TableRows::place(Entry* entry, std::string_view key, uint64_t hash, size_t row_size) {
  const bool is_new = entry == nullptr || entry->is_erased;
  if (entry == nullptr) {
    entry = allocator_.make(key, row_size);
    index_.insert(entry, hash);
  } else {
    if (!is_new) data_bytes_ -= logged_bytes_of(entry);
    entry = resize(entry, hash, row_size);
    entry->is_erased = 0;
  }
  data_bytes_ += logged_bytes_of(entry);
  if (!is_new) return entry;
  ++size_;
  if (order_) order_->insert(entry);
  return entry;
}

Entry* TableRows::resize(Entry* entry, uint64_t hash, size_t row_size) {
  if (entry->fits(row_size)) {
    entry->row_size = static_cast<uint32_t>(row_size);
    return entry;
  }
  Entry* const moved = replace(entry, hash, row_size);
  allocator_.free(entry);
  return moved;
}

Entry* TableRows::replace(const Entry* entry, uint64_t hash, size_t row_size) {
  Entry* const moved = allocator_.make(entry->key(), row_size);
  moved->change = entry->change;
  moved->is_spilled = entry->is_spilled;
  moved->is_erased = entry->is_erased;
  if (entry->change != 0) changed_[entry->change - 1] = moved;
  if (order_ && !entry->is_erased) order_->replace(entry, moved);
  index_.replace(entry, moved, hash);
  return moved;
}

void TableRows::mark_changed(Entry* entry) {
  if (entry->change != 0) return;
  WEIR_ASSERT(changed_.size() < Entry::kChangesMax, name_);
  changed_.push_back(entry);
  was_changed_ = true;
  entry->change = static_cast<uint32_t>(changed_.size());
}

void TableRows::mark_erased(Entry* entry) {
  if (order_) order_->erase(entry);
  entry->is_erased = 1;
  data_bytes_ -= logged_bytes_of(entry);
  --size_;
}

void TableRows::retire(Entry* entry, uint64_t hash) {
  if (entry->is_spilled) {
    if (!entry->is_shared) resize(entry, hash, 0);
    return;
  }
  index_.erase(entry, hash);
  allocator_.free(entry);
}

void TableRows::restore(std::string_view key, std::optional<std::string_view> row) {
  WEIR_ASSERT(changed_.empty(), name_);
  if (!keeps_order_) order_.reset();
  const uint64_t hash = hash_of_key(key);
  // The images of the log repeat unchanged rows, which need no new version.
  if (const Entry* const known = versions_ ? index_.find(key, hash) : nullptr) {
    if (!known->is_erased && known->row() == row) return;
  }
  Entry* const entry = find_for_change(key, hash);
  if (weight_ != nullptr) {
    if (entry != nullptr && !entry->is_erased) restored_weight_ -= weight_(entry->row());
    if (row) restored_weight_ += weight_(*row);
  }
  if (row) {
    fill_entry(place(entry, key, hash, row->size()), *row);
  } else if (entry != nullptr && !entry->is_erased) {
    mark_erased(entry);
    retire(entry, hash);
  }
}

void TableRows::copy_from(const TableRows& other) {
  WEIR_ASSERT(index_.size() == 0 && !spilled_ && is_sorted_ == other.is_sorted_, name_);
  order_.reset();
  other.index_.for_all([&](const Entry* entry) {
    Entry* const copy = allocator_.make(entry->key(), entry->row_size);
    copy->is_spilled = entry->is_spilled;
    copy->is_erased = entry->is_erased;
    fill_entry(copy, entry->row());
    index_.insert(copy, hash_of_key(copy->key()));
  });
  if (other.spilled_) spilled().share_runs(*other.spilled_);
  is_copy_ = true;
  size_ = other.size_;
  data_bytes_ = other.data_bytes_;
  was_changed_ = true;
}

void set_row_weight(Table& table, RowWeight weight, Callback<int64_t> running_total) {
  WEIR_ASSERT(table.size() == 0, table.name());
  table.rows().weight_ = weight;
  table.rows().running_weight_ = running_total;
}

void TableRows::mark_restored() {
  WEIR_ASSERT(changed_.empty(), name_);
  if (std::exchange(was_changed_, false) && weight_ != nullptr) restored_weight_ = running_weight_();
}

int64_t total_weight(const Table& table) {
  const TableRows& rows = table.rows();
  WEIR_ASSERT(rows.weight_ != nullptr, table.name());
  if (!rows.was_changed_) return rows.restored_weight_;
  int64_t total = 0;
  table.scan_all([&](std::string_view, std::string_view row) {
    total += rows.weight_(row);
    return true;
  });
  return total;
}

Table::Table(std::string name, Order order) : rows_(std::make_shared<TableRows>(std::move(name), order)) {}
Table::~Table() = default;

const std::string& Table::name() const { return rows_->name_; }
size_t Table::size() const { return rows_->size_; }
size_t Table::changes() const { return rows_->changed_.size(); }
size_t Table::range_of(std::string_view key) { return range_of_hash(hash_of_key(key)); }
uint64_t Table::spilled_bytes() const { return rows_->spilled_ ? rows_->spilled_->file_bytes() : 0; }

size_t Table::bytes() const {
  return sizeof(TableRows) + rows_->evictable_bytes() + (rows_->spilled_ ? rows_->spilled_->memory_bytes() : 0);
}

std::optional<std::string_view> Table::find(std::string_view key) const {
  const uint64_t hash = hash_of_key(key);
  const Entry* entry = rows_->index_.find(key, hash);
  if (entry == nullptr && rows_->spilled_) entry = rows_->find_spilled(key, hash);
  if (entry == nullptr || entry->is_erased) return std::nullopt;
  return entry->row();
}

std::optional<std::string_view> Table::peek(std::string_view key, std::string& buffer) const {
  const uint64_t hash = hash_of_key(key);
  if (const Entry* const entry = rows_->index_.find(key, hash))
    return entry->is_erased ? std::nullopt : std::optional(entry->row());
  if (rows_->spilled_ && rows_->spilled_->find(key, hash, buffer)) return buffer;
  return std::nullopt;
}

void Table::put(std::string_view key, std::string_view row) {
  const uint64_t hash = hash_of_key(key);
  Entry* const entry = rows_->place(rows_->find_for_change(key, hash), key, hash, row.size());
  fill_entry(entry, row);
  rows_->mark_changed(entry);
}

Table::RowRef Table::edit(std::string_view key, size_t size) {
  const uint64_t hash = hash_of_key(key);
  Entry* entry = rows_->find_for_change(key, hash);
  const bool is_new = entry == nullptr || entry->is_erased;
  if (is_new) {
    entry = rows_->place(entry, key, hash, size);
    std::memset(entry->row_begin(), 0, size);
  }
  rows_->mark_changed(entry);
  return {.key = entry->key(), .row = {entry->row_begin(), entry->row_size}, .is_new = is_new};
}

bool Table::erase(std::string_view key) {
  Entry* const entry = rows_->find_for_change(key, hash_of_key(key));
  if (entry == nullptr || entry->is_erased) return false;
  rows_->mark_changed(entry);
  rows_->mark_erased(entry);
  return true;
}

void Table::erase_in_range(size_t range, Visit matches) {
  KeyList keys;
  scan_range(range, [&](std::string_view key, std::string_view row) {
    if (matches(key, row)) keys.add(key);
    return true;
  });
  for (size_t i = 0; i < keys.size(); ++i) erase(keys[i]);
}

void Table::clear() {
  for (size_t range = 0; range < kRanges && size() > 0; ++range)
    erase_in_range(range, [](std::string_view, std::string_view) { return true; });
}

void Table::prefetch(std::span<const std::string_view> keys) const {
  std::array<uint64_t, kPrefetchedKeysMax> hashes{};
  const std::span<const std::string_view> all = keys;
  for (size_t count = 0; !keys.empty(); keys = keys.subspan(count)) {
    count = std::min(keys.size(), hashes.size());
    // Two passes, because the address of an entry is known only once its slot is in the cache.
    for (size_t i = 0; i < count; ++i) {
      hashes[i] = hash_of_key(keys[i]);
      rows_->index_.prefetch_slot(hashes[i]);
    }
    for (size_t i = 0; i < count; ++i) rows_->index_.prefetch_entry(hashes[i], keys[i].size());
  }
  if (rows_->spilled_) rows_->fetch_spilled(all);
}

void TableRows::scan(ScanDirection direction, std::string_view start, Table::Visit visit, bool keeps_rows) {
  const KeyOrder& keys = order();
  if (spilled_) {
    const auto visit_copy = [&](std::string_view key, std::string_view row) {
      const uint64_t hash = hash_of_key(key);
      const Entry* copy = spilled_->cache().find(key, hash);
      if (copy == nullptr) copy = add_to_cache(key, hash, row);
      return visit(copy->key(), copy->row());
    };
    spilled_->scan(start, {index_, keys, direction, visit, keeps_rows ? Table::Visit(visit_copy) : visit});
    return;
  }
  const bool is_ascending = direction == ScanDirection::kAscending;
  KeyOrder::Cursor at = is_ascending ? keys.first_from(start) : keys.last_before(start);
  while (at.entry() != nullptr && visit(at.entry()->key(), at.entry()->row())) is_ascending ? at.next() : at.previous();
}

bool TableRows::scan_range(size_t range, Table::Visit visit) const {
  return index_.each(range, [&](const Entry* entry) { return entry->is_erased || visit(entry->key(), entry->row()); }) &&
         (!spilled_ || spilled_->scan_range(range, index_, visit));
}

void Table::scan(std::string_view from, Visit visit) const { rows_->scan(ScanDirection::kAscending, from, visit, true); }
void Table::scan_back(std::string_view before, Visit visit) const {
  rows_->scan(ScanDirection::kDescending, before, visit, true);
}

std::optional<Table::Found> Table::first_from(std::string_view from, std::string_view prefix) const {
  std::optional<Found> found;
  scan(from, keep_first_row(found, prefix));
  return found;
}

std::optional<Table::Found> Table::last_before(std::string_view before, std::string_view prefix) const {
  std::optional<Found> found;
  scan_back(before, keep_first_row(found, prefix));
  return found;
}

void Table::scan_all(Visit visit) const {
  if (rows_->is_sorted()) return rows_->scan(ScanDirection::kAscending, {}, visit, false);
  for (size_t range = 0; range < kRanges && size() > 0; ++range) {
    if (!rows_->scan_range(range, visit)) return;
  }
}

void Table::scan_range(size_t range, Visit visit) const {
  WEIR_ASSERT(range < kRanges, range);
  rows_->scan_range(range, visit);
}

void Table::take_changes(VisitChange visit) {
  std::vector<Entry*>& changed = rows_->changed_;
  for (size_t i = 0; i < changed.size(); ++i) {
    if (i + 2 * kEntriesAhead < changed.size()) prefetch_key(changed[i + 2 * kEntriesAhead]);
    if (i + kEntriesAhead < changed.size() && changed[i + kEntriesAhead]->is_erased)
      rows_->index_.prefetch_slot(hash_of_key(changed[i + kEntriesAhead]->key()));
    Entry* const entry = changed[i];
    entry->change = 0;
    visit(entry->key(), entry->is_erased ? std::nullopt : std::optional(entry->row()));
    if (entry->is_erased) rows_->retire(entry, hash_of_key(entry->key()));
  }
  changed.clear();
  if (changed.capacity() > kRetainedChangesMax) changed.shrink_to_fit();
  if (rows_->spilled_ && size() == 0) rows_->evict();  // only tombstones are left
}

}  // namespace weir::streams
