// Parses CREATE DASHBOARD, and the references of its queries to variables.
#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "weir/base/alternatives.h"
#include "weir/columnar/keywords.h"
#include "weir/sql/dashboard.h"
#include "weir/sql/panel_kinds.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/parser/nearest.h"

namespace weir::sql {
namespace {

// Whether `tokens`, which follow a comma in a query, begin the next panel or variable. The last token is kEnd or kError.
bool begins_dashboard_item(std::span<const Token> tokens, bool is_in_select_list) {
  const auto at = [&](size_t i) -> const Token& { return tokens[std::min(i, tokens.size() - 1)]; };
  if (at(0).is_symbol(")")) return true;
  if (at(0).is_word("variable")) {
    const columnar::KeywordCategory category = columnar::keyword_category(at(1).text);
    const bool is_name = category == columnar::KeywordCategory::kUnreserved || category == columnar::KeywordCategory::kColumnName;
    return at(1).kind == TokenKind::kQuotedName || (at(1).kind == TokenKind::kName && is_name);
  }
  if (at(0).kind != TokenKind::kName || at(1).kind != TokenKind::kString) return false;
  const bool has_query = at(2).is_word("as") &&
                         (at(3).is_word("select") || at(3).is_word("with") || at(3).is_word("values") || at(3).is_symbol("("));
  if (has_query || (at(2).is_word("with") && at(3).is_symbol("("))) return true;
  // text 'x' is also a typed literal.
  if (at(0).is_word("text")) return at(2).is_symbol(")") || (at(2).is_symbol(",") && !is_in_select_list);
  return find_panel_kind(at(0).text) != nullptr;
}

// The number of tokens before the comma or the parenthesis that ends the query.
size_t dashboard_query_length(std::span<const Token> tokens) {
  size_t depth = 0;
  bool is_in_select_list = false;
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    const Token& token = tokens[i];
    if (token.is_symbol(";")) return i;
    if (token.is_symbol("(") || token.is_symbol("[")) ++depth;
    if ((token.is_symbol(")") || token.is_symbol("]")) && depth-- == 0) return i;
    if (depth > 0) continue;
    if (token.is_word("select") || token.is_word("from")) is_in_select_list = token.is_word("select");
    if (token.is_symbol(",") && begins_dashboard_item(tokens.subspan(i + 1), is_in_select_list)) return i;
  }
  return tokens.back().kind == TokenKind::kError ? tokens.size() : tokens.size() - 1;
}

// An optional AS query.
Result<std::optional<SelectStatement>> parse_item_query(TokenStream& in, const ParseState& state,
                                                        const std::vector<VariableBinding>& variables) {
  if (!in.take_words("as")) return std::nullopt;
  const size_t length = dashboard_query_length(in.rest());
  if (length == 0) return in.unexpected("SELECT");
  TokenStream part(in.text(), in.rest().first(length));
  WEIR_TRY(SelectStatement query, parse_dashboard_query(part, variables, state.topics));
  in.skip(length);
  return query;
}

// name [type] [DEFAULT literal] [AS query]
Result<VariableDeclaration> parse_variable_declaration(TokenStream& in, const ParseState& state,
                                                       std::vector<VariableBinding>& variables) {
  VariableDeclaration variable;
  WEIR_TRY(variable.name, in.expect_name("a variable name"));
  if (std::ranges::find(variables, variable.name.text, &VariableBinding::name) != variables.end())
    return in.text().error_at(variable.name.at, SqlState::kDuplicateAlias,
                              fmt::format("variable \"{}\" already exists", variable.name.text), "choose another name");
  if (in.peek().kind == TokenKind::kName && !in.is_at("default") && !in.is_at("as")) {
    WEIR_TRY(variable.type, parse_type_name(in));
  }
  if (in.take_words("default") && !in.take_words("null")) {
    WEIR_TRY(variable.default_value, parse_plain_value(in));
  }
  WEIR_TRY(variable.query, parse_item_query(in, state, variables));
  VariableBinding& binding = variables.emplace_back(VariableBinding{.name = variable.name.text, .type = variable.type});
  if (variable.default_value) binding.value = variable.default_value->text;
  return variable;
}

// kind 'title' [WITH (...)] [AS query]
Result<PanelDeclaration> parse_panel_declaration(TokenStream& in, const ParseState& state,
                                                 const std::vector<VariableBinding>& variables) {
  if (in.peek().kind != TokenKind::kName || find_panel_kind(in.peek().text) == nullptr) {
    std::vector<std::string_view> names;
    for (const PanelKind& kind : kPanelKinds) names.push_back(kind.name);
    const std::string_view meant = nearest(in.peek().text, names);
    return in.unexpected(
        fmt::format("VARIABLE or a panel: {}{}", alternatives_text(names), meant.empty() ? "" : "; " + did_you_mean(meant)));
  }
  PanelDeclaration panel;
  panel.kind = identifier_of(in.take());
  WEIR_TRY(panel.title, in.expect_string("a title in single quotes"));
  WEIR_TRY(panel.options, parse_plain_options(in));
  WEIR_TRY(panel.query, parse_item_query(in, state, variables));
  return panel;
}

}  // namespace

