// Writes rows in Avro's binary encoding, and derives an Avro schema from columns (docs/data-formats.md).
#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include "weir/codec/append_varint.h"
#include "weir/columnar/array.h"
#include "weir/columnar/time/infinity.h"
#include "weir/schema/avro/avro_schema.h"
#include "weir/schema/limits.h"
#include "weir/streams/encode/data_encoder.h"

namespace weir::streams {
namespace {

using columnar::TypeKind;
using columnar::Value;
using schema::AvroKind;
using schema::AvroLogical;
using schema::AvroType;

// Every value may be NULL.
std::string derived_avro_type(const columnar::Type& type) {
  const auto plain = [](std::string_view name) { return fmt::format(R"(["null","{}"])", name); };
  const auto logical = [](std::string_view base, std::string_view name, std::string_view rest = {}) {
    return fmt::format(R"(["null",{{"type":"{}","logicalType":"{}"{}}}])", base, name, rest);
  };
  switch (type.kind) {
    case TypeKind::kBoolean: return plain("boolean");
    case TypeKind::kSmallint:
    case TypeKind::kInteger: return plain("int");
    case TypeKind::kBigint: return plain("long");
    case TypeKind::kFloat4: return plain("float");
    case TypeKind::kFloat8: return plain("double");
    case TypeKind::kBytea: return plain("bytes");
    case TypeKind::kUuid: return logical("string", "uuid");
    case TypeKind::kDate: return logical("int", "date");
    case TypeKind::kTime: return logical("long", "time-micros");
    case TypeKind::kTimestamp: return logical("long", "local-timestamp-micros");
    case TypeKind::kTimestamptz: return logical("long", "timestamp-micros");
    case TypeKind::kArray: return fmt::format(R"(["null",{{"type":"array","items":{}}}])", derived_avro_type(element_of(type)));
    case TypeKind::kNumeric:
      if (type.precision == 0 || type.scale < 0 || type.scale > type.precision) return plain("string");
      return logical("bytes", "decimal", fmt::format(R"(,"precision":{},"scale":{})", type.precision, type.scale));
    default: return plain("string");
  }
}

void append_avro_bytes(std::string& out, std::string_view bytes) {
  codec::append_signed_varint(out, static_cast<int64_t>(bytes.size()));
  out += bytes;
}

Result<void> append_avro_integer(std::string& out, const AvroType& type, const Value& value) {
  constexpr int64_t kDayUs = 86'400'000'000;
  constexpr int64_t kThousand = 1000;
  int64_t number = std::get<int64_t>(value.datum);
  if (columnar::is_infinite_time(value.type.kind, number)) return unwritable("Avro has no date or timestamp " + text_of(value));
  bool fits = type.logical != AvroLogical::kTime || number < kDayUs;
  if (type.scale == 3 && number % kThousand != 0) return unwritable(text_of(value) + " is more precise than milliseconds");
  if (type.scale == 3) number /= kThousand;
  if (type.scale == 9) fits = fits && !__builtin_mul_overflow(number, kThousand, &number);
  if (!fits || (type.kind == AvroKind::kInt && !std::in_range<int32_t>(number)))
    return unwritable(text_of(value) + " is out of range for the Avro type");
  codec::append_signed_varint(out, number);
  return {};
}

Result<void> append_avro_decimal(std::string& out, const AvroType& type, const Value& value) {
  const auto* const integer = std::get_if<int64_t>(&value.datum);
  const columnar::Numeric number =
      integer != nullptr ? columnar::Numeric::of(*integer) : std::get<columnar::Numeric>(value.datum);
  __int128 units = number.units();
  bool fits = true;
  for (int64_t scale = number.scale; scale > type.scale; --scale, units /= 10) fits = fits && units % 10 == 0;
  for (int64_t scale = number.scale; fits && scale < type.scale && units != 0; ++scale) {
    constexpr __int128 kTenthOfLimit = static_cast<__int128>(INT64_MAX) * (INT64_MAX / 5);
    fits = units < kTenthOfLimit && units > -kTenthOfLimit;
    if (fits) units *= 10;
  }
  int32_t digits = 0;
  for (__int128 rest = units; rest != 0; rest /= 10) ++digits;
  std::string bytes;  // least significant first
  for (bool is_complete = false; !is_complete;) {
    const auto low = static_cast<int8_t>(units);
    bytes += static_cast<char>(low);
    units >>= 8;
    is_complete = units == (low < 0 ? -1 : 0);
  }
  if (!fits || digits > type.precision || (type.kind == AvroKind::kFixed && bytes.size() > type.size))
    return unwritable(fmt::format("{} does not fit decimal({},{})", text_of(value), type.precision, type.scale));
  if (type.kind == AvroKind::kFixed)
    bytes.resize(type.size, static_cast<char>(units));
  else
    codec::append_signed_varint(out, static_cast<int64_t>(bytes.size()));
  out.append(bytes.rbegin(), bytes.rend());
  return {};
}

class AvroEncoder final : public DataEncoder {
 public:
  explicit AvroEncoder(std::shared_ptr<const schema::Schema> schema)
      : schema_(std::move(schema)), types_(schema_->avro()->types), root_(schema_->avro()->root) {}

