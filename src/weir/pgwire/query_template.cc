#include "weir/pgwire/query_template.h"

#include <algorithm>
#include <utility>

#include "weir/base/parse_prefix.h"
#include "weir/base/text.h"
#include "weir/sql/parser/lexer.h"

namespace weir::pgwire {
namespace {

// Finds the places where a constant is only a value, unlike those in ORDER BY 2, numeric(4, 1) and INTERVAL '1 day'.
class ValuePositions {
 public:
  explicit ValuePositions(bool is_write) : is_write_(is_write) {}

  bool expects_value() const { return expects_value_; }
  void advance(const sql::Token& token) {
    static constexpr std::string_view kComparisons[] = {"=", "<>", "<", "<=", ">", ">="};
    static constexpr std::string_view kWords[] = {"between", "and", "in", "any"};
    const bool is_type = std::exchange(follows_cast_, token.is_symbol("::"));
    const bool follows_row = std::exchange(follows_parenthesis_, token.is_symbol(")"));
    if (is_write_ && (token.is_word("values") || (has_rows_ && follows_row && token.is_symbol(",")))) {
      has_rows_ = expects_value_ = true;
    } else if (token.kind == sql::TokenKind::kName) {
      expects_value_ = std::ranges::contains(kWords, token.text) || (expects_value_ && token.text == "array");
      is_in_list_ = is_in_list_ && is_type;
    } else if (token.is_symbol("(") || token.is_symbol("[")) {
      is_in_list_ = expects_value_;
    } else if (token.is_symbol(")") || token.is_symbol("]")) {
      is_in_list_ = expects_value_ = false;
    } else {
      expects_value_ = token.kind == sql::TokenKind::kSymbol &&
                       (token.text == "," ? is_in_list_ : std::ranges::contains(kComparisons, token.text));
    }
  }

 private:
  bool is_write_;
  bool has_rows_ = false;  // after the VALUES of a write
  bool follows_parenthesis_ = false;
  bool expects_value_ = false;
  bool is_in_list_ = false;
  bool follows_cast_ = false;
};

// The cast that gives the quoted text of a constant its type. Nullopt for other tokens.
std::optional<std::string_view> cast_of_constant(const sql::Token& token) {
  if (token.kind == sql::TokenKind::kString) return "";
  if (token.kind != sql::TokenKind::kNumber) return std::nullopt;
  if (const auto whole = parse_integer<int64_t>(token.text)) return std::in_range<int32_t>(*whole) ? "::integer" : "::bigint";
  return columnar::parse_numeric(token.text) ? "::numeric" : "::float8";
}

bool precedes_row_count(const sql::Token& token) {
  return token.is_word("limit") || token.is_word("offset") || token.is_word("first") || token.is_word("next");
}

}  // namespace

std::optional<QueryTemplate> QueryTemplate::of(std::string_view query, std::span<const Oid> types) {
  if (query.size() > kTextBytesMax) return std::nullopt;
  const std::vector<sql::Token> tokens = sql::tokens_of(query);
  const auto is_from = [](const sql::Token& token) { return token.is_word("from"); };
  QueryTemplate made;
  made.is_write_ = tokens.front().is_word("insert") || tokens.front().is_word("update") || tokens.front().is_word("delete");
  if (tokens.back().kind == sql::TokenKind::kError || (!made.is_write_ && std::ranges::none_of(tokens, is_from)))
    return std::nullopt;
  made.text_.reserve(2 * query.size());
  ValuePositions positions(made.is_write_);
  const auto add_parameter = [&] { made.text_.append("$").append(std::to_string(made.parameter_count())); };
  for (size_t i = 0; i + 1 < tokens.size(); positions.advance(tokens[i++])) {
    const sql::Token& token = tokens[i];
    if (token.kind == sql::TokenKind::kParameter) {
      const auto number = parse_prefix<size_t>(std::string_view(token.text).substr(1));
      if (number < 1 || number > types.size()) return std::nullopt;
      if (i > 0 && precedes_row_count(tokens[i - 1])) {
        made.row_counts_.push_back({made.text_.size(), number - 1});
      } else {
        made.sources_.push_back(number - 1);
        add_parameter();
      }
      made.text_ += parameter_cast(types[number - 1]);
    } else if (const auto cast = types.empty() && positions.expects_value() ? cast_of_constant(token) : std::nullopt) {
      made.constants_.emplace_back(token.text);
      add_parameter();
      made.text_ += *cast;
    } else {
      made.text_ += query.substr(token.at.begin, token.at.end - token.at.begin);
    }
    made.text_ += ' ';  // also instead of comments, in which some applications send a trace ID
  }
  return made;
}

std::string QueryTemplate::text(std::span<const ParameterText> bound) const {
  std::string text;
  size_t copied = 0;
  for (const RowCount& count : row_counts_) {
    if (text.size() > kTextBytesMax) break;
    text.append(text_, copied, count.offset - copied).append(literal_of(bound[count.source]));
    copied = count.offset;
  }
  text.append(text_, copied);
  return text;
}

}  // namespace weir::pgwire
