#include "weir/streams/ops/upsert.h"

#include <algorithm>
#include <utility>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

size_t former_row_bytes(const std::string& key, const std::optional<std::string>& row) {
  return kMapEntryBytes + 2 * sizeof(std::string) + key.size() + (row ? row->size() : 0);
}

// The first cell of `cells` (columnar/row.h).
template <typename T>
T cell_or(std::string_view cells, T if_null) {
  return cells.front() == 0 ? if_null : load_stored<T>(cells.substr(1));
}

// Erases the matching rows of some ranges. Returns true, and resets `next_range`, after the last one.
bool erase_some_upserted(Table& table, size_t& next_range, Table::Visit matches) {
  for (size_t bytes = 0; next_range < kRanges; ++next_range) {
    if (bytes >= kStepBytesMax / 4) return false;
    table.erase_in_range(next_range, [&](std::string_view key, std::string_view row) {
      bytes += kMapEntryBytes + key.size() + row.size();
      return matches(key, row);
    });
  }
  next_range = 0;
  return true;
}

}  // namespace

Upsert::Upsert(const PlanNode& plan, const std::string& name, UpsertResult* result)
    : schema_(plan.schema),
      key_(plan.key),
      partition_column_(hidden_column(*schema_, HiddenColumn::kPartition)),
      result_(result),
      rows_(name + " rows", Table::Order::kHashed),
      tombstones_(name + " tombstones", Table::Order::kHashed) {
  WEIR_ASSERT(schema_->fields.size() > kHiddenColumns, schema_->fields.size());
  WEIR_ASSERT(plan.kind == PlanNode::Kind::kUpsert && !key_.empty(), key_.size());
}

Upsert::Version Upsert::version_of(std::string_view row) const {
  const std::span<const columnar::Field> fields = schema_->fields;
  const std::string_view partition = columnar::skip_cells(row, fields.first(partition_column_));
  const std::string_view timestamp = columnar::skip_cells(partition, fields.subspan(partition_column_, 2));
  return {cell_or<TimestampUs>(timestamp, kNoTime), cell_or<int32_t>(partition, 0)};
}

bool Upsert::sweep_tombstones(TimestampUs watermark) {
  const auto has_expired = [&](std::string_view, std::string_view row) {
    return load_stored<Version>(row).timestamp < watermark;
  };
  if (!erase_some_upserted(tombstones_, next_range_, has_expired)) return false;
  sweep_at_ = std::max(kTombstonesBeforeSweep, 2 * tombstones_.size());
  return true;
}

void Upsert::remember(const std::string& key, std::optional<std::string_view> row) {
  const auto [before, is_new] = before_.try_emplace(key, row);
  if (is_new) before_bytes_ += former_row_bytes(key, before->second);
}

std::optional<std::string_view> Upsert::row_of(const std::string& key) {
  const std::optional<std::string_view> own = rows_.find(key);
  if (own || result_ == nullptr || (tombstones_.size() > 0 && tombstones_.find(key))) return own;
  return result_->rows->peek(key, buffer_);
}

void Upsert::note_for_result(const Batch& delta, uint32_t row, const Version& version) {
  if (delta.weight(row) < 0) {
    TimestampUs& latest = result_->deleted_at.try_emplace(version.partition, kNoTime).first->second;
    latest = std::max(latest, version.timestamp);
    return;
  }
  const auto index = static_cast<size_t>(version.partition);
  const int64_t offset = delta.columns[partition_column_ + 1]->get<int64_t>(row);
  if (index < result_->skipped_ends.size() && offset < result_->skipped_ends[index]) return;
  for (const auto& [partition, time] : result_->skipped_deleted_at)
    result_->may_have_deleted_row |= version.is_superseded_by({time, partition});
}

bool Upsert::forget_published_rows() {
  constexpr size_t kRecentRowsMax = 1024;
  if (result_ == nullptr || !result_->is_complete) return true;
  const auto all = [](std::string_view, std::string_view) { return true; };
  if ((next_range_ > 0 || rows_.size() > kRecentRowsMax) && !erase_some_upserted(rows_, next_range_, all)) return false;
  result_->is_complete = false;
  return true;
}

// A tombstone hides each row of the result until its retraction is published.
bool Upsert::truncate_result(const Version& version) {
  std::vector<std::string> keys;
  for (const Table* const table : {&std::as_const(rows_), result_->rows}) {
    table->scan_range(next_range_, [&](std::string_view key, std::string_view) {
      keys.emplace_back(key);
      return true;
    });
  }
  for (const std::string& key : keys) {
    const std::optional<std::string_view> row = row_of(key);
    if (!row || version.is_superseded_by(version_of(*row))) continue;
    remember(key, row);
    rows_.erase(key);
    tombstones_.put(key, {reinterpret_cast<const char*>(&version), sizeof version});
  }
  next_range_ = (next_range_ + 1) % kRanges;
  return next_range_ == 0;
}

