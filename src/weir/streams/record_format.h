// How the keys and values of a topic are encoded. Sources, tables and sinks share this definition (docs/data-formats.md).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/codec/csv_date.h"

namespace weir::schema {
class Schema;
}

namespace weir::streams {

enum class FormatKind : uint8_t {
  kJson,
  kAvro,
  kProtobuf,
  kRegistry,  // whichever of Avro, Protobuf and JSON Schema the registry has
  kDebezium,  // change events in JSON
  kCsv,
  kText,
  kLong,     // of keys: 8 bytes, big-endian, as Java's LongSerializer writes them
  kInteger,  // the same with 4 bytes
};

// The value of the option `format`, and the reverse.
std::string_view name_of(FormatKind kind);
std::optional<FormatKind> format_named(std::string_view name);

// The encoding of either the keys or the values.
struct DataFormat {
  FormatKind kind = FormatKind::kJson;
  // kAvro, kProtobuf: the option `schema`. If it is set, the data has no prefix and no registry is involved.
  std::shared_ptr<const schema::Schema> schema = {};
  std::string message = {};  // kProtobuf, kRegistry: the name of the message type; empty for the first one of the schema
  std::string subject = {};  // empty for TOPIC-key or TOPIC-value

  bool is_integer() const { return kind == FormatKind::kLong || kind == FormatKind::kInteger; }
  size_t integer_bytes() const { return kind == FormatKind::kLong ? sizeof(int64_t) : sizeof(int32_t); }
  bool has_one_column() const { return kind == FormatKind::kText || is_integer(); }
  // Whether the data starts with the ID of a schema in a registry.
  bool uses_registry() const {
    return schema == nullptr && (kind == FormatKind::kAvro || kind == FormatKind::kProtobuf || kind == FormatKind::kRegistry);
  }
};

struct RegistryLocation {
  std::string url;       // without a final slash; empty for the registry of the cluster itself
  std::string user;      // empty if no login is needed
  std::string password;  // a secret reference, never the secret
  std::string ca_file;   // for https; empty for the CAs of the system
};

struct CsvDialect {
  char delimiter = ',';
  std::string null_text;    // an unquoted field with this text is NULL
  bool has_header = false;  // reading: a record that lists the names of the columns produces no row
  // The option `decimal`. If it is set, numbers are read as spreadsheets write them, with separators between thousands.
  std::optional<char> decimal_mark = {};
  std::optional<codec::DateOrder> date_order = {};
};

struct ReaderSchema;  // decode/reader_schema.h

// The field from which a column was derived. Only the sources of version 0.3.0, which have no stored ReaderSchema, have defaults
// and nested fields here.
struct ReaderField {
  std::string column;                // or the field's name in the JSON form of `record`
  std::vector<std::string> aliases;  // the field's names in other versions
  std::string default_json;          // the value if the writer's schema lacks the field; empty for NULL
  std::string record = {};           // the full name of the nested Avro record that has the field; empty for a column
  bool is_required = false;          // it is an Avro field without a default
  bool is_composite = false;         // the column is jsonb because of its Avro type, so a string is not the text of a document
  bool is_key = false;               // only keys have the field
};

// What a topic of change events had when its source was created or refreshed.
struct EventColumns {
  int64_t since_ms = 0;  // a record timestamp
  // The columns that later events must have too. Empty if the topic had no event; the source's columns apply then.
  std::vector<std::string> names = {};
  bool has_keys = false;
  bool has_envelopes = false;          // if false, an event may be flattened
  bool awaits_transactions = false;    // transaction metadata would be new
  std::string transaction_topic = {};  // empty if it did not exist
  bool needs_all_records = false;      // not stored: the source has no option `start`
};

// Where a pointer to this is null, keys and values are JSON as in row_record.h.
struct RecordFormat {
  DataFormat value;
  // The option `key_format`; kJson is the form of row_record.h. If it is not set, see key_or_default().
  std::optional<DataFormat> key = {};
  RegistryLocation registry = {};
  CsvDialect csv = {};
  // If the columns were derived from a schema. These are not part of format_text().
  std::vector<ReaderField> reader_fields = {};
  std::vector<std::string> type_names = {};  // those that the record or message of the values has had, without a namespace
  // The fields that the subjects had at CREATE or REFRESH; either may be null. These are not part of format_text() either.
  std::shared_ptr<const ReaderSchema> value_reader = {};
  std::shared_ptr<const ReaderSchema> key_reader = {};
  bool follows_versions = false;  // false for the sources of version 0.3.0, which keep their rows
  // These are not part of format_text() either.
  std::optional<EventColumns> event_columns = {};     // if the source enforces the checks of change events
  std::optional<std::string> transaction_topic = {};  // the option of this name

  // Without `key_format`, keys are written as in row_record.h. A reader also accepts keys with a registry's prefix if the values
  // use a registry.
  DataFormat key_or_default() const { return key.value_or(DataFormat()); }
  bool uses_registry() const { return value.uses_registry() || (key && key->uses_registry()); }
  std::string value_subject(std::string_view topic) const;
  std::string key_subject(std::string_view topic) const;
};
using RecordFormatPtr = std::shared_ptr<const RecordFormat>;

// The name under which a column is written in Avro and Protobuf, which allow only ASCII letters, digits and '_', and no leading
// digit. Every other byte becomes '_'.
std::string schema_name_of(std::string_view column);

// Everything in `format` that affects rows or records; empty for null. It is stored in signatures, so it must not change.
std::string format_text(const RecordFormat* format);

}  // namespace weir::streams
