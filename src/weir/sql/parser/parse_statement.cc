#include <algorithm>
#include <span>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/sql/parser/grammar.h"
#include "weir/sql/parser/nearest.h"
#include "weir/sql/parser/unsupported_syntax.h"

namespace weir::sql {

namespace {

struct KindWords {
  std::string_view one;
  std::string_view many;
};
constexpr KindWords kKinds[] = {
    {"source", "sources"},     {"table", "tables"},      {"view", "views"},    {"materialized view", "materialized views"},
    {"alert", "alerts"},       {"sink", "sinks"},        {"index", "indexes"}, {"dashboard", "dashboards"},
    {"function", "functions"}, {"endpoint", "endpoints"}};

template <typename Kind>
Result<Statement> as_statement(Result<Kind> parsed) {
  if (!parsed) return fail(std::move(parsed).error());
  return Statement{.what = std::move(*parsed)};
}

Result<Statement> parse_drop(TokenStream& in) {
  ParseState no_topics;
  in.take();
  DropStatement drop;
  WEIR_TRY(drop.kind, in.take_words("schema") ? Result<std::string>("schema") : parse_object_kind(in, false));
  if (in.take_words("if")) {
    WEIR_CHECK(in.expect_words("exists"));
    drop.if_exists = true;
  }
  do {
    WEIR_TRY(Identifier word, drop.kind == "function" ? parse_name_of_kind(in, drop.kind)
                              : drop.kind == "schema" ? in.expect_name("a schema name")
                                                      : parse_relation_name(in, no_topics, "a name", NameUse::Role::kChanged));
    drop.names.push_back(std::move(word));
  } while (in.take_symbol(","));
  drop.is_cascade = in.take_words("cascade");
  if (!drop.is_cascade) in.take_words("restrict");
  if (drop.is_cascade && in.is_at("force"))
    return in.error_at(in.peek(), SqlState::kSyntaxError, "CASCADE and FORCE cannot be combined",
                       "CASCADE drops dependent objects, and FORCE stops them");
  drop.is_forced = drop.kind != "schema" && in.take_words("force");
  return Statement{.what = std::move(drop)};
}

bool is_at_pause(const TokenStream& in) {
  if (!in.is_at("alter")) return false;
  const std::span<const Token> ahead = in.rest();
  const auto end =
      std::ranges::find_if(ahead, [](const Token& token) { return token.is_symbol(";") || token.kind == TokenKind::kEnd; });
  const auto has_clause = [](const Token& a, const Token& b) {
    return a.is_word("resume") && (b.is_word("from") || b.is_word("keep"));
  };
  if (std::adjacent_find(ahead.begin(), end, has_clause) != end) return true;
  // "OWNER TO pause" names a user.
  return end - ahead.begin() > 2 && (end[-1].is_word("pause") || end[-1].is_word("resume")) && !end[-2].is_word("to");
}

template <typename Integer>
Result<Integer> parse_resume_number(TokenStream& in, std::string_view expected) {
  const auto number = parse_integer<Integer>(in.peek().text);
  if (in.peek().kind != TokenKind::kNumber || !number) return in.unexpected(expected);
  in.take();
  return *number;
}

Result<void> parse_resume_position(TokenStream& in, PauseStatement& change) {
  if (in.is_at("earliest") || in.is_at("latest")) {
    change.from = identifier_of(in.take());
    return {};
  }
  if (!in.take_words("offsets")) {
    const bool is_time = in.take_words("timestamp") || in.take_words("timestamptz");
    WEIR_TRY(change.from, in.expect_string(is_time ? "a timestamp in quotes" : "EARLIEST, LATEST, TIMESTAMP or OFFSETS"));
    return {};
  }
  WEIR_CHECK(in.expect_symbol("("));
  do {
    PauseStatement::PartitionOffset& one = change.offsets.emplace_back();
    one.at = in.peek().at;
    WEIR_TRY(one.partition, parse_resume_number<int32_t>(in, "a partition number"));
    WEIR_CHECK(in.expect_symbol("="));
    WEIR_TRY(one.offset, parse_resume_number<int64_t>(in, "an offset"));
  } while (in.take_symbol(","));
  return in.expect_list_end();
}

Result<Statement> parse_pause(TokenStream& in) {
  in.take();
  PauseStatement change;
  WEIR_TRY(change.kind, parse_object_kind(in, false));
  change.if_exists = in.take_words("if exists");
  WEIR_TRY(change.name, parse_object_name(in, "a name"));
  change.is_resume = in.take_words("resume");
  if (!change.is_resume) WEIR_CHECK(in.expect_words("pause"));
  if (change.is_resume && in.is_at("keep")) {
    change.keep_rows = in.take().at;
    WEIR_CHECK(in.expect_words("rows"));
  }
  if (change.is_resume && in.take_words("from")) WEIR_CHECK(parse_resume_position(in, change));
  return Statement{.what = std::move(change)};
}

Result<Statement> parse_resend(TokenStream& in) {
  in.take();
  ResendStatement resend;
  WEIR_TRY(resend.kind, parse_object_kind(in, false));
  resend.if_exists = in.take_words("if exists");
  WEIR_TRY(resend.name, parse_object_name(in, "a name"));
  WEIR_CHECK(in.expect_words("resend"));
  return Statement{.what = std::move(resend)};
}

Result<Statement> parse_alter_warning(TokenStream& in) {
  WarningStatement change;
  do {
    WEIR_TRY(Identifier id, in.expect_string("the ID of a warning in single quotes"));
    change.ids.push_back(std::move(id.text));
  } while (in.take_symbol(","));
  change.is_reopen = in.take_words("reopen");
  if (!change.is_reopen && !in.take_words("acknowledge")) return in.unexpected("ACKNOWLEDGE or REOPEN");
  return Statement{.what = std::move(change)};
}

// By VersionAction.
constexpr std::string_view kVersionActionWords[] = {"accept", "revert", "rebuild", "discard"};

// Whether ALTER has this word after the name. The words are not reserved, so they may also name a column, a user or the object.
bool is_at_alter_action(const TokenStream& in, std::string_view word) {
  if (!in.is_at("alter")) return false;
  size_t at = in.peek(1).is_word("materialized") ? 3 : 2;
  if (in.peek(at).is_word("if") && in.peek(at + 1).is_word("exists")) at += 2;
  while (in.peek(at + 1).is_symbol(".")) at += 2;
  return in.peek(at + 1).is_word(word);
}

std::optional<VersionAction> version_action_ahead(const TokenStream& in) {
  const auto* const word =
      std::ranges::find_if(kVersionActionWords, [&](std::string_view one) { return is_at_alter_action(in, one); });
  if (word == std::end(kVersionActionWords)) return std::nullopt;
  return static_cast<VersionAction>(word - std::begin(kVersionActionWords));
}

Result<Statement> parse_version_change(TokenStream& in, VersionAction action) {
  in.take();
  VersionStatement change;
  change.action = action;
  WEIR_TRY(change.kind, parse_object_kind(in, false));
  change.if_exists = in.take_words("if exists");
  WEIR_TRY(change.name, parse_object_name(in, "a name"));
  WEIR_CHECK(in.expect_words(kVersionActionWords[static_cast<size_t>(action)]));
  return Statement{.what = std::move(change)};
}

Result<Statement> parse_refresh(TokenStream& in) {
  in.skip(2);
  RefreshStatement refresh;
  refresh.if_exists = in.take_words("if exists");
  WEIR_TRY(refresh.name, parse_object_name(in, "a source name"));
  in.take();
  return Statement{.what = std::move(refresh)};
}

bool is_at_owner_change(const TokenStream& in) {
  if (in.is_at("reassign")) return true;
  if (!in.is_at("alter")) return false;
  const std::span<const Token> ahead = in.rest();
  const auto end = std::ranges::find_if(ahead, [](const Token& token) { return token.is_symbol(";"); });
  return std::any_of(ahead.begin(), end, [](const Token& token) { return token.is_word("owner"); });
}

Result<std::string> parse_user_name(TokenStream& in) {
  for (const std::string_view self : {"current_user", "session_user", "current_role", "user"}) {
    if (in.take_words(self)) return std::string();
  }
  WEIR_TRY(Identifier user, in.expect_name("a user name"));
  return std::move(user.text);
}

Result<Statement> parse_owner_change(TokenStream& in) {
  OwnerStatement change;
  if (in.take_words("alter")) {
    WEIR_TRY(change.kind, parse_object_kind(in, false));
    if (in.take_words("if")) {
      WEIR_CHECK(in.expect_words("exists"));
      change.if_exists = true;
    }
    WEIR_TRY(Identifier word, parse_name_of_kind(in, change.kind));
    change.names.push_back(std::move(word));
    WEIR_CHECK(in.expect_words("owner to"));
  } else {
    WEIR_CHECK(in.expect_words("reassign owned by"));
    do {
      WEIR_TRY(std::string user, parse_user_name(in));
      change.from.push_back(std::move(user));
    } while (in.take_symbol(","));
    WEIR_CHECK(in.expect_words("to"));
  }
  WEIR_TRY(change.to, parse_user_name(in));
  return Statement{.what = std::move(change)};
}

Result<Statement> parse_show(TokenStream& in, ParseState& state) {
  in.take();
  ShowStatement show;
  if (in.take_words("create")) {
    const bool is_name_only = in.peek(1).kind == TokenKind::kEnd || in.peek(1).is_symbol(";");
    const bool is_function = !is_name_only && in.is_at("function") && !in.peek(1).is_symbol(".");
    for (const KindWords& kind : kKinds) {
      if (kind.one == "function" && !is_function) continue;
      if (kind.one == "endpoint" && in.peek(1).is_symbol(".")) continue;
      if ((is_name_only && (kind.one == "index" || kind.one == "dashboard")) || in.take_words(kind.one)) break;
    }
    WEIR_TRY(show.name, is_function || in.peek(1).is_symbol("(") ? parse_name_of_kind(in, "function")
                                                                 : parse_relation_name(in, state, "a name"));
  } else if (in.take_words("connectors")) {
    show.kind = "connector";
  } else if (in.take_words("schemas")) {
    show.kind = "schema";
  } else if (in.take_words("jobs")) {
    show.kind = "job";
  } else if (in.take_words("warnings")) {
    show.kind = "warning";
  } else if (in.take_words("watermarks")) {
    show.kind = "watermark";
  } else if (in.take_words("waiting")) {
    WEIR_CHECK(in.expect_words("firings"));
    show.kind = "waiting firing";
  } else if (in.take_words("statistics")) {
    in.take_words("for");
    show.is_statistics = true;
    WEIR_TRY(show.name, parse_relation_name(in, state, "a materialized view, a sink or an alert"));
  } else {
    WEIR_TRY(show.kind, parse_object_kind(in, true));
  }
  return Statement{.what = std::move(show)};
}

Result<Statement> parse_describe(TokenStream& in, ParseState& state) {
  in.take();
  ShowStatement show;
  show.is_describe = true;
  WEIR_TRY(show.name, parse_relation_name(in, state, "a name"));
  return Statement{.what = std::move(show)};
}

// SUBSCRIBE [TO] {relation | query} [WITH (snapshot = false)]
Result<Statement> parse_subscribe(TokenStream& in, ParseState& state) {
  in.take();
  in.take_words("to");
  SubscribeStatement subscribe;
  if (is_at_query(in) || in.is_at_symbol("(")) {
    WEIR_TRY(subscribe.query, parse_query(in, state));
  } else {
    WEIR_TRY(subscribe.view, parse_relation_name(in, state, "a relation or a query"));
    subscribe.query.from.name = subscribe.view;
    subscribe.query.from.at = subscribe.query.at = subscribe.view.at;
    SelectItem& all = subscribe.query.items.emplace_back();
    all.value = make_expr(Expr::Kind::kStar, subscribe.view.at);
    all.value->has_last = true;
  }
  WEIR_TRY(subscribe.options, parse_options(in, "snapshot"));
  return Statement{.what = std::move(subscribe)};
}

// CREATE INDEX [IF NOT EXISTS] [name] ON view [USING btree] (column, ...)
Result<CreateIndexStatement> parse_create_index(TokenStream& in, ParseState& state, CreateMode creation) {
  CreateIndexStatement index;
  in.take_words("concurrently");  // an index never blocks its view
  WEIR_TRY(index.creation, parse_if_not_exists(in, creation));
  index.name.at = in.peek().at;
  if (!in.is_at("on")) {
    WEIR_TRY(index.name, parse_object_name(in, "an index name or ON"));
  }
  WEIR_CHECK(in.expect_words("on"));
  WEIR_TRY(index.view, parse_relation_name(in, state, "a table or a materialized view", NameUse::Role::kChanged));
  if (in.take_words("using") && !in.take_words("btree")) {
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "btree is the only index method", "remove the USING clause");
  }
  WEIR_CHECK(in.expect_symbol("("));
  do {
    if (in.is_at_symbol("(") || in.peek(1).is_symbol("("))
      return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "indexes on expressions are not supported",
                         "add the expression to the view as a column");
    WEIR_TRY(Identifier column, in.expect_name("a column of the view"));
    index.columns.push_back(std::move(column));
    // An index is read in either direction, so its declared order is ignored.
    if (!in.take_words("asc")) in.take_words("desc");
    if (!in.take_words("nulls first")) in.take_words("nulls last");
  } while (in.take_symbol(","));
  WEIR_CHECK(in.expect_list_end());
  if (in.is_at("where"))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "partial indexes are not supported", "remove the WHERE clause");
  return index;
}

