// Parses GROUP BY, with GROUPING SETS, ROLLUP and CUBE.
#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

Result<ExprPtr> parse_grouping_element(TokenStream& in, ParseState& state);

// The list in parentheses after the word `sets`, `rollup` or `cube`.
Result<ExprPtr> parse_grouping_list(TokenStream& in, ParseState& state, Span begin) {
  if (state.depth >= kDepthMax) {
    return in.error_at(in.peek(), SqlState::kStatementTooComplex,
                       fmt::format("grouping sets are nested more than {} levels deep", kDepthMax));
  }
  ExprPtr list = make_expr(Expr::Kind::kGroupingSets, begin);
  list->words.push_back(identifier_of(in.take()));
  const bool can_nest = list->words[0].text == "sets";
  WEIR_CHECK(in.expect_symbol("("));
  ++state.depth;
  do {
    WEIR_TRY(ExprPtr element, can_nest ? parse_grouping_element(in, state) : parse_expression(in, state));
    list->operands.push_back(std::move(element));
  } while (in.take_symbol(","));
  --state.depth;
  WEIR_CHECK(in.expect_list_end());
  return finish_expr(in, std::move(list));
}

Result<ExprPtr> parse_grouping_element(TokenStream& in, ParseState& state) {
  const Span begin = in.peek().at;
  if (in.is_at_symbol("(") && in.peek(1).is_symbol(")")) {
    in.skip(2);
    return finish_expr(in, make_expr(Expr::Kind::kRow, begin));
  }
  if (in.is_at("grouping") && in.peek(1).is_word("sets")) {
    in.take();
    return parse_grouping_list(in, state, begin);
  }
  if ((in.is_at("rollup") || in.is_at("cube")) && in.peek(1).is_symbol("(")) return parse_grouping_list(in, state, begin);
  return parse_expression(in, state);
}

}  // namespace

// GROUP BY DISTINCT sets `is_distinct` in each element that is a list of sets.
Result<std::vector<ExprPtr>> parse_group_by(TokenStream& in, ParseState& state) {
  WEIR_CHECK(in.expect_words("by"));
  const bool is_distinct = in.take_words("distinct");
  if (!is_distinct) in.take_words("all");
  std::vector<ExprPtr> elements;
  do {
    WEIR_TRY(ExprPtr element, parse_grouping_element(in, state));
    if (element->kind == Expr::Kind::kGroupingSets) element->is_distinct = is_distinct;
    if (element->kind == Expr::Kind::kRow && !element->operands.empty())  // GROUP BY (a, b)
      std::ranges::move(element->operands, std::back_inserter(elements));
    else
      elements.push_back(std::move(element));
  } while (in.take_symbol(","));
  return elements;
}

}  // namespace weir::sql
