#include "weir/streams/decode/format_decoder.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/schema/protobuf/proto_file.h"
#include "weir/schema/value_text.h"
#include "weir/streams/decode/change_event.h"
#include "weir/streams/decode/csv_record_reader.h"
#include "weir/streams/decode/debezium_json.h"
#include "weir/streams/decode/event_check.h"
#include "weir/streams/decode/json_schema_layout.h"
#include "weir/streams/decode/version_reader.h"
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
        event_check_(source_, row_),
        json_(source.schema, source.declared, source.time_unit, std::move(columns), record_layout(source)),
        value_{
            format_.value, value_columns(source), false, DebeziumJson(row_), {format_.csv, row_, value_columns(source), false}},
        key_{format_.key_or_default(),
             key_columns(source),
             true,
             DebeziumJson(row_),
             {format_.csv, row_, key_columns(source), true}},
        reads_keys_(format_.key || !source.key.empty()),
        accepts_key_prefix_(may_have_key_prefix(source)),
        before_column_(format_.event_columns ? row_.find(RowWriter::kNoColumn, kBeforeColumn) : RowWriter::kNoColumn) {}

  size_t decode(std::span<const record::Record> records, SourceBatchBuilder& into) override {
    const size_t count = into.add_each(
        records, [&](const record::Record& record, columnar::BatchBuilder& rows, std::vector<columnar::FieldError>& errors) {
          rows_ = &rows;
          errors_ = &errors;
          record_ = &record;
          weight_ = record.value ? 1 : -1;
          row_.begin(rows, errors);
          Result<void> done = read(record);
          if (done && weight_ != 0)
            row_.finish();
          else
            row_.discard();
          into.set_weight(weight_);
          if (row_.batch_bytes() >= kDecodedBatchBytesMax) into.end_batch();
          return done;
        });
    if (const auto doubt = event_check_.take_doubt()) into.set_doubt(*doubt);
    return count;
  }

 private:
  // Defaults and field names can make rows far larger than their records.
  static constexpr size_t kDecodedBatchBytesMax = 16 << 20;
  static constexpr size_t kReadersMax = 1000;  // of one part; beyond that they are compiled again

  struct SchemaReader {
    std::shared_ptr<const schema::Schema> schema;
    std::unique_ptr<VersionReader> version;  // null for JSON Schema
    Result<JsonSchemaLayout> layout = {};    // for JSON Schema
  };
  // The keys or the values.
  struct Part {
    DataFormat format;
    std::vector<size_t> columns;
    bool is_key;
    DebeziumJson debezium;
    CsvRecordReader csv;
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
      case FormatKind::kLong:
      case FormatKind::kInteger: return read_integer_key(data);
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

  Result<void> read_integer_key(std::string_view data) {
    if (data.size() != key_.format.integer_bytes()) {
      return schema::invalid(fmt::format("the key has {} bytes, but key_format '{}' requires {}", data.size(),
                                         name_of(key_.format.kind), key_.format.integer_bytes()));
    }
    const std::byte* const bytes = as_bytes(data).data();
    const int64_t number = data.size() == sizeof(int64_t) ? load_be<int64_t>(bytes) : load_be<int32_t>(bytes);
    const size_t column = key_.columns.front();
    if (row_.is_wanted(column) && !add_integer_field(row_.open(column), number, {}, row_.time_unit()))
      row_.reject(column, std::to_string(number));
    return {};
  }

  Result<void> read_csv(Part& part, std::string_view text) {
    WEIR_TRY(const bool is_row, part.csv.read(text));
    if (!is_row) weight_ = 0;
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
      if (reader.schema->json() == nullptr) {
        const SchemaVersions earlier = id == 0 ? SchemaVersions() : schemas_->earlier(id, part.is_key);
        reader.version = std::make_unique<VersionReader>(source_, part.is_key, *reader.schema, earlier, row_);
      } else {
        reader.layout = layout_of_json_schema(*reader.schema->json(), row_, source_.key);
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
    WEIR_TRY(SchemaReader* const reader, reader_for(part, id));
    if (VersionReader* const version = reader->version.get()) {
      if (!version->reads_events()) return version->read(data);
      WEIR_TRY(const ChangeEventParts event, version->split_event(data));
      return read_event(event, version, plain_);
    }
    return read_with_json_schema(part, *reader, data);
  }

  Result<void> read_with_json_schema(const Part& part, const SchemaReader& reader, std::string_view data) {
    if (!reader.layout) return fail(reader.layout.error());
    const FieldEncodings& encodings = reader.layout->encodings;
    if (!part.is_key && reader.layout->is_change_event) return read_json_event(data, &encodings);
    if (!part.is_key && encodings.by_column.empty() && !row_.has_exact_reals() && trim(data).starts_with('{'))
      return json_.read(data, *rows_, errors_);
    WEIR_TRY(const std::string json, reader.schema->to_json(data));
    return row_.set_value(part.scalar_column(), json, encodings);
  }

  // `declared` is null unless a JSON Schema gives the encodings.
  Result<void> read_json_event(std::string_view data, const FieldEncodings* declared = nullptr) {
    WEIR_TRY(const std::string_view payload, value_.debezium.unwrap(data, "after"));
    if (payload == "null") {  // a tombstone, as Connect's converter can write it
      weight_ = -1;
      return {};
    }
    const bool may_be_flattened = declared == nullptr && format_.event_columns && !format_.event_columns->has_envelopes;
    WEIR_TRY(const ChangeEventParts event, value_.debezium.split_event(payload, may_be_flattened));
    return read_event(event, nullptr, declared != nullptr ? *declared : value_.debezium.encodings());
  }

  // `avro` is null for JSON, whose rows have `encodings`.
  Result<void> read_event(const ChangeEventParts& event, VersionReader* avro, const FieldEncodings& encodings) {
    const auto read_row = [&](std::string_view row) {
      if (row.empty()) return Result<void>();
      return avro != nullptr ? avro->read(row) : row_.set_fields(RowWriter::kNoColumn, row, encodings);
    };
    const bool is_transient = avro == nullptr && value_.debezium.is_transient();
    // In the other events of Weir, such a string is a value.
    if (avro != nullptr || !value_.debezium.is_plain() || is_transient) row_.expect_placeholders();
    WEIR_CHECK(event_check_.check_transaction(event, record_->timestamp));
    if (before_column_ != RowWriter::kNoColumn) WEIR_CHECK(read_removed_row(event, encodings));
    if (before_column_ != RowWriter::kNoColumn && event.op == "d") return {};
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
    event_check_.check(event.after, value_.debezium, avro, record_->timestamp);
    if (row_.unavailable().empty()) return {};
    const std::vector<size_t> unavailable = row_.unavailable();
    row_.restrict_to(unavailable);
    WEIR_CHECK(read_row(event.before));
    row_.lift_restriction();
    for (const size_t column : unavailable) {
      if (!row_.is_wanted(column) || row_.is_set(column)) continue;
      const std::string marker = unavailable_marker(row_.field(column).type.kind);
      if (marker.empty() || source_.key.empty()) {
        row_.reject(column, kUnavailableValue);
        continue;
      }
      row_.open(column).add_text(marker);
      weight_ = is_transient ? kTransientRowWeight : kPartialRowWeight;
    }
    return {};
  }

  // For a source without a key.
  Result<void> read_removed_row(const ChangeEventParts& event, const FieldEncodings& encodings) {
    if (record_->key) return schema::invalid("the record has a key, so the source needs a PRIMARY KEY");
    if (event.op == "t")
      return schema::invalid("TRUNCATE needs a primary key; replace the source with one whose start is after this event");
    if (event.op != "u" && event.op != "d") return {};
    if (event.before.empty())
      return schema::invalid("the event lacks the previous row, which a table without a key needs; set REPLICA IDENTITY FULL");
    WEIR_CHECK(row_.set_fields(before_column_, event.before, encodings));
    row_.set_present(before_column_);
    if (event.op == "u") return {};
    row_.set_json(row_.find(before_column_, kDeletedField), "true", {});
    event_check_.check(event.before, value_.debezium, nullptr, record_->timestamp);
    return {};
  }

  const SourceDefinition source_;
  const RecordFormat& format_;
  const WriterSchemas* schemas_;
  RowWriter row_;
  EventCheck event_check_;
  columnar::JsonReader json_;
  Part value_;
  Part key_;
  const bool reads_keys_;
  const bool accepts_key_prefix_;
  const size_t before_column_;  // see kBeforeColumn
  const FieldEncodings plain_ = {};

  // The current record.
  columnar::BatchBuilder* rows_ = nullptr;
  std::vector<columnar::FieldError>* errors_ = nullptr;
  int64_t weight_ = 1;
  const record::Record* record_ = nullptr;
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
  if (source.format == nullptr) return false;
  const FormatKind kind = source.format->value.kind;
  return kind == FormatKind::kDebezium || (!source.key.empty() && (kind == FormatKind::kAvro || kind == FormatKind::kRegistry));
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
