#include "weir/sqltest/rows.h"

#include <algorithm>
#include <cmath>
#include <set>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/columnar/expression/expression.h"
#include "weir/columnar/row.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/columns.h"

namespace weir::sqltest {
namespace {

using columnar::TypeKind;

constexpr size_t kDiffRowsMax = 50;  // of each side
constexpr size_t kUnpaired = SIZE_MAX;

Result<std::string> array_literal(const Yaml& list, const columnar::Type& element) {
  std::string literal;
  for (const Yaml& item : list.children) {
    WEIR_TRY(const columnar::Value value, typed_value(item, element));
    std::string escaped;
    for (const char c : columnar::text_of(value)) escaped.append(c == '"' || c == '\\' ? 1 : 0, '\\').push_back(c);
    literal += (literal.empty() ? "" : ",") + (value.is_null() ? "NULL" : '"' + escaped + '"');
  }
  return "{" + literal + "}";
}

bool is_inexact(const columnar::Value& value) { return value.type.kind == TypeKind::kUnknown && !value.is_null(); }

// The last digits of a computed number are arbitrary. Cents and epoch milliseconds must still be compared.
std::string rounded(double number) {
  const double size = std::abs(number);
  return size >= 1e10 && size < 1e16 ? fmt::format("{:.2f};", number) : fmt::format("{:.12g};", number);
}

void append_compared(std::string& key, const columnar::Value& value) {
  if (is_inexact(value)) return key.push_back('x');
  key += value.is_null() ? 'n' : 'v';
  if (const auto* const number = std::get_if<double>(&value.datum); number != nullptr && *number == *number)
    key += rounded(*number + 0.0);
  else if (!value.is_null() && (value.type.kind == TypeKind::kInterval || value.type.element == TypeKind::kInterval))
    key += columnar::text_of(value) + ';';  // SQL's equality counts a month as 30 days
  else if (!value.is_null())
    columnar::append_key(key, value);
}

// NULL if the text is invalid.
columnar::Value parsed_as(const std::string& text, const columnar::Type& type) {
  return typed_value({.kind = Yaml::Kind::kScalar, .text = text}, type).value_or(columnar::Value());
}

bool are_equal_as(TypeKind kind, const std::string& left, const std::string& right) {
  std::string left_key;
  std::string right_key;
  append_compared(left_key, parsed_as(left, {kind}));
  append_compared(right_key, parsed_as(right, {kind}));
  return left_key == right_key;
}

bool has_whole_microseconds(std::string_view text) {
  if (!text.contains('.')) return true;
  text.remove_prefix(text.rfind('.') + 1);
  return text.substr(0, text.find_first_not_of("0123456789")).find_first_not_of('0', 6) == std::string_view::npos;
}

bool is_exact_number(const Yaml& node, const columnar::Value& value) {
  const std::string kept = columnar::text_of(value);
  if (kept == "NaN" || kept.ends_with("Infinity")) return true;
  const std::string_view digits = trim(node.text, "+-");
  if (node.is_quoted || (digits.size() > 1 && digits[0] == '0' && digits[1] >= '0' && digits[1] <= '9')) return false;
  const auto* const number = std::get_if<double>(&value.datum);
  if (number == nullptr) return true;
  const TypeKind wider = digits.find_first_of(".eE") == std::string_view::npos ? TypeKind::kNumeric : TypeKind::kFloat8;
  return are_equal_as(wider, node.text, kept) || are_equal_as(wider, node.text, fmt::format("{:.30g}", *number));
}

// Whether `value`, which is the cast of `node`, has all of its meaning.
bool is_exact(const Yaml& node, const columnar::Value& value) {
  if (value.is_null()) return true;
  const std::string kept = columnar::text_of(value);
  switch (value.type.kind) {
    case TypeKind::kBoolean: return !node.is_quoted && equals_ignore_case(node.text, columnar::json_of(value));
    case TypeKind::kSmallint:
    case TypeKind::kInteger:
    case TypeKind::kBigint:
    case TypeKind::kNumeric:
    case TypeKind::kFloat4:
    case TypeKind::kFloat8: return is_exact_number(node, value);
    case TypeKind::kDate:
    case TypeKind::kTimestamp:
      return has_whole_microseconds(node.text) && are_equal_as(TypeKind::kTimestamp, node.text, kept) &&
             are_equal_as(TypeKind::kTimestamptz, node.text, kept);
    case TypeKind::kTime:
      return has_whole_microseconds(node.text) &&
             are_equal_as(TypeKind::kTimestamptz, "2000-01-01 " + node.text, "2000-01-01 " + kept);
    case TypeKind::kTimestamptz:
    case TypeKind::kInterval: return has_whole_microseconds(node.text);
    case TypeKind::kArray: {
      Yaml list = node;
      if (node.is_scalar()) {
        const columnar::Value texts = parsed_as(node.text, {.kind = TypeKind::kArray, .element = TypeKind::kText});
        list = parse_json_at(columnar::json_of(texts), node.place).value_or(Yaml());
        for (Yaml& item : list.children) item.is_quoted = false;
      }
      return std::ranges::all_of(list.children, [&](const Yaml& item) {
        return is_exact(item, typed_value(item, columnar::element_of(value.type)).value_or(columnar::Value()));
      });
    }
    default: return true;
  }
}

// A maximum bipartite matching. Rows that omit different columns can compete for an actual row, so the first fit is not enough.
class Pairing {
 public:
  Pairing(const std::vector<PartialRow>& expected, const std::vector<Row>& actual)
      : actual_of(expected.size(), kUnpaired), expected_of(actual.size(), kUnpaired) {
    for (const PartialRow& row : expected) candidates_.push_back(&find_candidates(row, actual));
    for (size_t i = 0; i < expected.size(); ++i) augment(i);
  }

