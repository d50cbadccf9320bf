#include "weir/sql/binder/expression/call_arguments.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "weir/columnar/array.h"

namespace weir::sql {
namespace {

using columnar::ExpressionPtr;
using columnar::TypeKind;

constexpr size_t kWrittenElementsMax = 1000;

struct NamedParameters {
  std::string_view function;
  std::array<std::string_view, 7> names;
  size_t required = 0;
  std::string_view default_value = {};  // of the other parameters
};
constexpr NamedParameters kNamedParameters[] = {
    {"make_interval", {"years", "months", "weeks", "days", "hours", "mins", "secs"}, 0, "0"},
    {"make_date", {"year", "month", "day"}, 3},
    {"make_time", {"hour", "min", "sec"}, 3},
    {"make_timestamp", {"year", "month", "mday", "hour", "min", "sec"}, 6},
    {"make_timestamptz", {"year", "month", "mday", "hour", "min", "sec", "timezone"}, 6},
    {"jsonb_set", {"jsonb_in", "path", "replacement", "create_if_missing"}, 3},
    {"jsonb_insert", {"jsonb_in", "path", "replacement", "insert_after"}, 3},
};

Result<void> order_named_arguments(const SourceText& text, const Expr& call, std::vector<ExpressionPtr>& arguments) {
  const std::string& function = call.words[0].text;
  const auto* const known = std::ranges::find(kNamedParameters, function, &NamedParameters::function);
  if (known == std::end(kNamedParameters)) {
    return text.error_at(call.at, SqlState::kFeatureNotSupported,
                         fmt::format("named arguments are not supported for function {}", function), "remove the names");
  }
  std::vector<ExpressionPtr> ordered(known->required);
  for (size_t i = 0; i < arguments.size(); ++i) {
    const Expr& operand = *call.operands[i];
    size_t place = i;
    if (is_marked_argument(operand)) {
      const std::string& name = operand.words.back().text;
      place = static_cast<size_t>(std::ranges::find(known->names, name) - known->names.begin());
      if (place == known->names.size())
        return text.error_at(operand.at, SqlState::kUndefinedFunction,
                             fmt::format("function {} has no parameter \"{}\"", function, name));
    } else if (i > 0 && is_marked_argument(*call.operands[i - 1])) {
      return text.error_at(operand.at, SqlState::kSyntaxError, "positional argument cannot follow named argument");
    }
    ordered.resize(std::max(ordered.size(), place + 1));
    if (ordered[place] != nullptr) {
      return text.error_at(
          operand.at,
          is_marked_argument(*call.operands[std::min(place, i)]) ? SqlState::kSyntaxError : SqlState::kUndefinedFunction,
          fmt::format("argument name \"{}\" used more than once", known->names[place]));
    }
    ordered[place] = std::move(arguments[i]);
  }
  for (size_t i = 0; i < ordered.size(); ++i) {
    if (ordered[i] != nullptr) continue;
    if (known->default_value.empty())
      return text.error_at(call.at, SqlState::kUndefinedFunction,
                           fmt::format("function {} requires argument \"{}\"", function, known->names[i]));
    ordered[i] = columnar::make_literal({{}, std::string(known->default_value)});
  }
  arguments = std::move(ordered);
  return {};
}

struct VariadicFunction {
  std::string_view name;
  size_t fixed = 0;                  // the number of arguments before the array
  std::string_view equivalent = {};  // takes the array as it is
};
constexpr VariadicFunction kVariadicFunctions[] = {
    {"concat", 0, "array_to_string"},
    {"concat_ws", 1, "array_to_string"},
    {"format", 1},
    {"jsonb_build_array", 0, "to_jsonb"},
    {"json_build_array", 0, "to_json"},
    {"jsonb_build_object"},
    {"json_build_object"},
    {"jsonb_extract_path", 1, "#>"},
    {"json_extract_path", 1, "#>"},
    {"jsonb_extract_path_text", 1, "#>>"},
    {"json_extract_path_text", 1, "#>>"},
};

Result<void> pass_variadic_array(const SourceText& text, const Expr& call, std::string& function,
                                 std::vector<ExpressionPtr>& arguments) {
  const Span at = call.operands.back()->at;
  const auto* const known = std::ranges::find(kVariadicFunctions, function, &VariadicFunction::name);
  if (known == std::end(kVariadicFunctions) || arguments.size() != known->fixed + 1 ||
      std::ranges::count_if(call.operands, [](const ExprPtr& one) { return is_marked_argument(*one); }) > 1) {
    return text.error_at(at, SqlState::kUndefinedFunction, fmt::format("function {} does not accept VARIADIC here", function));
  }
  const ExpressionPtr array = arguments.back();
  const bool is_path = known->equivalent.starts_with('#');
  if (array->type().kind != TypeKind::kArray && !(is_path && array->type().kind == TypeKind::kUnknown))
    return text.error_at(at, SqlState::kDatatypeMismatch, "VARIADIC argument must be an array");
  if (!known->equivalent.empty()) {
    if (function == "concat") arguments.push_back(columnar::make_literal({{TypeKind::kText}, std::string()}));
    if (function == "concat_ws") std::swap(arguments[0], arguments[1]);
    function = known->equivalent;
    return {};
  }
  const bool is_null = array->literal() != nullptr && array->literal()->is_null();
  if (is_null && function != "format") {
    function = "to_jsonb";
    return {};
  }
  const auto elements = is_null ? std::vector<ExpressionPtr>() : written_elements(*array);
  if (!elements) {
    return text.error_at(at, SqlState::kFeatureNotSupported,
                         fmt::format("the VARIADIC argument of {} must be a constant or ARRAY[...], with at most {} elements",
                                     function, kWrittenElementsMax));
  }
  arguments.pop_back();
  arguments.insert(arguments.end(), elements->begin(), elements->end());
  return {};
}

}  // namespace

bool is_marked_argument(const Expr& expr) {
  return expr.kind == Expr::Kind::kPrefix && (expr.words[0].text == "variadic" || expr.words[0].text == "=>");
}

Result<void> resolve_marked_arguments(const SourceText& text, const Expr& call, std::string& function,
                                      std::vector<ExpressionPtr>& arguments) {
  for (const ExprPtr& operand : call.operands) {
    if (!is_marked_argument(*operand) || operand->words[0].text != "variadic") continue;
    if (operand != call.operands.back())
      return text.error_at(operand->at, SqlState::kSyntaxError, "VARIADIC is allowed only before the last argument");
    return pass_variadic_array(text, call, function, arguments);
  }
  return order_named_arguments(text, call, arguments);
}

std::optional<std::vector<ExpressionPtr>> written_elements(const columnar::Expression& array) {
  if (array.function() == "array" && array.operands().size() <= kWrittenElementsMax)
    return std::vector<ExpressionPtr>(array.operands().begin(), array.operands().end());
  const columnar::Value* const known = array.literal();
  if (known == nullptr || known->is_null() || array.type().kind != TypeKind::kArray) return std::nullopt;
  const columnar::ColumnPtr values = columnar::elements_of(std::get<std::string>(known->datum), array.type().element);
  if (values->rows > kWrittenElementsMax) return std::nullopt;
  std::vector<ExpressionPtr> elements;
  for (uint32_t i = 0; i < values->rows; ++i) elements.push_back(columnar::make_literal(values->value(i)));
  return elements;
}

}  // namespace weir::sql
