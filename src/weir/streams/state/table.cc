#include "weir/streams/state/table.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <limits>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/streams/state/key_order.h"
#include "weir/streams/state/table_entry.h"

namespace weir::streams {
namespace {

// A slot holds an entry's address below 16 bits of its hash, so that a lookup rarely has to compare a different key.
constexpr uint64_t kEmpty = 0;
constexpr uint64_t kDeleted = 1;  // an erased slot, which a lookup probes past
constexpr int kAddressBits = 48;
constexpr uint64_t kAddressMask = (uint64_t{1} << kAddressBits) - 1;
constexpr uint32_t kSlotsMin = 4;
// The prefetch distance of a scan, which would otherwise miss the cache on every row.
constexpr size_t kSlotsAhead = 16;
// The change list frees its memory after an epoch with more changes than this.
constexpr size_t kRetainedChangesMax = 65'536;

Entry* entry_of(uint64_t slot) { return reinterpret_cast<Entry*>(slot & kAddressMask); }
// The top 8 bits of the hash select the range, the next 16 are the tag, and the low bits select the slot.
uint64_t tag_of(uint64_t hash) { return hash << 8 & ~kAddressMask; }
uint64_t slot_of(Entry* entry, uint64_t hash) {
  const auto address = reinterpret_cast<uint64_t>(entry);
  WEIR_ASSERT((address & ~kAddressMask) == 0 && address > kDeleted, address);
  return address | tag_of(hash);
}

uint64_t read_8(const char* from) {
  uint64_t value;
  std::memcpy(&value, from, sizeof value);
  return value;
}
uint64_t read_4(const char* from) {
  uint32_t value;
  std::memcpy(&value, from, sizeof value);
  return value;
}
uint64_t folded(uint64_t a, uint64_t b) {
  const unsigned __int128 product = static_cast<unsigned __int128>(a) * b;
  return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
}

// The hash determines the range of a key, and images on disk are by range, so it must never change.
uint64_t hash_of(std::string_view key) {
  constexpr uint64_t kFirst = 0x9e3779b97f4a7c15;
  constexpr uint64_t kSecond = 0xe7037ed1a0b428db;
  const char* at = key.data();
  size_t left = key.size();
  uint64_t state = key.size() ^ kFirst;
  for (; left > 16; at += 16, left -= 16) state = folded(read_8(at) ^ kSecond, read_8(at + 8) ^ state);
  uint64_t low = 0;
  uint64_t high = 0;
  if (left >= 8) {
    low = read_8(at);
    high = read_8(at + left - 8);
  } else if (left >= 4) {
    low = read_4(at);
    high = read_4(at + left - 4);
  } else if (left > 0) {
    low = static_cast<uint8_t>(at[0]) | static_cast<uint64_t>(static_cast<uint8_t>(at[left / 2])) << 8 |
          static_cast<uint64_t>(static_cast<uint8_t>(at[left - 1])) << 16;
  }
  return folded(folded(low ^ kSecond, high ^ state), kFirst);
}
size_t range_of_hash(uint64_t hash) { return hash >> 56; }

// The hash table of one range, with open addressing and linear probing. Ranges grow independently, so no epoch has to rehash a
// whole large table.
class Range {
 public:
  struct Found {
    Entry* entry = nullptr;
    uint32_t index = 0;
  };

  Found find(std::string_view key, uint64_t hash) const {
    if (slots_.empty()) return {};
    const uint64_t tag = tag_of(hash);
    for (uint32_t i = hash & mask();; i = (i + 1) & mask()) {
      const uint64_t slot = slots_[i];
      if (slot == kEmpty) return {};
      if ((slot & ~kAddressMask) == tag && slot != kDeleted && entry_of(slot)->key() == key) return {entry_of(slot), i};
    }
  }

  void prefetch_slot(uint64_t hash) const {
    if (!slots_.empty()) __builtin_prefetch(&slots_[hash & mask()]);
  }
  void prefetch_entry(uint64_t hash) const {
    if (slots_.empty()) return;
    const uint64_t tag = tag_of(hash);
    for (uint32_t i = hash & mask(); slots_[i] != kEmpty; i = (i + 1) & mask()) {
      if ((slots_[i] & ~kAddressMask) == tag) return __builtin_prefetch(entry_of(slots_[i]), 1);
    }
  }

  void insert(Entry* entry, uint64_t hash) {
    if ((used_ + 1) * 4 > slots_.size() * 3) rebuild(live_ + 1);
    uint32_t i = hash & mask();
    while (slots_[i] > kDeleted) i = (i + 1) & mask();
    used_ += slots_[i] == kEmpty;
    slots_[i] = slot_of(entry, hash);
    ++live_;
  }

  void replace(uint32_t index, Entry* entry, uint64_t hash) { slots_[index] = slot_of(entry, hash); }

