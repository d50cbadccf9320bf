// Parses CREATE FUNCTION, and the names of functions in other statements.
#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/keywords.h"
#include "weir/sql/function_name.h"
#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

constexpr size_t kFunctionParametersMax = 100;  // as in PostgreSQL

struct FunctionAttribute {
  std::string_view words;
  std::string_view group;  // a statement has at most one attribute of each
};
constexpr FunctionAttribute kFunctionAttributes[] = {
    {"as", "body"},
    {"return", "body"},
    {"language", "language"},
    {"immutable", "volatility"},
    {"stable", "volatility"},
    {"volatile", "volatility"},
    {"strict", "nulls"},
    {"returns null on null input", "nulls"},
    {"called on null input", "nulls"},
    {"parallel safe", "parallel"},
    {"parallel restricted", "parallel"},
    {"parallel unsafe", "parallel"},
    {"leakproof", "leakproof"},
    {"not leakproof", "leakproof"},
    {"security invoker", "security"},
    {"cost", "cost"},
};

bool is_at_statement_end(const TokenStream& in) { return in.peek().kind == TokenKind::kEnd || in.is_at_symbol(";"); }

// A type name can have several words, so the parameter has a name only if more follows its first type name.
Result<ColumnDeclaration> parse_function_parameter(TokenStream& in) {
  const auto is_at_default = [&] { return in.is_at("default") || in.is_at_symbol("="); };
  if (in.is_at("out") || in.is_at("inout") || in.is_at("variadic"))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "OUT, INOUT and VARIADIC parameters are not supported");
  in.take_words("in");
  ColumnDeclaration parameter;
  const Token& first = in.peek();
  WEIR_TRY(parameter.type, parse_type_name(in));
  if (in.previous() == &first && !in.is_at_symbol(",") && !in.is_at_symbol(")") && !is_at_default()) {
    parameter.name = identifier_of(first);
    in.take_words("in");
    WEIR_TRY(parameter.type, parse_type_name(in));
  }
  if (!is_at_default()) return parameter;
  return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "parameter defaults are not supported",
                     "create an overload with fewer parameters");
}

// Appends their types to `name`.
Result<std::vector<ColumnDeclaration>> parse_function_parameters(TokenStream& in, Identifier& name) {
  std::vector<ColumnDeclaration> parameters;
  std::vector<columnar::Type> types;
  WEIR_CHECK(in.expect_symbol("("));
  for (bool has_more = !in.is_at_symbol(")"); has_more; has_more = in.take_symbol(",")) {
    if (parameters.size() == kFunctionParametersMax) {
      return in.error_at(in.peek(), SqlState::kTooManyArguments,
                         fmt::format("functions cannot have more than {} arguments", kFunctionParametersMax));
    }
    WEIR_TRY(parameters.emplace_back(), parse_function_parameter(in));
    const TypeName& type = parameters.back().type;
    const columnar::TypeKind kind = columnar::find_type_kind(type.name).value_or(columnar::TypeKind::kUnknown);
    types.push_back(type.is_array ? columnar::array_of(kind) : columnar::Type{kind});
  }
  WEIR_CHECK(in.expect_list_end());
  name.text = function_signature(name.text, types);
  return parameters;
}

// The text up to the end of the statement.
Result<Identifier> parse_returned_text(TokenStream& in) {
  const Span begin = in.peek().at;
  do {
    if (is_at_statement_end(in) || in.peek().kind == TokenKind::kError) return in.unexpected("an expression");
    in.take();
  } while (!is_at_statement_end(in));
  return Identifier{std::string(in.text().at(in.since(begin))), in.since(begin)};
}

Result<void> parse_function_attribute(TokenStream& in, const FunctionAttribute& attribute, CreateFunctionStatement& function) {
  if (attribute.group == "volatility") function.volatility = attribute.words.front();
  if (attribute.group == "nulls") function.is_strict = !attribute.words.starts_with("called");
  if (attribute.group == "body") {
    function.is_quoted_body = attribute.words == "as";
    WEIR_TRY(function.body, function.is_quoted_body ? in.expect_string("'SELECT expression'") : parse_returned_text(in));
  } else if (attribute.group == "cost") {
    if (in.peek().kind != TokenKind::kNumber) return in.unexpected("a number");
    in.take();
  } else if (attribute.group == "language") {
    if (is_at_statement_end(in) || in.peek().kind == TokenKind::kError) return in.unexpected("sql");
    const Token& language = in.take();
    if (ascii_lower(language.text) == "sql") return {};
    return in.error_at(language, SqlState::kFeatureNotSupported, fmt::format("language \"{}\" is not supported", language.text),
                       "use LANGUAGE sql with one expression");
  }
  return {};
}

