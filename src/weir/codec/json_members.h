// Reads the optional members of a JSON object. The results point into the object. Pure.
#pragma once

#include "weir/codec/json.h"

namespace weir::codec {

// An absent member is JSON's null, whose text, items and fields are empty.
inline const JsonValue& member_or_null(const JsonValue& object, std::string_view name) {
  static const JsonValue kAbsent;
  const JsonValue* const member = object.field(name);
  return member == nullptr ? kAbsent : *member;
}

// Empty unless the member is a string.
inline std::string_view string_member(const JsonValue& object, std::string_view name) {
  const JsonValue& member = member_or_null(object, name);
  return member.kind == JsonValue::Kind::kText ? std::string_view(member.text) : std::string_view();
}

}  // namespace weir::codec
