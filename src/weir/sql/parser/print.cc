#include "weir/sql/parser/print.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include <fmt/format.h>

#include "weir/columnar/keywords.h"
#include "weir/sql/parser/interval_modifiers.h"

namespace weir::sql {

namespace {

std::string print_names(const std::vector<Identifier>& words) {
  std::string out;
  for (const Identifier& word : words) out += (out.empty() ? "" : ".") + print_name(word.text);
  return out;
}

std::string print_type(const TypeName& type) {
  const std::string parameters = type.parameters.empty() ? "" : fmt::format("({})", fmt::join(type.parameters, ", "));
  if (type.name == "interval") {
    const auto [first, last, precision] = interval_modifiers_of(type);
    return fmt::format("interval{}{}{}", first == last ? "" : fmt::format(" {} to", first),
                       last.empty() ? "" : fmt::format(" {}", last), precision.empty() ? "" : fmt::format("({})", precision));
  }
  if (type.name.starts_with("time")) {  // timestamp(3) with time zone
    const size_t word = std::min(type.name.find(' '), type.name.size());
    return type.name.substr(0, word) + parameters + type.name.substr(word);
  }
  return (columnar::keyword_category(type.name) == columnar::KeywordCategory::kUnreserved &&
                  type.name.find(' ') == std::string::npos
              ? print_name(type.name)
              : type.name) +
         parameters;
}

std::string print_type_name(const TypeName& type) { return print_type(type) + (type.is_array ? "[]" : ""); }

std::string print_edge(const std::optional<int64_t>& edge, const ExprPtr& offset, std::string_view unbounded) {
  if (!edge) return fmt::format("UNBOUNDED {}", unbounded);
  if (*edge == 0) return "CURRENT ROW";
  return fmt::format("{} {}", offset != nullptr ? print(*offset) : std::to_string(std::abs(*edge)),
                     *edge < 0 ? "PRECEDING" : "FOLLOWING");
}

std::string print_window(const WindowSpec& window) {
  std::string out;
  if (!window.partition.empty()) out += "PARTITION BY " + print_list(window.partition);
  if (!window.order.empty()) out += " ORDER BY " + print(window.order);
  if (window.has_frame) {
    out += fmt::format(" {} BETWEEN {} AND {}", window.counts_rows ? "ROWS" : "RANGE",
                       print_edge(window.begin, window.begin_offset, "PRECEDING"),
                       print_edge(window.end, window.end_offset, "FOLLOWING"));
  }
  return out;
}

// (((a + b) - c) + d)
std::string print_infix(const Expr& expr) {
  const std::string junction = expr.kind == Expr::Kind::kAnd ? "AND" : "OR";
  std::string out(expr.operands.size() - 1, '(');
  out += print(*expr.operands[0]);
  for (size_t i = 1; i < expr.operands.size(); ++i) {
    const bool is_junction = expr.kind != Expr::Kind::kInfix;
    out += fmt::format(" {} {})", is_junction ? junction : expr.words[i - 1].text, print(*expr.operands[i]));
  }
  return out;
}

std::string print_case(const Expr& expr) {
  std::string out = "CASE";
  size_t at = 0;
  if (expr.has_test_value()) out += " " + print(*expr.operands[at++]);
  for (; at + 1 < expr.operands.size(); at += 2) {
    out += fmt::format(" WHEN {} THEN {}", print(*expr.operands[at]), print(*expr.operands[at + 1]));
  }
  if (expr.has_last) out += " ELSE " + print(*expr.operands[at]);
  return out + " END";
}

std::string print_special_call(const Expr& expr) {
  const std::string& name = expr.words[0].text;
  if (name == "extract")
    return fmt::format("extract({} FROM {})", print_string(expr.operands[0]->words[0].text), print(*expr.operands[1]));
  if (name == "position") return fmt::format("position({} IN {})", print(*expr.operands[0]), print(*expr.operands[1]));
  const std::string first = print(*expr.operands[0]);
  if (name == "overlaps")
    return fmt::format("(({}, {}) OVERLAPS ({}))", first, print(*expr.operands[1]), print_list(expr.operands, 2));
  const std::string side = expr.words.size() > 1 ? expr.words[1].text + " " : "";
  if (expr.operands.size() == 1) return fmt::format("{}({}FROM {})", name, side, first);
  const std::string last = expr.operands.size() > 2 ? " FOR " + print(*expr.operands[2]) : "";
  return fmt::format("{}({}{} FROM {}{})", name, side, first, print(*expr.operands[1]), last);
}

bool is_ordered_set(std::string_view name) { return name.starts_with("percentile_") || name == "mode"; }

std::string print_call(const Expr& expr) {
  if (expr.has_last) return print_special_call(expr);
  const std::string& name = expr.words[0].text;
  if (name == "array") return fmt::format("ARRAY[{}]", print_list(expr.operands));
  if (name == "[]") {
    const std::string last = expr.operands.size() > 2 ? ":" + print(*expr.operands[2]) : "";
    return fmt::format("({})[{}{}]", print(*expr.operands[0]), print(*expr.operands[1]), last);
  }
  if (columnar::keyword_category(name) == columnar::KeywordCategory::kReserved && expr.operands.empty() && !expr.is_star_call())
    return name;  // current_user
  std::string out = (columnar::keyword_category(name) == columnar::KeywordCategory::kUnreserved ? print_name(name) : name) + "(";
  if (expr.is_star_call()) out += "*";
  if (expr.is_distinct) out += "DISTINCT ";
  out += print_list(expr.operands);
  if (!expr.order.empty())
    out += fmt::format("{} ORDER BY {}", is_ordered_set(name) ? ") WITHIN GROUP (" : "", print(expr.order));
  out += ")";
  if (expr.filter != nullptr) out += fmt::format(" FILTER (WHERE {})", print(*expr.filter));
  if (expr.over != nullptr) out += fmt::format(" OVER ({})", print_window(*expr.over));
  return out;
}

std::string print_subquery(const Expr& expr) {
  const std::string query = fmt::format("({})", print(*expr.query));
  if (expr.kind == Expr::Kind::kQuery) return query;
  if (expr.kind == Expr::Kind::kExists) return "EXISTS " + query;
  if (expr.kind == Expr::Kind::kArrayQuery) return "ARRAY" + query;
  const std::string value = print(*expr.operands[0]);
  if (expr.words[0].text == "in") return fmt::format("({} {}IN {})", value, expr.is_negated ? "NOT " : "", query);
  return fmt::format("({} {} {} {})", value, expr.words[0].text, expr.is_negated ? "ALL" : "ANY", query);
}

std::string print_range(const Expr& expr) {
  const std::string value = print(*expr.operands[0]);
  const std::string_view negation = expr.is_negated ? "NOT " : "";
  if (expr.kind == Expr::Kind::kIn) return fmt::format("({} {}IN ({}))", value, negation, print_list(expr.operands, 1));
  const std::string second = print(*expr.operands[1]);
  if (expr.kind == Expr::Kind::kBetween)
    return fmt::format("({} {}BETWEEN {}{} AND {})", value, negation, expr.has_last ? "SYMMETRIC " : "", second,
                       print(*expr.operands[2]));
  const std::string escape = expr.operands.size() > 2 ? " ESCAPE " + print(*expr.operands[2]) : "";
  return fmt::format("({} {}{} {}{})", value, negation, expr.words[0].text, second, escape);
}

}  // namespace

std::string quoted_with(std::string_view text, char quote) {
  std::string out(1, quote);
  for (const char c : text) out.append(c == quote ? 2 : 1, c);
  return out + quote;
}

std::string print_list(const std::vector<ExprPtr>& exprs, size_t from) {
  std::string out;
  for (size_t i = from; i < exprs.size(); ++i) out += (i == from ? "" : ", ") + print(*exprs[i]);
  return out;
}

std::string print(const std::vector<OrderItem>& order) {
  std::string out;
  for (const OrderItem& item : order) {
    out += (out.empty() ? "" : ", ") + print(*item.value) + (item.is_descending ? " DESC" : "");
    if (item.has_nulls_first) out += *item.has_nulls_first ? " NULLS FIRST" : " NULLS LAST";
  }
  return out;
}

std::string print_name(std::string_view name) {
  const bool is_plain =
      !name.empty() && std::isdigit(static_cast<unsigned char>(name[0])) == 0 &&
      columnar::keyword_category(name) == columnar::KeywordCategory::kUnreserved && !columnar::begins_clause(name) &&
      !columnar::requires_as_keyword(name) &&
      std::ranges::all_of(name, [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_'; });
  return is_plain ? std::string(name) : print_quoted_name(name);
}

std::string print_quoted_name(std::string_view name) { return quoted_with(name, '"'); }

std::string print_object_name(std::string_view schema, std::string_view name) {
  return schema.empty() ? print_name(name) : print_name(schema) + "." + print_name(name.substr(schema.size() + 1));
}

std::string print_string(std::string_view text) { return quoted_with(text, '\''); }

std::string print(const Expr& expr) {
  using Kind = Expr::Kind;
  switch (expr.kind) {
    case Kind::kName: return print_names(expr.words);
    case Kind::kStar: return expr.words.empty() ? "*" : print_names(expr.words) + ".*";
    case Kind::kNull: return "NULL";
    case Kind::kParameter: return "$" + expr.words[0].text;
    case Kind::kBoolean:
    case Kind::kNumber: return expr.words[0].text;
    case Kind::kString: return print_string(expr.words[0].text);
    case Kind::kCast:
      return fmt::format("{}CAST({} AS {})", expr.is_try_cast() ? "TRY_" : "", print(*expr.operands[0]),
                         print_type_name(expr.type));
    case Kind::kInfix:
    case Kind::kAnd:
    case Kind::kOr: return print_infix(expr);
    case Kind::kPrefix:
      if (expr.words[0].text == "variadic") return "VARIADIC " + print(*expr.operands[0]);
      if (expr.words[0].text == "=>") return print_name(expr.words[1].text) + " => " + print(*expr.operands[0]);
      return fmt::format("({} {})", expr.words[0].text, print(*expr.operands[0]));
    case Kind::kNot: return fmt::format("(NOT {})", print(*expr.operands[0]));
    case Kind::kIs:
      return fmt::format("({} IS {}{})", print(*expr.operands[0]), expr.is_negated ? "NOT " : "", expr.words[0].text);
    case Kind::kDistinct:
      return fmt::format("({} IS {}DISTINCT FROM {})", print(*expr.operands[0]), expr.is_negated ? "NOT " : "",
                         print(*expr.operands[1]));
    case Kind::kLike:
    case Kind::kBetween:
    case Kind::kIn: return print_range(expr);
    case Kind::kCase: return print_case(expr);
    case Kind::kCall: return print_call(expr);
    case Kind::kQuantified:
      return fmt::format("({} {} {} ({}))", print(*expr.operands[0]), expr.words[0].text,
                         expr.compares_with_all() ? "ALL" : "ANY", print(*expr.operands[1]));
    case Kind::kField: return fmt::format("({}).{}", print(*expr.operands[0]), print_name(expr.words[0].text));
    case Kind::kRow: return fmt::format("({})", print_list(expr.operands));
    case Kind::kGroupingSets:
      return fmt::format("{} ({})", expr.words[0].text == "sets" ? "GROUPING SETS" : expr.words[0].text,
                         print_list(expr.operands));
    case Kind::kQuery:
    case Kind::kExists:
    case Kind::kInQuery:
    case Kind::kArrayQuery: return print_subquery(expr);
  }
  return {};
}

}  // namespace weir::sql
