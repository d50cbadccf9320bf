// EXPLAIN [ANALYZE] [VERBOSE] subject, and EXPLAIN (option [value], ...) subject. The subject is a query, a CREATE statement, or
// an existing materialized view, sink or alert.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/parser/grammar.h"

namespace weir::sql {

namespace {

// `value` is null if the option has no value.
Result<bool> explain_flag(const SourceText& text, const Token& name, const Token* value) {
  if (value == nullptr) return true;
  const std::string word = ascii_lower(value->text);
  if (word == "true" || word == "on" || word == "1") return true;
  if (word == "false" || word == "off" || word == "0") return false;
  return text.error_at(value->at, SqlState::kSyntaxError, fmt::format("{} requires a Boolean value", name.text));
}

Result<void> set_explain_format(const SourceText& text, const Token& name, const Token* value, ExplainOptions& options) {
  constexpr std::string_view kHint = "supported formats: TEXT, JSON";
  if (value == nullptr) return text.error_at(name.at, SqlState::kSyntaxError, "format requires a parameter", kHint);
  options.is_json = value->text == "json";
  if (options.is_json || value->text == "text") return {};
  if (value->text == "xml" || value->text == "yaml") {
    return text.error_at(value->at, SqlState::kFeatureNotSupported,
                         fmt::format("EXPLAIN format {} is not supported", value->text), kHint);
  }
  return text.error_at(value->at, SqlState::kInvalidParameterValue,
                       fmt::format("unrecognized value for EXPLAIN option \"format\": \"{}\"", value->text), kHint);
}

Result<void> set_explain_option(const SourceText& text, const Token& name, const Token* value, ExplainOptions& options) {
  constexpr std::string_view kFlags[] = {"verbose",  "costs",   "analyze", "analyse", "buffers",
                                         "settings", "summary", "timing",  "wal"};
  constexpr std::string_view kHint = "supported options: ANALYZE, VERBOSE, COSTS, FORMAT";
  if (name.text == "format") return set_explain_format(text, name, value, options);
  if (std::ranges::find(kFlags, name.text) == std::end(kFlags)) {
    return text.error_at(name.at, SqlState::kSyntaxError, fmt::format("unrecognized EXPLAIN option \"{}\"", name.text), kHint);
  }
  WEIR_TRY(const bool is_on, explain_flag(text, name, value));
  if (name.text == "verbose") {
    options.is_verbose = is_on;
  } else if (name.text == "costs") {
    options.has_costs = is_on;
  } else if (name.text == "analyze" || name.text == "analyse") {
    options.is_analyze = is_on;
  } else if (is_on) {
    return text.error_at(name.at, SqlState::kFeatureNotSupported,
                         fmt::format("EXPLAIN option \"{}\" is not supported", name.text), kHint);
  }
  return {};
}

Result<ExplainOptions> parse_explain_options(TokenStream& in) {
  ExplainOptions options;
  if (in.is_at("analyze") || in.is_at("analyse")) WEIR_CHECK(set_explain_option(in.text(), in.take(), nullptr, options));
  if (in.is_at("verbose")) {
    WEIR_CHECK(set_explain_option(in.text(), in.take(), nullptr, options));
    return options;
  }
  const Token& first = in.peek(1);
  const bool is_query = first.is_word("select") || first.is_word("with") || first.is_word("values") || first.is_symbol("(");
  if (is_query || !in.take_symbol("(")) return options;
  do {
    if (in.peek().kind != TokenKind::kName && in.peek().kind != TokenKind::kQuotedName) return in.unexpected("an EXPLAIN option");
    const Token& option = in.take();
    const TokenKind kind = in.peek().kind;
    const bool has_value =
        kind == TokenKind::kName || kind == TokenKind::kQuotedName || kind == TokenKind::kString || kind == TokenKind::kNumber;
    WEIR_CHECK(set_explain_option(in.text(), option, has_value ? &in.take() : nullptr, options));
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  return options;
}

Result<Statement> parse_explained_subject(TokenStream& in, ParseState& state, bool is_analyze) {
  for (const std::string_view kind : {"materialized view", "sink", "alert"}) {
    if (!in.take_words(kind)) continue;
    ShowStatement show{.kind = std::string(kind), .name = {}, .is_statistics = true};
    WEIR_TRY(show.name, parse_relation_name(in, state, "a name"));
    return Statement{.what = std::move(show)};
  }
  if (is_at_query(in) || in.is_at_symbol("(")) {
    WEIR_TRY(SelectStatement select, parse_ad_hoc_query(in, state));
    if (is_analyze) return Statement{.what = std::move(select)};
    return Statement{.what = CreateViewStatement{.query = std::move(select.query), .is_materialized = true}};
  }
  if (!in.is_at("create")) return in.unexpected("SELECT, CREATE, MATERIALIZED VIEW, SINK or ALERT");
  const Token& create = in.peek();
  if (is_analyze) {
    return in.error_at(create, SqlState::kFeatureNotSupported, "EXPLAIN ANALYZE of a CREATE statement is not supported",
                       "create the object, then run EXPLAIN ANALYZE MATERIALIZED VIEW name");
  }
  WEIR_TRY(Statement explained, parse_create(in, state));
  if (std::holds_alternative<CreateTableAsStatement>(explained.what))
    return in.error_at(create, SqlState::kFeatureNotSupported, "EXPLAIN of CREATE TABLE AS is not supported",
                       "explain its query");
  if (std::holds_alternative<CreateIndexStatement>(explained.what))
    return in.error_at(create, SqlState::kFeatureNotSupported, "an index has no plan", "explain a query that reads its view");
  if (std::holds_alternative<CreateDashboardStatement>(explained.what))
    return in.error_at(create, SqlState::kFeatureNotSupported, "a dashboard has no plan", "explain the query of a panel");
  if (std::holds_alternative<CreateEndpointStatement>(explained.what))
    return in.error_at(create, SqlState::kFeatureNotSupported, "an endpoint has no plan", "explain its query, with values");
  if (std::holds_alternative<CreateFunctionStatement>(explained.what))
    return in.error_at(create, SqlState::kFeatureNotSupported, "a function has no plan", "explain a query that calls it");
  // Treat it as OR REPLACE, so that an existing object can be explained too.
  if (auto* source = std::get_if<CreateSourceStatement>(&explained.what)) source->creation = CreateMode::kOrReplace;
  if (auto* table = std::get_if<CreateTableStatement>(&explained.what)) table->creation = CreateMode::kOrReplace;
  if (auto* sink = std::get_if<CreateSinkStatement>(&explained.what)) sink->creation = CreateMode::kOrReplace;
  if (auto* view = std::get_if<CreateViewStatement>(&explained.what)) view->creation = CreateMode::kOrReplace;
  if (auto* alert = std::get_if<CreateAlertStatement>(&explained.what)) alert->creation = CreateMode::kOrReplace;
  return explained;
}

}  // namespace

Result<Statement> parse_explain(TokenStream& in, ParseState& state) {
  WEIR_TRY(const ExplainOptions options, parse_explain_options(in));
  WEIR_TRY(Statement explained, parse_explained_subject(in, state, options.is_analyze));
  explained.is_explain = true;
  explained.explain = options;
  return explained;
}

}  // namespace weir::sql