Result<CreateViewStatement> parse_create_view(TokenStream& in, ParseState& state, CreateMode creation, bool is_materialized) {
  CreateViewStatement view;
  view.is_materialized = is_materialized;
  WEIR_TRY(view.creation, parse_if_not_exists(in, creation));
  WEIR_TRY(view.name, parse_object_name(in, "a view name"));
  WEIR_TRY(view.column_names, parse_column_names(in));
  if (in.is_at("with") && !view.is_materialized && in.peek(2).is_word("security_barrier"))
    return in.error_at(in.peek(2), SqlState::kFeatureNotSupported, "security_barrier is not supported",
                       "a reader of a plain view needs access to its inputs; share a materialized view instead");
  if (in.is_at("with") && !view.is_materialized)
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "view options are not supported",
                       "a plain view has no state; set them on the materialized view, sink or alert that reads it");
  WEIR_TRY(view.options, parse_options(in, "ttl, allowed_lateness"));
  WEIR_CHECK(in.expect_words("as"));
  if (!view.is_materialized) state.clock_error = &view.clock_error;
  Result<Select> query = parse_query(in, state);
  state.clock_error = nullptr;
  WEIR_TRY(view.query, std::move(query));
  if (view.is_materialized) {
    WEIR_TRY(view.emit_on_window_close, parse_emit_on_window_close(in));
  }
  if (in.is_at("with") && in.peek(1).is_symbol("("))
    return in.error_at(in.peek(), SqlState::kSyntaxError, "WITH (...) cannot follow the query of a view",
                       "write the options before AS: CREATE MATERIALIZED VIEW name WITH (ttl = '30 days') AS SELECT ...");
  return view;
}

}  // namespace

