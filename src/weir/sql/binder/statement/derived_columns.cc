#include "weir/sql/binder/statement/derived_columns.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/numeric.h"
#include "weir/sql/binder/expression/binder.h"
#include "weir/streams/decode/resolved_schema.h"
#include "weir/streams/decode/schema_columns.h"
#include "weir/streams/plan.h"
#include "weir/streams/row_record.h"

namespace weir::sql {
namespace {

using columnar::TypeKind;
using streams::FormatKind;
using streams::ReaderField;
using streams::SchemaColumn;
using streams::SchemaColumns;

// The properties of a ResolvedRelation (docs/formats/sql-objects.md).
constexpr const char* kReaderProperty = "reader";
constexpr const char* kValueFieldsProperty = "value_fields";
constexpr const char* kKeyFieldsProperty = "key_fields";
constexpr const char* kKeySchemaProperty = "key_schema";  // columns are read from keys that have a prefix
constexpr const char* kChangeEventsProperty = "change_events";
constexpr const char* kEventColumnsProperty = "event_columns";
constexpr const char* kWarningsProperty = "column_warnings";

std::string reader_property_of(const streams::RecordFormat& reader) {
  codec::JsonWriter json;
  json.begin_object().key("types").array(reader.type_names).key("fields").begin_array();
  for (const ReaderField& field : reader.reader_fields) {
    json.begin_object().field("name", field.column);
    if (!field.record.empty()) json.field("record", field.record);
    if (!field.aliases.empty()) json.key("aliases").array(field.aliases);
    if (!field.default_json.empty()) json.field("default", field.default_json);
    if (field.is_required) json.field("required", true);
    if (field.is_composite) json.field("composite", true);
    if (field.is_key) json.field("key", true);
    json.end_object();
  }
  return json.end_array().end_object().take();
}

Result<void> read_reader_property(const ResolvedRelation& relation, streams::RecordFormat& reader) {
  for (const bool is_key : {false, true}) {
    const auto stored = relation.properties.find(is_key ? kKeyFieldsProperty : kValueFieldsProperty);
    if (stored == relation.properties.end()) continue;
    WEIR_TRY(streams::ReaderSchema fields, streams::parse_reader_schema(stored->second));
    (is_key ? reader.key_reader : reader.value_reader) = std::make_shared<const streams::ReaderSchema>(std::move(fields));
    reader.follows_versions = true;
  }
  const auto property = relation.properties.find(kReaderProperty);
  if (property == relation.properties.end()) return {};
  WEIR_TRY(const codec::JsonValue json, codec::parse_json(property->second));
  const codec::JsonValue none;
  const auto member = [&](const codec::JsonValue& object, std::string_view name) {
    const codec::JsonValue* const found = object.field(name);
    return found != nullptr ? found : &none;
  };
  for (const codec::JsonValue& name : member(json, "types")->items) reader.type_names.push_back(name.text);
  for (const codec::JsonValue& item : member(json, "fields")->items) {
    ReaderField field{member(item, "name")->text,     {},
                      member(item, "default")->text,  member(item, "record")->text,
                      member(item, "required")->flag, member(item, "composite")->flag,
                      member(item, "key")->flag};
    for (const codec::JsonValue& alias : member(item, "aliases")->items) field.aliases.push_back(alias.text);
    reader.reader_fields.push_back(std::move(field));
  }
  return {};
}

bool is_field_named(const ReaderField& field, std::string_view name) {
  return equals_ignore_case(field.column, name) ||
         std::ranges::any_of(field.aliases, [&](const std::string& alias) { return equals_ignore_case(alias, name); });
}

void add_field_names(ReaderField& field, const ReaderField& version) {
  if (!is_field_named(field, version.column)) field.aliases.push_back(version.column);
  for (const std::string& alias : version.aliases) {
    if (!is_field_named(field, alias)) field.aliases.push_back(alias);
  }
}

// Adds the versions of a subject to the reader schema that `relation` stores.
Result<streams::ResolvedSchema> add_subject_fields(const SubjectSchemas& subject, streams::RecordFormat format, bool is_key,
                                                   ResolvedRelation& relation) {
  WEIR_CHECK(read_reader_property(relation, format));
  streams::ResolvedSchema resolved{streams::stored_reader_schema(format, is_key)};
  streams::SchemaVersions earlier;
  for (const auto& [id, version] : subject.earlier) {
    if (resolved.reader.ids.insert(id).second) earlier.push_back(version);
  }
  if (subject.id != 0) resolved.reader.ids.insert(subject.id);
  if (subject.latest != nullptr) resolved = streams::resolve_latest_schema(std::move(resolved.reader), earlier, *subject.latest);
  if (format.uses_registry())
    relation.properties[is_key ? kKeyFieldsProperty : kValueFieldsProperty] = reader_schema_text(resolved.reader);
  for (const std::string& warning : resolved.warnings) add_column_warning(relation, warning);
  return resolved;
}

Result<SchemaColumns> columns_of_subject(const SubjectSchemas& subject, const streams::RecordFormat& format, bool is_key,
                                         ResolvedRelation& relation) {
  const streams::DataFormat part = is_key ? format.key_or_default() : format.value;
  const std::string name = is_key ? "key" : "_value";
  WEIR_TRY(const streams::ResolvedSchema resolved, add_subject_fields(subject, format, is_key, relation));
  if (subject.latest != nullptr) {
    // A union that has been read as one column remains one.
    const bool is_whole = !is_key && std::ranges::count(relation.columns, name, &ResolvedColumn::name) > 0;
    const bool is_resolved = (format.uses_registry() || format.follows_versions) && !is_whole;
    // Version 0.3.0 derived the columns of the envelope from a JSON Schema.
    const bool keeps_envelope = subject.latest->json() != nullptr && !relation.columns.empty() && !has_change_events(relation);
    return streams::columns_of_schema(*subject.latest, part.message, name, !keeps_envelope, is_resolved ? &resolved : nullptr);
  }
  SchemaColumns plain;
  const TypeKind integer = part.kind == FormatKind::kLong ? TypeKind::kBigint : TypeKind::kInteger;
  if (part.has_one_column()) plain.columns.push_back({{name, {}, {}}, {part.is_integer() ? integer : TypeKind::kText}});
  return plain;
}

// A type for the values of both, as Avro promotes numbers. Nullopt if there is none.
std::optional<columnar::Type> common_field_type(columnar::Type a, columnar::Type b) {
  if (a == b) return a;
  if (a.kind == TypeKind::kArray && b.kind == TypeKind::kArray) {
    const std::optional<columnar::Type> element = common_field_type(columnar::element_of(a), columnar::element_of(b));
    return element ? std::optional(columnar::array_of(element->kind)) : std::nullopt;
  }
  if (a.kind == TypeKind::kJsonb) return a;
  if (!columnar::is_number(a.kind) || !columnar::is_number(b.kind)) return std::nullopt;
  if (columnar::is_integer(a.kind) && columnar::is_integer(b.kind)) return a.kind > b.kind ? a : b;
  if (columnar::is_float(a.kind) || columnar::is_float(b.kind)) {
    const bool has_decimal = a.kind == TypeKind::kNumeric || b.kind == TypeKind::kNumeric;
    return columnar::Type{has_decimal ? TypeKind::kNumeric : TypeKind::kFloat8};
  }
  constexpr int kBigintDigits = 19;
  int whole = 0, scale = 0;
  for (const columnar::Type& type : {a, b}) {
    const bool is_decimal = type.kind == TypeKind::kNumeric;
    if (is_decimal && type.precision == 0) return type;
    whole = std::max(whole, is_decimal ? type.precision - type.scale : kBigintDigits);
    scale = std::max<int>(scale, is_decimal ? type.scale : 0);
  }
  if (whole + scale > columnar::kNumericDigitsMax) return columnar::Type{TypeKind::kNumeric};
  return columnar::Type{TypeKind::kNumeric, static_cast<int16_t>(whole + scale), static_cast<int16_t>(scale)};
}

// Adds the fields of schemas to a relation.
class ColumnMerger {
 public:
  explicit ColumnMerger(ResolvedRelation& relation) : relation_(relation) {}

