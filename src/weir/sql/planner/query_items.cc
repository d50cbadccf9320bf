// What SELECT computes: its items, and what only ORDER BY and DISTINCT ON ask for.
#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "weir/sql/planner/query.h"

namespace weir::sql {

namespace {

constexpr size_t kColumnsMax = 1600;  // as in PostgreSQL

// The name that PostgreSQL gives to a column without AS.
std::string name_of_term(const Term& term) {
  switch (term.kind) {
    case Term::Kind::kName: return term.words.back().text;
    case Term::Kind::kCall: return term.words[0].text == "[]" ? name_of_term(*term.operands[0]) : term.words[0].text;
    case Term::Kind::kField: return term.words[0].text;
    case Term::Kind::kCase: return "case";
    case Term::Kind::kExists: return "exists";
    case Term::Kind::kArrayQuery: return "array";
    case Term::Kind::kQuery: {
      const Select* query = term.query.get();
      if (query->items.size() != 1 || query->items[0].value->kind == Term::Kind::kStar) return "?column?";
      return query->items[0].name ? query->items[0].name->text : name_of_term(*query->items[0].value);
    }
    case Term::Kind::kCast: {
      const std::string inner = name_of_term(*term.operands[0]);
      return inner == "?column?" ? term.type.name : inner;
    }
    default: return "?column?";
  }
}

columnar::SortOrder order_of(const OrderItem& item) {
  return {item.is_descending, item.has_nulls_first.value_or(item.is_descending)};
}

}  // namespace

bool has_aggregate(const Term& term) {
  if (term.kind == Term::Kind::kCall && term.over == nullptr && is_aggregate_name(term.words[0].text)) return true;
  const auto in_term = [](const TermPtr& operand) { return has_aggregate(*operand); };
  if (std::ranges::any_of(term.operands, in_term)) return true;
  if (term.over == nullptr) return false;
  return std::ranges::any_of(term.over->partition, in_term) ||
         std::ranges::any_of(term.over->order, [](const OrderItem& item) { return has_aggregate(*item.value); });
}

Result<void> QueryPlanner::add_star(const Term& star, const Scope& scope, std::vector<Item>& items) const {
  const std::string* const relation = star.words.empty() ? nullptr : &star.words.back().text;
  size_t found = 0;
  for (const ScopeColumn& column : scope.columns) {
    const bool is_meant = relation == nullptr ? !column.needs_relation : column.relation == *relation;
    if (!column.is_shown || !is_meant) continue;
    items.push_back({column.name, nullptr, column.column, star.at});
    ++found;
  }
  if (relation == nullptr || found > 0) return {};
  const std::vector<std::string_view> known = scope.relations();
  return text_.refuse(star.at, SqlState::kUndefinedTable, fmt::format("missing FROM-clause entry for table \"{}\"", *relation),
                      known.size() < 2 ? "write * alone" : hint_of_names(*relation, known));
}

Result<QueryPlanner::Items> QueryPlanner::items(const Select& query, const Scope& scope, Place place) {
  Items items;
  for (const SelectItem& one : query.items) {
    const Term& term = *one.value;
    if (term.kind == Term::Kind::kStar) {
      WEIR_CHECK(add_star(term, scope, items.all));
    } else {
      items.all.push_back({one.name ? one.name->text : name_of_term(term), &term, 0, one.name ? one.name->at : term.at});
    }
    if (items.all.size() > kColumnsMax)
      return text_.refuse(query.at, SqlState::kTooManyColumns, fmt::format("there are more than {} columns", kColumnsMax));
  }
  items.shown = items.all.size();
  std::set<std::string_view> names;
  for (const Item& item : items.all) {  // a view is read by them
    if (place != Place::kView || names.insert(item.name).second) continue;
    return text_.refuse(item.at, SqlState::kDuplicateColumn, fmt::format("column \"{}\" is there twice", item.name),
                        "give one of them another name with AS");
  }
  WEIR_CHECK(add_order(query, items));
  if (place == Place::kQuestion) add_log_order(query, scope, items);
  return items;
}

// Each is an ordinal of SELECT, a name that it gives, or a term of its own.
Result<void> QueryPlanner::add_order(const Select& query, Items& items) const {
  constexpr size_t kOrderKeysMax = 10'000;  // each is looked up among the others
  if (text_.budget() != nullptr && query.order.size() + query.distinct_on.size() > kOrderKeysMax) {
    return text_.refuse(query.at, SqlState::kTooManyColumns,
                        fmt::format("ORDER BY and DISTINCT ON have more than {} keys", kOrderKeysMax));
  }
  const auto place_of = [&](const Term& term, std::string_view clause) -> Result<size_t> {
    if (term.kind == Term::Kind::kNumber) {
      const std::string& written = term.words[0].text;
      size_t ordinal = 0;
      std::from_chars(written.data(), written.data() + written.size(), ordinal);
      if (ordinal >= 1 && ordinal <= items.shown) return ordinal - 1;
      return text_.refuse(term.at, SqlState::kInvalidColumnReference,
                          fmt::format("{} position {} is not in select list", clause, written),
                          fmt::format("it has {}", items.shown));
    }
    const bool is_name = term.kind == Term::Kind::kName && term.words.size() == 1;
    const auto shown = std::ranges::find(items.all, is_name ? term.words[0].text : std::string(), &Item::name);
    if (is_name && shown != items.all.end()) return static_cast<size_t>(shown - items.all.begin());
    if (query.is_distinct) {
      return text_.refuse(term.at, SqlState::kInvalidColumnReference,
                          fmt::format("with DISTINCT, {} takes columns that SELECT shows", clause), "add it to SELECT");
    }
    items.all.push_back({fmt::format("?order {}?", items.all.size()), &term, 0, term.at});
    return items.all.size() - 1;
  };
  for (const TermPtr& by : query.distinct_on) {
    WEIR_TRY(const size_t column, place_of(*by, "DISTINCT ON"));
    items.distinct_on.push_back(column);
  }
  for (const OrderItem& by : query.order) {
    WEIR_TRY(const size_t column, place_of(*by.value, "ORDER BY"));
    items.order.push_back({column, order_of(by)});
  }
  return {};
}

// Without ORDER BY, records of a topic come as they lie in it.
void QueryPlanner::add_log_order(const Select& query, const Scope& scope, Items& items) const {
  const bool is_grouped = query.is_distinct || !query.distinct_on.empty() || !query.group_by.empty() || query.having != nullptr ||
                          std::ranges::any_of(items.all, [](const Item& item) { return item.term && has_aggregate(*item.term); });
  if (!scope.is_log || !query.order.empty() || is_grouped) return;
  for (const std::string_view name : {"_partition", "_offset"}) {
    items.order.push_back({items.all.size(), {}});
    items.all.push_back({fmt::format("?order {}?", name), nullptr, *scope.schema->find(name), query.at});
  }
}

}  // namespace weir::sql
