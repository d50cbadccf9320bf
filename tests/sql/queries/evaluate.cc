// Evaluates expressions over rows, for tests/sql/queries/run to compare with PostgreSQL:  weir_evaluate ROWS EXPRESSIONS
//
// ROWS         a line "name type" for each column, an empty line, then rows in COPY format
// EXPRESSIONS  one JSON value per line: "quantity" is a column, "'view" a quoted literal, ["+", "quantity", 1] a call,
//              ["cast", x, "numeric(10,2)"], ["case", condition, result, ..., otherwise]
// Output       lines in COPY format: expression number, row, value, error. Row 0 has the type, or the type error.
#include <charconv>
#include <fstream>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "weir/codec/json.h"
#include "weir/columnar/expression/expression.h"

namespace weir::columnar {
namespace {

using codec::JsonValue;

constexpr std::string_view kEscaped = "\\\b\f\n\r\t\v";
constexpr std::string_view kLetters = "\\bfnrtv";

std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const size_t at = kEscaped.find(c);
    if (at == std::string_view::npos) {
      out += c;
    } else {
      out += {'\\', kLetters[at]};
    }
  }
  return out;
}

// The fields of one line. A NULL field is a null value.
std::vector<Value> cells(std::string_view line) {
  const Value empty{{TypeKind::kUnknown}, std::string()};
  std::vector<Value> read{empty};
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\t') {
      read.push_back(empty);
    } else if (line.substr(i, 2) == "\\N") {
      read.back().datum = {};
      ++i;
    } else {
      const size_t letter = line[i] == '\\' ? kLetters.find(line[++i]) : std::string_view::npos;
      std::get<std::string>(read.back().datum) += letter == std::string_view::npos ? line[i] : kEscaped[letter];
    }
  }
  return read;
}

Result<Type> type_from(std::string_view text) {
  const size_t open = text.find('(');
  const auto kind = find_type_kind(text.substr(0, open));
  if (!kind) return fail(ErrorCode::kInvalidArgument, fmt::format("type \"{}\" does not exist", text));
  Type type{*kind};
  if (open != std::string_view::npos) {
    const char* const end = text.data() + text.size();
    const char* const comma = std::from_chars(text.data() + open + 1, end, type.precision).ptr;
    if (*comma == ',') std::from_chars(comma + 1, end, type.scale);
  }
  return type;
}

// Parses a number as a query does: the sign is an operator, and the type is the smallest that holds the digits.
Result<ExpressionPtr> number_from(std::string_view digits) {
  if (digits.starts_with('-')) {
    WEIR_TRY(ExpressionPtr positive, number_from(digits.substr(1)));
    return make_call("-", {std::move(positive)});
  }
  int64_t whole = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), whole);
  if (error == std::errc() && end == digits.data() + digits.size()) {
    return make_literal({{whole <= INT32_MAX ? TypeKind::kInteger : TypeKind::kBigint}, whole});
  }
  const auto number = parse_numeric(digits);
  if (!number) return fail(ErrorCode::kInvalidArgument, fmt::format("{} has too many digits", digits));
  return make_literal({{TypeKind::kNumeric}, *number});
}

Result<ExpressionPtr> expression_from(const JsonValue& tree, const Schema& schema);

Result<ExpressionPtr> call_from(const std::vector<JsonValue>& items, const Schema& schema) {
  const std::string& name = items.front().text;
  std::vector<ExpressionPtr> arguments;
  for (size_t i = 1; i < items.size() - (name == "cast" ? 1 : 0); ++i) {
    WEIR_TRY(ExpressionPtr argument, expression_from(items[i], schema));
    arguments.push_back(std::move(argument));
  }
  if (name == "cast") {
    WEIR_TRY(const Type type, type_from(items.back().text));
    return make_cast(arguments.front(), type);
  }
  if (name != "case") return make_call(name, std::move(arguments));
  std::vector<CaseBranch> branches;
  for (size_t i = 0; i + 1 < arguments.size(); i += 2) branches.push_back({arguments[i], arguments[i + 1]});
  return make_case(std::move(branches), arguments.size() % 2 == 1 ? arguments.back() : nullptr);
}

Result<ExpressionPtr> expression_from(const JsonValue& tree, const Schema& schema) {
  switch (tree.kind) {
    case JsonValue::Kind::kNull: return make_literal({});
    case JsonValue::Kind::kBool: return make_literal({{TypeKind::kBoolean}, tree.flag});
    case JsonValue::Kind::kNumber: return number_from(tree.text);
    case JsonValue::Kind::kArray: return call_from(tree.items, schema);
    default: break;
  }
  if (tree.text.starts_with('\'')) return make_literal({{TypeKind::kUnknown}, tree.text.substr(1)});
  const auto column = schema.find(tree.text);
  if (!column) return fail(ErrorCode::kInvalidArgument, fmt::format("column \"{}\" does not exist", tree.text));
  return make_column(*column, schema.fields[*column].type, tree.text);
}

Result<Batch> read_batch(const char* path) {
  std::ifstream file(path);
  auto schema = std::make_shared<Schema>();
  std::string line;
  while (std::getline(file, line) && !line.empty()) {
    const size_t space = line.find(' ');
    WEIR_TRY(const Type type, type_from(std::string_view(line).substr(space + 1)));
    schema->fields.push_back({line.substr(0, space), type});
  }
  BatchBuilder builder(schema);
  while (std::getline(file, line)) {
    const std::vector<Value> row = cells(line);
    for (size_t i = 0; i < row.size(); ++i) {
      WEIR_TRY(const ExpressionPtr value, make_cast(make_literal(row[i]), schema->fields[i].type));
      builder.column(i).add_value(*value->literal());
    }
    builder.end_row();
  }
  return builder.finish();
}

void answer(size_t number, std::string_view line, const Batch& batch) {
  const auto say = [&](uint32_t row, const std::string* value, std::string_view error) {
    fmt::print("{}\t{}\t{}\t{}\n", number, row, value == nullptr ? "\\N" : escaped(*value),
               error.empty() ? "\\N" : escaped(error));
  };
  const auto tree = codec::parse_json(line);
  auto made = tree ? expression_from(*tree, *batch.schema) : fail(tree.error().code(), std::string(tree.error().message()));
  if (made && (*made)->type().kind == TypeKind::kUnknown) made = make_cast(*made, {TypeKind::kText});
  if (!made) return say(0, nullptr, made.error().message());
  const std::string type = name_of((*made)->type());
  say(0, &type, {});
  RowErrors errors;
  const ColumnPtr column = (*made)->evaluate(batch, nullptr, errors);
  std::vector<std::string> reasons(batch.rows);
  for (auto error = errors.rbegin(); error != errors.rend(); ++error) reasons[error->row] = error->reason;
  for (uint32_t row = 0; row < batch.rows; ++row) {
    const std::string value = text_of(column->value(row));
    say(row + 1, column->is_null(row) ? nullptr : &value, reasons[row]);
  }
}

}  // namespace
}  // namespace weir::columnar

int main(int count, char** arguments) {
  using namespace weir::columnar;
  if (count != 3) {
    fmt::print(stderr, "usage: weir_evaluate ROWS EXPRESSIONS\n");
    return 2;
  }
  const auto batch = read_batch(arguments[1]);
  if (!batch) {
    fmt::print(stderr, "{}: {}\n", arguments[1], batch.error().message());
    return 1;
  }
  std::ifstream expressions(arguments[2]);
  std::string line;
  for (size_t number = 1; std::getline(expressions, line); ++number) answer(number, line, *batch);
  return 0;
}
