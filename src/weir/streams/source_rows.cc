#include "weir/streams/source_rows.h"

#include <algorithm>
#include <limits>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/utf8.h"
#include "weir/columnar/json_text.h"
#include "weir/columnar/time_text.h"
#include "weir/streams/row_record.h"

namespace weir::streams {

namespace {

constexpr size_t kReasonBytesMax = 300;

// The columns of the record's value that must be read: the event time moves clocks though nobody may ask for it.
std::vector<size_t> value_columns(const SourceDefinition& definition, std::vector<size_t> wanted) {
  if (definition.time_column) wanted.push_back(*definition.time_column);
  std::erase_if(wanted, [&](size_t column) { return column >= definition.declared; });
  std::ranges::sort(wanted);
  const auto twice = std::ranges::unique(wanted);
  wanted.erase(twice.begin(), twice.end());
  return wanted;
}

// One object: {"trace": "a1b2"}. Of two headers with one name the last one counts; bytes that are no text are written as \x0aff.
std::string json_of(const record::Headers& headers) {
  std::string json = "{";
  for (const record::Header& header : headers.list()) {
    if (json.size() > 1) json += ',';
    columnar::append_json_string(json, is_utf8(header.key) ? header.key : "?");
    json += ':';
    if (!header.value) {
      json += "null";
    } else if (is_utf8(as_text(*header.value))) {
      columnar::append_json_string(json, as_text(*header.value));
    } else {
      std::string hex = "\\x";
      for (const std::byte byte : *header.value) hex += fmt::format("{:02x}", static_cast<int>(byte));
      columnar::append_json_string(json, hex);
    }
  }
  return json + "}";
}

}  // namespace

SourceRows::SourceRows(SourceDefinition definition, std::vector<size_t> wanted)
    : definition_(std::move(definition)),
      wants_key_(std::ranges::find(wanted, hidden(HiddenColumn::kKey)) != wanted.end()),
      wants_headers_(std::ranges::find(wanted, hidden(HiddenColumn::kHeaders)) != wanted.end()),
      reader_(definition_.schema, definition_.declared, definition_.time_unit, value_columns(definition_, wanted)),
      rows_(definition_.schema) {
  WEIR_ASSERT(definition_.schema->fields.size() == definition_.declared + kHiddenColumns, definition_.declared);
}

void SourceRows::begin(PartitionIndex partition, size_t clock) {
  if (!runs_.empty() && runs_.back().first_row == rows_.rows()) runs_.pop_back();
  runs_.push_back({partition, clock, rows_.rows()});
}

void SourceRows::add(const record::Record& record) {
  WEIR_ASSERT(!runs_.empty() && !is_full());
  if (!record.value) ++counts_.tombstones;
  if (!record.value && definition_.key.empty()) return;
  const Result<void> read = read_value(record);
  if (!read) return refuse(runs_.back().partition, record.offset, read.error().message());
  add_hidden(record);
  rows_.end_row(record.value ? 1 : -1);
}

Result<void> SourceRows::read_value(const record::Record& record) {
  const std::optional<std::string_view> text = record.value ? std::optional(as_text(*record.value)) : std::nullopt;
  if (!definition_.key.empty()) {
    if (!record.key) return fail(ErrorCode::kInvalidArgument, "it has no key");
    WEIR_TRY(const std::string fields, record_fields(*definition_.schema, definition_.key, as_text(*record.key), text));
    return reader_.read(fields, rows_);
  }
  const std::string_view value = *text;
  if (!definition_.is_plain) return reader_.read(value, rows_);
  if (!is_utf8(value)) return fail(ErrorCode::kInvalidArgument, "the value is no text");
  rows_.column(0).add_text(value);
  return {};
}

void SourceRows::add_hidden(const record::Record& record) {
  columnar::ColumnBuilder& key = rows_.column(hidden(HiddenColumn::kKey));
  if (wants_key_ && record.key)
    key.add_text(as_text(*record.key));
  else
    key.add_null();
  rows_.column(hidden(HiddenColumn::kPartition)).add(runs_.back().partition.value());
  rows_.column(hidden(HiddenColumn::kOffset)).add(record.offset.value());
  constexpr TimestampMs kMsMax = (std::numeric_limits<int64_t>::max() - kAheadMaxUs) / 1000;
  columnar::ColumnBuilder& stamp = rows_.column(hidden(HiddenColumn::kTimestamp));
  if (record.timestamp >= 0 && record.timestamp <= kMsMax)
    stamp.add(record.timestamp * 1000);
  else
    stamp.add_null();
  columnar::ColumnBuilder& headers = rows_.column(hidden(HiddenColumn::kHeaders));
  const std::optional<std::string> json = wants_headers_ ? columnar::jsonb_text(json_of(record.headers)) : std::nullopt;
  json ? headers.add_text(*json) : headers.add_null();
}

void SourceRows::refuse(PartitionIndex partition, Offset offset, std::string_view reason) {
  ++counts_.bad_records;
  counts_.last_bad_record = fmt::format("{} {}:{}: {}", definition_.topic, partition, offset, reason.substr(0, kReasonBytesMax));
}

Batch SourceRows::take(PartitionClocks& clocks) {
  Batch batch = rows_.finish();
  std::vector<uint32_t> bad;
  for (size_t i = 0; i < runs_.size(); ++i) {
    const uint32_t end = i + 1 < runs_.size() ? runs_[i + 1].first_row : batch.rows;
    tell_time(batch, runs_[i], end, clocks[runs_[i].clock], bad);
  }
  // The partition that was read last may go on.
  if (!runs_.empty()) runs_ = {{runs_.back().partition, runs_.back().clock, 0}};
  if (bad.empty()) return batch;
  std::vector<uint32_t> good;
  for (uint32_t row = 0; row < batch.rows; ++row) {
    if (!std::ranges::binary_search(bad, row)) good.push_back(row);
  }
  return pick(batch, good);
}

void SourceRows::tell_time(const Batch& batch, const Run& run, uint32_t end, PartitionClock& clock, std::vector<uint32_t>& bad) {
  const columnar::Column& stamps = *batch.columns[hidden(HiddenColumn::kTimestamp)];
  const columnar::Column& times = definition_.time_column ? *batch.columns[*definition_.time_column] : stamps;
  for (uint32_t row = run.first_row; row < end; ++row) {
    if (times.is_null(row)) continue;
    const auto time = times.get<TimestampUs>(row);
    if (!stamps.is_null(row) && time > stamps.get<TimestampUs>(row) + kAheadMaxUs) {
      const Offset offset(batch.columns[hidden(HiddenColumn::kOffset)]->get<int64_t>(row));
      refuse(run.partition, offset,
             fmt::format("field {}: {} is over an hour after the record's own time, {}",
                         definition_.schema->fields[*definition_.time_column].name, columnar::iso_text(time),
                         columnar::iso_text(stamps.get<TimestampUs>(row))));
      bad.push_back(row);
    } else if (stamps.is_null(row)) {
      clock.row(time);
    } else {
      clock.stamped_row(time, stamps.get<TimestampUs>(row));
    }
  }
}

}  // namespace weir::streams
