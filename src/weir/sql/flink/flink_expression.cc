#include "weir/sql/flink/flink_expression.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <span>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/time/time_text.h"
#include "weir/sql/optimizer/steps.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql::flink {
namespace {

using columnar::Expression;
using columnar::TypeKind;

constexpr int kDecimalDigitsMax = 38;

struct Spelling {
  std::string_view name;
  size_t arguments;
  std::string_view format;
};

// The functions and operators that mean the same for all types of arguments that Weir accepts, except for jsonb and arrays.
constexpr Spelling kSpellings[] = {
    {"=", 2, "({0} = {1})"},
    {"<>", 2, "({0} <> {1})"},
    {"<", 2, "({0} < {1})"},
    {"<=", 2, "({0} <= {1})"},
    {">", 2, "({0} > {1})"},
    {">=", 2, "({0} >= {1})"},
    {"*", 2, "({0} * {1})"},
    {"/", 2, "({0} / {1})"},
    {"%", 2, "MOD({0}, {1})"},
    {"-", 1, "(- {0})"},
    {"||", 2, "({0} || {1})"},
    {"~~", 2, "({0} LIKE {1} ESCAPE '\\')"},
    {"!~~", 2, "({0} NOT LIKE {1} ESCAPE '\\')"},
    {"~~*", 2, "(LOWER({0}) LIKE LOWER({1}) ESCAPE '\\')"},
    {"!~~*", 2, "(LOWER({0}) NOT LIKE LOWER({1}) ESCAPE '\\')"},
    {"~", 2, "REGEXP({0}, {1})"},
    {"!~", 2, "(NOT REGEXP({0}, {1}))"},
    {"not", 1, "(NOT {0})"},
    {"is null", 1, "({0} IS NULL)"},
    {"is not null", 1, "({0} IS NOT NULL)"},
    {"is true", 1, "({0} IS TRUE)"},
    {"is not true", 1, "({0} IS NOT TRUE)"},
    {"is false", 1, "({0} IS FALSE)"},
    {"is not false", 1, "({0} IS NOT FALSE)"},
    {"is distinct from", 2, "({0} IS DISTINCT FROM {1})"},
    {"is not distinct from", 2, "({0} IS NOT DISTINCT FROM {1})"},
    {"abs", 1, "ABS({0})"},
    {"ceil", 1, "CEIL({0})"},
    {"ceiling", 1, "CEIL({0})"},
    {"floor", 1, "FLOOR({0})"},
    {"round", 2, "ROUND({0}, {1})"},
    {"sign", 1, "SIGN({0})"},
    {"mod", 2, "MOD({0}, {1})"},
    {"sqrt", 1, "SQRT({0})"},
    {"power", 2, "POWER({0}, {1})"},
    {"^", 2, "POWER({0}, {1})"},
    {"exp", 1, "EXP({0})"},
    {"ln", 1, "LN({0})"},
    {"log", 1, "LOG10({0})"},
    {"lower", 1, "LOWER({0})"},
    {"upper", 1, "UPPER({0})"},
    {"length", 1, "CHAR_LENGTH({0})"},
    {"char_length", 1, "CHAR_LENGTH({0})"},
    {"btrim", 1, "TRIM({0})"},
    {"replace", 3, "REPLACE({0}, {1}, {2})"},
    {"reverse", 1, "REVERSE({0})"},
    {"strpos", 2, "POSITION({1} IN {0})"},
    {"md5", 1, "MD5({0})"},
};

// The patterns of to_char() and their equivalents in DATE_FORMAT(). A pattern precedes its prefixes.
constexpr std::pair<std::string_view, std::string_view> kTimePatterns[] = {
    {"YYYY", "yyyy"}, {"MM", "MM"}, {"DD", "dd"}, {"HH24", "HH"}, {"MI", "mm"}, {"SS", "ss"},
    {"MS", "SSS"},    {"-", "-"},   {":", ":"},   {" ", " "},     {"/", "/"},   {".", "."},
};

constexpr std::string_view kTimeUnits[] = {"year", "quarter", "month", "day", "hour", "minute"};

bool is_timestamp(TypeKind kind) { return kind == TypeKind::kTimestamp || kind == TypeKind::kTimestamptz; }

Result<std::string> literal_of(const columnar::Value& value) {
  if (const auto* const interval = std::get_if<columnar::Interval>(&value.datum)) {
    if (interval->months != 0) return unsupported("an interval of months");
    return interval_literal(interval->days * int64_t{86'400'000'000} + interval->microseconds);
  }
  WEIR_TRY(const std::string type, type_name(value.type));
  if (value.is_null()) return fmt::format("CAST(NULL AS {})", type);
  const std::string text = text_of(value);
  switch (value.type.kind) {
    case TypeKind::kBoolean: return std::string(std::get<bool>(value.datum) ? "TRUE" : "FALSE");
    case TypeKind::kSmallint:
    case TypeKind::kInteger:
    case TypeKind::kNumeric: return text.starts_with('-') ? "(" + text + ")" : text;
    case TypeKind::kBigint: return fmt::format("CAST({} AS BIGINT)", text);
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return "TIMESTAMP " + string_literal(columnar::timestamp_text(std::get<int64_t>(value.datum)));
    case TypeKind::kBytea: return fmt::format("CAST(x'{}' AS BYTES)", text.substr(2));
    case TypeKind::kArray: return unsupported("an array constant");
    // Flink pads the shorter of two character literals in some expressions, but not a STRING.
    default: return fmt::format("CAST({} AS {})", string_literal(text), type);
  }
}

Result<std::string> cast_of(const std::string& value, const columnar::Type& from, const columnar::Type& to) {
  if (is_timestamp(from.kind) && is_timestamp(to.kind)) return value;
  if (to.kind == TypeKind::kNumeric && to.precision == 0) {
    if (from.kind == TypeKind::kNumeric) return value;
    if (is_integer(from.kind)) return fmt::format("CAST({} AS DECIMAL(19, 0))", value);
  }
  const bool prints_alike =
      is_integer(from.kind) || from.kind == TypeKind::kDate || from.kind == TypeKind::kNumeric || from.kind == TypeKind::kUuid;
  const bool parses_otherwise = to.kind == TypeKind::kUuid || to.kind == TypeKind::kBytea || to.kind == TypeKind::kTime;
  if ((to.kind == TypeKind::kText && !prints_alike) || to.kind == TypeKind::kJsonb || from.kind == TypeKind::kJsonb ||
      to.kind == TypeKind::kInterval || parses_otherwise || (from.kind == TypeKind::kText && is_timestamp(to.kind)))
    return unsupported(fmt::format("a cast from {} to {}", name_of(from), name_of(to)));
  WEIR_TRY(const std::string type, type_name(to));
  // Flink truncates where PostgreSQL rounds.
  const bool rounds = is_integer(to.kind) && (from.kind == TypeKind::kNumeric || is_float(from.kind));
  return fmt::format("CAST({} AS {})", rounds ? fmt::format("ROUND({}, 0)", value) : value, type);
}

// Flink also converts '1.5' to an integer, and lets numbers wrap around.
Result<std::string> try_cast_of(const std::string& value, const columnar::Type& from, const columnar::Type& to) {
  if (from.kind != TypeKind::kText || (!is_integer(to.kind) && to.kind != TypeKind::kNumeric))
    return unsupported(fmt::format("TRY_CAST from {} to {}", name_of(from), name_of(to)));
  WEIR_TRY(const std::string type, type_name(to));
  return fmt::format(R"(TRY_CAST(REGEXP_EXTRACT({}, '^\s*({})\s*$', 1) AS {}))", value,
                     is_integer(to.kind) ? "[+-]?[0-9]+" : "\\S+", type);
}

// Flink's hash functions take and return text: encode(sha256(convert_to(text, 'UTF8')), 'hex') is SHA256(text).
Result<std::string> hex_digest_of(const Expression& expression, const Columns& columns) {
  const auto is_call = [](const Expression& call, std::string_view name, std::string_view option) {
    const auto* const given = call.function() == name ? literal_datum<std::string>(*call.operands()[1]) : nullptr;
    return given != nullptr && equals_ignore_case(*given, option);
  };
  if (!is_call(expression, "encode", "hex")) return "";
  const Expression& hash = *expression.operands()[0];
  if (!hash.function().starts_with("sha") || !is_call(*hash.operands()[0], "convert_to", "utf8")) return "";
  WEIR_TRY(const std::string text, expression_of(*hash.operands()[0]->operands()[0], columns));
  return fmt::format("{}({})", ascii_upper(hash.function()), text);
}

Result<std::string> date_format_of(std::string_view pattern) {
  std::string format;
  for (std::string_view rest = pattern; !rest.empty();) {
    const auto* const known = std::ranges::find_if(kTimePatterns, [&](const auto& one) { return rest.starts_with(one.first); });
    if (known == std::end(kTimePatterns)) return unsupported(fmt::format("the to_char() pattern {}", string_literal(pattern)));
    format += known->second;
    rest.remove_prefix(known->first.size());
  }
  return string_literal(format);
}

// Calls whose translation depends on a constant or on the types. Returns an empty string for other calls.
Result<std::string> special_call(std::string_view name, std::span<const columnar::ExpressionPtr> operands, const Columns& texts) {
  const auto kind = [&](size_t i) { return operands[i]->type().kind; };
  if ((name == "+" || name == "-") && texts.size() == 2) {
    const bool shifts_time = is_timestamp(kind(0)) && kind(1) == TypeKind::kInterval;
    return shifts_time || (is_number(kind(0)) && is_number(kind(1))) ? fmt::format("({} {} {})", texts[0], name, texts[1]) : "";
  }
  if (name == "to_char" && is_timestamp(kind(0)) && literal_datum<std::string>(*operands[1]) != nullptr) {
    WEIR_TRY(const std::string format, date_format_of(*literal_datum<std::string>(*operands[1])));
    return fmt::format("DATE_FORMAT({}, {})", texts[0], format);
  }
  if ((name == "extract" || name == "date_part" || name == "date_trunc") && texts.size() == 2 && is_timestamp(kind(1))) {
    const auto* const unit = literal_datum<std::string>(*operands[0]);
    if (unit == nullptr || std::ranges::find(kTimeUnits, ascii_lower(*unit)) == std::end(kTimeUnits)) return "";
    if (name == "date_trunc") return fmt::format("FLOOR({} TO {})", texts[1], ascii_upper(*unit));
    return fmt::format("CAST(EXTRACT({} FROM {}) AS {})", ascii_upper(*unit), texts[1],
                       name == "extract" ? "DECIMAL(19, 0)" : "DOUBLE");
  }
  if (const auto* const part = name == "split_part" ? literal_datum<int64_t>(*operands[2]) : nullptr;
      part != nullptr && *part > 0)
    return fmt::format("IF({0} IS NULL, {0}, COALESCE(SPLIT_INDEX({0}, {1}, {2}), ''))", texts[0], texts[1], *part - 1);
  if ((name == "substr" || name == "substring") && kind(1) != TypeKind::kText &&
      literal_datum<int64_t>(*operands[1]) != nullptr && *literal_datum<int64_t>(*operands[1]) > 0)
    return fmt::format("SUBSTRING({})", fmt::join(texts, ", "));
  if (name == "round" && texts.size() == 1 && kind(0) == TypeKind::kNumeric) return fmt::format("ROUND({}, 0)", texts[0]);
  if (name == "and" || name == "or") return fmt::format("({})", fmt::join(texts, name == "and" ? " AND " : " OR "));
  if (name == "coalesce") return fmt::format("COALESCE({})", fmt::join(texts, ", "));
  if (name == "concat_ws") return fmt::format("CONCAT_WS({})", fmt::join(texts, ", "));
  if (name != "case") return "";
  std::string branches;
  for (size_t i = 0; i + 1 < texts.size(); i += 2) branches += fmt::format(" WHEN {} THEN {}", texts[i], texts[i + 1]);
  return fmt::format("CASE{} ELSE {} END", branches, texts.back());
}

// Flink has no regexp_match() and no jsonb, but has functions for a group of a match and for a scalar in a JSON text.
Result<std::string> extraction_of(const Expression& expression, const Columns& columns) {
  const auto operands = expression.operands();
  const auto* const group = expression.function() == "[]" ? literal_datum<int64_t>(*operands[1]) : nullptr;
  if (group != nullptr && operands[0]->function() == "regexp_match" && operands[0]->operands().size() == 2) {
    WEIR_TRY(const std::string text, expression_of(*operands[0]->operands()[0], columns));
    WEIR_TRY(const std::string pattern, expression_of(*operands[0]->operands()[1], columns));
    return fmt::format("REGEXP_EXTRACT({}, {}, {})", text, pattern, *group);
  }
  std::string path;
  const Expression* json = &expression;
  for (std::string_view step = "->>"; json->function() == step; step = "->") {
    const auto* const field = literal_datum<std::string>(*json->operands()[1]);
    if (field == nullptr || field->find_first_of("'\\") != std::string::npos) return "";
    path = fmt::format("['{}']{}", *field, path);
    json = json->operands()[0].get();
  }
  if (path.empty()) return "";
  WEIR_TRY(const std::string text, expression_of(*json, columns));
  return fmt::format("JSON_VALUE({}, {})", text, string_literal("$" + path));
}

// The list of constants is available only in the expression's text, "(value IN (...))", where it has standard syntax.
std::string in_list_of(const Expression& expression, const std::string& value) {
  return "(" + value + expression.text().substr(1 + expression.operands()[0]->text().size());
}

}  // namespace

std::unexpected<Error> unsupported(std::string_view construct) {
  return fail(SqlState::kFeatureNotSupported, fmt::format("{} has no equivalent in Flink SQL", construct));
}

std::string identifier(std::string_view name) { return quoted_with(name, '`'); }

std::string string_literal(std::string_view text) { return quoted_with(text, '\''); }

Result<std::string> interval_literal(int64_t microseconds) {
  if (microseconds % 1000 != 0) return unsupported("an interval with fractions of a millisecond");
  const int64_t ms = std::abs(microseconds / 1000);
  const std::string days = std::to_string(ms / 86'400'000);
  return fmt::format("INTERVAL '{}{} {:02}:{:02}:{:02}.{:03}' DAY({}) TO SECOND(3)", microseconds < 0 ? "-" : "", days,
                     ms / 3'600'000 % 24, ms / 60'000 % 60, ms / 1000 % 60, ms % 1000, std::max<size_t>(days.size(), 2));
}

Result<std::string> type_name(const columnar::Type& type) {
  switch (type.kind) {
    case TypeKind::kBoolean: return "BOOLEAN";
    case TypeKind::kSmallint: return "SMALLINT";
    case TypeKind::kInteger: return "INT";
    case TypeKind::kBigint: return "BIGINT";
    case TypeKind::kFloat4: return "FLOAT";
    case TypeKind::kFloat8: return "DOUBLE";
    case TypeKind::kTime: return "TIME(3)";
    case TypeKind::kBytea: return "BYTES";
    case TypeKind::kDate: return "DATE";
    case TypeKind::kTimestamp:
    case TypeKind::kTimestamptz: return "TIMESTAMP(6)";
    case TypeKind::kUnknown:
    case TypeKind::kText:
    case TypeKind::kUuid:
    case TypeKind::kJsonb: return "STRING";
    case TypeKind::kNumeric:
      if (type.precision == 0) return "DECIMAL(38, 10)";
      if (type.precision > kDecimalDigitsMax || type.scale < 0) break;
      return fmt::format("DECIMAL({}, {})", type.precision, type.scale);
    case TypeKind::kArray:
    case TypeKind::kInterval: break;
  }
  return unsupported("type " + name_of(type));
}

Result<std::string> expression_of(const Expression& expression, const Columns& columns) {
  if (expression.literal() != nullptr) return literal_of(*expression.literal());
  if (const std::optional<size_t> column = as_column(expression)) {
    if (columns[*column].empty())
      return unsupported(fmt::format("column {} of type {}", expression.text(), name_of(expression.type())));
    return columns[*column];
  }
  WEIR_TRY(std::string text,
           expression.function() == "encode" ? hex_digest_of(expression, columns) : extraction_of(expression, columns));
  if (!text.empty()) return text;
  const std::string_view name = expression.function();
  const auto operands = expression.operands();
  const auto no_equivalent = [&] {
    return unsupported(name.empty() ? "the expression " + expression.text()
                                    : fmt::format("\"{}\" in {}", name, expression.text()));
  };
  Columns texts;
  for (const columnar::ExpressionPtr& operand : operands) {
    const TypeKind kind = operand->type().kind;
    if ((kind == TypeKind::kJsonb || kind == TypeKind::kArray) && !name.ends_with(" null")) return no_equivalent();
    if (kind == TypeKind::kBytea && !name.ends_with(" null") && name != "=" && name != "<>") return no_equivalent();
    WEIR_TRY(texts.emplace_back(), expression_of(*operand, columns));
  }
  if (name == "::") return cast_of(texts[0], operands[0]->type(), expression.type());
  if (name == "try_cast") return try_cast_of(texts[0], operands[0]->type(), expression.type());
  if (name == "in list") return in_list_of(expression, texts[0]);
  WEIR_TRY(text, special_call(name, operands, texts));
  if (!text.empty()) return text;
  const auto is_call = [&](const Spelling& one) { return one.name == name && one.arguments == texts.size(); };
  const auto* const spelling = std::ranges::find_if(kSpellings, is_call);
  if (spelling == std::end(kSpellings) || expression.type().kind == TypeKind::kInterval) return no_equivalent();
  texts.resize(3);
  return fmt::format(fmt::runtime(spelling->format), texts[0], texts[1], texts[2]);
}

Result<std::string> aggregate_of(const columnar::Aggregate& aggregate, const Columns& columns) {
  using enum columnar::AggregateKind;
  std::string argument = "*";
  if (aggregate.argument != nullptr) {
    WEIR_TRY(argument, expression_of(*aggregate.argument, columns));
  }
  std::string_view name;
  switch (aggregate.kind) {
    case kCountRows:
    case kCount: name = "COUNT"; break;
    case kSum: name = "SUM"; break;
    case kAverage: name = "AVG"; break;
    case kMin:
    case kBoolAnd: name = "MIN"; break;
    case kMax:
    case kBoolOr: name = "MAX"; break;
    case kCollect: break;
    case kExtended:
      if (aggregate.extension->function == columnar::AggregateExtension::Function::kVariance) name = aggregate.extension->name;
  }
  if (name.empty()) return unsupported("the aggregate " + aggregate.text());
  // In Flink, the sum and the average of integers have the type of the integers.
  if ((aggregate.kind == kSum || aggregate.kind == kAverage) && is_integer(aggregate.argument->type().kind)) {
    const bool is_bigint = aggregate.type.kind == TypeKind::kBigint;
    argument = fmt::format("CAST({} AS {})", argument,
                           is_bigint                ? "BIGINT"
                           : aggregate.kind == kSum ? "DECIMAL(38, 0)"
                                                    : "DECIMAL(38, 10)");
  }
  std::string text = fmt::format("{}({}{})", name, aggregate.is_distinct ? "DISTINCT " : "", argument);
  if (aggregate.filter != nullptr) {
    WEIR_TRY(const std::string filter, expression_of(*aggregate.filter, columns));
    text += fmt::format(" FILTER (WHERE {})", filter);
  }
  // Flink's rounding can make a variance negative.
  return aggregate.kind == kExtended ? fmt::format("ABS({})", text) : text;
}

}  // namespace weir::sql::flink