  std::vector<size_t> actual_of;
  std::vector<size_t> expected_of;

 private:
  using Indexes = std::vector<size_t>;

  const Indexes& find_candidates(const PartialRow& row, const std::vector<Row>& actual) {
    Indexes columns;
    std::string wanted;
    for (const auto& [column, value] : row) {
      columns.push_back(column);
      append_compared(wanted, value);
    }
    const auto [index, is_new] = indexes_.try_emplace(columns);
    for (size_t i = 0; is_new && i < actual.size(); ++i) {
      std::string key;
      for (const size_t column : columns) append_compared(key, actual[i][column]);
      index->second[key].push_back(i);
    }
    return index->second[wanted];
  }

  void augment(size_t first) {
    std::map<size_t, size_t> reached_from;  // actual row -> expected row
    std::set<const Indexes*> searched;
    Indexes queue{first};
    for (size_t next = 0; next < queue.size(); ++next) {
      const size_t from = queue[next];
      const Indexes& rows = *candidates_[from];
      if (!searched.insert(&rows).second) continue;
      size_t& paired = paired_prefix_[&rows];
      while (paired < rows.size() && expected_of[rows[paired]] != kUnpaired) ++paired;
      if (paired < rows.size()) {
        reached_from[rows[paired]] = from;
        for (size_t row = rows[paired]; row != kUnpaired; std::swap(row, actual_of[expected_of[row]]))
          expected_of[row] = reached_from[row];
        return;
      }
      for (const size_t row : rows) {
        if (reached_from.emplace(row, from).second) queue.push_back(expected_of[row]);
      }
    }
  }

