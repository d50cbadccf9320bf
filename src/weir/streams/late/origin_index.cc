#include "weir/streams/late/origin_index.h"

#include <memory>
#include <unordered_set>

#include "weir/streams/batch_bytes.h"
#include "weir/streams/late/origin.h"

namespace weir::streams {

void OriginIndex::add(const std::string& key, columnar::RowOrigin origin, int64_t time) {
  if (origin == nullptr) return;
  if (bytes_ > bytes_max_) return set_incomplete();
  const auto [found, is_new] = entries_.try_emplace(key);
  Entry& entry = found->second;
  if (is_new) bytes_ += kMapEntryBytes + sizeof(*found) + key.size();
  if (!is_new && entry.origins.back().first == time && entry.origins.back().second == origin) return;
  bytes_ += kMapEntryBytes + origin->size();
  entry.origins.emplace_back(time, std::move(origin));
  entry.combined = nullptr;
}

columnar::RowOrigin OriginIndex::find(const std::string& key, TimeRange times) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return nullptr;
  Entry& entry = found->second;
  const auto is_wanted = [&](int64_t time) { return time >= times.first && time <= times.second; };
  if (entry.origins.size() == 1 && !is_incomplete_)
    return is_wanted(entry.origins.front().first) ? entry.origins.front().second : nullptr;
  if (entry.combined != nullptr && entry.combined_times == times) return entry.combined;
  if (bytes_ > 2 * bytes_max_) return nullptr;
  std::string combined;
  std::unordered_set<const std::string*> seen;
  for (const auto& [time, origin] : entry.origins) {
    if (is_wanted(time) && seen.insert(origin.get()).second) combined += *origin;
  }
  if (seen.empty()) return nullptr;
  if (is_incomplete_) combined += *make_origin("", "", PartitionIndex(0), {});
  bytes_ += combined.size();
  entry.combined = std::make_shared<const std::string>(std::move(combined));
  entry.combined_times = times;
  return entry.combined;
}

void OriginIndex::clear() {
  is_incomplete_ = false;
  if (std::exchange(bytes_, 0) > 0) entries_ = decltype(entries_)();  // frees the buckets
}

}  // namespace weir::streams
