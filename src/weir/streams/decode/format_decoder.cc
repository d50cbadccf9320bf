#include "weir/streams/decode/format_decoder.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/csv_reader.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/schema/value_text.h"
#include "weir/streams/decode/avro_reader.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/decode/debezium_json.h"
#include "weir/streams/decode/writer_schemas.h"
#include "weir/streams/row_record.h"
#include "weir/streams/source/source_fields.h"

namespace weir::streams {
namespace {

class FormatDecoder final : public RowDecoder {
 public:
  FormatDecoder(const SourceDefinition& source, std::vector<size_t> columns, const WriterSchemas* schemas)
      : source_(source),
        format_(*source.format),
        schemas_(schemas),
        row_(source, columns),
        json_(source.schema, source.declared, source.time_unit, std::move(columns),
              source.fields != nullptr ? std::span(source.fields->layout) : std::span<const columnar::JsonColumn>()),
        value_{format_.value, value_columns(source), false, DebeziumJson(row_)},
        key_{format_.key_or_default(), key_columns(source), true, DebeziumJson(row_)},
        reads_keys_(format_.key || !source.key.empty()),
        accepts_key_prefix_(may_have_key_prefix(source)) {}

  size_t decode(std::span<const record::Record> records, SourceBatchBuilder& into) override {
    return into.add_each(
        records, [&](const record::Record& record, columnar::BatchBuilder& rows, std::vector<columnar::FieldError>& errors) {
          rows_ = &rows;
          errors_ = &errors;
          weight_ = record.value ? 1 : -1;
          row_.begin(rows, errors);
          Result<void> done = read(record);
          if (done && weight_ != 0)
            row_.finish();
          else
            row_.discard();
          into.set_weight(weight_);
          return done;
        });
  }

 private:
  static constexpr size_t kReadersMax = 1000;  // of one part; beyond that they are compiled again

  struct SchemaReader {
    std::shared_ptr<const schema::Schema> schema;
    std::unique_ptr<AvroReader> avro;  // null for other types
  };
  // The keys or the values.
  struct Part {
    DataFormat format;
    std::vector<size_t> columns;
    bool is_key;
    DebeziumJson debezium;
    std::map<int32_t, SchemaReader> readers = {};  // by schema ID, or 0 for the option `schema`
    int32_t last_id = -1;
    SchemaReader* last = nullptr;

    std::string_view name() const { return is_key ? "key" : "value"; }
    size_t scalar_column() const { return columns.size() == 1 ? columns.front() : RowWriter::kNoColumn; }
  };

  Result<void> read(const record::Record& record) {
    if (record.value) WEIR_CHECK(read_part(value_, as_text(*record.value)));
    if (!reads_keys_ || weight_ == 0 || weight_ == kTruncateWeight) return {};
    if (weight_ < 0) row_.restrict_to(source_.key);
    if (record.key) WEIR_CHECK(read_part(key_, as_text(*record.key)));
    // Like a table in JSON, other formats accept a key that is NULL.
    if (record.key && !row_.has_placeholders()) return {};
    for (const size_t column : source_.key) {
      if (row_.is_wanted(column) && (!row_.is_set(column) || format_.value.kind == FormatKind::kJson))
        return schema::invalid(fmt::format("the record has no value for key column \"{}\"", row_.field(column).name));
    }
    return {};
  }

  Result<void> read_part(Part& part, std::string_view data) {
    switch (part.format.kind) {
      case FormatKind::kJson: return part.is_key ? read_json_key(data) : json_.read(data, *rows_, errors_);
      case FormatKind::kDebezium: return read_json_event(data);
      case FormatKind::kCsv: return read_csv(part, data);
      case FormatKind::kText: read_text(part.columns.front(), data); return {};
      default: return read_with_schema(part, data);
    }
  }

  void read_text(size_t column, std::string_view text) {
    if (!row_.is_wanted(column)) return;
    if (row_.field(column).type.kind == columnar::TypeKind::kBytea)
      row_.open(column).add_text(text);
    else if (!add_text_field(row_.open(column), text, row_.time_unit()))
      row_.reject(column, text);
  }

