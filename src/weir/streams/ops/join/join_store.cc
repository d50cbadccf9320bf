#include "weir/streams/ops/join/join_store.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/endian.h"
#include "weir/base/prefetch.h"
#include "weir/streams/ops/join/join_rows.h"
#include "weir/streams/ops/join/join_sort.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

// Chunks that were filled by appending are rarely rewritten, so they may be larger. A scan reads a chunk from its start.
// With its key, it should still fit into a slab of the table (state/entry_allocator.h).
constexpr size_t kAppendedChunkBytes = 4000;
constexpr size_t kAppendedChunkRecords = 48;
constexpr size_t kErasedJoinBytesMax = size_t{64} << 10;
// The prefetch distance for sorted changes, whose bytes are spread over the batches of an epoch.
constexpr size_t kJoinChangesAhead = 8;

// A serial number whose bytes compare as the numbers do: their count, then the bytes in big-endian order.
class RecordSerial {
 public:
  explicit RecordSerial(uint64_t number) : size_((static_cast<size_t>(std::bit_width(number)) + 7) / 8) {
    bytes_[0] = static_cast<std::byte>(size_);
    store_be(bytes_.data() + 1, size_ == 0 ? 0 : number << (64 - 8 * size_));
  }
  std::string_view view() const { return {reinterpret_cast<const char*>(bytes_.data()), size_ + 1}; }

 private:
  size_t size_;
  std::array<std::byte, 1 + sizeof(uint64_t)> bytes_{};
};

// Each record's size leads to the next one, so reading them would miss the cache one after the other.
void prefetch_join_records(std::string_view records) {
  if (!records.empty()) prefetch_bytes(records.data(), std::min(records.size(), kAppendedChunkBytes));
}

// The shortest prefix of `next` that is greater than `last`.
std::string_view bound_between_positions(std::string_view last, std::string_view next) {
  const auto common = static_cast<size_t>(std::ranges::mismatch(last, next).in2 - next.begin());
  WEIR_ASSERT(common < next.size(), last.size(), next.size());
  return next.substr(0, common + 1);
}

JoinStore::Change reweighted_record(const JoinStore::Record& record, int64_t weight, bool has_matches) {
  return {.order = record.position.substr(0, record.position.size() - record.row.size()),
          .row = record.row,
          .weight = weight,
          .matches = has_matches ? JoinStore::matches_of(record) : 0};
}

}  // namespace

JoinStore::JoinStore(const std::string& name, Options options)
    : options_(options),
      heads_(name + " heads", Table::Order::kHashed),
      chunks_(name + " chunks", Table::Order::kSorted),
      queue_(name + " due") {}

void JoinStore::list_tables(std::vector<Table*>& tables) {
  tables.push_back(&heads_);
  tables.push_back(&chunks_);
  if (options_.expires) tables.push_back(&queue_.table());
}

JoinStore::Head JoinStore::find(std::string_view key) const {
  Head head{.key = key};
  const std::optional<std::string_view> bytes = heads_.find(key);
  if (!bytes) return head;
  head.bytes = *bytes;
  const char* at = bytes->data();
  if (options_.expires) {
    std::memcpy(&head.due, at, sizeof head.due);
    at += sizeof head.due;
  }
  head.chunks = take_packed_number(at);
  head.serial = take_packed_number(at);
  head.classes = take_packed_number(at);
  const size_t floor_size = take_packed_number(at);
  head.floor = {at, floor_size};
  head.records = bytes->substr(static_cast<size_t>(at - bytes->data()) + floor_size);
  return head;
}

void JoinStore::put_head(const Head& head, std::string_view more_records) {
  if (head.chunks == 0 && head.records.empty() && more_records.empty()) {
    heads_.erase(head.key);
    return;
  }
  const std::string_view floor = head.chunks == 0 ? std::string_view() : head.floor;
  std::array<char, sizeof head.due + 4 * kVarlongBytesMax> header{};
  char* end = header.data();
  if (options_.expires) {
    std::memcpy(end, &head.due, sizeof head.due);
    end += sizeof head.due;
  }
  for (const uint64_t number : {head.chunks, head.serial, head.classes, uint64_t{floor.size()}}) put_packed_number(end, number);
  head_.assign(header.data(), static_cast<size_t>(end - header.data()));
  head_ += floor;
  head_ += head.records;
  head_ += more_records;
  if (head_ != head.bytes) heads_.put(head.key, head_);
}

