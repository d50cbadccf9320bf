#include "weir/streams/source/row_decoder.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "weir/base/utf8.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/columnar/json/json_reader.h"
#include "weir/streams/decode/connect_records.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/row_record.h"
#include "weir/streams/source/source_fields.h"

namespace weir::streams {

namespace {

using FieldErrors = std::vector<columnar::FieldError>;

// Records are decoded in rounds of megabytes, so they have left the nearer caches since they were fetched.
inline void prefetch_later_value(std::span<const record::Record> records, size_t current) {
  constexpr size_t kAheadRecords = 4;
  constexpr size_t kLineBytes = 64;
  constexpr size_t kLines = 6;
  if (current + 2 * kAheadRecords >= records.size()) return;
  __builtin_prefetch(&records[current + 2 * kAheadRecords].value);
  const ByteView value = records[current + kAheadRecords].value.value_or(ByteView());
  for (size_t line = 0; line < kLines; ++line) __builtin_prefetch(value.data() + std::min(line * kLineBytes, value.size()));
}

// The value is a JSON object. Key columns are read from the record's key (row_record.h).
class JsonRowDecoder final : public RowDecoder {
 public:
  JsonRowDecoder(const SourceDefinition& source, const std::vector<size_t>& columns)
      : schema_(source.schema),
        key_(source.key),
        reader_(source.schema, source.declared, source.time_unit, columns,
                source.fields != nullptr ? std::span(source.fields->layout) : std::span<const columnar::JsonColumn>()) {
    if (source.reads_connect_schemas &&
        std::ranges::none_of(schema_->fields, columnar::is_envelope_field, &columnar::Field::name))
      connect_.emplace(source, columns);
  }

  size_t decode(std::span<const record::Record> records, SourceBatchBuilder& into) override {
    size_t current = 0;
    return into.add_each(records, [&](const record::Record& record, columnar::BatchBuilder& rows, FieldErrors& errors) {
      prefetch_later_value(records, current++);
      if (connect_ && ConnectRecordReader::may_read(record)) [[unlikely]] {
        if (std::optional<Result<void>> done = connect_->read(record, rows, errors)) return std::move(*done);
      }
      return key_.empty() ? reader_.read(as_text(*record.value), rows, &errors) : read_keyed(record, rows, errors);
    });
  }

 private:
  Result<void> read_keyed(const record::Record& record, columnar::BatchBuilder& rows, FieldErrors& errors) {
    if (!record.key) return fail(ErrorCode::kInvalidArgument, "the record has no key");
    const std::optional<std::string_view> value = record.value ? std::optional(as_text(*record.value)) : std::nullopt;
    WEIR_TRY(const std::string fields, record_fields(*schema_, key_, as_text(*record.key), value));
    return reader_.read(fields, rows, &errors);
  }

  SchemaPtr schema_;
  std::vector<size_t> key_;
  columnar::JsonReader reader_;
  std::optional<ConnectRecordReader> connect_;
};

// The value is not decoded: it is the source's only declared column (SourceDefinition::is_plain).
class PlainRowDecoder final : public RowDecoder {
 public:
  size_t decode(std::span<const record::Record> records, SourceBatchBuilder& into) override {
    return into.add_each(records, [](const record::Record& record, columnar::BatchBuilder& rows, FieldErrors&) -> Result<void> {
      const std::string_view value = as_text(*record.value);
      if (!is_utf8(value)) return fail(ErrorCode::kInvalidArgument, "the value is not valid UTF-8");
      rows.column(0).add_text(value);
      return {};
    });
  }
};

}  // namespace

std::unique_ptr<RowDecoder> make_row_decoder(const SourceDefinition& source, std::vector<size_t> columns,
                                             const WriterSchemas* schemas) {
  if (source.format != nullptr) return make_format_decoder(source, std::move(columns), schemas);
  if (source.is_plain && source.key.empty()) return std::make_unique<PlainRowDecoder>();
  return std::make_unique<JsonRowDecoder>(source, columns);
}

}  // namespace weir::streams
