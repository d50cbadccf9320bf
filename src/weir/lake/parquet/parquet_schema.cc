// The numbers of fields and enumerations are those of parquet.thrift in Apache Parquet's format specification.
#include "weir/lake/parquet/parquet_schema.h"

#include <array>
#include <string>

#include <fmt/core.h>

#include "weir/columnar/json/json_text.h"
#include "weir/columnar/power_of_ten.h"
#include "weir/columnar/time/time_text.h"

namespace weir::lake {
namespace {

using columnar::TypeKind;

// The type of a leaf, under Iceberg's name if it has one. "timestamp" includes timestamptz, which Iceberg's readers do not tell
// apart in files either.
struct StoredType {
  std::string_view name;
  bool has_milliseconds = false;
  int64_t precision = 0;
  int64_t scale = 0;
};

constexpr std::string_view kUnknownStoredType = "an unknown type";

StoredType stored_logical_type(const ThriftValue& logical, std::string_view physical) {
  if (logical[1] || logical[4] || logical[12]) return {"string"};  // also ENUM and JSON
  if (const ThriftValue decimal = logical[5]) return {"decimal", false, decimal[2].integer(), decimal[1].integer()};
  if (logical[6]) return {"date"};
  if (const ThriftValue unit = logical[7][2]) return {unit[1] || unit[2] ? "time" : "time_ns", static_cast<bool>(unit[1])};
  if (const ThriftValue unit = logical[8][2])
    return {unit[1] || unit[2] ? "timestamp" : "timestamp_ns", static_cast<bool>(unit[1])};
  if (const ThriftValue integer = logical[10])
    return {integer[2].is_false() && integer[1].integer() >= 32 ? "unsigned" : physical};
  return {logical[14] ? "uuid" : kUnknownStoredType};
}

StoredType stored_type(const ThriftValue& element) {
  static constexpr std::string_view kPhysical[] = {"boolean", "int", "long", "INT96", "float", "double", "binary", "fixed"};
  static constexpr std::string_view kConverted[] = {"string",   "map",  "map",       "list",      "string", "decimal", "date",
                                                    "time",     "time", "timestamp", "timestamp", "int",    "int",     "unsigned",
                                                    "unsigned", "int",  "int",       "int",       "long",   "string"};
  constexpr int kTimeMillis = 7;
  constexpr int kTimestampMillis = 9;
  const auto physical = static_cast<uint64_t>(element[1].integer());
  const auto converted = static_cast<uint64_t>(element[6].integer());
  if (physical >= std::size(kPhysical)) return {kUnknownStoredType};
  if (element[10]) return stored_logical_type(element[10], kPhysical[physical]);
  if (!element[6]) return {kPhysical[physical]};
  if (converted >= std::size(kConverted)) return {kUnknownStoredType};
  return {kConverted[converted], converted == kTimeMillis || converted == kTimestampMillis, element[8].integer(),
          element[7].integer(0)};
}

bool is_readable_as_wanted(const StoredType& stored, const ParquetLeaf& leaf) {
  const ColumnType& wanted = leaf.wanted;
  const bool is_integer = leaf.physical == PhysicalType::kInt32 || leaf.physical == PhysicalType::kInt64;
  const bool is_binary = leaf.physical == PhysicalType::kByteArray || leaf.physical == PhysicalType::kFixed;
  if (wanted.precision != 0)
    return stored.name == "decimal" && stored.scale == wanted.scale && stored.precision <= wanted.precision &&
           (is_integer || is_binary);
  if (wanted.is_string()) return is_binary && (stored.name == "string" || stored.name == "binary");
  switch (wanted.kind) {
    case TypeKind::kBigint: return is_integer && (stored.name == "int" || stored.name == "long");
    case TypeKind::kFloat8: return stored.name == "float" || stored.name == "double";
    case TypeKind::kTime: return is_integer && stored.name == "time";
    case TypeKind::kTimestamptz: return is_integer && stored.name == "timestamp";
    case TypeKind::kUuid: return leaf.width == 16 && (stored.name == "uuid" || stored.name == "fixed");
    case TypeKind::kBytea: return is_binary && (stored.name == "binary" || stored.name == "fixed" || stored.name == "string");
    default: return leaf.physical == wanted.physical && stored.name == wanted.name;
  }
}

// A child of the root of the schema.
struct ParquetField {
  std::array<ThriftValue, 3> elements;  // the first ones, depth first
  size_t element_count = 0;
  size_t leaves = 0;
};

Result<ParquetField> read_parquet_field(ThriftList& elements) {
  ParquetField field;
  for (int64_t left = 1; left > 0; --left) {
    const ThriftValue element = elements.next();
    const int64_t children = element[5].integer(0);
    if (!element || children < 0 || children > INT32_MAX)
      return fail(ErrorCode::kMalformedFile, "the Parquet schema is malformed");
    if (field.element_count < field.elements.size()) field.elements[field.element_count] = element;
    ++field.element_count;
    field.leaves += children == 0 && element[1] ? 1 : 0;
    left += children;
  }
  return field;
}

Result<ParquetLeaf> leaf_of_field(const ParquetField& field, const ColumnType& wanted, size_t index) {
  const auto is_optional = [&](size_t i) { return field.elements[i][3].integer() == 1; };
  const auto is_repeated = [&](size_t i) { return field.elements[i][3].integer() == 2; };
  const size_t last = wanted.is_list ? 2 : 0;
  if (field.element_count != last + 1 || field.leaves != 1 || is_repeated(0) || is_repeated(last) ||
      is_repeated(1) != wanted.is_list) {
    return fail(ErrorCode::kUnsupportedFeature, wanted.is_list
                                                    ? "the file does not store it as a three-level list of simple values"
                                                    : "the file stores it as a nested type");
  }
  const ThriftValue& element = field.elements[last];
  const StoredType stored = stored_type(element);
  ParquetLeaf leaf{.wanted = wanted, .index = index, .physical = static_cast<PhysicalType>(element[1].integer())};
  leaf.has_milliseconds = stored.has_milliseconds;
  leaf.empty_list_level = is_optional(0) ? 1 : 0;
  leaf.value_level = (wanted.is_list ? leaf.empty_list_level + 1 : 0) + (is_optional(last) ? 1 : 0);
  switch (leaf.physical) {
    case PhysicalType::kBoolean: leaf.width = 1; break;
    case PhysicalType::kInt32:
    case PhysicalType::kFloat: leaf.width = 4; break;
    case PhysicalType::kInt64:
    case PhysicalType::kDouble: leaf.width = 8; break;
    case PhysicalType::kByteArray: break;
    case PhysicalType::kFixed:
      if (element[2].integer() <= 0) return fail(ErrorCode::kMalformedFile, "its type has no length");
      leaf.width = static_cast<size_t>(element[2].integer());
  }
  if (is_readable_as_wanted(stored, leaf)) return leaf;
  const std::string modifiers = stored.name == "decimal" ? fmt::format("({}, {})", stored.precision, stored.scale) : "";
  return fail(ErrorCode::kUnsupportedFeature,
              fmt::format("the file stores it as {}{}, which cannot be read as {}", stored.name, modifiers, wanted.name));
}

int64_t stored_integer(std::string_view value) {
  return value.size() == sizeof(int32_t) ? ByteCursor(value).number<int32_t>() : ByteCursor(value).number<int64_t>();
}

std::optional<columnar::Numeric> stored_decimal(const ParquetLeaf& leaf, std::string_view value) {
  __int128 units = 0;
  if (leaf.physical == PhysicalType::kInt32 || leaf.physical == PhysicalType::kInt64) {
    units = stored_integer(value);
  } else {
    if (value.empty()) return std::nullopt;
    units = (value.front() & 0x80) != 0 ? -1 : 0;
    for (const char byte : value) {
      if (units << 8 >> 8 != units) return std::nullopt;
      units = units << 8 | static_cast<unsigned char>(byte);
    }
  }
  const auto limit = static_cast<__int128>(columnar::detail::power_of_ten(leaf.wanted.precision));
  if (units >= limit || units <= -limit) return std::nullopt;
  return columnar::Numeric::of(units, leaf.wanted.scale);
}

template <typename T>
bool add_if_present(const std::optional<T>& value, columnar::ColumnBuilder& into) {
  if (value) into.add(*value);
  return value.has_value();
}

template <typename T>
bool add_stored_integer(const ParquetLeaf& leaf, std::string_view value, columnar::ColumnBuilder& into) {
  T number = 0;
  if (__builtin_mul_overflow(stored_integer(value), leaf.has_milliseconds ? 1000 : 1, &number)) return false;
  into.add(number);
  return true;
}

}  // namespace

Result<std::vector<std::optional<ParquetLeaf>>> find_parquet_leaves(const ThriftValue& schema,
                                                                    const ParquetProjection& projection) {
  std::vector<std::optional<ParquetLeaf>> leaves(projection.field_ids.size());
  ThriftList elements(schema);
  const int64_t fields = elements.next()[5].integer();
  size_t index = 0;
  bool has_all_ids = true;
  for (int64_t count = 0; count < fields; ++count) {
    WEIR_TRY(const ParquetField field, read_parquet_field(elements));
    const int64_t id = field.elements[0][9].integer();
    has_all_ids = has_all_ids && id >= 0;
    for (size_t i = 0; i < leaves.size(); ++i) {
      if (projection.field_ids[i] != id) continue;
      if (leaves[i]) return fail(ErrorCode::kMalformedFile, fmt::format("two columns have the field ID {}", id));
      const columnar::Field& wanted = projection.schema->fields[i];
      const Result<ParquetLeaf> leaf = leaf_of_field(field, column_type(wanted.type), index);
      if (!leaf) return fail(leaf.error().within(fmt::format("column \"{}\"", wanted.name)));
      leaves[i] = *leaf;
    }
    index += field.leaves;
  }
  if (fields <= 0 || elements.next()) return fail(ErrorCode::kMalformedFile, "the Parquet schema is malformed");
  // A column without an ID may be the missing one, so NULL could be wrong.
  if (!has_all_ids && std::ranges::any_of(leaves, [](const auto& leaf) { return !leaf; }))
    return fail(ErrorCode::kUnsupportedFeature, "the file has columns without field IDs; rewrite it with an Iceberg writer");
  return leaves;
}

bool add_parquet_value(const ParquetLeaf& leaf, std::string_view value, columnar::ColumnBuilder& into) {
  switch (leaf.wanted.kind) {
    case TypeKind::kBoolean: into.add(value.front() != 0); return true;
    case TypeKind::kSmallint: return add_stored_integer<int16_t>(leaf, value, into);
    case TypeKind::kInteger:
    case TypeKind::kDate: return add_stored_integer<int32_t>(leaf, value, into);
    case TypeKind::kBigint:
    case TypeKind::kTime:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return add_stored_integer<int64_t>(leaf, value, into);
    case TypeKind::kFloat4:
    case TypeKind::kFloat8:
      into.add(value.size() == sizeof(float) ? double{ByteCursor(value).number<float>()} : ByteCursor(value).number<double>());
      return true;
    case TypeKind::kNumeric:
      return add_if_present(leaf.wanted.precision != 0 ? stored_decimal(leaf, value) : columnar::parse_numeric(value), into);
    case TypeKind::kInterval: return add_if_present(columnar::parse_interval(value), into);
    case TypeKind::kJsonb: {
      const std::optional<std::string> text = columnar::jsonb_text(value);
      if (text) into.add_text(*text);
      return text.has_value();
    }
    default: into.add_text(value); return true;
  }
}

}  // namespace weir::lake
