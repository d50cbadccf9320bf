#include "weir/columnar/json/json_shape.h"

#include <algorithm>
#include <set>

#include "weir/base/assert.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/columnar/json/json_envelope.h"
#include "weir/columnar/numeric.h"

namespace weir::columnar {
namespace {

TypeKind type_of_number(std::string_view number) {
  if (number.find_first_of("eE") != std::string_view::npos) return TypeKind::kFloat8;
  if (parse_integer<int64_t>(number)) return TypeKind::kBigint;
  const auto digits = std::ranges::count_if(number, [](char c) { return c >= '0' && c <= '9'; });
  return digits <= kNumericDigitsMax ? TypeKind::kNumeric : TypeKind::kFloat8;
}

TypeKind type_of(const codec::JsonValue& value) {
  using Kind = codec::JsonValue::Kind;
  switch (value.kind) {
    case Kind::kNull: return TypeKind::kUnknown;
    case Kind::kBool: return TypeKind::kBoolean;
    case Kind::kNumber: return type_of_number(value.text);
    case Kind::kText: return TypeKind::kText;
    case Kind::kArray:
    case Kind::kObject: return TypeKind::kJsonb;
  }
  WEIR_UNREACHABLE(static_cast<int>(value.kind));
}

TypeKind wider(TypeKind a, TypeKind b) {
  if (a == b || b == TypeKind::kUnknown) return a;
  if (a == TypeKind::kUnknown) return b;
  return is_number(a) && is_number(b) ? std::max(a, b) : TypeKind::kText;
}
static_assert(TypeKind::kBigint < TypeKind::kNumeric && TypeKind::kNumeric < TypeKind::kFloat8);

// Whether reading the string as a number loses nothing, as it would for "007".
bool is_quoted_number(const codec::JsonValue& value) {
  const auto number = value.kind == codec::JsonValue::Kind::kText ? parse_numeric(value.text) : std::nullopt;
  return number && text_of(*number) == value.text;
}

}  // namespace

bool JsonShape::add(std::string_view record) {
  Result<codec::JsonValue> read = codec::parse_json(unwrap_json(record, {}));
  // With a column of such a name, the reader keeps the envelope.
  if (read && std::ranges::any_of(read->fields, is_envelope_field, &codec::JsonField::name)) {
    const Field payload{"payload", {.kind = TypeKind::kJsonb}};
    read = codec::parse_json(unwrap_json(record, {&payload, 1}));
  }
  if (!read || read->kind != codec::JsonValue::Kind::kObject) return false;
  for (const codec::JsonField& field : read->fields) {
    auto known = std::ranges::find(fields_, field.name, &InferredField::name);
    if (known == fields_.end() && fields_.size() == kFieldsMax) continue;
    if (known == fields_.end()) known = fields_.insert(known, InferredField{field.name});
    if (is_quoted_number(field.value))
      known->quoted_type = wider(known->quoted_type, type_of_number(field.value.text));
    else
      known->type = wider(known->type, type_of(field.value));
  }
  return true;
}

std::vector<Field> JsonShape::fields() const {
  std::set<std::string, std::less<>> taken;
  for (const InferredField& field : fields_) taken.insert(field.name);
  std::vector<Field> fields;
  for (const InferredField& field : fields_) {
    const std::string small = ascii_lower(field.name);
    const TypeKind type = field.type == TypeKind::kUnknown ? TypeKind::kText : wider(field.type, field.quoted_type);
    fields.push_back({taken.insert(small).second ? small : field.name, {.kind = type}});
  }
  return fields;
}

}  // namespace weir::columnar
