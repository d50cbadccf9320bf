// EXPLAIN [ANALYZE] [VERBOSE] statement, and EXPLAIN (option [value], ...) statement.
#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "weir/sql/parser/parser.h"

namespace weir::sql {

namespace {

// `value` is null when the option stands alone.
Result<bool> explain_flag(const SourceText& text, const Token& name, const Token* value) {
  if (value == nullptr) return true;
  std::string word = value->text;
  for (char& c : word) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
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
  constexpr std::string_view kHint = "supported options: VERBOSE, COSTS, FORMAT";
  if (name.text == "format") return set_explain_format(text, name, value, options);
  if (std::ranges::find(kFlags, name.text) == std::end(kFlags)) {
    return text.error_at(name.at, SqlState::kSyntaxError, fmt::format("unrecognized EXPLAIN option \"{}\"", name.text), kHint);
  }
  WEIR_TRY(const bool is_on, explain_flag(text, name, value));
  if (name.text == "verbose") {
    options.is_verbose = is_on;
  } else if (name.text == "costs") {
    options.has_costs = is_on;
  } else if (is_on) {
    return text.error_at(name.at, SqlState::kFeatureNotSupported,
                         fmt::format("EXPLAIN option \"{}\" is not supported", name.text), kHint);
  }
  return {};
}

}  // namespace

Result<ExplainOptions> Parser::explain_options() {
  ExplainOptions options;
  if (is_at("analyze") || is_at("analyse")) WEIR_CHECK(set_explain_option(text_, take(), nullptr, options));
  if (is_at("verbose")) {
    WEIR_CHECK(set_explain_option(text_, take(), nullptr, options));
    return options;
  }
  const Token& first = peek(1);
  const bool is_query = first.is_word("select") || first.is_word("with") || first.is_word("values") || first.is_symbol("(");
  if (is_query || !take_symbol("(")) return options;
  do {
    if (peek().kind != TokenKind::kName && peek().kind != TokenKind::kQuotedName) return unexpected("an option of EXPLAIN");
    const Token& option = take();
    const TokenKind kind = peek().kind;
    const bool has_value =
        kind == TokenKind::kName || kind == TokenKind::kQuotedName || kind == TokenKind::kString || kind == TokenKind::kNumber;
    WEIR_CHECK(set_explain_option(text_, option, has_value ? &take() : nullptr, options));
  } while (take_symbol(","));
  WEIR_CHECK(expect_list_end());
  return options;
}

Result<Statement> Parser::explain() {
  WEIR_TRY(const ExplainOptions options, explain_options());
  Statement explained;
  explained.is_explained = true;
  explained.explain = options;
  if (is_at_query() || is_at_symbol("(")) {
    CreateViewStatement view;
    view.is_materialized = true;
    needs_from_ = false;
    Result<Select> asked = query();
    needs_from_ = true;
    if (!asked) return fail(asked.error());
    view.query = std::move(*asked);
    explained.what = std::move(view);
    return explained;
  }
  if (!is_at("create")) return unexpected("SELECT or CREATE");
  WEIR_TRY(explained, create());
  explained.is_explained = true;
  explained.explain = options;
  // What is there already can be explained, too.
  if (auto* source = std::get_if<CreateSourceStatement>(&explained.what)) source->creation = CreateMode::kOrReplace;
  if (auto* table = std::get_if<CreateTableStatement>(&explained.what)) table->creation = CreateMode::kOrReplace;
  if (auto* sink = std::get_if<CreateSinkStatement>(&explained.what)) sink->creation = CreateMode::kOrReplace;
  if (auto* view = std::get_if<CreateViewStatement>(&explained.what)) view->creation = CreateMode::kOrReplace;
  if (auto* alert = std::get_if<CreateAlertStatement>(&explained.what)) alert->creation = CreateMode::kOrReplace;
  return explained;
}

}  // namespace weir::sql