Result<void> parse_function_attributes(TokenStream& in, CreateFunctionStatement& function) {
  std::set<std::string_view> groups;
  while (!is_at_statement_end(in)) {
    const Token& first = in.peek();
    for (const std::string_view words : {"begin atomic", "security definer", "set"}) {
      if (!in.take_words(words)) continue;
      return in.error_at(first, SqlState::kFeatureNotSupported, ascii_upper(words) + " is not supported in a function",
                         first.is_word("begin") ? "use RETURN expression" : "remove it");
    }
    const auto* const attribute =
        std::ranges::find_if(kFunctionAttributes, [&](const FunctionAttribute& one) { return in.take_words(one.words); });
    if (attribute == std::end(kFunctionAttributes)) return in.unexpected("LANGUAGE sql, IMMUTABLE, STRICT, RETURN or AS");
    if (!groups.insert(attribute->group).second)
      return in.error_at(first, SqlState::kSyntaxError, "conflicting or redundant options");
    WEIR_CHECK(parse_function_attribute(in, *attribute, function));
  }
  if (!groups.contains("body"))
    return in.error_at(in.peek(), SqlState::kInvalidFunctionDefinition, "no function body specified", "add RETURN expression");
  if (function.is_quoted_body && !groups.contains("language"))
    return in.error_at(in.peek(), SqlState::kInvalidFunctionDefinition, "no language specified", "add LANGUAGE sql");
  return {};
}

}  // namespace

Result<CreateFunctionStatement> parse_create_function(TokenStream& in, CreateMode creation) {
  CreateFunctionStatement function;
  function.creation = creation;
  WEIR_TRY(function.name, parse_object_name(in, "a function name"));
  // Such keywords, as in trim(...), are parsed to calls with that name.
  if (function.name.text.contains('(') ||
      columnar::keyword_category(function.name.bare()) != columnar::KeywordCategory::kUnreserved)
    return in.text().error_at(function.name.at, SqlState::kInvalidName, "a function name cannot be a keyword or contain \"(\"");
  WEIR_TRY(function.parameters, parse_function_parameters(in, function.name));
  WEIR_CHECK(in.expect_words("returns"));
  if (in.is_at("setof") || in.is_at("table"))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "a function cannot return a set",
                       "return an array, or create a view");
  WEIR_TRY(function.result, parse_type_name(in));
  WEIR_CHECK(parse_function_attributes(in, function));
  return function;
}

Result<Identifier> parse_name_of_kind(TokenStream& in, std::string_view kind) {
  WEIR_TRY(Identifier name, parse_object_name(in, "a name"));
  if (kind != "function" || name.text.contains('(')) return name;  // a signature may also be quoted as a whole
  if (in.is_at_symbol("("))
    WEIR_CHECK(parse_function_parameters(in, name));
  else
    name.text += kAnyParameters;
  return name;
}

Result<ExprPtr> parse_function_body(const SourceText& body, bool is_query) {
  std::vector<Token> tokens = tokens_of(body.all());
  for (Token& token : tokens) {
    if (token.kind == TokenKind::kParameter) token = {TokenKind::kQuotedName, token.at, std::string(body.at(token.at))};
  }
  TokenStream in(body, tokens);
  const auto not_one_expression = [&] {
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "the body of a function must be one expression",
                       "to read a relation, create a view and join it");
  };
  if (is_query && !in.take_words("select")) return not_one_expression();
  ParseState state;
  state.is_stored_query = false;
  WEIR_TRY(ExprPtr expression, parse_expression(in, state));
  if (!state.window_references.empty()) return not_one_expression();
  if (is_query) WEIR_CHECK(parse_alias(in));
  in.take_symbol(";");
  if (in.peek().kind == TokenKind::kEnd) return expression;
  return is_query && in.peek().kind != TokenKind::kError ? not_one_expression() : in.unexpected("the end of the expression");
}

}  // namespace weir::sql