  Result<void> begin() {
    WEIR_CHECK(read_reader_property(relation_, reader_));
    for (ReaderField& field : reader_.reader_fields) field.is_required = false;
    return {};
  }

  Result<void> add_values(const SchemaColumns& value) {
    std::vector<ReaderField> fields;
    for (const SchemaColumn& column : value.columns) fields.push_back(column_field(column.field, value));
    for (size_t i = 0; i < fields.size(); ++i) {
      const std::string name = add_field(fields[i], fields);
      WEIR_CHECK(add_column(name, value.columns[i].type));
    }
    for (const std::string& name : value.type_names) {
      if (std::ranges::count(reader_.type_names, name) == 0) reader_.type_names.push_back(name);
    }
    for (const std::string& warning : value.warnings) warn(warning);
    return {};
  }

  // Returns the names of the key's columns. Unless it `may_add` columns, it only changes their types.
  Result<std::vector<std::string>> add_keys(const SchemaColumns& key, bool may_add) {
    std::vector<std::string> names;
    for (const SchemaColumn& column : key.columns) {
      if (column.field.column == streams::kTypeColumn && key.type_names.size() > 1) continue;
      ReaderField field = column_field({column.field.column, {}, {}}, key);
      field.is_key = true;
      const auto renamed =
          std::ranges::find_if(relation_.key, [&](const std::string& name) { return is_field_named(column.field, name); });
      if (renamed != relation_.key.end() && std::ranges::count(relation_.key, field.column) == 0) field.column = *renamed;
      if (!relation_.key.empty() && std::ranges::count(relation_.key, field.column) == 0) {
        warn(
            fmt::format("the keys have the new field \"{}\", which is not part of the primary key, so records that differ only "
                        "in it replace each other. To change the key, drop the source and create it again",
                        field.column));
      }
      const bool is_known = std::ranges::count(relation_.columns, field.column, &ResolvedColumn::name) > 0;
      if (!is_known && !may_add) continue;
      WEIR_CHECK(add_column(field.column, column.type));
      names.push_back(field.column);
      if (!is_known) reader_.reader_fields.push_back(std::move(field));
    }
    return names;
  }

