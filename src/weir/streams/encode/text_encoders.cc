// Writes rows as a line of CSV, as plain text, or as the row object of a Debezium change event.
#include <utility>

#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/json_writer.h"
#include "weir/streams/encode/data_encoder.h"
#include "weir/streams/row_record.h"

namespace weir::streams {
namespace {

using columnar::TypeKind;
using columnar::Value;

// RFC 4180, without a line break at the end. As in PostgreSQL's COPY, quotes tell a string from NULL.
class CsvEncoder final : public DataEncoder {
 public:
  CsvEncoder(CsvDialect dialect, EncodedColumns columns)
      : dialect_(std::move(dialect)), columns_(std::move(columns)), special_(std::string("\"\r\n") + dialect_.delimiter) {}

  Result<void> encode(std::span<const Value> row, std::string& out) const override {
    bool is_like_header = dialect_.has_header;
    for (const EncodedColumn& column : columns_) {
      if (&column != columns_.data()) out += dialect_.delimiter;
      if (row[column.index].is_null()) {
        is_like_header = is_like_header && equals_ignore_case(trim(dialect_.null_text), column.name);
        out += dialect_.null_text;
        continue;
      }
      const Result<std::string> text = portable_text(row[column.index]);
      if (!text) return unwritable_column(column, text.error());
      is_like_header = is_like_header && equals_ignore_case(trim(*text), column.name);
      append_field(out, *text);
    }
    if (is_like_header) return unwritable("a row that consists of the column names would be read as a header");
    return {};
  }

 private:
  void append_field(std::string& out, std::string_view text) const {
    const bool is_bare = !text.empty() && text != dialect_.null_text && text.find_first_of(special_) == std::string_view::npos &&
                         trim(text, " \t") == text && !text.starts_with("\xEF\xBB\xBF");
    if (is_bare) {
      out += text;
      return;
    }
    out += '"';
    for (const char c : text) out.append(c == '"' ? 2 : 1, c);
    out += '"';
  }

  CsvDialect dialect_;
  EncodedColumns columns_;
  std::string special_;
};

class PlainTextEncoder final : public DataEncoder {
 public:
  explicit PlainTextEncoder(EncodedColumn column) : column_(std::move(column)) {}

  Result<void> encode(std::span<const Value> row, std::string& out) const override {
    const Value& value = row[column_.index];
    Result<std::string> text = unwritable("format 'text' cannot represent NULL");
    if (!value.is_null()) text = value.type.kind == TypeKind::kBytea ? std::get<std::string>(value.datum) : portable_text(value);
    if (!text) return unwritable_column(column_, text.error());
    out += *text;
    return {};
  }

 private:
  EncodedColumn column_;
};

class DebeziumRowEncoder final : public DataEncoder {
 public:
  DebeziumRowEncoder(EncodedColumns columns, bool is_read_back) : columns_(std::move(columns)), is_read_back_(is_read_back) {}

  Result<void> encode(std::span<const Value> row, std::string& out) const override {
    codec::JsonWriter json;
    json.begin_object();
    for (const EncodedColumn& column : columns_) {
      const Value& value = row[column.index];
      if (const Result<void> checked = check(value); !checked) return unwritable_column(column, checked.error());
      json.key(column.name).raw(record_json_of(value));
    }
    out += json.end_object().take();
    return {};
  }

 private:
  Result<void> check(const Value& value) const {
    const auto* const text = std::get_if<std::string>(&value.datum);
    if (text == nullptr) return {};
    if (value.type.kind == TypeKind::kText && !is_utf8(*text)) return unwritable("the text is not valid UTF-8");
    if (!is_read_back_) return {};
    if (value.type.kind == TypeKind::kJsonb && *text == "null")
      return unwritable("a change event cannot tell JSON null from NULL");
    return {};
  }

  EncodedColumns columns_;
  bool is_read_back_;
};

}  // namespace

DataEncoderPtr make_csv_encoder(const CsvDialect& dialect, const EncodedColumns& columns) {
  return std::make_unique<CsvEncoder>(dialect, columns);
}

DataEncoderPtr make_text_encoder(const EncodedColumn& column) { return std::make_unique<PlainTextEncoder>(column); }

DataEncoderPtr make_debezium_row_encoder(const EncodedColumns& columns, bool is_read_back) {
  return std::make_unique<DebeziumRowEncoder>(columns, is_read_back);
}

}  // namespace weir::streams
