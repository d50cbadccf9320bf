// Parses ALTER ... RENAME TO and SET SCHEMA, COMMENT ON, CREATE SCHEMA, REFRESH MATERIALIZED VIEW, ALTER JOB and RESTORE CATALOG.
#include <algorithm>
#include <span>
#include <tuple>
#include <utility>

#include "weir/sql/parser/grammar.h"

namespace weir::sql {

bool is_at_rename(const TokenStream& in) {
  if (!in.is_at("alter")) return false;
  const std::span<const Token> ahead = in.rest();
  const auto end = std::ranges::find_if(ahead, [](const Token& token) { return token.is_symbol(";"); });
  const auto renames = [](const Token& a, const Token& b) {
    return (a.is_word("rename") && b.is_word("to")) || (a.is_word("set") && b.is_word("schema"));
  };
  return std::adjacent_find(ahead.begin(), end, renames) != end;
}

Result<Statement> parse_rename(TokenStream& in) {
  in.take();
  RenameStatement rename;
  WEIR_TRY(rename.kind, parse_object_kind(in, false));
  rename.if_exists = in.take_words("if exists");
  in.take_words("only");
  WEIR_TRY(rename.name, parse_name_of_kind(in, rename.kind));
  rename.sets_schema = in.take_words("set schema");
  if (!rename.sets_schema) WEIR_CHECK(in.expect_words("rename to"));
  WEIR_TRY(rename.new_name, in.expect_name("the new name"));
  return Statement{.what = std::move(rename)};
}

Result<Statement> parse_comment(TokenStream& in) {
  in.take();
  WEIR_CHECK(in.expect_words("on"));
  CommentStatement comment;
  if (in.take_words("column")) {
    WEIR_TRY(auto names, parse_qualified_column(in));
    std::tie(comment.name, comment.column) = std::move(names);
  } else {
    WEIR_TRY(comment.kind, parse_object_kind(in, false));
    WEIR_TRY(comment.name, parse_name_of_kind(in, comment.kind));
  }
  WEIR_CHECK(in.expect_words("is"));
  if (!in.take_words("null")) {
    WEIR_TRY(Identifier text, in.expect_string("a string or NULL"));
    comment.text = std::move(text.text);
  }
  return Statement{.what = std::move(comment)};
}

Result<Statement> parse_create_schema(TokenStream& in) {
  in.skip(2);
  CreateSchemaStatement schema;
  schema.if_not_exists = in.take_words("if not exists");
  WEIR_TRY(schema.name, in.expect_name("a schema name"));
  return Statement{.what = std::move(schema)};
}

Result<Statement> parse_refresh_view(TokenStream& in) {
  in.take();
  WEIR_CHECK(in.expect_words("materialized view"));
  in.take_words("concurrently");  // readers are never blocked
  RefreshViewStatement refresh;
  WEIR_TRY(refresh.view, parse_object_name(in, "a materialized view", NameUse::Role::kRead));
  in.take_words("with data");
  return Statement{.what = std::move(refresh)};
}

Result<Statement> parse_move_job(TokenStream& in) {
  in.skip(2);
  MoveJobStatement move;
  move.is_number = in.peek().kind == TokenKind::kNumber;
  if (move.is_number) {
    move.job = identifier_of(in.take());
  } else {
    WEIR_TRY(move.job, parse_object_name(in, "a job number or the name of an object"));
  }
  WEIR_CHECK(in.expect_words("move to"));
  if (!in.take_words("default")) {
    if (in.peek(1).kind != TokenKind::kEnd && !in.peek(1).is_symbol(";")) in.take_words("node");
    if (in.peek().kind == TokenKind::kNumber || in.peek().kind == TokenKind::kString) {
      move.member = identifier_of(in.take());
    } else {
      WEIR_TRY(move.member, in.expect_name("a node ID, the name of a member, or DEFAULT"));
    }
  }
  return Statement{.what = std::move(move)};
}

Result<Statement> parse_restore_catalog(TokenStream& in) {
  in.take();
  WEIR_CHECK(in.expect_words("catalog"));
  return Statement{.what = RestoreCatalogStatement{}};
}

}  // namespace weir::sql
