#include "weir/sql/parser/print.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include <fmt/format.h>

#include "weir/sql/parser/keywords.h"

namespace weir::sql {

namespace {

std::string doubled(std::string_view text, char quote) {
  std::string out(1, quote);
  for (const char c : text) out.append(c == quote ? 2 : 1, c);
  return out + quote;
}

std::string print_names(const std::vector<Word>& words) {
  std::string out;
  for (const Word& word : words) out += (out.empty() ? "" : ".") + print_name(word.text);
  return out;
}

std::string print_list(const std::vector<TermPtr>& terms, size_t from = 0) {
  std::string out;
  for (size_t i = from; i < terms.size(); ++i) out += (i == from ? "" : ", ") + print(*terms[i]);
  return out;
}

std::string print_type(const TypeName& type) {
  const std::string parameters = type.parameters.empty() ? "" : fmt::format("({})", fmt::join(type.parameters, ", "));
  if (type.name == "interval") return type.parameters.empty() ? "interval" : "interval " + type.parameters[0];
  if (type.name.starts_with("time")) {  // timestamp(3) with time zone
    const size_t word = std::min(type.name.find(' '), type.name.size());
    return type.name.substr(0, word) + parameters + type.name.substr(word);
  }
  return (kind_of(type.name) == WordKind::kFree && type.name.find(' ') == std::string::npos ? print_name(type.name) : type.name) +
         parameters;
}

std::string print_type_name(const TypeName& type) { return print_type(type) + (type.is_array ? "[]" : ""); }

std::string print_order(const std::vector<OrderItem>& order) {
  std::string out;
  for (const OrderItem& item : order) {
    out += (out.empty() ? "" : ", ") + print(*item.value) + (item.is_descending ? " DESC" : "");
    if (item.has_nulls_first) out += *item.has_nulls_first ? " NULLS FIRST" : " NULLS LAST";
  }
  return out;
}

std::string print_edge(const std::optional<int64_t>& edge, std::string_view unbounded) {
  if (!edge) return fmt::format("UNBOUNDED {}", unbounded);
  if (*edge == 0) return "CURRENT ROW";
  return fmt::format("{} {}", std::abs(*edge), *edge < 0 ? "PRECEDING" : "FOLLOWING");
}

std::string print_window(const WindowSpec& window) {
  std::string out;
  if (!window.partition.empty()) out += "PARTITION BY " + print_list(window.partition);
  if (!window.order.empty()) out += " ORDER BY " + print_order(window.order);
  if (window.has_frame) {
    out += fmt::format(" {} BETWEEN {} AND {}", window.counts_rows ? "ROWS" : "RANGE", print_edge(window.begin, "PRECEDING"),
                       print_edge(window.end, "FOLLOWING"));
  }
  return out;
}

// (((a + b) - c) + d)
std::string print_infix(const Term& term) {
  const std::string junction = term.kind == Term::Kind::kAnd ? "AND" : "OR";
  std::string out(term.operands.size() - 1, '(');
  out += print(*term.operands[0]);
  for (size_t i = 1; i < term.operands.size(); ++i) {
    const bool is_junction = term.kind != Term::Kind::kInfix;
    out += fmt::format(" {} {})", is_junction ? junction : term.words[i - 1].text, print(*term.operands[i]));
  }
  return out;
}

std::string print_case(const Term& term) {
  std::string out = "CASE";
  size_t at = 0;
  if (term.has_first) out += " " + print(*term.operands[at++]);
  for (; at + 1 < term.operands.size(); at += 2) {
    out += fmt::format(" WHEN {} THEN {}", print(*term.operands[at]), print(*term.operands[at + 1]));
  }
  if (term.has_last) out += " ELSE " + print(*term.operands[at]);
  return out + " END";
}

std::string print_special_call(const Term& term) {
  const std::string& name = term.words[0].text;
  if (name == "extract")
    return fmt::format("extract({} FROM {})", print_string(term.operands[0]->words[0].text), print(*term.operands[1]));
  if (name == "position") return fmt::format("position({} IN {})", print(*term.operands[0]), print(*term.operands[1]));
  const std::string first = print(*term.operands[0]);
  const std::string side = term.words.size() > 1 ? term.words[1].text + " " : "";
  if (term.operands.size() == 1) return fmt::format("{}({}FROM {})", name, side, first);
  const std::string last = term.operands.size() > 2 ? " FOR " + print(*term.operands[2]) : "";
  return fmt::format("{}({}{} FROM {}{})", name, side, first, print(*term.operands[1]), last);
}

bool is_ordered_set(std::string_view name) { return name.starts_with("percentile_") || name == "mode"; }

std::string print_call(const Term& term) {
  if (term.has_last) return print_special_call(term);
  const std::string& name = term.words[0].text;
  if (name == "array") return fmt::format("ARRAY[{}]", print_list(term.operands));
  if (name == "[]") {
    const std::string last = term.operands.size() > 2 ? ":" + print(*term.operands[2]) : "";
    return fmt::format("({})[{}{}]", print(*term.operands[0]), print(*term.operands[1]), last);
  }
  std::string out = (kind_of(name) == WordKind::kFree ? print_name(name) : name) + "(";
  if (term.has_first) out += "*";
  if (term.is_distinct) out += "DISTINCT ";
  out += print_list(term.operands);
  if (!term.order.empty())
    out += fmt::format("{} ORDER BY {}", is_ordered_set(name) ? ") WITHIN GROUP (" : "", print_order(term.order));
  out += ")";
  if (term.filter != nullptr) out += fmt::format(" FILTER (WHERE {})", print(*term.filter));
  if (term.over != nullptr) out += fmt::format(" OVER ({})", print_window(*term.over));
  return out;
}

std::string print_query_term(const Term& term) {
  const std::string query = fmt::format("({})", print(*term.query));
  if (term.kind == Term::Kind::kQuery) return query;
  if (term.kind == Term::Kind::kExists) return "EXISTS " + query;
  if (term.kind == Term::Kind::kArrayQuery) return "ARRAY" + query;
  const std::string value = print(*term.operands[0]);
  if (term.words[0].text == "in") return fmt::format("({} {}IN {})", value, term.is_negated ? "NOT " : "", query);
  return fmt::format("({} {} {} {})", value, term.words[0].text, term.is_negated ? "ALL" : "ANY", query);
}

std::string print_range(const Term& term) {
  const std::string value = print(*term.operands[0]);
  const std::string_view negation = term.is_negated ? "NOT " : "";
  if (term.kind == Term::Kind::kIn) return fmt::format("({} {}IN ({}))", value, negation, print_list(term.operands, 1));
  const std::string second = print(*term.operands[1]);
  if (term.kind == Term::Kind::kBetween)
    return fmt::format("({} {}BETWEEN {} AND {})", value, negation, second, print(*term.operands[2]));
  const std::string escape = term.operands.size() > 2 ? " ESCAPE " + print(*term.operands[2]) : "";
  return fmt::format("({} {}{} {}{})", value, negation, term.words[0].text, second, escape);
}

}  // namespace

std::string print(const std::vector<OrderItem>& order) { return print_order(order); }

std::string print_name(std::string_view name) {
  const bool is_plain =
      !name.empty() && std::isdigit(static_cast<unsigned char>(name[0])) == 0 && kind_of(name) == WordKind::kFree &&
      !begins_clause(name) && !needs_as(name) &&
      std::ranges::all_of(name, [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_'; });
  return is_plain ? std::string(name) : print_quoted_name(name);
}

std::string print_quoted_name(std::string_view name) { return doubled(name, '"'); }

std::string print_string(std::string_view text) { return doubled(text, '\''); }

std::string print(const Term& term) {
  using Kind = Term::Kind;
  switch (term.kind) {
    case Kind::kName: return print_names(term.words);
    case Kind::kStar: return term.words.empty() ? "*" : print_names(term.words) + ".*";
    case Kind::kNull: return "NULL";
    case Kind::kParameter: return "$" + term.words[0].text;
    case Kind::kBoolean:
    case Kind::kNumber: return term.words[0].text;
    case Kind::kString: return print_string(term.words[0].text);
    case Kind::kCast: return fmt::format("CAST({} AS {})", print(*term.operands[0]), print_type_name(term.type));
    case Kind::kInfix:
    case Kind::kAnd:
    case Kind::kOr: return print_infix(term);
    case Kind::kPrefix: return fmt::format("({} {})", term.words[0].text, print(*term.operands[0]));
    case Kind::kNot: return fmt::format("(NOT {})", print(*term.operands[0]));
    case Kind::kIs:
      return fmt::format("({} IS {}{})", print(*term.operands[0]), term.is_negated ? "NOT " : "", term.words[0].text);
    case Kind::kDistinct:
      return fmt::format("({} IS {}DISTINCT FROM {})", print(*term.operands[0]), term.is_negated ? "NOT " : "",
                         print(*term.operands[1]));
    case Kind::kLike:
    case Kind::kBetween:
    case Kind::kIn: return print_range(term);
    case Kind::kCase: return print_case(term);
    case Kind::kCall: return print_call(term);
    case Kind::kQuantified:
      return fmt::format("({} {} {} ({}))", print(*term.operands[0]), term.words[0].text, term.has_first ? "ALL" : "ANY",
                         print(*term.operands[1]));
    case Kind::kField: return fmt::format("({}).{}", print(*term.operands[0]), print_name(term.words[0].text));
    case Kind::kRow: return fmt::format("({})", print_list(term.operands));
    case Kind::kQuery:
    case Kind::kExists:
    case Kind::kInQuery:
    case Kind::kArrayQuery: return print_query_term(term);
  }
  return {};
}

}  // namespace weir::sql