  // During a rolling upgrade, a node of version 0.3.0 takes the fields of nested records from this property.
  void finish() {
    std::erase_if(reader_.reader_fields, [](const ReaderField& field) { return !field.record.empty(); });
    for (size_t i = 0; reader_.value_reader != nullptr && i < reader_.value_reader->types.size(); ++i) {
      const streams::ReaderType& type = reader_.value_reader->types[i];
      for (const streams::ReaderMember& field : type.fields) {
        if (type.kind == streams::ReaderType::Kind::kRecord && !field.is_extra)
          reader_.reader_fields.push_back({field.name, field.aliases, field.default_json, type.name});
      }
    }
    relation_.properties[kReaderProperty] = reader_property_of(reader_);
  }

 private:
  void warn(std::string_view warning) { add_column_warning(relation_, warning); }

  // A field with the name of a system column gets another, and its own becomes its first alias (streams::record_layout()).
  ReaderField column_field(ReaderField field, const SchemaColumns& schema) {
    if (!system_columns_->find(field.column)) return field;
    field.aliases.insert(field.aliases.begin(), field.column);
    const auto is_taken = [&](const SchemaColumn& other) { return other.field.column == field.column; };
    while (std::ranges::any_of(schema.columns, is_taken)) field.column += "_field";
    warn(fmt::format("field \"{}\" is read as column \"{}\", because a system column has its name", field.aliases.front(),
                     field.column));
    return field;
  }

  // Adds `field`, which is one of `all`, unless it is known, possibly under another name. Returns the name that it keeps.
  std::string add_field(const ReaderField& field, const std::vector<ReaderField>& all) {
    std::vector<ReaderField>& known = reader_.reader_fields;
    const auto is_same = [](const ReaderField& a, const ReaderField& b) { return a.record == b.record && a.column == b.column; };
    const auto is_renamed = [&](const ReaderField& old) {
      const auto is_old_name = [&](const std::string& name) { return is_field_named(old, name); };
      return old.record == field.record && (is_old_name(field.column) || std::ranges::any_of(field.aliases, is_old_name)) &&
             std::ranges::none_of(all, [&](const ReaderField& other) { return is_same(other, old); });
    };
    auto found = std::ranges::find_if(known, [&](const ReaderField& old) { return is_same(old, field); });
    if (found == known.end()) found = std::ranges::find_if(known, is_renamed);
    if (found == known.end()) return known.emplace_back(field).column;
    add_field_names(*found, field);
    found->is_required = field.is_required && found->default_json.empty();
    return found->column;
  }

  Result<void> add_column(const std::string& name, const columnar::Type& type) {
    const auto known = std::ranges::find(relation_.columns, name, &ResolvedColumn::name);
    if (known == relation_.columns.end()) {
      relation_.columns.push_back({name, name_of(type)});
      return {};
    }
    WEIR_TRY(const std::vector<ColumnDeclaration> declared, declarations_of({.name = "", .columns = {*known}}, {}));
    WEIR_TRY(const columnar::Type old, bind_type(SourceText(known->type), declared.front().type));
    const std::optional<columnar::Type> common = common_field_type(old, type);
    if (common && (std::ranges::count(relation_.key, name) == 0 || streams::can_be_key(*common))) {
      known->type = name_of(*common);
      return {};
    }
    warn(fmt::format(
        "column \"{}\" keeps the type {}, although its field has the type {}. Values are converted, and those that do "
        "not fit are bad records. To change the type, replace the source with one that declares its columns",
        name, known->type, name_of(type)));
    return {};
  }