  Result<void> read_csv(const Part& part, std::string_view text) {
    constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
    if (text.starts_with(kUtf8Mark)) text.remove_prefix(kUtf8Mark.size());
    WEIR_TRY(const size_t size, codec::split_csv_row(text, format_.csv.delimiter, true, fields_));
    if (!trim(text.substr(size)).empty()) return schema::invalid(fmt::format("the {} has more than one CSV row", part.name()));
    const auto is_name = [&](const codec::CsvField& field, size_t column) {
      return equals_ignore_case(trim(field.text), row_.field(column).name);
    };
    const bool is_blank = part.columns.size() > 1 && fields_.size() == 1 && trim(text).empty();
    if (!part.is_key && (is_blank || (format_.csv.has_header && std::ranges::equal(fields_, part.columns, is_name)))) {
      weight_ = 0;
      return {};
    }
    if (fields_.size() != part.columns.size())
      return schema::invalid(
          fmt::format("the {} has {} CSV fields instead of {}", part.name(), fields_.size(), part.columns.size()));
    for (size_t i = 0; i < fields_.size(); ++i) {
      const size_t column = part.columns[i];
      if (!fields_[i].is_quoted && fields_[i].text == format_.csv.null_text) continue;
      if (row_.is_row(column) && is_utf8_field(fields_[i].text) && !fields_[i].text.empty())
        row_.set_json(column, fields_[i].text, {});
      else if (row_.is_wanted(column) && !add_text_field(row_.open(column), fields_[i].text, row_.time_unit()))
        row_.reject(column, fields_[i].text);
    }
    return {};
  }

  Result<void> read_json_key(std::string_view data) {
    if (accepts_key_prefix_ && schema_id_of(data) > 0) return read_with_schema(key_, data);
    const bool is_object = trim(columnar::unwrap_json(data, {})).starts_with('{');
    if (is_object && (format_.value.kind == FormatKind::kDebezium || source_.key.empty())) {
      WEIR_TRY(const std::string_view object, key_.debezium.unwrap(data, ""));
      const bool is_plain = format_.value.kind != FormatKind::kDebezium || value_.debezium.is_plain();
      return row_.set_fields(RowWriter::kNoColumn, object, is_plain ? plain_ : key_.debezium.encodings());
    }
    if (key_.columns.empty()) return schema::invalid("the key is not a JSON object");
    WEIR_TRY(const std::string object, record_fields(*source_.schema, key_.columns, data, std::nullopt));
    if (!is_utf8_field(object)) return schema::invalid("the key is not valid UTF-8");
    return row_.set_fields(RowWriter::kNoColumn, object, plain_);
  }

  Result<SchemaReader*> reader_for(Part& part, int32_t id) {
    if (id == part.last_id) return part.last;
    if (part.readers.size() >= kReadersMax) part.readers.clear();
    part.last_id = -1;
    auto found = part.readers.find(id);
    if (found == part.readers.end()) {
      SchemaReader reader{part.format.schema, nullptr};
      if (id != 0) {
        WEIR_TRY(reader.schema, schemas_->find(id));
      }
      const schema::AvroSchema* const avro = reader.schema->avro();
      if ((part.format.kind == FormatKind::kAvro && avro == nullptr) ||
          (part.format.kind == FormatKind::kProtobuf && reader.schema->proto() == nullptr))
        return schema::invalid(fmt::format("schema {} is of type {}, but the format is {}", id,
                                           name_of_type(reader.schema->type()), name_of(part.format.kind)));
      if (avro != nullptr) {
        const bool reads_events = !part.is_key && !source_.key.empty() && change_event_row(*avro) != nullptr;
        reader.avro =
            std::make_unique<AvroReader>(*avro, row_, part.is_key ? std::span<const ReaderField>() : format_.reader_fields,
                                         part.scalar_column(), reads_events);
      }
      found = part.readers.emplace(id, std::move(reader)).first;
    }
    part.last_id = id;
    return part.last = &found->second;
  }

  Result<void> read_with_schema(Part& part, std::string_view data) {
    int32_t id = 0;
    if (part.format.schema == nullptr) {
      id = schema_id_of(data);
      if (id <= 0) return schema::invalid(fmt::format("the {} does not start with a schema registry's prefix", part.name()));
      data.remove_prefix(1 + sizeof id);
    }
    WEIR_TRY(const SchemaReader* const reader, reader_for(part, id));
    if (AvroReader* const avro = reader->avro.get()) {
      if (!avro->reads_events()) return avro->read(data);
      WEIR_TRY(const ChangeEventParts event, avro->split_event(data));
      return read_event(event, avro);
    }
    const schema::ProtoFile* const proto = reader->schema->proto();
    if (proto == nullptr && !part.is_key && trim(data).starts_with('{')) return json_.read(data, *rows_, errors_);
    const std::optional<uint32_t> message = id == 0 ? find_message(*proto, part.format.message) : std::nullopt;
    WEIR_TRY(const std::string json, message ? schema::proto_to_json(*proto, *message, data) : reader->schema->to_json(data));
    const FieldEncodings encodings{.otherwise = {proto != nullptr ? FieldEncoding::Kind::kText : FieldEncoding::Kind::kPlain}};
    if (json.starts_with('{') || part.scalar_column() == RowWriter::kNoColumn)
      return row_.set_fields(RowWriter::kNoColumn, json, encodings);
    row_.set_json(part.scalar_column(), json, encodings.otherwise);
    return {};
  }

