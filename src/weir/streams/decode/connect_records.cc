#include "weir/streams/decode/connect_records.h"

#include <memory>
#include <string>
#include <utility>

#include "weir/streams/record_format.h"
#include "weir/streams/row_record.h"

namespace weir::streams {
namespace {

SourceDefinition with_json_format(SourceDefinition source) {
  source.format = std::make_shared<const RecordFormat>();
  return source;
}

}  // namespace

ConnectRecordReader::ConnectRecordReader(SourceDefinition source, std::span<const size_t> columns)
    : source_(with_json_format(std::move(source))), row_(source_, columns) {}

std::optional<Result<void>> ConnectRecordReader::read(const record::Record& record, columnar::BatchBuilder& rows,
                                                      std::vector<columnar::FieldError>& errors) {
  const Result<std::string_view> payload = json_.unwrap(as_text(*record.value), "");
  if (!payload || !payload->starts_with('{')) return std::nullopt;
  // All other fields mean what they mean in a record without a schema.
  FieldEncodings logical;
  for (const auto& [column, encoding] : json_.encodings().by_column) {
    if (column != RowWriter::kNoColumn && encoding.kind != FieldEncoding::Kind::kText)
      logical.by_column.emplace(column, encoding);
  }
  if (logical.by_column.empty()) return std::nullopt;
  row_.begin(rows, errors);
  const Result<void> done = read_fields(record, *payload, logical);
  if (done)
    row_.finish();
  else
    row_.discard();
  return done;
}

Result<void> ConnectRecordReader::read_fields(const record::Record& record, std::string_view payload,
                                              const FieldEncodings& encodings) {
  WEIR_CHECK(row_.set_fields(RowWriter::kNoColumn, payload, encodings));
  if (source_.key.empty()) return {};
  if (!record.key) return fail(ErrorCode::kInvalidArgument, "the record has no key");
  WEIR_TRY(const std::string key, record_fields(*source_.schema, source_.key, as_text(*record.key), std::nullopt));
  if (!is_utf8_field(key)) return fail(ErrorCode::kInvalidArgument, "the key is not valid UTF-8");
  return row_.set_fields(RowWriter::kNoColumn, key, {});
}

}  // namespace weir::streams
