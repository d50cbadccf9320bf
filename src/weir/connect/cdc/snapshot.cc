#include "weir/connect/cdc/snapshot.h"

#include <algorithm>
#include <charconv>
#include <unordered_set>
#include <utility>

#include "weir/base/assert.h"

namespace weir::connect::cdc {

// The text is xmin:xmax:xid,xid,...
std::optional<Visibility> Visibility::parse(std::string_view text) {
  std::vector<uint64_t> numbers;
  const char* const end = text.data() + text.size();
  for (const char* at = text.data(); at != end;) {
    const auto [next, error] = std::from_chars(at, end, numbers.emplace_back());
    if (error != std::errc()) return std::nullopt;
    at = next == end ? end : next + 1;
  }
  if (numbers.size() < 2) return std::nullopt;
  return Visibility{numbers[0], numbers[1], {numbers.begin() + 2, numbers.end()}};
}

bool Visibility::sees(uint32_t xid) const {
  // PostgreSQL keeps all transactions in use within 2^31 of each other.
  const auto age = static_cast<int32_t>(static_cast<uint32_t>(xmax) - xid);
  return age > 0 && !std::binary_search(in_progress.begin(), in_progress.end(), xmax - static_cast<uint64_t>(age));
}

bool ChunkBuilder::admits_row() {
  has_dropped_rows_ = bytes_left_ == 0;
  return !has_dropped_rows_;
}

void ChunkBuilder::add(const Tuple& row) {
  Chunk::Row& added = chunk.rows.emplace_back();
  format_.write_key(added.key, row);
  format_.write_row(json_, row);
  added.json = json_;
  bytes_left_ -= std::min(bytes_left_, added.bytes());
}

Chunk ChunkBuilder::finish(const ChunkRequest& request) {
  chunk.table = request.table;
  chunk.marker = request.marker;
  chunk.is_last = !has_dropped_rows_ && chunk.rows.size() < request.rows_max;
  return std::move(chunk);
}

void SnapshotMerge::restart() { *this = {}; }

void SnapshotMerge::observe(const Visibility& visibility) {
  latest_ = visibility;
  std::erase_if(changed_, [&](const ChangedKey& change) { return visibility.sees(change.xid); });
  changed_bytes_ = 0;
  for (const ChangedKey& change : changed_) changed_bytes_ += sizeof change + change.key.size();
}

void SnapshotMerge::on_change(uint32_t xid, size_t table, std::string_view key) {
  // Without a horizon, the transaction precedes the one that will be set.
  if (!horizon_ || (latest_ && latest_->sees(xid))) return;
  changed_.push_back({xid, table, std::string(key)});
  changed_bytes_ += sizeof(ChangedKey) + key.size();
  if (changed_bytes_ > kChangedKeyBytesMax) restart();
}

bool SnapshotMerge::has_invisible_changes(size_t table) const {
  return std::ranges::count(changed_, table, &ChangedKey::table) > 0;
}

void SnapshotMerge::set_chunk(Chunk chunk) {
  WEIR_ASSERT(may_read_chunk() && !chunk_);
  observe(chunk.visibility);
  chunk_ = std::move(chunk);
}

std::optional<Chunk> SnapshotMerge::on_marker(std::string_view marker) {
  if (!chunk_ || chunk_->marker != marker) return std::nullopt;
  std::unordered_set<std::string_view> outdated;
  for (const ChangedKey& change : changed_) {
    if (change.table == chunk_->table) outdated.insert(change.key);
  }
  if (!outdated.empty()) std::erase_if(chunk_->rows, [&](const Chunk::Row& row) { return outdated.contains(row.key); });
  return std::exchange(chunk_, std::nullopt);
}

}  // namespace weir::connect::cdc
