#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "weir/sql/parser/nearest.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

namespace {

struct KindWords {
  std::string_view one;
  std::string_view many;
};
constexpr KindWords kKinds[] = {{"source", "sources"}, {"table", "tables"},
                                {"view", "views"},     {"materialized view", "materialized views"},
                                {"alert", "alerts"},   {"sink", "sinks"}};

}  // namespace

Result<Statement> Parser::statement() {
  if (take_words("explain")) return explain();
  if (is_at_query() || is_at_symbol("(")) return ad_hoc_query();
  if (is_at_pause()) return pause();
  if (is_at_owner_change()) return change_owner();
  if (const UnsupportedSyntax* known = unsupported_statement(rest()))
    return error_at(peek(), known->state, known->summary, known->hint);
  if (is_at("create")) return create();
  if (is_at("insert")) return insert();
  if (is_at("update") || is_at("delete")) return update();
  if (is_at("drop")) return drop();
  if (is_at("show")) return show();
  if (is_at("describe") || is_at("desc")) return describe();
  constexpr std::string_view kBeginnings[] = {"create", "drop",   "explain", "show",  "describe",
                                              "select", "insert", "update",  "delete"};
  const std::string_view meant = peek().kind == TokenKind::kName ? nearest(peek().text, kBeginnings) : "";
  return unexpected(fmt::format("SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, SHOW or EXPLAIN{}{}",
                                meant.empty() ? "" : "; nearest: ", meant));
}

// A query that is asked once, with what only such a one may have behind it.
Result<Statement> Parser::ad_hoc_query() {
  SelectStatement ad_hoc_query;
  needs_from_ = false;
  Result<Select> asked = query();
  needs_from_ = true;
  if (!asked) return fail(asked.error());
  ad_hoc_query.query = std::move(*asked);
  Statement statement;
  statement.what = std::move(ad_hoc_query);
  return statement;
}

// "materialized view", also from MATERIALIZED VIEWS.
Result<std::string> Parser::object_kind(bool is_plural) {
  for (const KindWords& kind : kKinds) {
    if (take_words(is_plural ? kind.many : kind.one)) return std::string(kind.one);
  }
  constexpr std::string_view kOne = "SOURCE, TABLE, VIEW, MATERIALIZED VIEW, SINK or ALERT";
  constexpr std::string_view kMany = "SOURCES, TABLES, VIEWS, MATERIALIZED VIEWS, SINKS, ALERTS or CREATE and a name";
  constexpr std::string_view kWords[] = {"source",  "table",  "view",  "sink",  "materialized", "alert",
                                         "sources", "tables", "views", "sinks", "alerts"};
  const auto words = std::span(kWords).subspan(is_plural ? 4 : 0, is_plural ? 7 : 6);
  const std::string_view meant = peek().kind == TokenKind::kName ? nearest(peek().text, words) : "";
  return unexpected(fmt::format("{}{}{}", is_plural ? kMany : kOne, meant.empty() ? "" : "; nearest: ", meant));
}

Result<void> Parser::if_not_exists(CreateMode& creation) {
  if (!is_at("if")) return {};
  if (creation == CreateMode::kOrReplace)
    return error_at(peek(), SqlState::kSyntaxError, "OR REPLACE and IF NOT EXISTS exclude each other", "leave one out");
  take();
  creation = CreateMode::kIfNotExists;
  return expect_words("not exists");
}

Result<Statement> Parser::create() {
  take();
  Statement statement;
  CreateMode creation = take_words("or replace") ? CreateMode::kOrReplace : CreateMode::kPlain;
  if (const UnsupportedSyntax* known = unsupported_object_kind(rest()))
    return error_at(peek(), known->state, known->summary, known->hint);
  WEIR_TRY(const std::string kind, object_kind(false));
  if (kind == "source") {
    WEIR_TRY(statement.what, source(creation));
  } else if (kind == "table") {
    WEIR_TRY(statement.what, table(creation));
  } else if (kind == "sink") {
    WEIR_TRY(statement.what, sink(creation));
  } else if (kind == "alert") {
    WEIR_TRY(statement.what, alert(creation));
  } else {
    CreateViewStatement view;
    view.is_materialized = kind != "view";
    WEIR_CHECK(if_not_exists(creation));
    view.creation = creation;
    WEIR_TRY(view.name, name("a name for the view"));
    if (is_at_symbol("("))
      return error_at(peek(), SqlState::kFeatureNotSupported, "columns are named in the query", "write SELECT ... AS name");
    if (is_at("with")) return error_at(peek(), SqlState::kFeatureNotSupported, "a view has no options", "write AS SELECT");
    WEIR_CHECK(expect_words("as"));
    WEIR_TRY(view.query, query());
    statement.what = std::move(view);
  }
  return statement;
}

