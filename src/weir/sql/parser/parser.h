// Tokens as statements: PostgreSQL's grammar as far as we have it, with RisingWave's words for streams.
//
// Errors   kInvalidArgument, as SourceText::refuse makes them
// Stack    terms and queries nest kDepthMax deep; chains of operators are read by loops
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "weir/sql/parser/lexer.h"
#include "weir/sql/parser/precedence.h"
#include "weir/sql/parser/syntax.h"

namespace weir::sql {

class Parser {
 public:
  explicit Parser(const SourceText& text) : text_(text), tokens_(tokens_of(text.all())) {}

  // The next statement; nothing when the text is at its end.
  Result<std::optional<Statement>> next();
  // Relations that stand for topics (topics.NAME), as they were named so far.
  const std::vector<std::string>& topics() const { return topics_; }

 private:
  // parser.cc: the place in the text
  const Token& peek(size_t ahead = 0) const;
  std::span<const Token> rest() const { return std::span(tokens_).subspan(place_); }
  bool is_at(std::string_view word) const { return peek().is_word(word); }
  bool is_at_symbol(std::string_view symbol) const { return peek().is_symbol(symbol); }
  const Token& take() { return tokens_[place_++]; }
  // Over the words, if they are next, separated by one space.
  bool take_words(std::string_view words);
  bool take_symbol(std::string_view symbol);
  Result<void> expect_words(std::string_view words);
  Result<void> expect_symbol(std::string_view symbol);
  Result<void> expect_list_end();
  Span since(Span begin) const;
  [[nodiscard]] std::unexpected<Error> unexpected(std::string_view expected) const;
  [[nodiscard]] std::unexpected<Error> error_at(const Token& at, SqlState state, std::string_view summary,
                                                std::string_view hint = {}) const;
  // A name of a relation or a column.
  Result<Identifier> name(std::string_view expected);
  // The name of something that can be read, perhaps with public or topics before it.
  Result<Identifier> relation_name(std::string_view expected);
  Result<Identifier> string(std::string_view expected);
  Identifier identifier_of(const Token& token) const;

  // parse_statement.cc
  Result<Statement> statement();
  Result<Statement> ad_hoc_query();
  Result<Statement> create();
  Result<Statement> drop();
  // Of ALTER only the change of owner is there.
  bool is_at_owner_change() const;
  Result<Statement> change_owner();
  bool is_at_pause() const;
  Result<Statement> pause();
  // Of a user; empty for CURRENT_USER.
  Result<std::string> user_name();
  Result<Statement> show();
  Result<Statement> describe();
  Result<std::string> object_kind(bool is_plural);
  Result<void> if_not_exists(CreateMode& creation);
  // parse_explain.cc
  Result<Statement> explain();
  Result<ExplainOptions> explain_options();
  // parse_source.cc
  Result<CreateSourceStatement> source(CreateMode creation);
  // (name = value, ...) behind WITH. `examples` are named when something else stands there.
  Result<std::vector<Option>> options(std::string_view examples);
  Result<Identifier> option_value();
  // parse_table.cc
  Result<CreateTableStatement> table(CreateMode creation);
  Result<ColumnDeclaration> table_column(CreateTableStatement& table);
  Result<void> primary_key(CreateTableStatement& table);
  Result<Statement> insert();
  Result<std::vector<ExprPtr>> row();
  Result<Statement> update();
  // parse_sink.cc
  Result<CreateSinkStatement> sink(CreateMode creation);
  // parse_alert.cc
  Result<CreateAlertStatement> alert(CreateMode creation);
  Result<NotificationCall> notification();
  // parse_select.cc
  // With WITH before it, or in parentheses.
  Result<Select> query();
  Result<Select> nested_query();
  Result<Select> set_operation(SetOperation strongest);
  Result<Select> select();
  Result<Select> values();
  Result<SelectItem> select_item();
  Result<void> with(std::vector<NamedQuery>& with);
  Result<void> order_by(std::vector<OrderItem>& order);
  Result<void> order_and_limit(Select& query);
  Result<ExprPtr> fetched_rows();
  bool is_at_query() const;
  // parse_relation.cc
  Result<Relation> relations();
  Result<Relation> joined();
  Result<Relation> relation();
  Result<Relation> deeper_relation();
  Result<Relation> windows();
  Result<Relation> function_relation();
  Result<void> join_condition(Join& join, bool is_cross);
  Result<std::optional<Identifier>> alias();
  Result<std::vector<Identifier>> column_names();
  // parse_expression.cc
  Result<ExprPtr> expression(Level least = kAnyLevel);
  Result<ExprPtr> continued(ExprPtr left, Level level);
  Result<ExprPtr> infix(ExprPtr left, Level level);
  Result<ExprPtr> negatable(ExprPtr left, bool is_negated);
  Result<ExprPtr> quantified(ExprPtr value, const Identifier& comparison);
  Result<ExprPtr> is_test(ExprPtr left);
  // parse_operand.cc
  Result<ExprPtr> operand();
  Result<ExprPtr> primary();
  Result<ExprPtr> parenthesised();
  Result<ExprPtr> literal();
  Result<ExprPtr> case_expr();
  Result<ExprPtr> column();
  Result<ExprPtr> call();
  Result<void> after_call(Expr& expr);
  Result<std::shared_ptr<WindowSpec>> window_spec();
  Result<void> named_windows(size_t first);
  Result<void> frame(WindowSpec& window);
  Result<std::optional<int64_t>> frame_edge(bool is_begin);
  Result<ExprPtr> subquery_expr(Expr::Kind kind, Span begin);
  Result<ExprPtr> array();
  Result<ExprPtr> suffixes(ExprPtr expr);
  // OPERATOR(pg_catalog.~), as drivers write it: its place in the text becomes that of one token.
  Result<Identifier> operator_word();
  Result<void> collation();
  // now() and its like: only a query that is asked once has a moment.
  bool is_at_clock() const;
  Result<ExprPtr> clock();
  Result<ExprPtr> special_call();
  Result<ExprPtr> cast_call();
  Result<TypeName> type_name();
  bool is_at_typed_literal() const;
  Result<ExprPtr> typed_literal();
  ExprPtr make(Expr::Kind kind, Span begin) const;
  // Sets the span and the depth. Errors: deeper than kDepthMax.
  Result<ExprPtr> finish(ExprPtr expr) const;

  const SourceText& text_;
  std::vector<Token> tokens_;
  size_t place_ = 0;
  uint32_t depth_ = 0;
  uint32_t depth_of_exists_ = 0;                             // of the query that is asked for its existence only
  bool needs_from_ = true;                                   // a view reads something
  std::string_view may_follow_;                              // what a statement could go on with where it ended
  std::vector<std::pair<Expr*, Identifier>> named_windows_;  // OVER name: until WINDOW has said what it is
  std::optional<size_t> bare_alias_;                         // the token that was last taken for a name without AS
  std::vector<std::string> topics_;
};

}  // namespace weir::sql
