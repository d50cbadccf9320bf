#include "weir/connect/cdc/events.h"

#include <charconv>

#include "weir/base/parse_prefix.h"
#include "weir/codec/json.h"
#include "weir/columnar/json/json_nulls.h"
#include "weir/columnar/json/json_reader.h"
#include "weir/connect/source_connector.h"
#include "weir/streams/decode/change_event.h"

namespace weir::connect::cdc {
namespace {

constexpr std::string_view kGenerationLabel = ",\"generation\":";

void append_labeled_number(std::string& out, std::string_view label, int64_t number) {
  char digits[24];
  out += label;
  out.append(digits, static_cast<size_t>(std::to_chars(digits, digits + sizeof digits, number).ptr - digits));
}

}  // namespace

void RowFormat::add(RelationColumn column, const ValueType& type) {
  std::string label = codec::json_string(column.name) + ":";
  fields.push_back({std::move(column), type, std::move(label)});
}

std::optional<size_t> RowFormat::find(std::string_view name) const {
  for (size_t i = 0; i < fields.size(); ++i) {
    if (fields[i].column.name == name) return i;
  }
  return std::nullopt;
}

void RowFormat::write_row(std::string& out, const Tuple& row) const {
  columnar::JsonNullsWriter json_nulls;
  out = '{';
  for (size_t i = 0; i < fields.size(); ++i) {
    const Field& field = fields[i];
    if (i > 0) out += ',';
    out += field.label;
    if (row[i].kind == Datum::Kind::kText) {
      append_json_value(out, field.type, row[i].text);
      if (field.type.encoding == ValueType::Encoding::kJson) json_nulls.add(field.column.name, field.type.type, row[i].text);
    } else if (row[i].kind == Datum::Kind::kUnchanged) {
      out += codec::json_string(streams::kUnavailableValue);
    } else {
      out += "null";
    }
  }
  if (!json_nulls.empty()) out.append(",\"").append(columnar::kJsonNullsField).append("\":").append(json_nulls.json());
  out += '}';
}

bool RowFormat::write_key(std::string& out, const Tuple& row) const {
  out.clear();
  for (const size_t i : key) {
    if (row[i].kind != Datum::Kind::kText) return false;
    out += out.empty() ? '{' : ',';
    out += fields[i].label;
    append_json_value(out, fields[i].type, row[i].text);
  }
  out += '}';
  return !key.empty();
}

std::string source_fields(std::string_view source, std::string_view database, std::string_view schema, std::string_view table) {
  return R"(,"source":{"connector":"weir","name":)" + codec::json_string(source) + ",\"db\":" + codec::json_string(database) +
         ",\"schema\":" + codec::json_string(schema) + ",\"table\":" + codec::json_string(table);
}

void append_event(SourceBatch& batch, const Event& event, std::string_view source_fields, const EventOrigin& origin) {
  std::string& out = batch.bytes;
  out += event.key;
  const size_t start = out.size();
  out += "{\"before\":";
  out += event.before;
  out += ",\"after\":";
  out += event.after;
  out += source_fields;
  if (origin.gtid) {
    out.append(",\"gtid\":").append(*origin.gtid);
  } else {
    append_labeled_number(out, ",\"txId\":", origin.xid);
    append_labeled_number(out, ",\"lsn\":", static_cast<int64_t>(origin.lsn));
  }
  append_labeled_number(out, ",\"seq\":", static_cast<int64_t>(origin.sequence));
  append_labeled_number(out, ",\"ts_ms\":", origin.commit_ms);
  append_labeled_number(out, kGenerationLabel, event.generation);
  if (event.toast == ToastValues::kReread) out += R"(,"toast":"reread")";
  if (event.toast == ToastValues::kUnavailable) out += streams::kUnavailableToastField;
  out += R"(},"op":")";
  out += static_cast<char>(event.operation);
  append_labeled_number(out, R"(","ts_ms":)", origin.now_ms);
  out += '}';
  batch.records.push_back({.table = static_cast<uint32_t>(event.table),
                           .key_size = static_cast<uint32_t>(event.key.size()),
                           .value_size = static_cast<uint32_t>(out.size() - start),
                           .valid_from_us = origin.valid_from_us});
  if (event.operation != Operation::kDelete) return;
  batch.add(event.table, event.key, std::nullopt);
  batch.records.back().valid_from_us = origin.valid_from_us;
}

int64_t generation_of(std::string_view value) {
  const size_t label = value.rfind(kGenerationLabel);
  return label == std::string_view::npos ? 0 : parse_prefix<int64_t>(value.substr(label + kGenerationLabel.size()));
}

}  // namespace weir::connect::cdc
