// The quoting functions, format, parse_ident and pg_size_pretty.
#include <algorithm>
#include <array>
#include <cstdlib>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/columnar/array.h"
#include "weir/columnar/expression/array_call.h"
#include "weir/columnar/functions/characters.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/keywords.h"
#include "weir/columnar/power_of_ten.h"
#include "weir/columnar/time/session_zone.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

void append_doubled(std::string& out, std::string_view text, char quote) {
  out += quote;
  for (const char c : text) {
    if (c == quote) out += quote;
    out += c;
  }
  out += quote;
}

bool is_plain_name(std::string_view name) {
  if (name.empty() || (name[0] >= '0' && name[0] <= '9')) return false;
  return name.find_first_not_of("abcdefghijklmnopqrstuvwxyz_0123456789$") == std::string_view::npos;
}
void quote_name(std::string_view name, std::string& out) {
  if (is_plain_name(name) && keyword_category(name) == KeywordCategory::kUnreserved)
    out += name;
  else
    append_doubled(out, name, '"');
}
// A string that contains a backslash gets the E prefix.
void quote_text(std::string_view text, std::string& out) {
  if (!text.contains('\\')) return append_doubled(out, text, '\'');
  std::string escaped;
  for (const char c : text) escaped.append(c == '\\' ? 2 : 1, c);
  out += 'E';
  append_doubled(out, escaped, '\'');
}

// As in PostgreSQL, the next unit is used from 10,240 of the current one.
constexpr int64_t kUnitFrom = int64_t{10} * 1024;

void append_readable_bytes(__int128 bytes, std::string& out) {
  constexpr std::array<std::string_view, 6> kUnits = {"bytes", "kB", "MB", "GB", "TB", "PB"};
  size_t unit = 0;
  __int128 halves = bytes;  // from the second unit on, twice the value, for rounding
  if (bytes >= kUnitFrom || bytes <= -kUnitFrom) {
    halves = bytes / 512;
    for (unit = 1; unit + 1 < kUnits.size() && (halves < 0 ? -halves : halves) >= 2 * kUnitFrom - 1; ++unit) halves /= 1024;
    halves = (halves + (halves < 0 ? -1 : 1)) / 2;
  }
  out += fmt::format("{} {}", text_of(Numeric::of(halves)), kUnits[unit]);
}
void readable_bytes(int64_t bytes, std::string& out) { append_readable_bytes(bytes, out); }
void readable_numeric_bytes(Numeric bytes, std::string& out) {
  const __int128 whole = bytes.units() / static_cast<__int128>(detail::power_of_ten(static_cast<int>(bytes.scale)));
  if (whole >= kUnitFrom || whole <= -kUnitFrom) return append_readable_bytes(whole, out);
  out += text_of(bytes) + " bytes";
}

constexpr Function kQuoting[] = {
    {"quote_ident", {kText}, kText, each<quote_name>},
    {"pg_size_pretty", {kBigint}, kText, each<readable_bytes>},
    {"pg_size_pretty", {kNumeric}, kText, each<readable_numeric_bytes>},
};

// format and parse_ident.

Result<Type> format_type_of(std::string_view, std::vector<ExpressionPtr>& arguments) {
  for (ExpressionPtr& argument : arguments) {
    WEIR_TRY(argument, make_cast(std::move(argument), {kText}));
  }
  return Type{kText};
}

// %[position$][-][width]type
struct FormatSpecifier {
  size_t position = 0;  // the argument number; 0 means the next one
  bool is_left = false;
  size_t width = 0;
  char type = 0;
};

size_t take_number_of(std::string_view pattern, size_t& at) {
  constexpr size_t kMost = kValueBytesMax + 1;  // too large for any result
  size_t number = 0;
  for (; at < pattern.size() && pattern[at] >= '0' && pattern[at] <= '9'; ++at) {
    number = std::min(number * 10 + static_cast<size_t>(pattern[at] - '0'), kMost);
  }
  return number;
}

// `at` points after the %.
FormatSpecifier read_specifier(std::string_view pattern, size_t& at) {
  FormatSpecifier place;
  const size_t begin = at;
  const size_t number = take_number_of(pattern, at);
  if (at > begin && at < pattern.size() && pattern[at] == '$') {
    place.position = number;
    ++at;
  } else {
    at = begin;
  }
  for (; at < pattern.size() && pattern[at] == '-'; ++at) place.is_left = true;
  place.width = take_number_of(pattern, at);
  if (at < pattern.size()) place.type = pattern[at++];
  return place;
}

void pad_to(size_t width, bool is_left, std::string_view text, std::string& out) {
  const size_t missing = width - std::min(width, count_characters(text));
  if (!is_left) out.append(missing, ' ');
  out += text;
  if (is_left) out.append(missing, ' ');
}

