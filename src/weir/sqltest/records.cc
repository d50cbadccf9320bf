#include "weir/sqltest/records.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/columns.h"
#include "weir/sqltest/rows.h"
#include "weir/streams/record_format.h"
#include "weir/streams/row_record.h"
#include "weir/streams/source/source_fields.h"
#include "weir/streams/source/source_rows.h"

namespace weir::sqltest {
namespace {

constexpr int64_t kGivenPartitionMax = 63;

std::optional<std::string> raw_text(const Yaml& node) {
  if (node.is_null()) return std::nullopt;
  return node.is_scalar() ? node.text : to_json(node);
}

// Like the decoder, it ignores case.
std::optional<size_t> given_column(const streams::SourceDefinition& source, const std::string& name) {
  std::optional<size_t> found;
  for (size_t i = 0; i < source.declared; ++i) {
    const std::string& declared = source.schema->fields[i].name;
    if (declared == name || (!found && equals_ignore_case(declared, name))) found = i;
  }
  return found;
}

bool is_computed(const streams::SourceDefinition& source, size_t column) {
  return source.fields != nullptr && column < source.fields->computed.size() && source.fields->computed[column] != nullptr;
}

bool is_row_column(const streams::SourceDefinition& source, const std::string& name) {
  return source.schema->find(fmt::format("{}.{}", name, streams::kRowPresenceField)).has_value();
}

streams::FormatKind value_format(const streams::SourceDefinition& source) {
  if (source.is_plain) return streams::FormatKind::kText;
  return source.format == nullptr ? streams::FormatKind::kJson : source.format->value.kind;
}

// Checks the names of the fields, and makes the values of text columns strings.
Result<void> bind_fields(Yaml& object, const streams::SourceDefinition& source, const std::string& prefix) {
  for (Yaml& field : object.children) {
    const std::optional<size_t> column = given_column(source, prefix + field.key);
    if (!column) {
      std::vector<std::string> known;
      for (const std::string& name : sql::names_of_fields(*source.schema)) {
        if (name.starts_with(prefix) && name != "_offset" && !name.ends_with(streams::kRowPresenceField))
          known.push_back(name.substr(prefix.size()));
      }
      if (prefix.empty()) known.emplace_back("_value");
      return field.unknown_key("column", known);
    }
    if (is_computed(source, *column))
      return field.error(fmt::format("column \"{}\" is computed; give the columns that it reads", field.key));
    const columnar::Field& declared = source.schema->fields[*column];
    spell_special_numbers(field, declared.type);
    field.is_quoted = field.is_quoted || declared.type.kind == columnar::TypeKind::kText;
    if (field.is_map() && is_row_column(source, declared.name)) WEIR_CHECK(bind_fields(field, source, declared.name + "."));
  }
  return {};
}

Result<std::string> primary_key_of(const Yaml& fields, const streams::SourceDefinition& source) {
  Row row(source.declared);
  for (const Yaml& field : fields.children) {
    const std::optional<size_t> column = given_column(source, field.key);
    if (!column || std::ranges::count(source.key, *column) == 0) continue;
    WEIR_TRY(row[*column], column_value(field, source.schema->fields[*column]));
  }
  for (const size_t column : source.key) {
    if (row[column].is_null())
      return fields.error(fmt::format("the key column \"{}\" is missing; give it, or _key", source.schema->fields[column].name));
  }
  return streams::record_key(*source.schema, row, source.key);
}

Result<std::string> insert_statement(const Yaml& fields, const streams::SourceDefinition& table) {
  std::string names;
  std::string values;
  for (const Yaml& field : fields.children) {
    const columnar::Field& column = table.schema->fields[*given_column(table, field.key)];
    WEIR_TRY(const columnar::Value value, column_value(field, column));
    names += (names.empty() ? "" : ", ") + sql::print_quoted_name(column.name);
    values += (values.empty() ? "" : ", ") + (value.is_null() ? "NULL" : sql::print_string(columnar::text_of(value)));
  }
  return fmt::format("INSERT INTO {} ({}) VALUES ({})", sql::print_quoted_name(table.name), names, values);
}

// Uses the source's own decoder, because the event time can be nested or computed.
std::optional<int64_t> decode_event_time_ms(const GivenRecord& given, const streams::SourceDefinition& source,
                                            int64_t timestamp_ms) {
  record::Record record{};
  record.timestamp = timestamp_ms;
  record.value = as_bytes(*given.value);
  if (given.key) record.key = as_bytes(*given.key);
  streams::SourceRows decoder(source, {*source.time_column});
  decoder.begin(PartitionIndex(0), 0);
  decoder.add({&record, 1});
  std::vector<streams::EventTime> times;
  const streams::SourceBatch batch = decoder.take(times);
  if (batch.rows.rows == 0) return std::nullopt;
  const columnar::Value time = batch.rows.columns[*source.time_column]->value(0);
  const int64_t* const time_us = std::get_if<int64_t>(&time.datum);
  if (time_us == nullptr) return std::nullopt;
  return *time_us / 1000;
}

std::optional<int64_t> event_time_ms(const GivenRecord& given, const streams::SourceDefinition& source) {
  if (!source.time_column || !given.value) return std::nullopt;
  constexpr int64_t kFarFutureMs = 1000 * kTimeMaxMs;  // the decoder rejects an event time long after the timestamp
  const std::optional<int64_t> time_ms = decode_event_time_ms(given, source, kFarFutureMs);
  // A time that is computed from the timestamp cannot determine it.
  return source.fields == nullptr || time_ms == decode_event_time_ms(given, source, kFarFutureMs / 2) ? time_ms : std::nullopt;
}

struct FieldUse {
  std::set<size_t> columns;
  std::optional<Yaml> first_undeclared;
};

void add_field_use(const Yaml& object, const streams::SourceDefinition& source, const std::string& prefix, FieldUse& use) {
  if (!object.is_map()) return;
  for (const Yaml& field : object.children) {
    if (const std::optional<size_t> column = given_column(source, prefix + field.key)) {
      use.columns.insert(*column);
      const std::string& name = source.schema->fields[*column].name;
      if (is_row_column(source, name)) add_field_use(field, source, name + ".", use);
    } else if (!use.first_undeclared) {
      use.first_undeclared = Yaml{.place = field.place, .key = prefix + field.key};
    }
  }
}

FieldUse field_use(const std::vector<GivenRecord>& records, const streams::SourceDefinition& source) {
  const bool has_events = value_format(source) == streams::FormatKind::kDebezium;
  FieldUse use{{source.key.begin(), source.key.end()}, {}};
  if (!has_events && value_format(source) != streams::FormatKind::kJson) return use;
  for (const GivenRecord& record : records) {
    const Yaml value = parse_json_at(record.value.value_or(""), record.place).value_or(Yaml());
    const Yaml* row = &value;
    if (value.find("payload") != nullptr && (has_events || (value.find("schema") != nullptr && !given_column(source, "payload"))))
      row = value.find("payload");
    if (has_events) row = row->find("after");
    if (row != nullptr) add_field_use(*row, source, "", use);
  }
  return use;
}

// Returns the other entries of `item`.
Result<Yaml> bind_metadata(const Yaml& item, GivenRecord& record) {
  Yaml fields{Yaml::Kind::kMap, item.place};
  for (const Yaml& entry : item.children) {
    if (entry.key == "_key") {
      record.key = raw_text(entry);
    } else if (entry.key == "_timestamp") {
      WEIR_TRY(record.time_ms, time_ms_of(entry));
    } else if (entry.key == "_partition") {
      WEIR_TRY(record.partition, count_of(entry, kGivenPartitionMax));
    } else if (entry.key == "_headers") {
      if (!entry.is_map()) return entry.error("_headers must be a mapping");
      for (const Yaml& header : entry.children) record.headers.emplace_back(header.key, raw_text(header));
    } else if (entry.key != "_value") {
      fields.children.push_back(entry);
    }
  }
  return fields;
}

}  // namespace

Result<int64_t> count_of(const Yaml& node, int64_t max) {
  WEIR_TRY(const columnar::Value value, typed_value(node, {columnar::TypeKind::kBigint}));
  const int64_t* const count = std::get_if<int64_t>(&value.datum);
  if (count == nullptr || *count < 0 || *count > max) return node.error(fmt::format("expected a number from 0 to {}", max));
  return *count;
}

Result<GivenRecord> bind_record(const Yaml& item, const streams::SourceDefinition& source) {
  using enum streams::FormatKind;
  if (!item.is_map() && !item.is_scalar()) return item.error("expected a record: {column: value}, or its value as a string");
  GivenRecord record{item.place, source.topic};
  WEIR_TRY(Yaml fields, bind_metadata(item, record));
  WEIR_CHECK(bind_fields(fields, source, ""));
  const streams::FormatKind format = value_format(source);
  if (const Yaml* const value = item.is_scalar() ? &item : item.find("_value")) {
    record.value = raw_text(*value);
    for (const Yaml& field : fields.children) {
      if (std::ranges::count(source.key, *given_column(source, field.key)) == 0)
        return field.error("only the columns of the primary key can be given together with _value");
    }
    if (record.value && format == kJson && !source.key.empty() && fields.children.empty())
      fields = parse_json_at(*record.value, item.place).value_or(fields);
  } else {
    if (source.is_table && !fields.children.empty() && fields.children.size() == item.children.size()) {
      WEIR_TRY(record.insert, insert_statement(fields, source));
    } else if (format == kCsv || format == kText) {
      return item.error(
          fmt::format("\"{}\" has the format {}; give the record as a string or as _value", source.name, name_of(format)));
    }
    record.value =
        format == kDebezium ? fmt::format(R"({{"op":"c","before":null,"after":{}}})", to_json(fields)) : to_json(fields);
  }
  if (!source.key.empty() && item.find("_key") == nullptr && (format == kJson || !fields.children.empty())) {
    const Result<std::string> key = primary_key_of(fields, source);
    if (!key && record.insert.empty()) return fail(key.error());
    record.key = key.value_or("0");  // INSERT generates it
  }
  if (!record.time_ms) record.time_ms = event_time_ms(record, source);
  if (record.time_ms && (*record.time_ms < 0 || *record.time_ms > kTimeMaxMs)) record.time_ms.reset();
  return record;
}

std::vector<std::string> record_warnings(const std::vector<GivenRecord>& records, const streams::SourceDefinition& source) {
  std::vector<std::string> warnings;
  const auto outside =
      std::ranges::find_if(records, [&](const GivenRecord& one) { return !one.time_ms && event_time_ms(one, source); });
  if (outside != records.end())
    warnings.push_back(outside->place +
                       ": the event time is outside the range of the simulated clock, 1970 to 2199; "
                       "the record arrives at the current time of the test");
  const FieldUse use = field_use(records, source);
  std::string absent;
  for (size_t i = 0; i < source.declared; ++i) {
    const std::string& name = source.schema->fields[i].name;
    if (!use.columns.contains(i) && !is_computed(source, i) && !name.ends_with(streams::kRowPresenceField))
      absent += fmt::format("{}\"{}\"", absent.empty() ? "" : ", ", name);
  }
  if (use.first_undeclared && !absent.empty())
    warnings.push_back(fmt::format("{}: {} does not declare the field \"{}\", and none of these records has {}",
                                   use.first_undeclared->place, source.name, use.first_undeclared->key, absent));
  return warnings;
}

}  // namespace weir::sqltest
