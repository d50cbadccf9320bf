#include "weir/streams/source/source_batch.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/utf8.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/json/json_text.h"

namespace weir::streams {

namespace {

// The headers as one object: {"trace":"a1b2"}. A value that is not UTF-8 is written in hexadecimal, as \x0aff. The conversion to
// jsonb keeps the last of several headers with the same name.
std::string headers_json(const record::Headers& headers) {
  codec::JsonWriter json;
  json.begin_object();
  for (const record::Header& header : headers.list()) {
    json.key(is_utf8(header.key) ? header.key : "?");
    if (!header.value) {
      json.null();
    } else if (is_utf8(as_text(*header.value))) {
      json.value(as_text(*header.value));
    } else {
      std::string hex = "\\x";
      for (const std::byte byte : *header.value) hex += fmt::format("{:02x}", static_cast<int>(byte));
      json.value(hex);
    }
  }
  return json.end_object().take();
}

// False for an omitted column.
bool has_values(const columnar::Column& column) {
  return column.valid.empty() || std::ranges::any_of(column.valid, [](uint64_t word) { return word != 0; });
}

}  // namespace

SourceBatchBuilder::SourceBatchBuilder(const SourceDefinition& source, std::span<const size_t> used_columns)
    : declared_(source.declared),
      tombstones_are_rows_(!source.key.empty() && !source.skips_tombstones),
      lists_bad_records_(source.on_error != nullptr),
      reads_key_(std::ranges::binary_search(used_columns, hidden(HiddenColumn::kKey))),
      reads_headers_(std::ranges::binary_search(used_columns, hidden(HiddenColumn::kHeaders))),
      rows_(source.schema) {
  WEIR_ASSERT(source.schema->fields.size() == declared_ + kHiddenColumns, declared_);
  std::vector<size_t> unread;
  if (!reads_key_) unread.push_back(hidden(HiddenColumn::kKey));
  if (!reads_headers_) unread.push_back(hidden(HiddenColumn::kHeaders));
  rows_.omit(unread);
}

void SourceBatchBuilder::skip(const record::Record& record, const Error& error) {
  next_.unreadable = {next_.unreadable.count + 1, error.message(), RecordPosition{partition_, record.offset}};
  next_.unreadable_at = rows_.rows();
  if (lists_bad_records_) next_.bad_records.push_back({{partition_, record.offset}, error.message()});
}

void SourceBatchBuilder::end_row(const record::Record& record) {
  for (columnar::FieldError& error : field_errors_)
    next_.bad_fields.push_back({rows_.rows(), error.column, std::move(error.reason)});
  if (reads_key_) {
    columnar::ColumnBuilder& key = rows_.column(hidden(HiddenColumn::kKey));
    record.key ? key.add_text(as_text(*record.key)) : key.add_null();
  }
  rows_.column(hidden(HiddenColumn::kPartition)).add(partition_.value());
  rows_.column(hidden(HiddenColumn::kOffset)).add(record.offset.value());
  constexpr TimestampMs kMsMax = (std::numeric_limits<int64_t>::max() - kEventTimeAheadMaxUs) / 1000;
  columnar::ColumnBuilder& stamp = rows_.column(hidden(HiddenColumn::kTimestamp));
  if (record.timestamp >= 0 && record.timestamp <= kMsMax)
    stamp.add(record.timestamp * 1000);
  else
    stamp.add_null();
  if (reads_headers_) {
    columnar::ColumnBuilder& headers = rows_.column(hidden(HiddenColumn::kHeaders));
    const std::optional<std::string> json = columnar::jsonb_text(headers_json(record.headers));
    json ? headers.add_text(*json) : headers.add_null();
  }
  rows_.end_row(weight_);
}

SourceBatch SourceBatchBuilder::finish() {
  SourceBatch batch = std::exchange(next_, {});
  batch.rows = rows_.finish();
  is_ended_ = false;
  // After a full batch the next one is likely to be as large, so its columns need not grow step by step.
  for (size_t i = 0; batch.rows.rows == columnar::kBatchRowsMax && i < batch.rows.columns.size(); ++i) {
    constexpr size_t kReservedBytesMax = size_t{1} << 20;
    const size_t bytes = batch.rows.columns[i]->heap.size();
    if (!has_values(*batch.rows.columns[i])) continue;
    rows_.column(i).reserve(batch.rows.rows, std::min(bytes + bytes / 8, kReservedBytesMax));
  }
  return batch;
}

}  // namespace weir::streams