[[gnu::always_inline]] inline JoinStore::Record JoinStore::take_record(std::string_view& records) const {
  const char* const begin = records.data();
  const char* at = begin;
  const size_t position_size = take_packed_number(at);
  const size_t row_size = take_packed_number(at);
  const int64_t weight = unzigzag(take_packed_number(at));
  if (options_.counts_matches) at += sizeof(int64_t);
  const size_t size = static_cast<size_t>(at - begin) + position_size;
  WEIR_ASSERT(size <= records.size() && row_size <= position_size, size, records.size());
  records.remove_prefix(size);
  return {{begin, size}, {at, position_size}, {at + position_size - row_size, row_size}, weight};
}

void JoinStore::append_record(std::string& to, const Change& change, std::string_view serial) const {
  const size_t position_size = change.order.size() + serial.size() + change.row.size();
  const size_t begin = to.size();
  to.resize_and_overwrite(begin + 3 * kVarlongBytesMax + sizeof change.matches + position_size, [&](char* bytes, size_t) {
    char* at = bytes + begin;
    put_packed_number(at, position_size);
    put_packed_number(at, change.row.size());
    put_packed_number(at, zigzag(change.weight));
    if (options_.counts_matches) {
      std::memcpy(at, &change.matches, sizeof change.matches);
      at += sizeof change.matches;
    }
    for (const std::string_view part : {change.order, serial, change.row}) at += part.copy(at, part.size());
    return static_cast<size_t>(at - bytes);
  });
}

std::string_view JoinStore::chunk_key(std::string_view key, std::string_view position) {
  chunk_key_ = key;
  chunk_key_ += position;
  return chunk_key_;
}

std::optional<JoinStore::Record> JoinStore::only_record(const Head& head) const {
  if (head.chunks != 0 || head.records.empty()) return std::nullopt;
  std::string_view records = head.records;
  const Record first = take_record(records);
  return records.empty() ? std::optional(first) : std::nullopt;
}

JoinStore::ScanEnd JoinStore::scan_records(std::string_view records, std::string_view from, std::string_view before,
                                           const Container& container, Visit visit) const {
  const bool is_bounded = before != kEndOfPositions;
  while (!records.empty()) {
    const Record record = take_record(records);
    if (!from.empty() && compare_positions(record.position, from) < 0) continue;
    from = {};
    if (is_bounded && compare_positions(record.position, before) >= 0) return ScanEnd::kPastRange;
    if (!visit(record, container)) return ScanEnd::kStopped;
  }
  return ScanEnd::kExhausted;
}

bool JoinStore::scan(const Head& head, std::string_view from, std::string_view before, Visit visit) {
  ScanEnd end = ScanEnd::kExhausted;
  if (from < head.floor) {
    chunks_.scan(chunk_key(head.key, from), [&](std::string_view key, std::string_view records) {
      if (!key.starts_with(head.key)) return false;
      end = scan_records(records, from, before, {key, records.data(), false}, visit);
      return end == ScanEnd::kExhausted;
    });
  }
  if (end == ScanEnd::kExhausted) end = scan_records(head.records, from, before, {head.key, head.bytes.data(), true}, visit);
  return end != ScanEnd::kStopped;
}

std::optional<JoinStore::Record> JoinStore::first_from(const Head& head, std::string_view from) {
  std::optional<Record> first;
  scan(head, from, kEndOfPositions, [&](const Record& record, const Container&) {
    if (record.weight > 0) first = record;
    return !first;
  });
  return first;
}

std::optional<JoinStore::Record> JoinStore::last_record_before(std::string_view records, std::string_view before) const {
  std::optional<Record> last;
  while (!records.empty()) {
    const Record record = take_record(records);
    if (compare_positions(record.position, before) >= 0) break;
    if (record.weight > 0) last = record;
  }
  return last;
}

