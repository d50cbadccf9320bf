#include "weir/streams/decode/avro_resolution.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "weir/schema/limits.h"
#include "weir/streams/decode/avro_reader.h"

namespace weir::streams {
namespace {

// The type within an array, a map or an optional union; otherwise `type` itself.
uint32_t inner_avro_type(const schema::AvroSchema& model, uint32_t type) {
  return model.types[type].children.size() == 1 ? model.types[type].children[0] : without_null_branch(model, type);
}

const schema::AvroType& innermost_avro_type(const schema::AvroSchema& model, uint32_t type) {
  while (inner_avro_type(model, type) != type) type = inner_avro_type(model, type);
  return model.types[type];
}

// Appends a copy of `type` whose innermost type is `kind`.
uint32_t with_innermost_kind(schema::AvroSchema& model, uint32_t type, schema::AvroKind kind) {
  schema::AvroType copy = model.types[type];
  if (const uint32_t inner = inner_avro_type(model, type); inner != type)
    std::ranges::replace(copy.children, inner, with_innermost_kind(model, inner, kind));
  else
    copy.kind = kind;
  model.types.push_back(std::move(copy));
  return static_cast<uint32_t>(model.types.size() - 1);
}

// A column converts a default like a value of the field: it can take the number of a time, or the text of bytes.
void set_avro_column_default(const schema::AvroSchema& model, const schema::AvroField& from, ReaderMember& field) {
  using enum schema::AvroKind;
  uint32_t index = without_null_branch(model, from.type);
  if (model.types[index].kind == kArray) index = without_null_branch(model, model.types[index].children[0]);
  const schema::AvroType& type = model.types[index];
  const FieldEncoding encoding = avro_encoding(type);
  field.column_default = encoding.counts_time() ? *from.default_json : field.default_json;
  const bool is_binary = (type.kind == kBytes || type.kind == kFixed) && type.logical == schema::AvroLogical::kNone;
  field.default_encoding = {is_binary ? FieldEncoding::Kind::kBytes : FieldEncoding::Kind::kText};
  if (type.kind == kString) field.default_encoding = {FieldEncoding::Kind::kString};
  if (encoding.counts_time()) field.default_encoding = encoding;
}

}  // namespace

std::vector<ReaderType> reader_types_of(const schema::AvroSchema& version) {
  std::vector<ReaderType> types(version.types.size());
  for (size_t i = 0; i < types.size(); ++i) {
    const schema::AvroType& record = version.types[i];
    if (record.kind != schema::AvroKind::kRecord) continue;
    types[i] = {ReaderType::Kind::kRecord, record.name, record.aliases};
    for (const schema::AvroField& field : record.fields) {
      types[i].fields.push_back({.name = field.name,
                                 .aliases = field.aliases,
                                 .kind = std::to_underlying(innermost_avro_type(version, field.type).kind)});
    }
  }
  return types;
}

void add_avro_defaults(const schema::AvroSchema& version, ResolvedSchema& resolved, bool is_latest, size_t old_type_count) {
  std::optional<schema::AvroSchema> for_json;
  size_t budget = schema::kReferenceBytesMax;
  for (size_t type = 0; type < version.types.size(); ++type) {
    const ResolvedSchema::Match& match = resolved.matches[type];
    for (size_t i = 0; i < match.fields.size(); ++i) {
      ReaderMember& field = resolved.reader.types[match.type].fields[match.fields[i]];
      if (!field.default_json.empty() || (!is_latest && !field.is_extra && match.type < old_type_count)) continue;
      std::string data;
      if (!schema::append_avro_default(version, version.types[type].fields[i], data, budget)) continue;
      if (!for_json) for_json = avro_schema_for_json(version, resolved);
      field.default_json = schema::avro_to_json(*for_json, for_json->types[type].fields[i].type, data, budget).value_or("");
      if (!field.default_json.empty()) set_avro_column_default(*for_json, for_json->types[type].fields[i], field);
    }
  }
}

schema::AvroSchema avro_schema_for_json(const schema::AvroSchema& version, const ResolvedSchema& resolved) {
  const auto is_text = [](schema::AvroKind kind) {
    return kind == schema::AvroKind::kString || kind == schema::AvroKind::kBytes;
  };
  schema::AvroSchema model = version;
  const auto no_data = static_cast<uint32_t>(model.types.size());
  model.types.emplace_back();
  for (size_t type = 0; type < version.types.size(); ++type) {
    const std::vector<size_t>& written = resolved.matches[type].written;
    for (size_t i = 0; i < written.size(); ++i) {
      const ReaderMember& known = resolved.reader_type(type).fields[i];
      if (known.is_extra || (written[i] == kUnmatched && known.default_json.empty())) continue;
      if (written[i] == kUnmatched) {
        model.types[type].fields.push_back(
            {.name = known.name, .aliases = {}, .type = no_data, .default_json = {}, .constant_json = known.default_json});
        continue;
      }
      uint32_t field_type = version.types[type].fields[written[i]].type;
      const schema::AvroType& innermost = innermost_avro_type(version, field_type);
      const auto kind = static_cast<schema::AvroKind>(known.kind);
      if (kind != innermost.kind && is_text(kind) && is_text(innermost.kind) && innermost.logical == schema::AvroLogical::kNone)
        field_type = with_innermost_kind(model, field_type, kind);
      model.types[type].fields[written[i]].name = known.name;
      model.types[type].fields[written[i]].type = field_type;
    }
  }
  return model;
}

}  // namespace weir::streams
