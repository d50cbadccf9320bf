#include "weir/console/topic/declared_number.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/protobuf/proto_file.h"

namespace weir::console {
namespace {

template <typename Field>
const Field* declared_field(const std::vector<Field>& fields, const std::string& name) {
  auto found = std::ranges::find(fields, name, &Field::name);
  if (found == fields.end())
    found = std::ranges::find_if(fields, [&](const Field& one) { return equals_ignore_case(one.name, name); });
  return found == fields.end() ? nullptr : &*found;
}

DeclaredNumber declared_in_avro(const schema::AvroSchema& avro, uint32_t index, std::span<const std::string> path) {
  using enum schema::AvroKind;
  const schema::AvroType& type = avro.types[index];
  if (type.kind == kUnion) {
    const auto is_value = [&](uint32_t branch) { return avro.types[branch].kind != kNull; };
    if (std::ranges::count_if(type.children, is_value) != 1) return DeclaredNumber::kNone;
    return declared_in_avro(avro, *std::ranges::find_if(type.children, is_value), path);
  }
  if (!path.empty()) {
    if (type.kind == kMap) return declared_in_avro(avro, type.children.front(), path.subspan(1));
    const schema::AvroField* const field = declared_field(type.fields, path.front());
    return field == nullptr ? DeclaredNumber::kNone : declared_in_avro(avro, field->type, path.subspan(1));
  }
  if (type.kind == kFloat || type.kind == kDouble || type.logical == schema::AvroLogical::kDecimal)
    return DeclaredNumber::kNumeric;
  const bool is_integer = (type.kind == kInt || type.kind == kLong) && type.logical == schema::AvroLogical::kNone;
  return is_integer ? DeclaredNumber::kInteger : DeclaredNumber::kNone;
}

DeclaredNumber declared_in_proto(const schema::ProtoFile& file, uint32_t index, std::span<const std::string> path) {
  using enum schema::ProtoType;
  const schema::ProtoMessage& message = file.messages[index];
  const schema::ProtoField* field = nullptr;
  if (!path.empty()) {
    field = message.is_map_entry ? &message.fields.back() : declared_field(message.fields, path.front());
    path = path.subspan(1);
  } else if (message.name == "confluent.type.Decimal") {
    return DeclaredNumber::kNumeric;
  } else if (message.is_built_in && message.fields.size() == 1 && !message.fields.front().is_message()) {
    field = &message.fields.front();  // a wrapper, such as Int64Value
  }
  if (field == nullptr) return DeclaredNumber::kNone;
  switch (field->type) {
    case kGroup:
    case kMessage: return declared_in_proto(file, field->target, path);
    case kBool:
    case kString:
    case kBytes:
    case kEnum: return DeclaredNumber::kNone;
    case kDouble:
    case kFloat:
    case kUint64:
    case kFixed64: return DeclaredNumber::kNumeric;
    default: return DeclaredNumber::kInteger;
  }
}

}  // namespace

DeclaredNumber declared_number(const schema::Schema& schema, std::string_view payload, std::span<const std::string> path) {
  if (const schema::AvroSchema* const avro = schema.avro()) return declared_in_avro(*avro, avro->root, path);
  if (schema.proto() == nullptr) return DeclaredNumber::kNone;
  const Result<uint32_t> message = schema::take_message_type(*schema.proto(), payload);
  return message ? declared_in_proto(*schema.proto(), *message, path) : DeclaredNumber::kNone;
}

}  // namespace weir::console
