#include "weir/connect/cdc/mysql/mysql_types.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/binary_text.h"
#include "weir/columnar/numeric.h"
#include "weir/mysql/statement.h"

namespace weir::connect::cdc {
namespace {

using mysql::ColumnType;

// clang-format off
constexpr std::pair<std::string_view, ColumnType> kMysqlTypeNames[] = {
    {"tinyint", ColumnType::kTiny}, {"smallint", ColumnType::kShort}, {"mediumint", ColumnType::kInt24}, {"int", ColumnType::kLong},
    {"bigint", ColumnType::kLongLong}, {"float", ColumnType::kFloat}, {"double", ColumnType::kDouble},
    {"decimal", ColumnType::kDecimal}, {"bit", ColumnType::kBit}, {"year", ColumnType::kYear}, {"date", ColumnType::kDate},
    {"time", ColumnType::kTime}, {"datetime", ColumnType::kDatetime}, {"timestamp", ColumnType::kTimestamp},
    {"enum", ColumnType::kEnum}, {"set", ColumnType::kSet}, {"json", ColumnType::kJson}};
// clang-format on

ValueType value_type_of_column(const mysql::Column& column, const Charset* charset, MysqlType::Alias alias) {
  using enum columnar::TypeKind;
  using Encoding = ValueType::Encoding;
  constexpr Encoding kNumber = Encoding::kNumber;
  constexpr ValueType kUnsigned64{{.kind = kNumeric, .precision = 20}, kNumber};
  if (alias != MysqlType::Alias::kNone) return {{.kind = alias == MysqlType::Alias::kUuid ? kUuid : kText}};
  switch (column.type) {
    case ColumnType::kTiny:
    case ColumnType::kYear: return {{.kind = kSmallint}, kNumber};
    case ColumnType::kShort: return {{.kind = column.is_unsigned ? kInteger : kSmallint}, kNumber};
    case ColumnType::kInt24: return {{.kind = kInteger}, kNumber};
    case ColumnType::kLong: return {{.kind = column.is_unsigned ? kBigint : kInteger}, kNumber};
    case ColumnType::kLongLong: return column.is_unsigned ? kUnsigned64 : ValueType{{.kind = kBigint}, kNumber};
    case ColumnType::kBit:
      if (column.size == 1) return {{.kind = kBoolean}, Encoding::kBoolean};
      return column.size == 64 ? kUnsigned64 : ValueType{{.kind = kBigint}, kNumber};
    case ColumnType::kFloat: return {{.kind = kFloat4}, kNumber};
    case ColumnType::kDouble: return {{.kind = kFloat8}, kNumber};
    case ColumnType::kDecimal:
      if (column.size > columnar::kNumericDigitsMax) return {{.kind = kNumeric}, kNumber};
      return {{kNumeric, static_cast<int16_t>(column.size), static_cast<int16_t>(column.scale)}, kNumber};
    case ColumnType::kDate: return {{.kind = kDate}};
    case ColumnType::kTime: return {{.kind = kInterval}};  // it ranges over 838 hours in both directions
    case ColumnType::kDatetime: return {{.kind = kTimestamp}, Encoding::kTimestamp};
    case ColumnType::kTimestamp: return {{.kind = kTimestamptz}, Encoding::kTimestamp};
    case ColumnType::kJson: return {{.kind = kJsonb}, Encoding::kJson};
    default:
      return charset == nullptr || charset->kind == Charset::Kind::kBinary ? ValueType{{.kind = kBytea}, Encoding::kBytes}
                                                                           : ValueType{};
  }
}

void append_alias_text(std::string& out, MysqlType::Alias alias, std::string_view bytes) {
  if (alias == MysqlType::Alias::kUuid) {
    columnar::append_hex_bytes(bytes, out);
    for (const size_t at : {20u, 16u, 12u, 8u}) out.insert(std::min(at, out.size()), "-");
    return;
  }
  const auto dotted = [&] {
    return fmt::format("{}", fmt::join(std::span(reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size()).last(4), "."));
  };
  if (bytes.size() != 16) return void(out = bytes.size() == 4 ? dotted() : "");
  std::array<uint16_t, 8> groups{};
  std::span<uint16_t> zeros;  // the first of the longest runs; MariaDB shortens even a single group
  for (size_t i = 0, run = 0; i < groups.size(); ++i) {
    groups[i] = load_be<uint16_t>(as_bytes(bytes).data() + 2 * i);
    run = groups[i] == 0 ? run + 1 : 0;
    if (run > zeros.size()) zeros = std::span(groups).subspan(i + 1 - run, run);
  }
  if (zeros.empty())
    out = fmt::format("{:x}", fmt::join(groups, ":"));
  else if (zeros.data() == groups.data() && (zeros.size() == 6 || (zeros.size() == 5 && groups[5] == 0xffff)))
    out = (zeros.size() == 6 ? "::" : "::ffff:") + dotted();
  else
    out = fmt::format("{:x}::{:x}", fmt::join(groups.data(), zeros.data(), ":"),
                      fmt::join(zeros.data() + zeros.size(), groups.data() + groups.size(), ":"));
}

}  // namespace

const Charset& Charsets::named(const std::string& name) const {
  static const Charset kUnknown;
  const auto found = by_name.find(name);
  return found == by_name.end() ? kUnknown : found->second;
}

const Charset& Charsets::of_collation(uint64_t id) const {
  const auto found = name_by_collation.find(id);
  return named(found == name_by_collation.end() ? "" : found->second);
}

MysqlType MysqlType::parse(std::string_view text, const std::string& collation, const Charsets& charsets) {
  std::vector<mysql::Token> tokens = mysql::tokens_of(text);
  tokens.resize(std::max<size_t>(tokens.size(), 5));  // NAME ( SIZE , SCALE
  const mysql::Token& name = tokens[0];
  const auto* const known = std::ranges::find(kMysqlTypeNames, name.text, &std::pair<std::string_view, ColumnType>::first);
  // All other types are strings of characters or bytes.
  const mysql::Column column{.type = known == std::end(kMysqlTypeNames) ? ColumnType::kBlob : known->second,
                             .size = parse_integer<uint32_t>(tokens[2].text).value_or(0),
                             .scale = parse_integer<uint32_t>(tokens[4].text).value_or(0),
                             .is_unsigned = text.contains("unsigned")};
  MysqlType type{.type = column.type};
  // MariaDB marks compressed columns and times in the format before 10.1.2 with a comment.
  if (text.ends_with("*/")) type.type = ColumnType::kUnsupported;
  type.alias = name.is({"uuid"})    ? Alias::kUuid
               : name.is({"inet4"}) ? Alias::kInet4
               : name.is({"inet6"}) ? Alias::kInet6
                                    : Alias::kNone;
  if (!collation.empty() && type.alias == Alias::kNone) {
    type.charset_name = collation.substr(0, collation.find('_'));
    type.charset = &charsets.named(type.charset_name);
  }
  type.value = value_type_of_column(column, type.charset, type.alias);
  return type;
}

MysqlType MysqlType::of(const mysql::Column& logged, const MysqlType& current, const Charsets& charsets) {
  MysqlType type{.type = logged.type, .keeps_zero_date = current.keeps_zero_date};
  if (logged.collation != mysql::kBinaryCollation)
    type.charset = &charsets.of_collation(logged.collation);
  else if (logged.type == ColumnType::kChar && logged.size == (current.alias == Alias::kInet4 ? 4 : 16))
    type.alias = current.alias;
  type.value = value_type_of_column(logged, type.charset, type.alias);
  if (current.is_text) type.read_as_text();
  return type;
}

bool MysqlType::is_supported() const {
  return type != ColumnType::kUnsupported && (charset == nullptr || charset->kind != Charset::Kind::kUnsupported);
}

void MysqlType::read_as_text() {
  is_text = keeps_zero_date = true;
  value = {.encoding = value.encoding == ValueType::Encoding::kBytes ? value.encoding : ValueType::Encoding::kString};
}

Datum MysqlType::convert(std::string_view text, std::string& scratch) const {
  const bool is_date = type == ColumnType::kDate || type == ColumnType::kDatetime || type == ColumnType::kTimestamp;
  if (is_date && !keeps_zero_date && text.find_first_not_of("0-:. ") == std::string_view::npos) return {};
  if (value.encoding == ValueType::Encoding::kBoolean) return {Datum::Kind::kText, text == "0" ? "f" : "t"};
  scratch.clear();
  if (type == ColumnType::kTimestamp) {
    scratch.append(text).append("+00");
  } else if (alias != Alias::kNone) {
    append_alias_text(scratch, alias, text);
  } else if (charset != nullptr && charset->kind == Charset::Kind::kSingleByte &&
             !(charset->extends_ascii && std::ranges::all_of(text, [](char c) { return static_cast<uint8_t>(c) < 0x80; }))) {
    for (const char c : text) scratch += charset->characters[static_cast<uint8_t>(c)];
  } else {
    return {Datum::Kind::kText, text};
  }
  return {Datum::Kind::kText, scratch};
}

}  // namespace weir::connect::cdc