void formatted(const ArrayRow& row) {
  if (row.is_null(0)) return row.out.add_null();
  const auto pattern = row.get<std::string_view>(0);
  std::string out;
  size_t next = 1;
  for (size_t at = 0; at < pattern.size();) {
    if (pattern[at] != '%') {
      out += pattern[at++];
      continue;
    }
    const FormatSpecifier place = read_specifier(pattern, ++at);
    if (place.type == 0) return row.fail(SqlState::kInvalidParameterValue, "unterminated format() type specifier");
    if (place.type == '%') {
      out += '%';
      continue;
    }
    if (place.type != 's' && place.type != 'I' && place.type != 'L')
      return row.fail(SqlState::kInvalidParameterValue, fmt::format("unrecognized format() type specifier \"{}\"", place.type));
    const size_t argument = place.position > 0 ? place.position : next;
    if (argument >= row.arguments.size()) return row.fail(SqlState::kInvalidParameterValue, "too few arguments for format()");
    next = argument + 1;
    if (!row.check_result_size(out.size() + std::min(place.width, kValueBytesMax + 1))) return;
    std::string text;
    if (row.is_null(argument)) {
      if (place.type == 'I')
        return row.fail(SqlState::kNullValueNotAllowed, "null values cannot be formatted as an SQL identifier");
      if (place.type == 'L') text = "NULL";
    } else if (place.type == 's') {
      text = row.get<std::string_view>(argument);
    } else {
      place.type == 'I' ? quote_name(row.get<std::string_view>(argument), text)
                        : quote_text(row.get<std::string_view>(argument), text);
    }
    pad_to(place.width, place.is_left, text, out);
  }
  row.out.add_text(out);
}

void quoted(const ArrayRow& row) {
  std::string text;
  quote_text(row.get<std::string_view>(0), text);
  row.out.add_text(text);
}
void quoted_or_null(const ArrayRow& row) { row.is_null(0) ? row.out.add_text("NULL") : quoted(row); }

Result<Type> name_parts_type(std::string_view, std::vector<ExpressionPtr>& arguments) {
  WEIR_CHECK(convert(arguments, 0, {kText}));
  if (arguments.size() > 1) WEIR_CHECK(convert(arguments, 1, {kBoolean}));
  return array_of(kText);
}

bool is_name_character(char c, bool is_first) {
  const bool is_letter = (ascii_lower(c) >= 'a' && ascii_lower(c) <= 'z') || c == '_' || static_cast<uint8_t>(c) >= 0x80;
  return is_letter || (!is_first && ((c >= '0' && c <= '9') || c == '$'));
}

// Consumes one identifier. Returns an empty string if it is invalid.
std::string take_name_part(std::string_view& rest, bool checks_characters) {
  std::string part;
  if (!rest.starts_with('"')) {
    for (; !rest.empty() && (checks_characters ? is_name_character(rest[0], part.empty()) : rest[0] != '.');
         rest.remove_prefix(1))
      part += ascii_lower(rest[0]);
    return part;
  }
  for (rest.remove_prefix(1); !rest.empty(); rest.remove_prefix(1)) {
    if (rest[0] == '"') {
      rest.remove_prefix(1);
      if (!rest.starts_with('"')) return part;
    }
    part += rest[0];
  }
  return {};
}

void parts_of_name(const ArrayRow& row) {
  const auto name = row.get<std::string_view>(0);
  const bool is_revised = handles_edge_cases();
  const bool allows_suffix = is_revised && row.arguments.size() > 1 && !row.get<bool>(1);
  ColumnBuilder parts({kText});
  for (std::string_view rest = name;; rest.remove_prefix(1)) {
    if (is_revised) rest = trim(rest);
    const std::string part = take_name_part(rest, is_revised);
    if (is_revised) rest = trim(rest);
    const bool is_last = !rest.starts_with('.');
    if (part.empty() || (is_last && !rest.empty() && !allows_suffix))
      return row.fail(SqlState::kInvalidParameterValue, fmt::format("string is not a valid identifier: \"{}\"", name));
    parts.add_text(part);
    if (is_last) break;
  }
  row.out.add_text(array_from(*parts.finish()));
}

constexpr size_t kManyArguments = 100;
constexpr ArrayFunction kQuotingArrays[] = {
    {"format", 1, kManyArguments, format_type_of, formatted, false},
    {"quote_literal", 1, 1, format_type_of, quoted},
    {"quote_nullable", 1, 1, format_type_of, quoted_or_null, false},
    {"parse_ident", 1, 2, name_parts_type, parts_of_name},
};

}  // namespace

std::span<const Function> quoting_functions() { return kQuoting; }
std::span<const ArrayFunction> quoting_array_functions() { return kQuotingArrays; }

}  // namespace weir::columnar
