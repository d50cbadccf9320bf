// An item in a row: its time as in a key, its size in four bytes, and its bytes. The items of a row are in order of time.
#include "weir/streams/ops/time/expiry_queue.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

// A row is full at this size.
constexpr size_t kExpiryRowBytes = 2048;
// add() flushes when it has buffered this much.
constexpr size_t kExpiryBufferBytesMax = size_t{1} << 20;
constexpr size_t kExpiryItemHeaderBytes = kSortedTimeBytes + sizeof(uint32_t);

// The size of the first item of `items`, with its header.
size_t first_expiry_item_bytes(std::string_view items) {
  WEIR_ASSERT(items.size() >= kExpiryItemHeaderBytes, items.size());
  return kExpiryItemHeaderBytes + load_stored<uint32_t>(items.data() + kSortedTimeBytes);
}

}  // namespace

ExpiryQueue::ExpiryQueue(std::string name) : table_(std::move(name), Table::Order::kSorted) {}

void ExpiryQueue::add(TimestampUs time, std::string_view item) {
  WEIR_ASSERT(item.size() <= UINT32_MAX, item.size());
  const auto size = static_cast<uint32_t>(item.size());
  buffered_.push_back({time, bytes_.size(), kExpiryItemHeaderBytes + size});
  append_sorted_time(bytes_, time);
  bytes_.append(reinterpret_cast<const char*>(&size), sizeof size);
  bytes_ += item;
  if (pending_bytes() >= kExpiryBufferBytesMax) flush();
}

void ExpiryQueue::flush() {
  if (!std::ranges::is_sorted(buffered_, {}, &Buffered::time))
    std::ranges::sort(buffered_, {}, [](const Buffered& item) { return std::pair(item.time, item.begin); });
  std::string row;
  for (const Buffered& item : buffered_) {
    row.append(bytes_, item.begin, item.size);
    if (row.size() < kExpiryRowBytes && &item != &buffered_.back()) continue;
    put(read_sorted_time(row), row);
    row.clear();
  }
  buffered_.clear();
  bytes_.clear();
}

void ExpiryQueue::put(TimestampUs time, std::string_view items) {
  std::string key;
  append_sorted_time(key, time);
  const auto last = table_.last_before(key + '\xFF', key);
  const int64_t sequence = last ? read_sorted_time(last->key.substr(kSortedTimeBytes)) + 1 : 0;
  append_sorted_time(key, sequence);
  table_.put(key, items);
}

bool ExpiryQueue::take(TimestampUs until, size_t count, Visit visit) {
  flush();
  std::string key;
  std::string row;
  for (size_t taken = 0; taken < count;) {
    const auto first = table_.first_from({});
    if (!first || read_sorted_time(first->key) > until) {
      flush();
      return true;
    }
    key = first->key;
    row = first->row;
    table_.erase(key);
    for (std::string_view rest = row; !rest.empty();) {
      const TimestampUs time = read_sorted_time(rest);
      size_t size = first_expiry_item_bytes(rest);
      if (time <= until) {
        visit(time, rest.substr(kExpiryItemHeaderBytes, size - kExpiryItemHeaderBytes));
        ++taken;
      } else {
        // The remaining items get one row for each time, so that none is rewritten twice.
        while (size < rest.size() && read_sorted_time(rest.substr(size)) == time)
          size += first_expiry_item_bytes(rest.substr(size));
        put(time, rest.substr(0, size));
      }
      rest.remove_prefix(size);
    }
  }
  flush();
  return false;
}

void ExpiryQueue::scan_range(size_t range, Visit visit) const {
  table_.scan_range(range, [&](std::string_view, std::string_view items) {
    for (size_t size = 0; !items.empty(); items.remove_prefix(size)) {
      size = first_expiry_item_bytes(items);
      visit(read_sorted_time(items), items.substr(kExpiryItemHeaderBytes, size - kExpiryItemHeaderBytes));
    }
    return true;
  });
}

std::optional<TimestampUs> ExpiryQueue::next_time() const { return first_time_in(table_); }

}  // namespace weir::streams
