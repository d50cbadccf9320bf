#include "weir/pgwire/types.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/reader.h"
#include "weir/base/sql_state.h"
#include "weir/columnar/array.h"
#include "weir/columnar/binary_text.h"
#include "weir/columnar/time/calendar.h"
#include "weir/columnar/time/infinity.h"

namespace weir::pgwire {
namespace {

using columnar::TypeKind;

constexpr int64_t kEpochDays = 10957;  // from 1970-01-01 to PostgreSQL's epoch, 2000-01-01
constexpr int64_t kEpochUs = kEpochDays * 86'400 * 1'000'000;

template <typename T>
T shifted_epoch(T time, int64_t by) {
  return columnar::is_infinite_time(time) ? time : static_cast<T>(time + by);
}

struct TypeRow {
  TypeKind kind;
  Oid oid;
  int16_t size;
  const char* name;  // for casts
  Oid array;         // the OID of its array type
};
constexpr TypeRow kTypes[] = {
    {TypeKind::kBoolean, 16, 1, "boolean", 1000},       {TypeKind::kSmallint, 21, 2, "smallint", 1005},
    {TypeKind::kInteger, 23, 4, "integer", 1007},       {TypeKind::kBigint, 20, 8, "bigint", 1016},
    {TypeKind::kNumeric, 1700, -1, "numeric", 1231},    {TypeKind::kFloat8, 701, 8, "float8", 1022},
    {TypeKind::kText, kTextOid, -1, "text", 1009},      {TypeKind::kDate, 1082, 4, "date", 1182},
    {TypeKind::kTimestamp, 1114, 8, "timestamp", 1115}, {TypeKind::kTimestamptz, 1184, 8, "timestamptz", 1185},
    {TypeKind::kInterval, 1186, 16, "interval", 1187},  {TypeKind::kJsonb, 3802, -1, "jsonb", 3807},
    {TypeKind::kFloat4, 700, 4, "real", 1021},          {TypeKind::kTime, 1083, 8, "time", 1183},
    {TypeKind::kUuid, 2950, 16, "uuid", 2951},          {TypeKind::kBytea, 17, -1, "bytea", 1001},
};
constexpr Oid kJson = 114, kBpchar = 1042, kVarchar = 1043, kName = 19, kUnknown = 705, kOid = 26, kNames = 1003;

const TypeRow& row_of(TypeKind kind) {
  const auto found = std::ranges::find(kTypes, kind, &TypeRow::kind);
  return found == std::end(kTypes) ? *std::ranges::find(kTypes, TypeKind::kText, &TypeRow::kind) : *found;
}

// Treats varchar[] as text[].
const TypeRow* row_of_array(Oid type) {
  constexpr Oid kVarcharArray = 1015;
  const auto found = std::ranges::find(kTypes, type == kVarcharArray ? Oid{1009} : type, &TypeRow::array);
  return found == std::end(kTypes) ? nullptr : found;
}

bool is_text(Oid type) {
  return type == kTextOid || type == kBpchar || type == kVarchar || type == kName || type == kUnknown || type == kUnknownOid;
}

// A binary numeric consists of base-10,000 digits (groups), of which the first `weight` + 1 precede the decimal point.
constexpr int kGroupDigits = 4;
constexpr int kGroupBase = 10'000;

void add_numeric(Writer& out, const columnar::Numeric& value) {
  const __int128 signed_units = value.units();
  const bool is_negative = signed_units < 0;
  auto units = static_cast<unsigned __int128>(is_negative ? -signed_units : signed_units);
  const int scale = static_cast<int>(value.scale);
  // The fraction is padded to whole groups.
  const int missing = (kGroupDigits - scale % kGroupDigits) % kGroupDigits;
  std::vector<int16_t> groups;  // least significant first
  // The lowest group takes fewer digits and is padded on the right.
  int lowest = 1;
  for (int i = 0; i < missing; ++i) lowest *= 10;
  if (missing > 0) {
    const auto part = static_cast<int>(units % static_cast<unsigned>(kGroupBase / lowest));
    groups.push_back(static_cast<int16_t>(part * lowest));
    units /= static_cast<unsigned>(kGroupBase / lowest);
  }
  for (; units > 0; units /= kGroupBase) groups.push_back(static_cast<int16_t>(units % kGroupBase));
  const int behind = (scale + kGroupDigits - 1) / kGroupDigits;  // groups after the decimal point
  while (static_cast<int>(groups.size()) < behind) groups.push_back(0);
  int weight = static_cast<int>(groups.size()) - behind - 1;
  std::ranges::reverse(groups);
  size_t first = 0;
  while (first < groups.size() && groups[first] == 0) ++first, --weight;
  size_t end = groups.size();
  while (end > first && groups[end - 1] == 0) --end;
  const auto count = static_cast<int16_t>(end - first);
  out.i32(8 + count * 2);
  out.i16(count);
  out.i16(static_cast<int16_t>(count == 0 ? 0 : weight));
  out.i16(is_negative ? 0x4000 : 0);
  out.i16(static_cast<int16_t>(scale));
  for (size_t i = first; i < end; ++i) out.i16(groups[i]);
}

Result<std::string> numeric_text(Reader& reader) {
  const int16_t count = reader.i16();
  const int16_t weight = reader.i16();
  const int16_t sign = reader.i16();
  const int16_t scale = reader.i16();
  constexpr int kGroupsMax = 40;
  if (reader.failed() || count < 0 || count > kGroupsMax || weight > kGroupsMax || weight < -kGroupsMax || scale < 0 ||
      scale > 1000 || (sign != 0 && sign != 0x4000)) {
    return fail(SqlState::kInvalidBinaryRepresentation, "invalid binary numeric value");
  }
  std::vector<int16_t> groups(static_cast<size_t>(count));
  for (int16_t& group : groups) group = reader.i16();
  const auto group_at = [&](int place) { return place >= 0 && place < count ? groups[static_cast<size_t>(place)] : int16_t{0}; };
  std::string text = sign == 0 ? "" : "-";
  if (weight < 0) text += '0';
  for (int i = 0; i <= weight; ++i) text += i == 0 ? fmt::format("{}", group_at(i)) : fmt::format("{:04}", group_at(i));
  if (scale == 0) return text;
  std::string fraction;
  for (int i = weight + 1; static_cast<int>(fraction.size()) < scale; ++i)
    fraction += fmt::format("{:04}", i < 0 ? 0 : group_at(i));
  // Groups between the point and the first one are zeros.
  return text + '.' + fraction.substr(0, static_cast<size_t>(scale));
}

template <typename T>
void add_fixed(Writer& out, T value) {
  out.i32(sizeof(T));
  out.integer(value);
}

void add_sized(Writer& out, std::string_view bytes) {
  out.i32(static_cast<int32_t>(bytes.size()));
  out.bytes(as_bytes(bytes));
}

// Writes the number of dimensions, a has-nulls flag, the element type, the length and the lower bound, then the elements.
void add_array(Writer& out, const columnar::Value& value) {
  const columnar::ColumnPtr elements = columnar::elements_of(std::get<std::string>(value.datum), value.type.element);
  const size_t begin = out.size();
  out.i32(0);
  out.i32(elements->rows > 0 ? 1 : 0);
  bool has_nulls = false;
  for (uint32_t i = 0; i < elements->rows; ++i) has_nulls = has_nulls || elements->is_null(i);
  out.i32(has_nulls ? 1 : 0);
  out.i32(value.type.oid_alias == columnar::OidAlias::kNameArray ? kName : row_of(value.type.element).oid);
  if (elements->rows > 0) {
    out.i32(static_cast<int32_t>(elements->rows));
    out.i32(1);
  }
  for (uint32_t i = 0; i < elements->rows; ++i) add_value(out, elements->value(i), Format::kBinary);
  out.patch(begin, static_cast<int32_t>(out.size() - begin - sizeof(int32_t)));
}

void add_binary(Writer& out, const columnar::Value& value) {
  const auto whole = [&] { return std::get<int64_t>(value.datum); };
  if (value.type.oid_alias == columnar::OidAlias::kPlainOid) return add_fixed(out, static_cast<uint32_t>(whole()));
  switch (value.type.kind) {
    case TypeKind::kBoolean: return add_fixed(out, static_cast<int8_t>(std::get<bool>(value.datum)));
    case TypeKind::kSmallint: return add_fixed(out, static_cast<int16_t>(whole()));
    case TypeKind::kInteger: return add_fixed(out, static_cast<int32_t>(whole()));
    case TypeKind::kTime:
    case TypeKind::kBigint: return add_fixed(out, whole());
    case TypeKind::kFloat4: return add_fixed(out, std::bit_cast<uint32_t>(static_cast<float>(std::get<double>(value.datum))));
    case TypeKind::kFloat8: return add_fixed(out, std::bit_cast<uint64_t>(std::get<double>(value.datum)));
    case TypeKind::kNumeric: return add_numeric(out, std::get<columnar::Numeric>(value.datum));
    case TypeKind::kDate: return add_fixed(out, shifted_epoch(static_cast<int32_t>(whole()), -kEpochDays));
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return add_fixed(out, shifted_epoch(whole(), -kEpochUs));
    case TypeKind::kInterval: {
      const auto& interval = std::get<columnar::Interval>(value.datum);
      out.i32(16);
      out.i64(interval.microseconds);
      out.i32(interval.days);
      out.i32(interval.months);
      return;
    }
    case TypeKind::kUuid:
    case TypeKind::kBytea: return add_sized(out, std::get<std::string>(value.datum));
    case TypeKind::kArray: return add_array(out, value);
    default: {
      const std::string text = columnar::text_of(value);
      const bool is_json = value.type.kind == TypeKind::kJsonb;
      out.i32(static_cast<int32_t>(text.size()) + (is_json ? 1 : 0));
      if (is_json) out.i8(1);  // the jsonb format version
      out.bytes(as_bytes(text));
    }
  }
}

// Returns an array literal such as {"a",NULL}.
Result<std::string> array_text(Reader& reader) {
  const int32_t dimensions = reader.i32();
  reader.i32();
  const Oid element = reader.i32();
  if (reader.failed() || dimensions < 0 || dimensions > 1)
    return fail(SqlState::kFeatureNotSupported, "only one-dimensional arrays are supported");
  const int32_t count = dimensions == 0 ? 0 : reader.i32();
  if (dimensions == 1) reader.i32();
  std::string text = "{";
  for (int32_t i = 0; i < count; ++i) {
    const int32_t length = reader.i32();
    if (reader.failed() || length > static_cast<int64_t>(reader.remaining()))
      return fail(SqlState::kInvalidBinaryRepresentation, "incomplete binary array");
    if (i > 0) text += ',';
    if (length < 0) {
      text += "NULL";
      continue;
    }
    WEIR_TRY(const std::string one, text_of_binary(element, reader.bytes(static_cast<size_t>(length))));
    text += '"';
    for (const char c : one) {
      if (c == '"' || c == '\\') text += '\\';
      text += c;
    }
    text += '"';
  }
  return text + "}";
}

}  // namespace

Result<std::string> text_of_binary(Oid type, ByteView bytes) {
  Reader reader(bytes);
  std::string text;
  const auto value_of = [&](TypeKind kind, int64_t value) {
    return columnar::text_of(columnar::Value{.type = {.kind = kind}, .datum = value});
  };
  switch (type) {
    case 16: text = reader.i8() != 0 ? "true" : "false"; break;
    case 21: text = fmt::format("{}", reader.i16()); break;
    case 23: text = fmt::format("{}", reader.i32()); break;
    case 20: text = fmt::format("{}", reader.i64()); break;
    case 700: text = fmt::format("{}", std::bit_cast<float>(reader.u32())); break;
    case 701: text = fmt::format("{}", reader.f64()); break;
    case 1082: {
      const int32_t days = reader.i32();
      if (days != INT32_MAX && days >= INT32_MAX - kEpochDays) return fail(SqlState::kDatetimeFieldOverflow, "date out of range");
      text = value_of(TypeKind::kDate, shifted_epoch(days, kEpochDays));
      break;
    }
    case 1083: {
      const int64_t us = reader.i64();
      if (us < 0 || us > columnar::detail::kDayUs) return fail(SqlState::kDatetimeFieldOverflow, "time out of range");
      text = value_of(TypeKind::kTime, us);
      break;
    }
    case 1186: {
      columnar::Interval interval;
      interval.microseconds = reader.i64();
      interval.days = reader.i32();
      interval.months = reader.i32();
      text = columnar::text_of(columnar::Value{.type = {.kind = TypeKind::kInterval}, .datum = interval});
      break;
    }
    case 2950: {
      const ByteView uuid = reader.bytes(columnar::kUuidBytes);
      if (!reader.failed()) text = columnar::uuid_text(as_text(uuid));
      break;
    }
    case 17: return columnar::bytea_text(as_text(bytes));
    case 1114:
    case 1184: {
      const int64_t us = reader.i64();
      if (us != INT64_MAX && us >= INT64_MAX - kEpochUs) return fail(SqlState::kDatetimeFieldOverflow, "timestamp out of range");
      text = value_of(type == 1114 ? TypeKind::kTimestamp : TypeKind::kTimestamptz, shifted_epoch(us, kEpochUs));
      break;
    }
    case 1700: {
      WEIR_TRY(text, numeric_text(reader));
      break;
    }
    case 3802:
      reader.skip(1);
      text = as_text(reader.rest());
      return text;
    case kJson: return std::string(as_text(bytes));
    default:
      if (row_of_array(type) != nullptr) {
        WEIR_TRY(text, array_text(reader));
        break;
      }
      if (is_text(type)) return std::string(as_text(bytes));
      return fail(SqlState::kFeatureNotSupported, fmt::format("the binary format of type {} is not supported", type));
  }
  if (reader.failed() || reader.remaining() > 0) {
    return fail(SqlState::kInvalidBinaryRepresentation, fmt::format("wrong length for a binary value of type {}", type));
  }
  return text;
}

Oid oid_of(const columnar::Type& type) {
  if (type.oid_alias == columnar::OidAlias::kPlainOid) return kOid;
  if (type.oid_alias == columnar::OidAlias::kNameArray) return kNames;
  return type.kind == TypeKind::kArray ? row_of(type.element).array : row_of(type.kind).oid;
}
columnar::Type type_of(Oid oid) {
  const auto known = std::ranges::find(kTypes, oid, &TypeRow::oid);
  if (known != std::end(kTypes)) return {.kind = known->kind};
  if (const TypeRow* const array = row_of_array(oid)) return columnar::array_of(array->kind);
  return {.kind = oid == kVarchar || oid == kBpchar || oid == kName ? TypeKind::kText : TypeKind::kUnknown};
}
int16_t size_of(const columnar::Type& type) {
  return row_of(type.oid_alias == columnar::OidAlias::kPlainOid ? TypeKind::kInteger : type.kind).size;
}

void add_value(Writer& out, const columnar::Value& value, Format format) {
  if (value.is_null()) return out.i32(-1);
  if (format == Format::kBinary) return add_binary(out, value);
  add_sized(out, columnar::text_of(value));
}

void add_cell(Writer& out, const columnar::Column& column, const columnar::Type& type, uint32_t row, Format format) {
  if (column.is_null(row)) return out.i32(-1);
  const TypeKind kind = column.type.kind;
  if (kind == TypeKind::kText) {
    add_sized(out, column.text(row));
  } else if (format == Format::kText && (kind == TypeKind::kBigint || kind == TypeKind::kInteger)) {
    const fmt::format_int digits(kind == TypeKind::kBigint ? column.get<int64_t>(row) : column.get<int32_t>(row));
    add_sized(out, {digits.data(), digits.size()});
  } else {
    columnar::Value value = column.value(row);
    if (format == Format::kBinary) value.type.oid_alias = type.oid_alias;
    add_value(out, value, format);
  }
}

std::string quoted(std::string_view text) {
  std::string out = "'";
  for (const char c : text) {
    if (c == '\'') out += c;
    out += c;
  }
  return out + "'";
}

bool is_untyped_parameter(Oid type) {
  const TypeKind kind = type_of(type).kind;
  return kind == TypeKind::kUuid || kind == TypeKind::kTime || kind == TypeKind::kFloat4;
}

std::string cast_suffix(Oid type) {
  if (const TypeRow* const array = row_of_array(type)) return fmt::format("::{}[]", array->name);
  const auto known = std::ranges::find(kTypes, type, &TypeRow::oid);
  return known == std::end(kTypes) || is_text(type) ? "" : fmt::format("::{}", known->name);
}

std::string parameter_cast(Oid type) { return type == kUnknownOid || is_untyped_parameter(type) ? "" : cast_suffix(type); }

Result<ParameterText> parameter_text(Oid type, Format format, std::optional<ByteView> bytes) {
  if (!bytes) return std::nullopt;
  std::string text(as_text(*bytes));
  if (format == Format::kBinary) {
    WEIR_TRY(text, text_of_binary(type, *bytes));
  }
  if (text.contains('\0')) return fail(SqlState::kCharacterNotInRepertoire, "invalid byte sequence for encoding \"UTF8\": 0x00");
  return text;
}

// The leading space separates the literal from a word directly before the parameter.
std::string literal_of(const ParameterText& text) { return text ? " " + pgwire::quoted(*text) : "NULL"; }

Result<std::string> literal_of(Oid type, Format format, std::optional<ByteView> bytes) {
  WEIR_TRY(const ParameterText text, parameter_text(type, format, bytes));
  return literal_of(text) + cast_suffix(type);
}

}  // namespace weir::pgwire
