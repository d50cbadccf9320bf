#include "weir/streams/source/key_scan.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "weir/columnar/row.h"
#include "weir/streams/source/topic_reader.h"

namespace weir::streams {
namespace {

// The hashes take at most an eighth of a dataflow's memory limit.
size_t scanned_keys_max(const MemoryLimits& limits) {
  return std::min<uint64_t>(limits.effective() / 8, uint64_t{256} << 20) / sizeof(uint64_t);
}

}  // namespace

KeyScan::KeyScan(InputContext& context, const SourceDefinition& source, EndOffsets ends, size_t first_range)
    : source_(source), ends_(std::move(ends)), first_range_(first_range), count_max_(scanned_keys_max(context.readers.limits())) {
  source_.range = {};
  source_.on_error = nullptr;
  std::vector<size_t> columns = source_.key;
  std::ranges::sort(columns);
  subscription_.sources.push_back({&source_, decoding_text(source_), std::move(columns)});
  subscription_.wakeups = &context.feed.wakeups();
  context.readers.subscribe(subscription_, {.topic = source_.topic, .waits_if_missing = false});
}

// The subscription remains only after a simulated crash.
KeyScan::~KeyScan() {
  if (subscription_.reader != nullptr) subscription_.reader->remove(subscription_);
}

void KeyScan::close() {
  TopicReader* const reader = subscription_.reader;
  if (reader == nullptr) return;
  reader->remove(subscription_);
  reader->wake();
}

Result<bool> KeyScan::step() {
  while (!subscription_.queue.empty()) {
    const DecodedChunkPtr chunk = subscription_.reader->take(subscription_);
    for (const SourceBatch& batch : chunk->rows_of(subscription_.sources.front().decoding_text).batches) {
      if (batch.unreadable.count > 0) return fail(ErrorCode::kInvalidRecord, "it has records that cannot be read");
      add(batch.rows);
    }
  }
  if (subscription_.failure) return fail(*subscription_.failure);
  const auto& partitions = subscription_.reader->progress().partitions;
  for (size_t partition = 0; partition < ends_.size(); ++partition) {
    const auto found = partitions.find(PartitionIndex(static_cast<int32_t>(partition)));
    if (ends_[partition] > Offset(0) && (found == partitions.end() || found->second.position.next < ends_[partition]))
      return false;
  }
  return true;
}

void KeyScan::add(const Batch& rows) {
  std::string key;
  for (uint32_t row = 0; row < rows.rows; ++row) {
    key.clear();
    append_key(key, rows, row, source_.key);
    const size_t range = Table::range_of(key);
    if (range < first_range_ || range >= end_range_) continue;
    hashes_[range].push_back(std::hash<std::string_view>()(key));
    ++count_;
  }
  while (count_ > count_max_ && end_range_ > first_range_ + 1) count_ -= std::exchange(hashes_[--end_range_], {}).size();
}

bool KeyScan::lacks(std::string_view key) {
  const size_t range = Table::range_of(key);
  if (range < first_range_ || range >= end_range_) return false;
  if (!std::exchange(is_sorted_[range], true)) std::ranges::sort(hashes_[range]);
  return !std::ranges::binary_search(hashes_[range], std::hash<std::string_view>()(key));
}

}  // namespace weir::streams