  Result<void> bind(const EncodedColumns& columns) {
    const AvroType& root = types_[root_];
    if (root.kind != AvroKind::kRecord) {
      if (columns.size() != 1) return unwritable("the schema is not a record, so it can hold only one column");
      return add_field(root_, columns.front());
    }
    std::vector<std::string_view> names;
    for (const schema::AvroField& field : root.fields) names.emplace_back(field.name);
    WEIR_TRY(const std::vector<const EncodedColumn*> matched, match_fields(names, columns));
    size_t steps_left = schema::kSchemaBytesMax;
    for (size_t i = 0; i < matched.size(); ++i) {
      if (matched[i] != nullptr)
        WEIR_CHECK(add_field(root.fields[i].type, *matched[i]));
      else if (accepts(types_[root.fields[i].type], nullptr))
        fields_.push_back({root.fields[i].type, std::nullopt});
      else if (!schema::append_avro_default(*schema_->avro(), root.fields[i], fields_.emplace_back().constant.emplace(),
                                            steps_left))
        return unwritable(fmt::format("there is no column for field \"{}\", which cannot be null", names[i]));
    }
    return {};
  }

  Result<void> add_field(uint32_t type, const EncodedColumn& column) {
    if (!accepts(types_[type], &column.type)) return mismatched_field(column, type_text(types_[type]));
    fields_.push_back({type, column});
    return {};
  }

  Result<void> encode(std::span<const Value> row, std::string& out) const override {
    const Value null;
    for (const Field& field : fields_) {
      if (field.constant) {
        out += *field.constant;
        continue;
      }
      const Result<void> appended = append(out, types_[field.type], field.column ? row[field.column->index] : null);
      if (!appended) return unwritable_column(*field.column, appended.error());
    }
    return {};
  }

 private:
  struct Field {
    uint32_t type;
    std::optional<EncodedColumn> column;
    std::optional<std::string> constant = {};  // its encoded default
  };

  std::string type_text(const AvroType& type) const {
    std::string inner;
    for (const uint32_t child : type.children) inner += (inner.empty() ? "" : ", ") + type_text(types_[child]);
    return inner.empty() ? type.name : fmt::format("{}<{}>", type.name, inner);
  }

  // Whether `type` holds values of the type `from`, or NULL if that is null.
  bool accepts(const AvroType& type, const columnar::Type* from) const {
    if (type.kind == AvroKind::kUnion)
      return std::ranges::any_of(type.children, [&](uint32_t branch) { return accepts(types_[branch], from); });
    if (from == nullptr) return type.kind == AvroKind::kNull;
    const TypeKind kind = from->kind;
    switch (type.logical) {
      case AvroLogical::kDecimal: return kind == TypeKind::kNumeric || is_integer(kind);
      case AvroLogical::kUuid: return kind == TypeKind::kUuid;
      case AvroLogical::kDate: return kind == TypeKind::kDate;
      case AvroLogical::kTime: return kind == TypeKind::kTime;
      case AvroLogical::kTimestamp:
      case AvroLogical::kLocalTimestamp: return kind == TypeKind::kTimestamp || kind == TypeKind::kTimestamptz;
      case AvroLogical::kDuration: return false;
      case AvroLogical::kNone: break;
    }
    const columnar::Type element = element_of(*from);
    switch (type.kind) {
      case AvroKind::kBoolean: return kind == TypeKind::kBoolean;
      case AvroKind::kInt:
      case AvroKind::kLong: return is_integer(kind);
      case AvroKind::kFloat:
      case AvroKind::kDouble: return is_float(kind);
      case AvroKind::kBytes:
      case AvroKind::kFixed: return kind == TypeKind::kBytea;
      case AvroKind::kString: return is_written_as_string(kind);
      case AvroKind::kEnum: return kind == TypeKind::kText;
      case AvroKind::kArray: return kind == TypeKind::kArray && accepts(types_[type.children.front()], &element);
      default: return false;
    }
  }