  ResolvedRelation& relation_;
  streams::RecordFormat reader_;  // only its fields and type names
  const columnar::SchemaPtr system_columns_ = streams::source_schema({});
};

}  // namespace

Result<ResolvedRelation> relation_of_schemas(const TopicSchemas& schemas, const streams::RecordFormat& format,
                                             const ResolvedRelation* refreshed) {
  ResolvedRelation relation = refreshed != nullptr ? *refreshed : ResolvedRelation();
  relation.properties.erase(kWarningsProperty);
  WEIR_TRY(SchemaColumns value, columns_of_subject(schemas.value, format, false, relation));
  WEIR_TRY(SchemaColumns key, columns_of_subject(schemas.key, format, true, relation));
  if (format.value.kind == FormatKind::kDebezium) {
    value = streams::columns_of_connect_record(schemas.event_value, "after");
    if (key.columns.empty()) key = streams::columns_of_connect_record(schemas.event_key, "");
    if (value.columns.empty())
      return fail(SqlState::kInvalidTableDefinition,
                  "the topic has no change event with a schema; declare the columns and the primary key");
  }
  ColumnMerger merger(relation);
  WEIR_CHECK(merger.begin());
  WEIR_CHECK(merger.add_values(value));
  WEIR_TRY(std::vector<std::string> key_names, merger.add_keys(key, refreshed == nullptr));
  merger.finish();
  if (refreshed != nullptr) return relation;
  if (value.is_change_event) relation.properties[kChangeEventsProperty] = "true";
  if (value.is_change_event || schemas.is_compacted) relation.key = std::move(key_names);
  if (schemas.key.latest != nullptr && relation.columns.size() > value.columns.size())
    relation.properties[kKeySchemaProperty] = "true";
  return relation;
}

Result<ResolvedRelation> relation_of_fields(const TopicSchemas& schemas, const streams::RecordFormat& format,
                                            const ResolvedRelation* refreshed, std::string_view warning) {
  ResolvedRelation relation = refreshed != nullptr ? *refreshed : ResolvedRelation();
  relation.properties.erase(kWarningsProperty);
  if (!warning.empty()) add_column_warning(relation, warning);
  WEIR_CHECK(add_subject_fields(schemas.value, format, false, relation));
  WEIR_CHECK(add_subject_fields(schemas.key, format, true, relation));
  return relation;
}

void set_reader_schemas(const streams::RecordFormat& format, ResolvedRelation& relation) {
  if (format.value_reader != nullptr) relation.properties[kValueFieldsProperty] = reader_schema_text(*format.value_reader);
  if (format.key_reader != nullptr) relation.properties[kKeyFieldsProperty] = reader_schema_text(*format.key_reader);
}

void add_column_warning(ResolvedRelation& relation, std::string_view warning) {
  std::string& all = relation.properties[kWarningsProperty];
  if (!all.contains(warning)) all.append(all.empty() ? "" : "\n").append(warning);
}

void set_event_columns(const streams::EventColumns& columns, ResolvedRelation& relation) {
  codec::JsonWriter json;
  json.begin_object().field("since_ms", columns.since_ms).key("names").array(columns.names);
  json.field("has_keys", columns.has_keys).field("has_envelopes", columns.has_envelopes);
  json.field("awaits_transactions", columns.awaits_transactions).field("transaction_topic", columns.transaction_topic);
  relation.properties[kEventColumnsProperty] = json.end_object().take();
}

std::optional<streams::EventColumns> event_columns_of(const ResolvedRelation& relation) {
  const auto stored = relation.properties.find(kEventColumnsProperty);
  const Result<codec::JsonValue> json = codec::parse_json(stored == relation.properties.end() ? "" : stored->second);
  if (!json || json->field("since_ms") == nullptr || json->field("names") == nullptr) return std::nullopt;
  streams::EventColumns columns{json->field("since_ms")->whole.value_or(0), {}};
  for (const codec::JsonValue& name : json->field("names")->items) columns.names.push_back(name.text);
  for (const auto& [name, value] : json->fields) {
    if (name == "has_keys") columns.has_keys = value.flag;
    if (name == "has_envelopes") columns.has_envelopes = value.flag;
    if (name == "awaits_transactions") columns.awaits_transactions = value.flag;
    if (name == "transaction_topic") columns.transaction_topic = value.text;
  }
  return columns;
}

bool has_change_events(const ResolvedRelation& relation) { return relation.properties.contains(kChangeEventsProperty); }

Result<streams::RecordFormatPtr> format_for_relation(const ResolvedRelation& relation, streams::RecordFormat format) {
  if (!format.key && relation.properties.contains(kKeySchemaProperty)) format.key = {.kind = FormatKind::kRegistry};
  WEIR_CHECK(read_reader_property(relation, format));
  return std::make_shared<const streams::RecordFormat>(std::move(format));
}

std::string derivation_warnings(const ResolvedRelation& relation) {
  const auto found = relation.properties.find(kWarningsProperty);
  return found == relation.properties.end() ? "" : found->second;
}

}  // namespace weir::sql