Result<std::string> parse_object_kind(TokenStream& in, bool is_plural) {
  for (const KindWords& kind : kKinds) {
    if (in.take_words(is_plural ? kind.many : kind.one)) return std::string(kind.one);
  }
  constexpr std::string_view kOne = "SOURCE, TABLE, VIEW, MATERIALIZED VIEW, INDEX, SINK, ALERT, DASHBOARD, ENDPOINT or FUNCTION";
  constexpr std::string_view kMany =
      "SOURCES, TABLES, VIEWS, MATERIALIZED VIEWS, INDEXES, SINKS, ALERTS, DASHBOARDS, ENDPOINTS, FUNCTIONS, CONNECTORS, JOBS, "
      "WATERMARKS, WAITING FIRINGS, STATISTICS or CREATE and a name";
  constexpr std::string_view kWords[] = {"source",    "table",    "view",     "index",      "sink",       "materialized", "alert",
                                         "dashboard", "function", "endpoint", "endpoints",  "sources",    "tables",       "views",
                                         "sinks",     "alerts",   "indexes",  "statistics", "dashboards", "functions"};
  const auto words = is_plural ? std::span(kWords).subspan(5) : std::span(kWords).first(10);
  const std::string_view meant = in.peek().kind == TokenKind::kName ? nearest(in.peek().text, words) : "";
  return in.unexpected(fmt::format("{}{}", is_plural ? kMany : kOne, meant.empty() ? "" : "; " + did_you_mean(meant)));
}