std::optional<JoinStore::Record> JoinStore::last_before(const Head& head, std::string_view before) {
  std::optional<Record> last = last_record_before(head.records, before);
  if (last || head.chunks == 0) return last;
  const auto search = [&](std::string_view key, std::string_view records) {
    if (!key.starts_with(head.key)) return false;
    last = last_record_before(records, before);
    return !last;
  };
  const std::string_view start = chunk_key(head.key, before);
  if (const auto chunk = chunks_.first_from(start)) search(chunk->key, chunk->row);
  if (!last) chunks_.scan_back(start, search);
  return last;
}

int64_t JoinStore::matches_of(const Record& record) { return read_count(record.position.data() - sizeof(int64_t)); }

void JoinStore::add_matches(const Record& record, const Container& container, int64_t weight) {
  const Table::RowRef edited = (container.is_head ? heads_ : chunks_).edit(container.key, 0);
  WEIR_ASSERT(options_.counts_matches && edited.row.data() == container.begin, edited.is_new);
  const uint64_t matches = static_cast<uint64_t>(matches_of(record)) + static_cast<uint64_t>(weight);
  std::memcpy(edited.row.data() + (record.position.data() - container.begin) - sizeof matches, &matches, sizeof matches);
}

bool JoinStore::apply(std::string_view key, std::span<Change> changes, TimestampUs due) {
  Head head = find(key);
  prefetch_join_records(head.records);
  has_overflowed_ = false;
  changes_.clear();
  sort_join_changes(changes, options_.counts_duplicates);
  for (size_t next = 0; next < changes.size();) {
    if (next + kJoinChangesAhead < changes.size()) {
      __builtin_prefetch(changes[next + kJoinChangesAhead].order.data());
      __builtin_prefetch(changes[next + kJoinChangesAhead].row.data());
    }
    Change change = changes[next++];
    if (!change.order.empty()) head.classes |= uint64_t{1} << change.order.front();
    if (!options_.counts_duplicates) {
      append_record(changes_, change, RecordSerial(head.serial++).view());
      continue;
    }
    for (; next < changes.size() && compare_join_changes(changes[next], change, true) == 0; ++next)
      has_overflowed_ = __builtin_add_overflow(change.weight, changes[next].weight, &change.weight) || has_overflowed_;
    if (change.weight != 0) append_record(changes_, change, {});
  }
  if (changes_.empty()) return !has_overflowed_;
  if (due < head.due) {
    WEIR_ASSERT(options_.expires);
    head.due = due;
    queue_.add(due, key);
  }
  if (are_changes_last(head))
    append(head);
  else
    merge(head);
  return !has_overflowed_;
}

bool JoinStore::erase(std::string_view key, std::string_view from, std::string_view before,
                      FunctionRef<void(const Record&)> visit) {
  const Head head = find(key);
  changes_.clear();
  const bool is_complete = scan(head, from, before, [&](const Record& record, const Container&) {
    if (changes_.size() >= kErasedJoinBytesMax) return false;
    visit(record);
    append_record(changes_, reweighted_record(record, static_cast<int64_t>(0 - static_cast<uint64_t>(record.weight)), false), {});
    return true;
  });
  if (!changes_.empty()) merge(head);
  return is_complete;
}

bool JoinStore::are_changes_last(const Head& head) const {
  if (!head.exists() || (!options_.counts_duplicates && head.classes == 0)) return true;
  std::string_view changes = changes_;
  const std::string_view first = take_record(changes).position;
  if (head.records.empty()) return compare_positions(first, head.floor) >= 0;
  std::string_view last;
  for (std::string_view records = head.records; !records.empty();) last = take_record(records).position;
  return compare_positions(first, last) > 0;
}

void JoinStore::append(Head head) {
  if (head.records.size() + changes_.size() <= kChunkBytes) return put_head(head, changes_);
  if (!head.records.empty()) merged_.assign(head.records).append(changes_);
  head.records = split(head, head.records.empty() ? changes_ : merged_, true, head.floor);
  put_head(head);
}

void JoinStore::merge(Head head) {
  std::string_view changes = changes_;
  while (head.chunks != 0 && !changes.empty()) {
    std::string_view rest = changes;
    if (take_record(rest).position >= head.floor) break;
    merge_into_chunk(head, changes);
  }
  if (!changes.empty()) {
    const bool is_appended = merge_records(head.records, changes, kEndOfPositions);
    head.records = split(head, merged_, is_appended, head.floor);
  }
  put_head(head);
}