  Result<void> read_json_event(std::string_view data) {
    WEIR_TRY(const std::string_view payload, value_.debezium.unwrap(data, "after"));
    if (payload == "null") {  // a tombstone, as Connect's converter can write it
      weight_ = -1;
      return {};
    }
    WEIR_TRY(const ChangeEventParts event, value_.debezium.split_event(payload));
    return read_event(event, nullptr);
  }

  // `avro` is null for JSON.
  Result<void> read_event(const ChangeEventParts& event, AvroReader* avro) {
    const auto read_row = [&](std::string_view row) {
      if (row.empty()) return Result<void>();
      return avro != nullptr ? avro->read(row) : row_.set_fields(RowWriter::kNoColumn, row, value_.debezium.encodings());
    };
    // Weir writes no placeholders, so such a string is a value.
    if (avro != nullptr || !value_.debezium.is_plain()) row_.expect_placeholders();
    if (event.op == "t" || event.op == "m") {  // "m" is a message, which changes no row
      weight_ = event.op == "t" ? kTruncateWeight : 0;
      return {};
    }
    if (event.op == "d") {
      weight_ = -1;
      row_.restrict_to(source_.key);
      return read_row(event.before);
    }
    if ((event.op != "c" && event.op != "u" && event.op != "r") || event.after.empty())
      return schema::invalid(R"(the record is not a Debezium change event: it lacks a valid "op" or "after")");
    WEIR_CHECK(read_row(event.after));
    if (row_.unavailable().empty()) return {};
    const std::vector<size_t> unavailable = row_.unavailable();
    row_.restrict_to(unavailable);
    WEIR_CHECK(read_row(event.before));
    row_.lift_restriction();
    for (const size_t column : unavailable) {
      if (!row_.is_wanted(column) || row_.is_set(column)) continue;
      const std::string marker = unavailable_marker(row_.field(column).type.kind);
      if (marker.empty()) {
        row_.reject(column, kUnavailableValue);
        continue;
      }
      row_.open(column).add_text(marker);
      weight_ = kPartialRowWeight;
    }
    return {};
  }

  const SourceDefinition source_;
  const RecordFormat& format_;
  const WriterSchemas* schemas_;
  RowWriter row_;
  columnar::JsonReader json_;
  Part value_;
  Part key_;
  const bool reads_keys_;
  const bool accepts_key_prefix_;
  const FieldEncodings plain_ = {};
  std::vector<codec::CsvField> fields_;

  // The current record.
  columnar::BatchBuilder* rows_ = nullptr;
  std::vector<columnar::FieldError>* errors_ = nullptr;
  int64_t weight_ = 1;
};

}  // namespace

std::unique_ptr<RowDecoder> make_format_decoder(const SourceDefinition& source, std::vector<size_t> columns,
                                                const WriterSchemas* schemas) {
  return std::make_unique<FormatDecoder>(source, std::move(columns), schemas);
}

std::vector<size_t> key_columns(const SourceDefinition& source) {
  const std::optional<size_t> named = source.schema->find("key");
  if (!source.key.empty() || !source.format->key || !named) return source.key;
  return {*named};
}

std::vector<size_t> value_columns(const SourceDefinition& source) {
  const bool has_key_columns = source.format->value.kind == FormatKind::kCsv && !source.key.empty();
  const std::vector<size_t> key = has_key_columns ? std::vector<size_t>() : key_columns(source);
  std::vector<size_t> columns;
  for (size_t i = 0; i < source.declared - nested_column_count(source); ++i) {
    const bool is_computed = source.fields != nullptr && source.fields->computed[i] != nullptr;
    if (!is_computed && std::ranges::find(key, i) == key.end()) columns.push_back(i);
  }
  return columns;
}

bool may_read_change_events(const SourceDefinition& source) {
  if (source.format == nullptr || source.key.empty()) return false;
  const FormatKind kind = source.format->value.kind;
  return kind == FormatKind::kDebezium || kind == FormatKind::kAvro || kind == FormatKind::kRegistry;
}

bool may_have_key_prefix(const SourceDefinition& source) {
  const RecordFormat& format = *source.format;
  return format.key ? format.key->uses_registry() : !source.key.empty() && format.value.uses_registry();
}

std::optional<uint32_t> find_message(const schema::ProtoFile& file, std::string_view name) {
  if (name.empty()) return file.top_level.empty() ? std::nullopt : std::optional(file.top_level.front());
  for (const std::string& full : {std::string(name), fmt::format("{}.{}", file.package, name)}) {
    const auto found = std::ranges::find(file.messages, full, &schema::ProtoMessage::name);
    if (found != file.messages.end()) return static_cast<uint32_t>(found - file.messages.begin());
  }
  return std::nullopt;
}

}  // namespace weir::streams