Result<std::optional<Span>> parse_emit_on_window_close(TokenStream& in) {
  const Span begin = in.peek().at;
  if (!in.take_words("emit on")) return std::nullopt;
  WEIR_CHECK(in.expect_words("window close"));
  return in.since(begin);
}

Result<Statement> parse_statement_body(TokenStream& in, ParseState& state) {
  if (in.take_words("explain")) return parse_explain(in, state);
  if (is_at_query(in) || in.is_at_symbol("(")) return as_statement(parse_ad_hoc_query(in, state));
  if (is_at_access_statement(in)) return parse_access_statement(in);
  if (in.is_at("alter") && in.peek(1).is_word("job")) return parse_move_job(in);
  if (in.take_words("alter warning")) return parse_alter_warning(in);
  if (in.is_at("restore")) return parse_restore_catalog(in);
  if (is_at_source_action(in, "refresh")) return parse_refresh(in);
  if (is_at_source_action(in, "snapshot")) return parse_snapshot(in);
  if (is_at_alter_table(in)) return parse_alter_table(in, state);
  if (is_at_silence(in)) return parse_silence(in);
  if (in.is_at("test") && in.peek(1).is_word("alert")) return parse_test_alert(in, state);
  if (is_at_rename(in)) return parse_rename(in);
  if (is_at_pause(in)) return parse_pause(in);
  if (is_at_alter_action(in, "resend")) return parse_resend(in);
  if (const std::optional<VersionAction> action = version_action_ahead(in)) return parse_version_change(in, *action);
  if (is_at_owner_change(in)) return parse_owner_change(in);
  if (const UnsupportedSyntax* known = unsupported_statement(in.rest()))
    return in.error_at(in.peek(), known->state, known->summary, known->hint);
  if (in.is_at("create") && in.peek(1).is_word("schema")) return parse_create_schema(in);
  if (in.is_at("create")) return parse_create(in, state);
  if (in.is_at("comment")) return parse_comment(in);
  if (in.is_at("refresh")) return parse_refresh_view(in);
  if (in.is_at("truncate")) return parse_truncate(in, state);
  if (in.is_at("copy")) return parse_copy_from(in, state);
  if (in.is_at("insert")) return as_statement(parse_insert(in, state));
  if (in.is_at("update") || in.is_at("delete")) return parse_update(in, state);
  if (in.is_at("drop")) return parse_drop(in);
  if (in.is_at("show")) return parse_show(in, state);
  if (in.is_at("backtest")) return parse_backtest(in, state);
  if (in.is_at("subscribe")) return parse_subscribe(in, state);
  if (in.is_at("describe") || in.is_at("desc")) return parse_describe(in, state);
  constexpr std::string_view kBeginnings[] = {"create", "drop",   "explain", "show",   "describe",
                                              "select", "insert", "update",  "delete", "subscribe"};
  const std::string_view meant = in.peek().kind == TokenKind::kName ? nearest(in.peek().text, kBeginnings) : "";
  return in.unexpected(fmt::format("SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, SHOW or EXPLAIN{}",
                                   meant.empty() ? "" : "; " + did_you_mean(meant)));
}