  void erase(uint32_t index) {
    slots_[index] = kDeleted;
    // Deleted slots directly before an empty slot are not needed for probing, and become empty.
    if (slots_[(index + 1) & mask()] == kEmpty) {
      for (uint32_t i = index; slots_[i] == kDeleted; i = (i - 1) & mask()) {
        slots_[i] = kEmpty;
        --used_;
      }
    }
    --live_;
    if (live_ * 8 < slots_.size() && slots_.size() > kSlotsMin) rebuild(live_);
  }

  size_t bytes() const { return slots_.capacity() * sizeof(uint64_t); }

  template <typename Visit>
  bool each(Visit visit) const {
    for (size_t i = 0; i < slots_.size(); ++i) {
      const size_t ahead = i + kSlotsAhead;
      if (ahead < slots_.size() && slots_[ahead] > kDeleted) __builtin_prefetch(entry_of(slots_[ahead]));
      if (slots_[i] > kDeleted && !visit(entry_of(slots_[i]))) return false;
    }
    return true;
  }

 private:
  uint32_t mask() const { return static_cast<uint32_t>(slots_.size()) - 1; }

  void rebuild(size_t entries) {
    std::vector<uint64_t> old;
    if (entries > 0) old.resize(std::max<size_t>(kSlotsMin, std::bit_ceil(entries * 2)));
    old.swap(slots_);
    used_ = live_;
    std::erase_if(old, [](uint64_t slot) { return slot <= kDeleted; });
    for (size_t at = 0; at < old.size(); ++at) {
      if (at + kSlotsAhead < old.size()) __builtin_prefetch(entry_of(old[at + kSlotsAhead]));
      const uint64_t slot = old[at];
      uint32_t i = hash_of(entry_of(slot)->key()) & mask();
      while (slots_[i] != kEmpty) i = (i + 1) & mask();
      slots_[i] = slot;
    }
  }

  std::vector<uint64_t> slots_;  // the size is a power of two, or 0
  uint32_t used_ = 0;            // slots that are not kEmpty
  uint32_t live_ = 0;
};

}  // namespace

// An erased entry stays, marked as erased, until its change is taken, because the log must record the deletion once.
class TableRows {
 public:
  std::string name;
  std::array<Range, kRanges> ranges;
  std::vector<Entry*> changed;
  std::unique_ptr<KeyOrder> order;  // the entries that are not erased; sorted tables only
  size_t size = 0;
  size_t entry_bytes = 0;
  size_t slot_bytes = 0;  // of all ranges

  // Marks `entry` as changed.
  void touch(Entry* entry) {
    if (entry->change != 0) return;
    WEIR_ASSERT(changed.size() < std::numeric_limits<uint32_t>::max());
    changed.push_back(entry);
    entry->change = static_cast<uint32_t>(changed.size());
  }

  Entry* make(std::string_view key, size_t size) {
    Entry* entry = Entry::make(key, size);
    entry_bytes += entry->bytes();
    return entry;
  }
  void free(Entry* entry) {
    entry_bytes -= entry->bytes();
    Entry::free(entry);
  }

  // Returns the entry of `key` with a row of `row_size` bytes, which the caller fills. Marks it as changed.
  Entry* place(std::string_view key, size_t row_size) {
    const uint64_t hash = hash_of(key);
    Range& range = ranges[range_of_hash(hash)];
    const Range::Found found = range.find(key, hash);
    Entry* entry = found.entry;
    if (entry == nullptr) {
      entry = make(key, row_size);
      slot_bytes -= range.bytes();
      range.insert(entry, hash);
      slot_bytes += range.bytes();
      link(entry);
    } else if (entry->is_erased || entry->row_size != row_size) {
      const bool was_erased = entry->is_erased;
      entry = resized(entry, row_size, [&](Entry* now) { range.replace(found.index, now, hash); });
      entry->is_erased = 0;
      if (was_erased) link(entry);
    }
    touch(entry);
    return entry;
  }
  void link(Entry* entry) {
    ++size;
    if (order) order->insert(entry);
  }

  template <typename Moved>
  Entry* resized(Entry* entry, size_t row_size, Moved moved) {
    if (entry->fits(row_size)) {
      entry->row_size = static_cast<uint32_t>(row_size);
      return entry;
    }
    Entry* now = make(entry->key(), row_size);
    now->change = entry->change;
    if (entry->change != 0) changed[entry->change - 1] = now;
    if (order && !entry->is_erased) order->replace(entry, now);
    moved(now);
    free(entry);
    return now;
  }

