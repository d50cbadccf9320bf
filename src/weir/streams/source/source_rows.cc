#include "weir/streams/source/source_rows.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/columnar/time/infinity.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/time_text.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/source/computed_columns.h"
#include "weir/streams/source/source_fields.h"
#include "weir/streams/source/table_start.h"

namespace weir::streams {

namespace {

constexpr size_t kReasonBytesMax = 300;

// The columns that must be decoded or computed. The event time is always among them, because the watermark needs it.
std::vector<size_t> filled_columns_of(const SourceDefinition& definition, std::vector<size_t> used_columns) {
  if (definition.time_column) used_columns.push_back(*definition.time_column);
  for (size_t column = 0; definition.on_error != nullptr && column < definition.declared; ++column)
    used_columns.push_back(column);
  return with_dependencies(definition, std::move(used_columns));
}

std::vector<size_t> declared_among(const SourceDefinition& definition, const std::vector<size_t>& columns) {
  return {columns.begin(), std::ranges::lower_bound(columns, definition.declared)};
}

bool affects_all_readers(const SourceDefinition& source, const SourceBatch::BadField& field) {
  return source.on_error != nullptr || field.column == SourceBatch::kWholeValue || field.column == source.time_column;
}

}  // namespace

void EventTime::advance(PartitionWatermark& watermark, TimestampUs now) const {
  if (summary && PartitionWatermark::plausible_time(summary->newest, kNoTime, now) == summary->newest)
    return watermark.observe(*summary, now);
  for (uint32_t row = begin; row < end; ++row) {
    if (times->is_null(row)) continue;
    const auto time = times->get<TimestampUs>(row);
    if (columnar::is_infinite_time(time)) continue;
    const TimestampUs stamp = record_times->is_null(row) ? kNoTime : record_times->get<TimestampUs>(row);
    if (stamp == kNoTime || time <= stamp + kEventTimeAheadMaxUs) watermark.observe(time, stamp, now);
  }
}

SourceRows::SourceRows(SourceDefinition definition, std::vector<size_t> used_columns, const WriterSchemas* schemas)
    : definition_(std::move(definition)),
      used_columns_(std::move(used_columns)),
      filled_columns_(filled_columns_of(definition_, used_columns_)),
      decoder_(make_row_decoder(definition_, declared_among(definition_, filled_columns_), schemas)),
      builder_(definition_, filled_columns_),
      nulls_(definition_.schema->fields.size()) {}

void SourceRows::begin(PartitionIndex partition, size_t watermark_index) {
  if (!runs_.empty() && runs_.back().first_row == builder_.rows()) runs_.pop_back();
  if (runs_.empty() || runs_.back().watermark_index != watermark_index) runs_.push_back({watermark_index, builder_.rows()});
  builder_.set_partition(partition);
}

size_t SourceRows::add(std::span<const record::Record> records) {
  WEIR_ASSERT(!runs_.empty() && !is_full());
  const TableStart* const start = definition_.table_start.get();
  if (const std::optional<int64_t> since_ms = definition_.range.since_ms; since_ms || start != nullptr) {
    const auto is_early = [&](const record::Record& record) {
      return (since_ms && record.timestamp != kNoTimestamp && record.timestamp < *since_ms) ||
             (start != nullptr && start->omits(builder_.partition(), record));
    };
    if (const auto first = std::ranges::find_if_not(records, is_early); first != records.begin())
      return static_cast<size_t>(first - records.begin());
    records = {records.begin(), std::ranges::find_if(records, is_early)};
  }
  const columnar::ZoneContext context{.zone = {}, .reads_dates_with_offset = definition_.reads_dates_with_offset};
  const columnar::TimeZoneScope scope(context);
  const size_t count = decoder_->decode(records, builder_);
  WEIR_ASSERT(count > 0 || records.empty(), records.size());
  counts_.tombstones = builder_.tombstones();
  return count;
}

SourceBatch SourceRows::take(std::vector<EventTime>& times) {
  SourceBatch batch = builder_.finish();
  compute_columns(definition_, filled_columns_, batch);
  for (size_t i = 0; i < runs_.size(); ++i) {
    const uint32_t end = i + 1 < runs_.size() ? runs_[i + 1].first_row : batch.rows.rows;
    collect_times(batch, runs_[i], end, times);
  }
  // The next batch may continue with the same partition.
  if (!runs_.empty()) runs_ = {{runs_.back().watermark_index, 0}};
  std::ranges::sort(batch.bad_fields, {}, [](const SourceBatch::BadField& field) { return std::pair(field.row, field.column); });
  if (definition_.on_error != nullptr) list_bad_records(batch);
  count_skipped(batch, used_columns_, counts_);
  return batch;
}

RecordPosition SourceRows::position_of(const SourceBatch& batch, uint32_t row) const {
  return {PartitionIndex(batch.rows.columns[hidden(HiddenColumn::kPartition)]->get<int32_t>(row)),
          Offset(batch.rows.columns[hidden(HiddenColumn::kOffset)]->get<int64_t>(row))};
}

void SourceRows::list_bad_records(SourceBatch& batch) const {
  for (size_t i = 0; i < batch.bad_fields.size(); ++i) {
    const SourceBatch::BadField& field = batch.bad_fields[i];
    if (i == 0 || batch.bad_fields[i - 1].row != field.row)
      batch.bad_records.push_back({position_of(batch, field.row), field.reason});
  }
  std::ranges::sort(batch.bad_records, {},
                    [](const SourceBatch::BadRecord& bad) { return std::pair(bad.position.partition, bad.position.offset); });
}

void SourceRows::count_skipped(const SourceBatch& batch, std::span<const size_t> columns, SourceCounts& counts) const {
  if (batch.bad_fields.empty() && batch.unreadable.count == 0) return;
  std::vector<uint32_t> rows;
  const DroppedRows skipped = skipped_for(batch, columns, rows);
  counts.bad_records += static_cast<uint64_t>(skipped.count);
  for (const SourceBatch::BadField& field : batch.bad_fields) {
    const auto at = std::ranges::lower_bound(counts.bad_columns, field.column);
    if (!affects_all_readers(definition_, field) && (at == counts.bad_columns.end() || *at != field.column))
      counts.bad_columns.insert(at, field.column);
  }
  if (skipped.record) {
    counts.last_bad_record = fmt::format("{} {}:{}: {}", definition_.topic, skipped.record->partition, skipped.record->offset,
                                         skipped.reason.substr(0, kReasonBytesMax));
  }
}

void SourceRows::collect_times(SourceBatch& batch, Run run, uint32_t end, std::vector<EventTime>& into) const {
  const size_t stamp_column = hidden(HiddenColumn::kTimestamp);
  const size_t time_column = definition_.time_column.value_or(stamp_column);
  const columnar::Column& stamps = *batch.rows.columns[stamp_column];
  const columnar::Column& times = *batch.rows.columns[time_column];
  PartitionWatermark::Times summary;
  bool has_future_time = false;
  for (uint32_t row = run.first_row; row < end; ++row) {
    if (times.is_null(row)) continue;
    const auto time = times.get<TimestampUs>(row);
    const TimestampUs stamp = stamps.is_null(row) ? kNoTime : stamps.get<TimestampUs>(row);
    if (columnar::is_infinite_time(time)) {
      if (keeps_future_rows(definition_)) continue;
      batch.bad_fields.push_back(
          {row, time_column,
           fmt::format("field {}: an event time cannot be infinite", definition_.schema->fields[time_column].name)});
    } else if (stamp == kNoTime || time <= stamp + PartitionWatermark::kAheadToleranceUs) {
      summary = {summary.count + 1, std::min(summary.oldest, time), std::max(summary.newest, time),
                 std::max(summary.record_time, stamp)};
    } else if (time <= stamp + kEventTimeAheadMaxUs || keeps_future_rows(definition_)) {
      has_future_time = true;
    } else {
      batch.bad_fields.push_back(
          {row, time_column,
           fmt::format("field {}: {} is more than an hour after the record timestamp {}",
                       definition_.schema->fields[time_column].name, columnar::iso_text(time), columnar::iso_text(stamp))});
    }
  }
  into.push_back({run.watermark_index, batch.rows.columns[time_column], batch.rows.columns[stamp_column], run.first_row, end,
                  has_future_time ? std::nullopt : std::optional(summary)});
}

DroppedRows SourceRows::skipped_for(const SourceBatch& batch, std::span<const size_t> columns,
                                    std::vector<uint32_t>& rows) const {
  const SourceBatch::BadField* last = nullptr;
  for (const SourceBatch::BadField& field : batch.bad_fields) {
    if (last != nullptr && last->row == field.row) continue;
    if (!affects_all_readers(definition_, field) && !std::ranges::binary_search(columns, field.column)) continue;
    rows.push_back(field.row);
    last = &field;
  }
  DroppedRows skipped = batch.unreadable;
  if (last != nullptr && last->row >= batch.unreadable_at) {
    skipped.reason = last->reason;
    skipped.record = position_of(batch, last->row);
  }
  skipped.count += static_cast<int64_t>(rows.size());
  return skipped;
}

std::vector<uint32_t> SourceRows::skipped_rows(const SourceBatch& batch, std::span<const size_t> columns) const {
  std::vector<uint32_t> rows;
  skipped_for(batch, columns, rows);
  return rows;
}

columnar::ColumnPtr SourceRows::nulls(size_t column, uint32_t rows) {
  if (nulls_[column] == nullptr || nulls_[column]->rows != rows)
    nulls_[column] = columnar::null_column(definition_.schema->fields[column].type, rows);
  return nulls_[column];
}

Batch SourceRows::rows_for(const SourceBatch& batch, std::span<const size_t> columns, RowIssue& skipped) {
  Batch rows = batch.rows;
  // Operators store whole rows and break ties by them, so the columns of other dataflows must not be visible.
  for (const size_t column : filled_columns_) {
    const bool is_always_read =
        column == definition_.time_column || (column > hidden(HiddenColumn::kKey) && column < hidden(HiddenColumn::kHeaders));
    if (!is_always_read && !std::ranges::binary_search(columns, column)) rows.columns[column] = nulls(column, rows.rows);
  }
  std::vector<uint32_t> bad;
  DroppedRows lost = skipped_for(batch, columns, bad);
  skipped = {.kind = RowIssue::Kind::kSkipped, .count = lost.count, .reason = std::move(lost.reason)};
  if (lost.record) skipped.location = location_of(definition_.topic, *lost.record);
  if (bad.empty()) return rows;
  if (may_read_change_events(definition_)) {
    // A deletion needs only its key.
    std::erase_if(bad, [&](uint32_t row) {
      return rows.weight(row) < 0 &&
             std::ranges::none_of(definition_.key, [&](size_t column) { return rows.columns[column]->is_null(row); });
    });
  }
  std::vector<uint32_t> good;
  for (uint32_t row = 0; row < rows.rows; ++row) {
    if (!std::ranges::binary_search(bad, row)) good.push_back(row);
  }
  return pick(rows, good);
}

}  // namespace weir::streams
