// Parses CREATE ENDPOINT.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

constexpr size_t kEndpointParametersMax = 100;
constexpr size_t kEndpointReferencesMax = 10'000;

Result<void> parse_parameter_source(TokenStream& in, ParameterDeclaration& parameter) {
  if (in.take_words("body")) {
    parameter.source = ParameterSource::kBody;
    return {};
  }
  if (in.take_words("claim"))
    parameter.source = ParameterSource::kClaim;
  else if (in.take_words("header"))
    parameter.source = ParameterSource::kHeader;
  else if (in.take_words("field"))
    parameter.source = ParameterSource::kField;
  else
    return in.unexpected("CLAIM, HEADER, FIELD or BODY");
  WEIR_TRY(parameter.source_name, in.expect_string("a name in single quotes"));
  return {};
}

// name type [FROM source] [DEFAULT literal]
Result<ParameterDeclaration> parse_parameter_declaration(TokenStream& in) {
  ParameterDeclaration parameter;
  WEIR_TRY(parameter.name, in.expect_name("a parameter name"));
  WEIR_TRY(parameter.type, parse_type_name(in));
  if (in.take_words("from")) WEIR_CHECK(parse_parameter_source(in, parameter));
  parameter.has_default = in.take_words("default");
  if (parameter.has_default && !in.take_words("null")) {
    WEIR_TRY(parameter.default_value, parse_plain_value(in));
  }
  return parameter;
}

Result<std::vector<ParameterDeclaration>> parse_parameter_list(TokenStream& in) {
  std::vector<ParameterDeclaration> parameters;
  if (!in.take_symbol("(") || in.take_symbol(")")) return parameters;
  do {
    WEIR_TRY(ParameterDeclaration parameter, parse_parameter_declaration(in));
    const Identifier& name = parameter.name;
    if (std::ranges::any_of(parameters, [&](const ParameterDeclaration& one) { return one.name.text == name.text; }))
      return in.text().error_at(name.at, SqlState::kDuplicateAlias,
                                fmt::format("parameter name \"{}\" used more than once", name.text));
    if (parameters.size() == kEndpointParametersMax)
      return in.text().error_at(name.at, SqlState::kProgramLimitExceeded,
                                fmt::format("endpoints can have at most {} parameters", kEndpointParametersMax));
    parameters.push_back(std::move(parameter));
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  return parameters;
}

}  // namespace

Result<CreateEndpointStatement> parse_create_endpoint(TokenStream& in, ParseState& state, CreateMode creation) {
  CreateEndpointStatement endpoint;
  WEIR_TRY(endpoint.creation, parse_if_not_exists(in, creation));
  WEIR_TRY(endpoint.name, parse_object_name(in, "an endpoint name"));
  WEIR_TRY(endpoint.parameters, parse_parameter_list(in));
  WEIR_TRY(endpoint.options, parse_plain_options(in));
  WEIR_CHECK(in.expect_words("as"));
  const bool is_insert = in.is_at("insert");
  if (!is_insert && !is_at_query(in) && !in.is_at_symbol("(")) return in.unexpected("SELECT or INSERT");
  std::vector<VariableBinding> variables;
  variables.reserve(endpoint.parameters.size());
  for (const ParameterDeclaration& parameter : endpoint.parameters)
    variables.push_back({.name = parameter.name.text, .type = parameter.type, .parameter = variables.size() + 1});
  const Span begin = in.peek().at;
  const size_t earlier_topics = state.topics->size();
  state.variables = &variables;
  state.endpoint = &endpoint;
  using Body = Result<decltype(endpoint.body)>;
  Body body = is_insert ? Body(parse_insert(in, state)) : Body(parse_ad_hoc_query(in, state));
  state.variables = nullptr;
  state.endpoint = nullptr;
  WEIR_TRY(endpoint.body, std::move(body));
  endpoint.body_at = in.since(begin);
  if (endpoint.references.size() > kEndpointReferencesMax)
    return in.text().error_at(begin, SqlState::kProgramLimitExceeded,
                              fmt::format("endpoints can have at most {} uses of parameters", kEndpointReferencesMax));
  if (state.topics->size() > earlier_topics)
    return in.text().error_at(begin, SqlState::kFeatureNotSupported, "an endpoint cannot name a topic",
                              "read a materialized view, or insert into a table");
  return endpoint;
}

Result<ExprPtr> parse_argument_reference(TokenStream& in) {
  const Token& token = in.take();
  const auto arguments = in.text().arguments();
  const auto number = parse_integer<uint64_t>(in.text().at(token.at).substr(1), {.min = 1, .max = arguments.size()});
  if (!number) return in.error_at(token, SqlState::kUndefinedParameter, "there is no such parameter");
  const std::optional<std::string>& value = arguments[*number - 1];
  return finish_expr(in, make_word_expr(value ? Expr::Kind::kString : Expr::Kind::kNull, {value.value_or("null"), token.at}));
}

}  // namespace weir::sql