  Result<void> append(std::string& out, const AvroType& type, const Value& value) const {
    for (size_t i = 0; type.kind == AvroKind::kUnion && i < type.children.size(); ++i) {
      if (!accepts(types_[type.children[i]], value.is_null() ? nullptr : &value.type)) continue;
      codec::append_signed_varint(out, static_cast<int64_t>(i));
      return append(out, types_[type.children[i]], value);
    }
    if (type.kind == AvroKind::kNull) return {};
    if (value.is_null()) return unwritable("the schema does not allow NULL");
    if (type.logical == AvroLogical::kDecimal) return append_avro_decimal(out, type, value);
    switch (type.kind) {
      case AvroKind::kBoolean: out += static_cast<char>(std::get<bool>(value.datum)); return {};
      case AvroKind::kInt:
      case AvroKind::kLong: return append_avro_integer(out, type, value);
      case AvroKind::kFloat: return append_float(out, std::get<double>(value.datum));
      case AvroKind::kDouble: append_double(out, std::get<double>(value.datum)); return {};
      case AvroKind::kString: {
        WEIR_TRY(const std::string text, portable_text(value));
        append_avro_bytes(out, text);
        return {};
      }
      default: return append_from_bytes(out, type, value);
    }
  }

  // For the types whose datum is a string.
  Result<void> append_from_bytes(std::string& out, const AvroType& type, const Value& value) const {
    const auto& bytes = std::get<std::string>(value.datum);
    if (type.kind == AvroKind::kBytes && &type == &types_[root_]) {
      out += bytes;  // like the registry's serializers, which write a value of the schema "bytes" without its length
    } else if (type.kind == AvroKind::kBytes) {
      append_avro_bytes(out, bytes);
    } else if (type.kind == AvroKind::kFixed) {
      if (bytes.size() != type.size) return unwritable(fmt::format("the value has {} bytes, not {}", bytes.size(), type.size));
      out += bytes;
    } else if (type.kind == AvroKind::kEnum) {
      const auto symbol = std::ranges::find(type.symbols, bytes);
      if (symbol == type.symbols.end()) return unwritable(fmt::format("the value is not a symbol of enum {}", type.name));
      codec::append_signed_varint(out, symbol - type.symbols.begin());
    } else {
      const columnar::ColumnPtr elements = columnar::elements_of(bytes, value.type.element);
      if (elements->rows > 0) codec::append_signed_varint(out, elements->rows);
      for (uint32_t i = 0; i < elements->rows; ++i) WEIR_CHECK(append(out, types_[type.children.front()], elements->value(i)));
      codec::append_signed_varint(out, 0);
    }
    return {};
  }

  std::shared_ptr<const schema::Schema> schema_;
  std::span<const AvroType> types_;
  uint32_t root_;
  std::vector<Field> fields_;
};

}  // namespace

std::string derived_avro_schema(const EncodedColumns& columns, std::string_view package, std::string_view name) {
  std::string fields;
  for (const EncodedColumn& column : columns) {
    fields += fmt::format(R"({}{{"name":"{}","type":{},"default":null}})", fields.empty() ? "" : ",", schema_name_of(column.name),
                          derived_avro_type(column.type));
  }
  return fmt::format(R"({{"type":"record","name":"{}","namespace":"{}","fields":[{}]}})", name, package, fields);
}

Result<DataEncoderPtr> make_avro_encoder(std::shared_ptr<const schema::Schema> schema, const EncodedColumns& columns) {
  auto encoder = std::make_unique<AvroEncoder>(std::move(schema));
  WEIR_CHECK(encoder->bind(columns));
  return DataEncoderPtr(std::move(encoder));
}

Result<DataEncoderPtr> make_avro_field_encoder(std::shared_ptr<const schema::Schema> schema, uint32_t type, size_t field,
                                               const EncodedColumn& column) {
  const uint32_t field_type = schema->avro()->types[type].fields[field].type;
  auto encoder = std::make_unique<AvroEncoder>(std::move(schema));
  WEIR_CHECK(encoder->add_field(field_type, column));
  return DataEncoderPtr(std::move(encoder));
}

}  // namespace weir::streams
