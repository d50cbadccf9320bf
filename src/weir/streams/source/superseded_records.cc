#include "weir/streams/source/superseded_records.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "weir/columnar/row.h"
#include "weir/streams/decode/change_event.h"

namespace weir::streams {

void OffsetSet::insert(size_t partition, int64_t offset) {
  if (partition >= partitions_.size()) partitions_.resize(partition + 1);
  std::map<int64_t, int64_t>& ranges = partitions_[partition];
  const auto next = ranges.upper_bound(offset);
  const bool follows_range = next != ranges.begin() && std::prev(next)->second >= offset;
  const auto range = follows_range ? std::prev(next) : ranges.emplace_hint(next, offset, offset);
  range->second = std::max(range->second, offset + 1);
  if (next == ranges.end() || next->first != range->second) return;
  range->second = next->second;
  ranges.erase(next);
}

void OffsetSet::intersect(const OffsetSet& other) {
  partitions_.resize(std::min(partitions_.size(), other.partitions_.size()));
  for (size_t partition = 0; partition < partitions_.size(); ++partition) {
    const std::map<int64_t, int64_t> own = std::exchange(partitions_[partition], {});
    const std::map<int64_t, int64_t>& others = other.partitions_[partition];
    for (auto a = own.begin(), b = others.begin(); a != own.end() && b != others.end(); ++(a->second < b->second ? a : b)) {
      const int64_t begin = std::max(a->first, b->first);
      const int64_t end = std::min(a->second, b->second);
      if (begin < end) partitions_[partition].emplace(begin, end);
    }
  }
}

SkippedOffsets OffsetSet::skipped(Uuid topic) const {
  SkippedOffsets skipped{.topic = topic};
  for (const std::map<int64_t, int64_t>& ranges : partitions_) {
    std::vector<SkippedOffsets::Range>& list = skipped.partitions.emplace_back();
    for (const auto& [begin, end] : ranges) list.push_back({begin, end});
  }
  return skipped;
}

SupersededRecords::SupersededRecords(const SourceDefinition& source, std::optional<EndOffsets> ends, uint64_t bytes_max)
    : source_(source), ends_(std::move(ends)), bytes_max_(bytes_max) {}

void SupersededRecords::add(const SourceBatch& batch) {
  const columnar::Batch& rows = batch.rows;
  const size_t partition_column = hidden_column(*source_.schema, HiddenColumn::kPartition);
  const columnar::Column& offsets = *rows.columns[hidden_column(*source_.schema, HiddenColumn::kOffset)];
  std::span<const SourceBatch::BadField> bad_fields = batch.bad_fields;
  std::string key;
  for (uint32_t row = 0; row < rows.rows; ++row) {
    const Record record{RecordVersion::of(rows, partition_column, row), offsets.get<int64_t>(row)};
    bool is_bad = false;
    for (; !bad_fields.empty() && bad_fields.front().row == row; bad_fields = bad_fields.subspan(1)) is_bad = true;
    const PartitionIndex partition(static_cast<int32_t>(record.version.partition));
    if (ends_ && Offset(record.offset) >= end_offset_of(*ends_, partition)) continue;
    if (is_bad && source_.on_error != nullptr) continue;  // the policy must see it
    if (truncation_ && record.version.is_superseded_by(*truncation_)) {
      supersede(record);
    } else if (rows.weight(row) == kTruncateWeight) {
      truncate(record.version);
    } else {
      key.clear();
      columnar::append_key(key, rows, row, source_.key);
      replace(key, record, !is_bad && !is_partial_row(rows.weight(row)));
    }
  }
  while (bytes_ > bytes_max_ && end_range_ > first_range_ + 1) bytes_ -= std::exchange(ranges_[--end_range_], {}).bytes;
}

bool SupersededRecords::end_pass() {
  ranges_ = {};
  bytes_ = 0;
  truncation_.reset();
  first_range_ = std::exchange(end_range_, kRanges);
  return first_range_ == kRanges;
}

void SupersededRecords::replace(const std::string& key, const Record& record, bool is_complete) {
  constexpr size_t kEntryBytes = sizeof(std::pair<std::string, Key>) + 4 * sizeof(void*);
  const size_t index = Table::range_of(key);
  if (index < first_range_ || index >= end_range_) return;
  Range& range = ranges_[index];
  const auto [entry, is_new] = range.keys.try_emplace(key, record);
  Key& known = entry->second;
  size_t added = 0;
  if (is_new) {
    added = kEntryBytes + key.size();
  } else if (record.version.is_superseded_by(known.latest.version)) {
    if (known.earlier.empty()) supersede(record);
  } else if (is_complete) {
    supersede(known);
    known.latest = record;
  } else {
    known.earlier.push_back(std::exchange(known.latest, record));
    added = sizeof(Record);
  }
  range.bytes += added;
  bytes_ += added;
}

void SupersededRecords::truncate(const RecordVersion& version) {
  for (Range& range : ranges_) {
    for (auto entry = range.keys.begin(); entry != range.keys.end();) {
      const bool is_removed = !version.is_superseded_by(entry->second.latest.version);
      if (is_removed) supersede(entry->second);
      entry = is_removed ? range.keys.erase(entry) : std::next(entry);
    }
  }
  truncation_ = version;
}

void SupersededRecords::supersede(const Record& record) {
  found_.insert(static_cast<size_t>(record.version.partition), record.offset);
}

void SupersededRecords::supersede(Key& key) {
  for (const Record& record : std::exchange(key.earlier, {})) supersede(record);
  supersede(key.latest);
}

}  // namespace weir::streams