  void mark_erased(Entry* entry) {
    touch(entry);
    if (order) order->erase(entry);
    entry->is_erased = 1;
    --size;
  }
};

Table::Table(std::string name, Order order) : rows_(std::make_unique<TableRows>()) {
  rows_->name = std::move(name);
  if (order == Order::kSorted) rows_->order = std::make_unique<KeyOrder>();
}

Table::~Table() {
  for (const Range& range : rows_->ranges) {
    range.each([](Entry* entry) {
      Entry::free(entry);
      return true;
    });
  }
}

const std::string& Table::name() const { return rows_->name; }
size_t Table::size() const { return rows_->size; }
size_t Table::changes() const { return rows_->changed.size(); }
size_t Table::range_of(std::string_view key) { return range_of_hash(hash_of(key)); }

size_t Table::bytes() const {
  const size_t bytes = sizeof(TableRows) + rows_->entry_bytes + rows_->slot_bytes + rows_->changed.capacity() * sizeof(Entry*);
  return bytes + (rows_->order ? rows_->order->bytes() : 0);
}

std::optional<std::string_view> Table::find(std::string_view key) const {
  const uint64_t hash = hash_of(key);
  const Entry* entry = rows_->ranges[range_of_hash(hash)].find(key, hash).entry;
  if (entry == nullptr || entry->is_erased) return std::nullopt;
  return entry->row();
}

std::optional<std::string_view> Table::peek(std::string_view key, std::string&) const { return find(key); }
uint64_t Table::spilled_bytes() const { return 0; }

void Table::put(std::string_view key, std::string_view row) {
  Entry* entry = rows_->place(key, row.size());
  if (!row.empty()) std::memmove(entry->row_begin(), row.data(), row.size());
}

Table::RowRef Table::edit(std::string_view key, size_t size) {
  const uint64_t hash = hash_of(key);
  Entry* entry = rows_->ranges[range_of_hash(hash)].find(key, hash).entry;
  const bool is_new = entry == nullptr || entry->is_erased;
  if (is_new) {
    entry = rows_->place(key, size);
    std::memset(entry->row_begin(), 0, size);
  } else {
    rows_->touch(entry);
  }
  return {.key = entry->key(), .row = {entry->row_begin(), entry->row_size}, .is_new = is_new};
}

void Table::prefetch(std::span<const std::string_view> keys) const {
  // Two passes, because the address of an entry is known only once its slot is in the cache.
  for (const std::string_view key : keys) {
    const uint64_t hash = hash_of(key);
    rows_->ranges[range_of_hash(hash)].prefetch_slot(hash);
  }
  for (const std::string_view key : keys) {
    const uint64_t hash = hash_of(key);
    rows_->ranges[range_of_hash(hash)].prefetch_entry(hash);
  }
}

bool Table::erase(std::string_view key) {
  const uint64_t hash = hash_of(key);
  Entry* entry = rows_->ranges[range_of_hash(hash)].find(key, hash).entry;
  if (entry == nullptr || entry->is_erased) return false;
  rows_->mark_erased(entry);
  return true;
}

void Table::clear() {
  for (const Range& range : rows_->ranges) {
    range.each([&](Entry* entry) {
      if (!entry->is_erased) rows_->mark_erased(entry);
      return true;
    });
  }
}

void Table::scan(std::string_view from, Visit visit) const {
  WEIR_ASSERT(rows_->order != nullptr, rows_->name);
  rows_->order->scan(from, [&](const Entry* entry) { return visit(entry->key(), entry->row()); });
}

void Table::scan_back(std::string_view before, Visit visit) const {
  WEIR_ASSERT(rows_->order != nullptr, rows_->name);
  rows_->order->scan_back(before, [&](const Entry* entry) { return visit(entry->key(), entry->row()); });
}

void Table::scan_all(Visit visit) const {
  if (rows_->order) return scan({}, visit);
  for (const Range& range : rows_->ranges) {
    if (!range.each([&](Entry* entry) { return entry->is_erased || visit(entry->key(), entry->row()); })) return;
  }
}

void Table::scan_range(size_t range, Visit visit) const {
  WEIR_ASSERT(range < kRanges, range);
  rows_->ranges[range].each([&](Entry* entry) { return entry->is_erased || visit(entry->key(), entry->row()); });
}

void Table::take_changes(VisitChange visit) {
  const std::vector<Entry*>& changed = rows_->changed;
  for (size_t i = 0; i < changed.size(); ++i) {
    if (i + 2 * kSlotsAhead < changed.size()) __builtin_prefetch(changed[i + 2 * kSlotsAhead], 1);
    if (i + kSlotsAhead < changed.size() && changed[i + kSlotsAhead]->is_erased) {
      const uint64_t ahead = hash_of(changed[i + kSlotsAhead]->key());
      rows_->ranges[range_of_hash(ahead)].prefetch_slot(ahead);
    }
    Entry* entry = changed[i];
    entry->change = 0;
    if (!entry->is_erased) {
      visit(entry->key(), entry->row());
      continue;
    }
    visit(entry->key(), std::nullopt);
    const uint64_t hash = hash_of(entry->key());
    Range& range = rows_->ranges[range_of_hash(hash)];
    rows_->slot_bytes -= range.bytes();
    range.erase(range.find(entry->key(), hash).index);
    rows_->slot_bytes += range.bytes();
    rows_->free(entry);
  }
  rows_->changed.clear();
  if (rows_->changed.capacity() > kRetainedChangesMax) rows_->changed.shrink_to_fit();
}

}  // namespace weir::streams