Result<Statement> Parser::drop() {
  take();
  DropStatement drop;
  WEIR_TRY(drop.kind, object_kind(false));
  if (take_words("if")) {
    WEIR_CHECK(expect_words("exists"));
    drop.if_exists = true;
  }
  do {
    WEIR_TRY(Identifier word, name("a name"));
    drop.names.push_back(std::move(word));
  } while (take_symbol(","));
  drop.is_cascade = take_words("cascade");
  if (!drop.is_cascade) take_words("restrict");
  Statement statement;
  statement.what = std::move(drop);
  return statement;
}

bool Parser::is_at_pause() const {
  if (!is_at("alter")) return false;
  const std::span<const Token> ahead = rest();
  const auto end =
      std::ranges::find_if(ahead, [](const Token& token) { return token.is_symbol(";") || token.kind == TokenKind::kEnd; });
  // "OWNER TO pause" names a user.
  return end - ahead.begin() > 2 && (end[-1].is_word("pause") || end[-1].is_word("resume")) && !end[-2].is_word("to");
}

Result<Statement> Parser::pause() {
  take();
  PauseStatement change;
  WEIR_TRY(change.kind, object_kind(false));
  change.if_exists = take_words("if exists");
  WEIR_TRY(change.name, name("a name"));
  change.is_resume = take_words("resume");
  if (!change.is_resume) WEIR_CHECK(expect_words("pause"));
  Statement statement;
  statement.what = std::move(change);
  return statement;
}

bool Parser::is_at_owner_change() const {
  if (is_at("reassign")) return true;
  if (!is_at("alter")) return false;
  const std::span<const Token> ahead = rest();
  const auto end = std::ranges::find_if(ahead, [](const Token& token) { return token.is_symbol(";"); });
  return std::any_of(ahead.begin(), end, [](const Token& token) { return token.is_word("owner"); });
}

Result<Statement> Parser::change_owner() {
  OwnerStatement change;
  if (take_words("alter")) {
    WEIR_TRY(change.kind, object_kind(false));
    if (take_words("if")) {
      WEIR_CHECK(expect_words("exists"));
      change.if_exists = true;
    }
    WEIR_TRY(Identifier word, name("a name"));
    change.names.push_back(std::move(word));
    WEIR_CHECK(expect_words("owner to"));
  } else {
    WEIR_CHECK(expect_words("reassign owned by"));
    do {
      WEIR_TRY(std::string user, user_name());
      change.from.push_back(std::move(user));
    } while (take_symbol(","));
    WEIR_CHECK(expect_words("to"));
  }
  WEIR_TRY(change.to, user_name());
  Statement statement;
  statement.what = std::move(change);
  return statement;
}

Result<std::string> Parser::user_name() {
  for (const std::string_view self : {"current_user", "session_user", "current_role", "user"}) {
    if (take_words(self)) return std::string();
  }
  WEIR_TRY(Identifier user, name("the name of a user"));
  return std::move(user.text);
}

Result<Statement> Parser::show() {
  take();
  ShowStatement show;
  if (take_words("create")) {
    for (const KindWords& kind : kKinds) {
      if (take_words(kind.one)) break;
    }
    WEIR_TRY(show.name, relation_name("a name"));
  } else {
    WEIR_TRY(show.kind, object_kind(true));
  }
  Statement statement;
  statement.what = std::move(show);
  return statement;
}

Result<Statement> Parser::describe() {
  take();
  ShowStatement show;
  show.is_description = true;
  WEIR_TRY(show.name, relation_name("a name"));
  Statement statement;
  statement.what = std::move(show);
  return statement;
}

}  // namespace weir::sql
