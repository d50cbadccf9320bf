// Splits Debezium's keys and change events in JSON, and finds the encodings of their fields. Pure.
//
// Owner: a FormatDecoder, which has one for keys and one for values.
//
// Errors: kInvalidArgument.
#pragma once

#include <string>
#include <string_view>

#include "weir/codec/json.h"
#include "weir/streams/decode/avro_reader.h"
#include "weir/streams/decode/row_writer.h"

namespace weir::streams {

// These read a schema of Kafka Connect, such as {"type":"bytes","name":"...Decimal","parameters":{"scale":"2"}}.
// Empty if `object` is null or lacks the attribute.
std::string_view connect_attribute(const codec::JsonValue* object, std::string_view name);
// The array of the fields of a struct, or of its field `part` if it has such a struct. Null if there is none.
const codec::JsonValue* connect_fields(const codec::JsonValue& schema, std::string_view part);
FieldEncoding encoding_of_connect_type(const codec::JsonValue& type);
// `scale` is the parameter of a decimal.
FieldEncoding encoding_of_connect_name(std::string_view name, std::string_view scale);

// False for a flattened event, as ExtractNewRecordState writes it.
bool is_event_envelope(std::string_view event);

class DebeziumJson {
 public:
  explicit DebeziumJson(const RowWriter& row) : row_(row) {}

  // Removes a registry's prefix and Kafka Connect's envelope, whose schema determines encodings(). `part` is the field of the
  // payload that holds the columns, or empty for the payload itself.
  Result<std::string_view> unwrap(std::string_view data, std::string_view part);
  // `event` is a result of unwrap().
  Result<ChangeEventParts> split_event(std::string_view event, bool may_be_flattened);
  const FieldEncodings& encodings() const { return *encodings_; }
  // Whether the last event was written by Weir, whose fields have no special encodings.
  bool is_plain() const { return encodings_ == &plain_; }
  // Whether it has placeholders nevertheless (kUnavailableToastField).
  bool is_transient() const { return is_plain() && lacks_toast_; }
  // Whether the last event has a field for each column of its table, even for NULL. Other producers may omit some.
  bool lists_all_columns() const { return is_flattened_ || encodings_ == &declared_ || source_.contains(R"("version":)"); }
  // Whether its times may count milliseconds or microseconds, depending on the configuration of the connector.
  bool has_ambiguous_times() const {
    return encodings_ == &undeclared_ && (source_.contains(R"("mysql")") || source_.contains(R"("mariadb")"));
  }

 private:
  Result<void> read_schema(std::string_view text, std::string_view part);

  const RowWriter& row_;
  std::string schema_text_;
  FieldEncodings declared_{.otherwise = {FieldEncoding::Kind::kText}};  // by schema_text_
  FieldEncodings undeclared_{.otherwise = {FieldEncoding::Kind::kUndeclared}};
  FieldEncodings plain_;
  const FieldEncodings* encodings_ = &undeclared_;
  bool lacks_toast_ = false;
  bool is_flattened_ = false;
  std::string_view source_;  // the field of that name, within the last event
};

}  // namespace weir::streams