// An ad hoc query, which may omit FROM and use the current time.
Result<SelectStatement> parse_ad_hoc_query(TokenStream& in, ParseState& state) {
  state.is_stored_query = false;
  WEIR_TRY(Select query, parse_query(in, state));
  state.is_stored_query = true;
  return SelectStatement{std::move(query)};
}

Result<CreateMode> parse_if_not_exists(TokenStream& in, CreateMode creation) {
  if (!in.is_at("if")) return creation;
  if (creation == CreateMode::kOrReplace)
    return in.error_at(in.peek(), SqlState::kSyntaxError, "OR REPLACE and IF NOT EXISTS cannot be used together",
                       "remove one of them");
  in.take();
  WEIR_CHECK(in.expect_words("not exists"));
  return CreateMode::kIfNotExists;
}

Result<Statement> parse_create(TokenStream& in, ParseState& state) {
  in.take();
  const CreateMode creation = in.take_words("or replace") ? CreateMode::kOrReplace : CreateMode::kPlain;
  if (const UnsupportedSyntax* known = unsupported_object_kind(in.rest()))
    return in.error_at(in.peek(), known->state, known->summary, known->hint);
  WEIR_TRY(const std::string kind, parse_object_kind(in, false));
  if (kind == "source") return parse_any_source(in, state, creation);
  if (kind == "table") return parse_create_table(in, state, creation);
  if (kind == "sink") return as_statement(parse_create_sink(in, state, creation));
  if (kind == "alert") return as_statement(parse_create_alert(in, state, creation));
  if (kind == "dashboard") return as_statement(parse_create_dashboard(in, state, creation));
  if (kind == "endpoint") return as_statement(parse_create_endpoint(in, state, creation));
  if (kind == "function") return as_statement(parse_create_function(in, creation));
  if (kind == "index") return as_statement(parse_create_index(in, state, creation));
  return as_statement(parse_create_view(in, state, creation, kind != "view"));
}

}  // namespace weir::sql