  std::map<Indexes, std::map<std::string, Indexes>> indexes_;  // columns -> their values -> actual rows
  std::vector<const Indexes*> candidates_;                     // by expected row
  std::map<const Indexes*, size_t> paired_prefix_;
};

// As YAML that can be copied into a test.
std::string row_text(const columnar::Schema& schema, const PartialRow& row) {
  std::string comment;
  std::string text;
  for (const auto& [column, value] : row) {
    const std::string& name = schema.fields[column].name;
    const bool is_plain = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
    text += fmt::format("{}{}: {}", text.empty() ? "" : ", ", is_plain ? name : codec::json_string(name),
                        is_inexact(value) ? std::get<std::string>(value.datum) : columnar::json_of(value));
    if (is_inexact(value)) comment += fmt::format("  # {} has the type {}", name, columnar::name_of(schema.fields[column].type));
  }
  return "{" + text + "}" + comment;
}

std::string marked_lines(char mark, std::vector<std::string> rows) {
  std::sort(rows.begin(), rows.end());
  std::string text;
  for (size_t i = 0; i < std::min(rows.size(), kDiffRowsMax); ++i) text += fmt::format("\n  {} {}", mark, rows[i]);
  if (rows.size() > kDiffRowsMax) text += fmt::format("\n  {} and {} more", mark, rows.size() - kDiffRowsMax);
  return text;
}

}  // namespace

Result<columnar::Value> typed_value(const Yaml& node, const columnar::Type& type) {
  if (node.is_null()) return columnar::Value{type, {}};
  std::string text = node.text;
  if (type.kind == TypeKind::kJsonb) {
    text = to_json(node);
  } else if (type.kind == TypeKind::kArray && node.is_list()) {
    WEIR_TRY(text, array_literal(node, columnar::element_of(type)));
  } else if (!node.is_scalar()) {
    return node.error(fmt::format("expected a single value of type {}", columnar::name_of(type)));
  }
  const auto cast = columnar::make_cast(columnar::make_literal({{TypeKind::kUnknown}, std::move(text)}), type);
  if (!cast) return node.error(cast.error().message());
  Result<columnar::Value> value = columnar::constant(**cast);
  if (!value) return node.error(value.error().message());
  return value;
}

void spell_special_numbers(Yaml& node, const columnar::Type& type) {
  const TypeKind kind = type.kind == TypeKind::kArray ? type.element : type.kind;
  if (node.is_quoted || (kind != TypeKind::kFloat4 && kind != TypeKind::kFloat8 && kind != TypeKind::kNumeric)) return;
  for (Yaml& item : node.children) spell_special_numbers(item, type);
  const std::string text = ascii_lower(node.text);
  if (text == ".inf" || text == "+.inf") node.text = "Infinity";
  if (text == "-.inf") node.text = "-Infinity";
  if (text == ".nan") node.text = "NaN";
}

Result<columnar::Value> column_value(Yaml node, const columnar::Field& column) {
  spell_special_numbers(node, column.type);
  const std::string context = fmt::format(": column \"{}\"", column.name);
  node.place += context;
  for (Yaml& item : node.children) item.place += context;
  return typed_value(node, column.type);
}

Result<int64_t> time_ms_of(const Yaml& node) {
  WEIR_TRY(const columnar::Value value, typed_value(node, {TypeKind::kTimestamptz}));
  const int64_t* const time_us = std::get_if<int64_t>(&value.datum);
  if (time_us == nullptr || *time_us < 0 || *time_us / 1000 > kTimeMaxMs)
    return node.error("expected a time from 1970 to 2199, the range of the simulated clock");
  return *time_us / 1000;
}

std::string time_text(int64_t time_ms) { return columnar::text_of(columnar::Value{{TypeKind::kTimestamptz}, time_ms * 1000}); }

columnar::Value text_value(std::string text) { return {{TypeKind::kText}, std::move(text)}; }

std::string column_list(const columnar::Schema& schema) {
  std::string list;
  for (const columnar::Field& field : schema.fields)
    list += fmt::format("{}{} {}", list.empty() ? "" : ", ", sql::print_name(field.name), columnar::name_of(field.type));
  return list;
}

Result<std::vector<PartialRow>> bind_rows(const Yaml& list, const columnar::Schema& schema) {
  std::vector<PartialRow> rows;
  for (const Yaml& item : list.children) {
    if (!item.is_map()) return item.error("expected a row, such as {column: value}");
    PartialRow& row = rows.emplace_back();
    for (const Yaml& cell : item.children) {
      const std::optional<size_t> column = schema.find(cell.key);
      if (!column) return cell.unknown_key("column", sql::names_of_fields(schema));
      // The scale of the column would round a wrong number to the right one.
      WEIR_TRY(row[*column], column_value(cell, {cell.key, columnar::without_modifiers(schema.fields[*column].type)}));
      if (!is_exact(cell, row[*column])) row[*column] = {{TypeKind::kUnknown}, to_json(cell)};
    }
  }
  return rows;
}

std::string diff_rows(const columnar::Schema& schema, const std::vector<PartialRow>& expected, const std::vector<Row>& actual,
                      size_t default_columns) {
  const Pairing pairing(expected, actual);
  std::set<size_t> compared;
  std::vector<std::string> missing;
  for (size_t i = 0; i < expected.size(); ++i) {
    for (const auto& cell : expected[i]) compared.insert(cell.first);
    if (pairing.actual_of[i] == kUnpaired) missing.push_back(row_text(schema, expected[i]));
  }
  std::vector<std::string> unexpected;
  for (size_t i = 0; i < actual.size(); ++i) {
    if (pairing.expected_of[i] != kUnpaired) continue;
    PartialRow shown;
    for (size_t column = 0; column < schema.fields.size(); ++column) {
      if (compared.empty() ? column < default_columns : compared.contains(column)) shown[column] = actual[i][column];
    }
    unexpected.push_back(row_text(schema, shown));
  }
  if (missing.empty() && unexpected.empty()) return "";
  return fmt::format("{} missing (-), {} unexpected (+), {} matching{}{}", missing.size(), unexpected.size(),
                     expected.size() - missing.size(), marked_lines('-', missing), marked_lines('+', unexpected));
}

}  // namespace weir::sqltest