void JoinStore::merge_into_chunk(Head& head, std::string_view& changes) {
  std::string_view rest = changes;
  const std::string_view start = chunk_key(head.key, take_record(rest).position);
  std::string bound(head.floor);  // of a new chunk, if the last ones were erased
  std::string_view old;
  chunks_.scan(start, [&](std::string_view key, std::string_view records) {
    if (key == start) return true;
    if (!key.starts_with(head.key)) return false;
    bound = key.substr(head.key.size());
    old = records;
    return false;
  });
  prefetch_join_records(old);
  const bool is_appended = merge_records(old, changes, bound);
  std::string_view unused;
  const std::string_view records = split(head, merged_, is_appended, unused);
  if (records.empty())
    chunks_.erase(chunk_key(head.key, bound));
  else
    chunks_.put(chunk_key(head.key, bound), records);
  head.chunks = head.chunks + (records.empty() ? 0 : 1) - (old.empty() ? 0 : 1);
}

bool JoinStore::merge_records(std::string_view old, std::string_view& changes, std::string_view bound) {
  merged_.clear();
  bool is_appended = true;
  while (!changes.empty()) {
    if (old.empty() && bound == kEndOfPositions) {
      merged_ += std::exchange(changes, {});
      break;
    }
    std::string_view later_changes = changes;
    const Record change = take_record(later_changes);
    if (compare_positions(change.position, bound) >= 0) break;
    changes = later_changes;
    const std::string_view unmerged = old;
    std::optional<Record> equal;
    while (!old.empty()) {
      std::string_view later = old;
      const Record record = take_record(later);
      const int order = compare_positions(record.position, change.position);
      if (order == 0) equal = record;
      if (order >= 0) break;
      old = later;
    }
    merged_ += unmerged.substr(0, unmerged.size() - old.size());
    is_appended = is_appended && old.empty();
    if (!equal) {
      merged_ += change.bytes;
      continue;
    }
    old.remove_prefix(equal->bytes.size());
    int64_t weight = 0;
    has_overflowed_ = __builtin_add_overflow(equal->weight, change.weight, &weight) || has_overflowed_;
    if (weight != 0) append_record(merged_, reweighted_record(*equal, weight, options_.counts_matches), {});
  }
  merged_ += old;
  return is_appended;
}

std::string_view JoinStore::split(Head& head, std::string_view rest, bool is_appended, std::string_view& bound) {
  if (rest.size() <= kChunkBytes) return rest;
  // After appending only the last record remains, because the next change will append again.
  std::string_view later = rest;
  Record last = take_record(later);
  for (size_t count = 1; !later.empty(); ++count) {
    const size_t size = rest.size() - later.size();
    const Record next = take_record(later);
    const bool is_full = is_appended ? size + next.bytes.size() > kAppendedChunkBytes : size >= kChunkBytes / 2;
    if (is_full || count >= kAppendedChunkRecords || later.empty()) {
      bound = bound_between_positions(last.position, next.position);
      chunks_.put(chunk_key(head.key, bound), rest.substr(0, size));
      ++head.chunks;
      rest.remove_prefix(size);
      count = 0;
      if (!is_appended && rest.size() <= kChunkBytes) break;
    }
    last = next;
  }
  return rest;
}

void JoinStore::set_due(std::string_view key, TimestampUs due) {
  const Table::RowRef head = heads_.edit(key, 0);
  WEIR_ASSERT(options_.expires && head.row.size() > sizeof due, head.row.size());
  std::memcpy(head.row.data(), &due, sizeof due);
}

void JoinStore::schedule(std::string_view key, TimestampUs due) {
  if (due == kEndOfTime) return;
  const Head head = find(key);
  if (!head.exists() || due >= head.due) return;
  set_due(key, due);
  queue_.add(due, key);
}

bool JoinStore::take_due(TimestampUs before, FunctionRef<void(std::string_view, TimestampUs)> visit) {
  return before != kNoTime && !queue_.take(before - 1, 1, [&](TimestampUs due, std::string_view key) {
    if (find(key).due != due) return;
    set_due(key, kEndOfTime);
    visit(key, due);
  });
}

}  // namespace weir::streams