bool Upsert::truncate(const Version& version) {
  const auto remember_if_older = [&](std::string_view key, std::string_view row) {
    if (version.is_superseded_by(version_of(row))) return false;
    remember(std::string(key), row);
    return true;
  };
  if (result_ != nullptr ? !truncate_result(version) : !erase_some_upserted(rows_, next_range_, remember_if_older)) return false;
  tombstones_.put("", {reinterpret_cast<const char*>(&version), sizeof version});
  return true;
}

std::string Upsert::completed(std::string_view row, std::optional<std::string_view> previous, uint32_t index, Output& out) const {
  static constexpr char kNullByte = 0;
  constexpr std::string_view kNullCell(&kNullByte, 1);
  std::string result;
  for (const columnar::Field& field : schema_->fields) {
    const auto take_cell = [&](std::string_view& cells) {
      const std::string_view all = std::exchange(cells, columnar::skip_cells(cells, {&field, 1}));
      return all.substr(0, all.size() - cells.size());
    };
    const std::string_view cell = take_cell(row);
    const std::string_view earlier = previous ? take_cell(*previous) : kNullCell;
    const std::string marker = unavailable_marker(field.type.kind);
    const bool is_unavailable = !marker.empty() && cell.size() == 2 + marker.size() && cell.ends_with(marker);
    result += is_unavailable ? earlier : cell;
    if (!is_unavailable || previous) continue;
    out.failed_rows.push_back({.reason = "column \"" + field.name +
                                         "\" is NULL because a change event omits its unchanged value and the "
                                         "earlier row is not in the topic; set REPLICA IDENTITY FULL on the table",
                               .row = index});
  }
  return result;
}

Step Upsert::change(size_t, const Batch& delta, Output& out) {
  if (!forget_published_rows()) return Step::kMoreOutput;
  std::string key;
  std::string bytes;
  const auto last_truncation = [this] {
    const std::optional<std::string_view> stored = tombstones_.size() == 0 ? std::nullopt : tombstones_.find("");
    return stored ? std::optional(load_stored<Version>(*stored)) : std::nullopt;
  };
  std::optional<Version> truncation = last_truncation();
  for (uint32_t row = std::exchange(next_row_, 0); row < delta.rows; ++row) {
    const Version version = Version::of(delta, partition_column_, row);
    if (result_ != nullptr) note_for_result(delta, row, version);
    if (truncation && version.is_superseded_by(*truncation)) continue;
    if (delta.weight(row) == kTruncateWeight) {
      if (!truncate(version)) {
        next_row_ = row;
        return Step::kMoreOutput;
      }
      truncation = version;
      continue;
    }
    key.clear();
    append_key(key, delta, row, key_);
    const auto known = row_of(key);
    const auto tombstone = known || tombstones_.size() == 0 ? std::nullopt : tombstones_.find(key);
    if (known && version.is_superseded_by(version_of(*known))) continue;
    if (tombstone && version.is_superseded_by(load_stored<Version>(*tombstone))) continue;
    if (!known && delta.weight(row) == kTransientRowWeight) continue;
    remember(key, known);
    if (delta.weight(row) < 0) {
      rows_.erase(key);
      tombstones_.put(key, {reinterpret_cast<const char*>(&version), sizeof version});
      continue;
    }
    if (tombstone) tombstones_.erase(key);
    bytes.clear();
    append_row(bytes, delta, row);
    if (is_partial_row(delta.weight(row))) bytes = completed(bytes, known, row, out);
    rows_.put(key, bytes);
  }
  return Step::kDone;
}

Step Upsert::finish_epoch(const Frontier& at, Output& out) {
  if (!forget_published_rows()) return Step::kMoreOutput;
  const bool should_sweep = result_ == nullptr && !at.is_held && (next_range_ > 0 || tombstones_.size() >= sweep_at_);
  if (should_sweep && !sweep_tombstones(at.watermark)) return Step::kMoreOutput;
  columnar::BatchBuilder changes(schema_);
  // Each key adds at most two rows.
  while (!before_.empty() && !changes.is_full() && changes.rows() + 1 < columnar::kBatchRowsMax) {
    const auto changed = before_.extract(before_.begin());
    const auto now = rows_.find(changed.key());
    const std::optional<std::string>& was = changed.mapped();
    before_bytes_ -= former_row_bytes(changed.key(), was);
    if (was && now && *was == *now) continue;
    if (was) read_stored_row(*was, changes, -1);
    if (now) read_stored_row(*now, changes);
  }
  if (changes.rows() > 0) out.batches.push_back(changes.finish());
  return before_.empty() ? Step::kDone : Step::kMoreOutput;
}

}  // namespace weir::streams
