#include "weir/columnar/type.h"

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/columnar/numeric.h"

namespace weir::columnar {

namespace {

struct TypeName {
  std::string_view name;
  TypeKind kind;
};
// The first name of a kind is the one that PostgreSQL prints.
constexpr TypeName kTypeNames[] = {
    {"unknown", TypeKind::kUnknown},
    {"boolean", TypeKind::kBoolean},
    {"bool", TypeKind::kBoolean},
    {"smallint", TypeKind::kSmallint},
    {"int2", TypeKind::kSmallint},
    {"integer", TypeKind::kInteger},
    {"int", TypeKind::kInteger},
    {"int4", TypeKind::kInteger},
    {"bigint", TypeKind::kBigint},
    {"int8", TypeKind::kBigint},
    {"numeric", TypeKind::kNumeric},
    {"decimal", TypeKind::kNumeric},
    {"dec", TypeKind::kNumeric},
    {"double precision", TypeKind::kFloat8},
    {"float8", TypeKind::kFloat8},
    {"float", TypeKind::kFloat8},
    {"text", TypeKind::kText},
    {"varchar", TypeKind::kText},
    {"character varying", TypeKind::kText},
    {"char", TypeKind::kText},
    {"character", TypeKind::kText},
    {"bpchar", TypeKind::kText},
    {"date", TypeKind::kDate},
    {"timestamp without time zone", TypeKind::kTimestamp},
    {"timestamp", TypeKind::kTimestamp},
    {"timestamp with time zone", TypeKind::kTimestamptz},
    {"timestamptz", TypeKind::kTimestamptz},
    {"interval", TypeKind::kInterval},
    {"jsonb", TypeKind::kJsonb},
    {"real", TypeKind::kFloat4},
    {"float4", TypeKind::kFloat4},
    {"time without time zone", TypeKind::kTime},
    {"time", TypeKind::kTime},
    {"uuid", TypeKind::kUuid},
    {"bytea", TypeKind::kBytea},
};

}  // namespace

size_t fixed_width(TypeKind kind) {
  switch (kind) {
    case TypeKind::kBoolean: return sizeof(bool);
    case TypeKind::kSmallint: return sizeof(int16_t);
    case TypeKind::kInteger:
    case TypeKind::kDate: return sizeof(int32_t);
    case TypeKind::kBigint:
    case TypeKind::kTime:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return sizeof(int64_t);
    case TypeKind::kNumeric: return sizeof(Numeric);
    case TypeKind::kFloat4:
    case TypeKind::kFloat8: return sizeof(double);
    case TypeKind::kInterval: return sizeof(Interval);
    case TypeKind::kUnknown:
    case TypeKind::kText:
    case TypeKind::kUuid:
    case TypeKind::kBytea:
    case TypeKind::kJsonb:
    case TypeKind::kArray: return 0;
  }
  WEIR_UNREACHABLE(static_cast<int>(kind));
}

std::string name_of(const Type& type) {
  if (type.kind == TypeKind::kArray) {
    return type.element == TypeKind::kUnknown ? "anyarray" : name_of(element_of(type)) + "[]";
  }
  for (const auto& [name, kind] : kTypeNames) {
    if (kind != type.kind) continue;
    if (kind == TypeKind::kNumeric && type.precision > 0) return fmt::format("numeric({},{})", type.precision, type.scale);
    return std::string(name);
  }
  WEIR_UNREACHABLE(static_cast<int>(type.kind));
}

std::optional<TypeKind> find_type_kind(std::string_view name) {
  for (const TypeName& row : kTypeNames) {
    if (row.name == name && row.kind != TypeKind::kUnknown) return row.kind;
  }
  return std::nullopt;
}

}  // namespace weir::columnar