Result<Identifier> parse_plain_value(TokenStream& in) {
  if (in.is_at_symbol("-") && in.peek(1).kind == TokenKind::kNumber) {
    const Span sign = in.take().at;
    const std::string& digits = in.take().text;
    return Identifier{.text = "-" + digits, .at = in.since(sign)};
  }
  if (in.peek().kind != TokenKind::kString && in.peek().kind != TokenKind::kNumber && !in.is_at("true") && !in.is_at("false"))
    return in.unexpected("a number, true, false or a value in single quotes");
  return identifier_of(in.take());
}

Result<std::vector<Option>> parse_plain_options(TokenStream& in) {
  std::vector<Option> options;
  if (!in.take_words("with")) return options;
  WEIR_CHECK(in.expect_symbol("("));
  do {
    if (in.peek().kind != TokenKind::kName && in.peek().kind != TokenKind::kQuotedName) return in.unexpected("an option");
    Option& option = options.emplace_back();
    option.name = identifier_of(in.take());
    WEIR_CHECK(in.expect_symbol("="));
    WEIR_TRY(option.value, parse_plain_value(in));
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  return options;
}

Result<CreateDashboardStatement> parse_create_dashboard(TokenStream& in, ParseState& state, CreateMode creation) {
  CreateDashboardStatement dashboard;
  WEIR_TRY(dashboard.creation, parse_if_not_exists(in, creation));
  WEIR_TRY(dashboard.name, parse_object_name(in, "a dashboard name"));
  WEIR_TRY(dashboard.options, parse_plain_options(in));
  WEIR_CHECK(in.expect_symbol("("));
  if (in.take_symbol(")")) return dashboard;
  std::vector<VariableBinding> variables = time_range_variables(0, kDashboardCheckTimeUs);
  do {
    const Span begin = in.peek().at;
    if (in.take_words("variable")) {
      WEIR_TRY(VariableDeclaration variable, parse_variable_declaration(in, state, variables));
      dashboard.variables.push_back(std::move(variable));
    } else {
      WEIR_TRY(PanelDeclaration panel, parse_panel_declaration(in, state, variables));
      dashboard.panels.push_back(std::move(panel));
    }
    if (dashboard.panels.size() > kDashboardPanelsMax || dashboard.variables.size() > kDashboardVariablesMax)
      return in.text().error_at(
          begin, SqlState::kProgramLimitExceeded,
          fmt::format("dashboards can have at most {} panels and {} variables", kDashboardPanelsMax, kDashboardVariablesMax));
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  return dashboard;
}

Result<SelectStatement> parse_dashboard_query(TokenStream& in, const std::vector<VariableBinding>& variables,
                                              std::vector<std::string>* topics) {
  ParseState state;
  state.is_stored_query = false;
  state.topics = topics;
  state.variables = &variables;
  SelectStatement statement;
  WEIR_TRY(statement.query, parse_query(in, state));
  if (in.peek().kind != TokenKind::kEnd) return in.unexpected("the next clause of the query, \",\" or \")\"");
  if (!state.window_references.empty())
    return in.text().error_at(state.window_references[0].second.at, SqlState::kUndefinedObject,
                              "named windows are not allowed here", "use OVER (PARTITION BY ... ORDER BY ...)");
  return statement;
}

Result<ExprPtr> parse_variable_reference(TokenStream& in, const ParseState& state) {
  const Span begin = in.take().at;
  const bool is_parameter = state.endpoint != nullptr;
  WEIR_TRY(const Identifier name, in.expect_name(is_parameter ? "a parameter name" : "a variable name"));
  const auto variable = std::ranges::find(*state.variables, name.text, &VariableBinding::name);
  if (variable == state.variables->end())
    return in.text().error_at(in.since(begin), SqlState::kUndefinedParameter,
                              fmt::format("{} \"{}\" does not exist", is_parameter ? "parameter" : "variable", name.text),
                              is_parameter ? fmt::format("declare it after the endpoint's name: ({} text)", in.text().at(name.at))
                                           : fmt::format("declare it before its first use: VARIABLE {}", in.text().at(name.at)));
  if (is_parameter) state.endpoint->references.push_back({name.text, in.since(begin)});
  ExprPtr value = make_expr(is_parameter      ? Expr::Kind::kParameter
                            : variable->value ? Expr::Kind::kString
                                              : Expr::Kind::kNull,
                            begin);
  value->words.push_back(
      {is_parameter ? std::to_string(variable->parameter) : variable->value.value_or("null"), in.since(begin)});
  WEIR_TRY(value, finish_expr(in, std::move(value)));
  if (!variable->type) return value;
  ExprPtr cast = make_expr(Expr::Kind::kCast, begin);
  cast->words.push_back({"::", value->at});
  cast->type = *variable->type;
  cast->type.at = value->at;
  cast->operands.push_back(std::move(value));
  return finish_expr(in, std::move(cast));
}

}  // namespace weir::sql
