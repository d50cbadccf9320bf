#include "weir/streams/decode/version_reader.h"

#include <algorithm>
#include <string>

#include <fmt/core.h>

#include "weir/schema/avro/avro_text.h"
#include "weir/schema/limits.h"
#include "weir/schema/value_text.h"
#include "weir/streams/decode/avro_resolution.h"
#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/decode/proto_resolution.h"
#include "weir/streams/decode/schema_columns.h"

namespace weir::streams {
namespace {

// Release 0.3.0 stored a renamed record once for each name, and applied the fields of a writer's name and of its aliases.
ReaderSchema reader_for_version(const RecordFormat& format, bool is_key, const schema::Schema& version) {
  if (format.follows_versions || version.avro() == nullptr) return stored_reader_schema(format, is_key);
  std::map<std::string_view, std::string_view> names;
  for (const ReaderField& field : format.reader_fields) names.emplace(field.record, field.record);
  for (const schema::AvroType& type : version.avro()->types) {
    for (const std::string& alias : type.aliases) {
      const auto found = names.find(schema::avro_full_name(alias, schema::avro_namespace(type.name)));
      if (found != names.end() && !found->first.empty()) found->second = type.name;
    }
  }
  RecordFormat merged = format;
  merged.reader_fields.clear();
  std::set<std::pair<std::string_view, std::string_view>> seen;
  for (const ReaderField& field : format.reader_fields) {
    const std::string_view record = names.at(field.record);
    if (seen.emplace(record, field.column).second) merged.reader_fields.emplace_back(field).record = record;
  }
  return stored_reader_schema(merged, is_key);
}

}  // namespace

VersionReader::VersionReader(const SourceDefinition& source, bool is_key, const schema::Schema& schema,
                             const SchemaVersions& earlier, RowWriter& row)
    : source_(source),
      schema_(schema),
      resolved_(resolve_writer_schema(reader_for_version(*source.format, is_key, schema), earlier, schema)),
      columns_{source, resolved_, row, is_key} {
  if (const std::vector<size_t> all = is_key ? key_columns(source) : value_columns(source); all.size() == 1)
    scalar_column_ = all.front();
  if (const schema::ProtoFile* const file = schema.proto()) {
    proto_ = proto_file_for_json(*file, resolved_);
    const DataFormat format = is_key ? source.format->key_or_default() : source.format->value;
    if (format.schema != nullptr || !format.message.empty()) named_ = find_message(*file, format.message);
    if (named_ && format.schema != nullptr) only_ = &reader_of(*named_);
    return;
  }
  avro_ = avro_schema_for_json(*schema.avro(), resolved_);
  const schema::AvroField* const event_row = is_key || source.key.empty() ? nullptr : change_event_row(*schema.avro());
  reads_events_ = event_row != nullptr;
  if (!reads_branches()) only_ = &reader_of(reads_events_ ? without_null_branch(avro_, event_row->type) : avro_.root);
  if (!reads_events_) return;
  for (const FieldColumn& one : columns_.of(without_null_branch(avro_, event_row->type), RowWriter::kNoColumn)) {
    if (one.field != kUnmatched) event_fields_.insert(one.column);
  }
}

// A single column that names no field takes the whole value.
bool VersionReader::reads_branches() const {
  const schema::AvroType& root = avro_.types[avro_.root];
  if (root.kind != schema::AvroKind::kUnion || without_null_branch(avro_, avro_.root) != avro_.root) return false;
  const auto has_column = [&](uint32_t branch) {
    return std::ranges::count(columns_.of(branch, RowWriter::kNoColumn), scalar_column_, &FieldColumn::column) > 0;
  };
  return source_.format->follows_versions &&
         (scalar_column_ == RowWriter::kNoColumn || columns_.row.field(scalar_column_).name == kTypeColumn ||
          std::ranges::any_of(root.children, has_column));
}

// A topic can hold several types of values. One that is not the source's would become a row of NULLs.
Result<void> VersionReader::check_type(const RecordType& type) const {
  const RecordFormat& format = *source_.format;
  const std::set<std::string_view> known(format.type_names.begin(), format.type_names.end());
  const auto is_known = [&](const std::string& name) { return known.contains(simple_type_name(name)); };
  if (is_known(type.name) || std::ranges::any_of(type.aliases, is_known)) return {};
  const std::string name = schema::shortened(type.name, schema::kNameBytesMax);  // each record repeats the error
  std::string hint = "create a source with its subject or with its columns";
  if (schema_.proto() != nullptr)
    hint = fmt::format("create a source with message = '{}' or with its columns", name);
  else if (!known.empty() && avro_.types[avro_.root].kind == schema::AvroKind::kUnion)
    hint = "run ALTER SOURCE ... REFRESH";
  for (const ReaderField& field : format.reader_fields) {
    if (!field.record.empty() || field.is_key ||
        std::ranges::count(type.columns, columns_.row.find(RowWriter::kNoColumn, field.column)) > 0)
      continue;
    return schema::invalid(
        fmt::format("the value is of type {}, which has no field \"{}\"; to read it, {}", name, field.column, hint));
  }
  const bool may_need_only_key = source_.key.empty() ? format.key.has_value() : value_columns(source_).empty();
  if (may_need_only_key || !type.columns.empty()) return {};
  return schema::invalid(fmt::format("the value is of type {}, which has none of the columns; to read it, {}", name, hint));
}

VersionReader::TypeReader& VersionReader::reader_of(uint32_t type) {
  if (const auto found = types_.find(type); found != types_.end()) return found->second;
  if (schema_.avro() != nullptr && types_.size() >= kTypesMax) types_.clear();
  TypeReader& reader = types_[type];
  if (schema_.avro() != nullptr) {
    reader.avro.emplace(avro_, type, columns_, type == avro_.root ? scalar_column_ : RowWriter::kNoColumn);
    type = without_null_branch(avro_, type);
  } else {
    reader.proto.emplace(*schema_.proto(), proto_, type, columns_, scalar_column_);
  }
  if (resolved_.matches[type].type == kUnmatched) return reader;
  RecordType record = columns_.record_type(type);
  const auto lacks = [&](size_t column) {
    return source_.format->follows_versions && std::ranges::count(record.columns, column) == 0;
  };
  if (columns_.is_key) {
    std::ranges::copy_if(source_.key, std::back_inserter(reader.missing_key_columns), lacks);
    return reader;
  }
  if (const size_t column = columns_.row.find(RowWriter::kNoColumn, kTypeColumn);
      column != RowWriter::kNoColumn && lacks(column)) {
    reader.name = resolved_.reader_type(type).name;
    reader.name_column = record.columns.emplace_back(column);
  }
  reader.fits = check_type(record);
  return reader;
}

Result<void> VersionReader::check_indexes(uint32_t type, std::string_view data) const {
  const schema::ProtoFile& file = *schema_.proto();
  if (schema::other_message_type(file, data) != named_) return {};
  const auto name = [&](uint32_t message) { return schema::shortened(file.messages[message].name, schema::kNameBytesMax); };
  return schema::invalid(
      fmt::format("the record is of type {} or {}, depending on whether its serializer counts map entries; "
                  "declare nested messages before maps",
                  name(type), name(*named_)));
}

Result<VersionReader::TypeReader*> VersionReader::take_type(std::string_view& data) {
  const schema::ProtoFile* const file = schema_.proto();
  const std::string_view whole = data;
  WEIR_TRY(const uint32_t type, file != nullptr ? schema::take_message_type(*file, data) : take_avro_branch(avro_, data));
  if (named_ && type != *named_) WEIR_CHECK(check_indexes(type, whole));
  return &reader_of(type);
}

Result<void> VersionReader::read(std::string_view data) {
  TypeReader* reader = only_;
  if (reader == nullptr) {
    WEIR_TRY(reader, take_type(data));
  }
  if (!reader->fits) return reader->fits;
  RowWriter& row = columns_.row;
  for (const size_t column : reader->missing_key_columns) {
    if (!row.is_wanted(column) || row.is_set(column)) continue;
    return schema::invalid(
        fmt::format("the schema of the key has no field for key column \"{}\", and no default for it", row.field(column).name));
  }
  if (const size_t column = reader->name_column; column != RowWriter::kNoColumn && row.is_wanted(column)) {
    if (!add_text_field(row.open(column), reader->name, row.time_unit())) row.reject(column, reader->name);
  }
  return reader->avro ? reader->avro->read(data) : reader->proto->read(data);
}

}  // namespace weir::streams
