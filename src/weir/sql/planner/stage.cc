#include "weir/sql/planner/stage.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/sql/pg_catalog/catalog_functions.h"
#include "weir/sql/planner/columns.h"

namespace weir::sql {

using columnar::TypeKind;

namespace {

bool has_set_returning_call(const TermPtr& term) {
  if (term->kind == Term::Kind::kCall && gives_rows(term->words[0].text)) return true;
  return std::ranges::any_of(term->operands, has_set_returning_call);
}

}  // namespace

ExpressionPtr Stage::later(const columnar::Type& type, std::string text, Slot slot) const {
  return columnar::make_later(type, std::move(text), std::move(slot));
}

Result<ExpressionPtr> Stage::outer_column(const Term& name) {
  if (outer_ == nullptr) return nullptr;
  Result<ExpressionPtr> found = outer_->around->part(name);
  if (!found) return nullptr;
  if ((*found)->literal() != nullptr) return found;  // of a query further out, which is in its first pass
  if (outer_->domain != nullptr) return nullptr;     // in the second pass, the scope has the columns that may be used
  const std::string relation = name.words.size() > 1 ? name.words[name.words.size() - 2].text : "";
  const std::string& column = name.words.back().text;
  const auto is_same = [&](const Outer::Column& one) { return one.relation == relation && one.name == column; };
  const columnar::Type type = (*found)->type();
  if (std::ranges::none_of(outer_->columns, is_same)) outer_->columns.push_back({relation, column, std::move(*found)});
  // The query is planned again once all of them are known: until then any value will do.
  return columnar::make_literal({type, {}});
}

Result<ExpressionPtr> Stage::catalog_call(std::string_view name, std::vector<ExpressionPtr>& arguments) {
  return call_catalog(planner_.catalog(), name, arguments);
}
Result<ExpressionPtr> Stage::catalog_cast(const ExpressionPtr& value, std::string_view type) {
  return cast_by_catalog(planner_.catalog(), value, type);
}

Result<ExpressionPtr> Stage::nested(const Term& term, Binder& binder, bool is_condition) {
  constexpr size_t kNestedMax = 100;  // in one clause
  const SourceText& text = planner_.text();
  if (queries_.size() >= kNestedMax)
    return text.refuse(term.at, SqlState::kStatementTooComplex,
                       fmt::format("there are more than {} queries in {}", kNestedMax, place_));
  Nested nested{.kind = term.kind, .is_condition = is_condition, .slot = std::make_shared<ExpressionPtr>()};
  WEIR_TRY(nested.query, planner_.plan_within(*term.query, binder, nested.outer));
  if (nested.outer.domain != nullptr) nested.domain = nested.outer.domain->name;
  if (term.kind != Term::Kind::kExists && nested.query.shown != 1) {
    return text.refuse(term.at, SqlState::kSyntaxError, "subquery must return only one column",
                       fmt::format("it has {}", nested.query.shown));
  }
  // EXISTS (SELECT FROM ...) has no column.
  const columnar::Type column = nested.query.shown == 0 ? columnar::Type{} : nested.query.plan->schema->fields[0].type;
  nested.type = {TypeKind::kBoolean};
  if (term.kind == Term::Kind::kQuery) nested.type = column;
  if (term.kind == Term::Kind::kArrayQuery) {
    if (column.kind == TypeKind::kArray)
      return text.refuse(term.at, SqlState::kFeatureNotSupported, "arrays have one dimension", "take jsonb for lists of lists");
    nested.type = columnar::array_of(column.kind);
  }
  if (term.kind == Term::Kind::kInQuery) WEIR_CHECK(bind_in(term, binder, nested));
  ExpressionPtr value = later(nested.type, fmt::format("query {}", planner_.fresh_name("value")), nested.slot);
  queries_.push_back(std::move(nested));
  if (!term.is_negated) return value;
  return columnar::make_call("not", {std::move(value)});
}

// Both sides as = takes them.
Result<void> Stage::bind_in(const Term& term, Binder& binder, Nested& nested) const {
  const size_t later_steps = windows_.size() + arrays_.size();
  WEIR_TRY(ExpressionPtr value, binder.part(*term.operands[0]));
  if (windows_.size() + arrays_.size() != later_steps) {  // they are computed after the subqueries
    return planner_.text().refuse(term.operands[0]->at, SqlState::kFeatureNotSupported,
                                  "window functions and set-returning functions are not supported before IN (SELECT ...)",
                                  "compute the value in a subquery in FROM");
  }
  const columnar::Schema& schema = *nested.query.plan->schema;
  if (value->type().kind == TypeKind::kUnknown) {
    WEIR_TRY(value, columnar::make_cast(std::move(value), columnar::plain(schema.fields[0].type)));
  }
  const auto as_left = columnar::make_column(0, value->type(), "the value");
  const Result<ExpressionPtr> equal = columnar::make_call("=", {as_left, column_of(schema, 0)});
  if (!equal) return planner_.text().refuse(term.words.empty() ? term.at : term.words[0].at, equal.error());
  const std::span<const ExpressionPtr> sides = (*equal)->operands();
  nested.left = sides[0]->substitute({std::move(value)});
  nested.right = sides[1];
  return {};
}

Result<ExpressionPtr> Stage::rows_of(const Term& term, ExpressionPtr array, Binder&) {
  if (!has_windows_) {
    return planner_.text().refuse(term.words[0].at, SqlState::kFeatureNotSupported,
                                  fmt::format("{} gives several rows, which cannot be in {}", term.words[0].text, place_),
                                  "put it behind FROM");
  }
  if (std::ranges::any_of(term.operands, has_set_returning_call)) {
    return planner_.text().refuse(term.words[0].at, SqlState::kFeatureNotSupported,
                                  "nested set-returning functions are not supported", "move the inner function to FROM");
  }
  if (array->type().kind != TypeKind::kArray) return array;
  const columnar::Type element = element_of(array->type());
  std::string text = fmt::format("each {}", array->text());
  Rows rows{std::move(array), std::make_shared<ExpressionPtr>()};
  ExpressionPtr value = later(element, std::move(text), rows.slot);
  arrays_.push_back(std::move(rows));
  return value;
}

bool Stage::sees_the_same(const Window& a, const Window& b) {
  const auto same_key = [](const columnar::SortKey& x, const columnar::SortKey& y) {
    return x.order == y.order && x.value->text() == y.value->text();
  };
  const auto same_text = [](const ExpressionPtr& x, const ExpressionPtr& y) { return x->text() == y->text(); };
  return std::ranges::equal(a.partition, b.partition, same_text) && std::ranges::equal(a.order, b.order, same_key);
}

PlanPtr Stage::apply(PlanPtr plan, const std::vector<ExpressionPtr>& by, const std::vector<size_t>& carried) {
  // Version 1 takes the outer values of a correlated subquery from the plan with the earlier subqueries, which doubles it each
  // time.
  const bool is_version_1 = planner_.catalog().planner_version() < 2;
  const PlanPtr input = plan;
  for (Nested& nested : queries_) plan = attach(plan, is_version_1 ? plan : input, by, nested);
  std::vector<Window*> open;
  for (Window& window : windows_) open.push_back(&window);
  while (!open.empty()) {  // one step for all that look at the same rows in the same order
    const Window& first = *open[0];
    std::vector<Window*> same;
    std::vector<Window*> others;
    for (Window* const window : open) (sees_the_same(first, *window) ? same : others).push_back(window);
    plan = rank(std::move(plan), by, carried, std::move(same));
    open = std::move(others);
  }
  if (arrays_.empty()) return plan;
  std::vector<ExpressionPtr> arrays;
  std::vector<std::string> names;
  for (const Rows& rows : arrays_) {
    arrays.push_back(rows.array->substitute(by));
    names.push_back(planner_.fresh_name("element"));
  }
  const size_t before = plan->schema->fields.size();
  plan = expanded(std::move(plan), std::move(arrays), std::move(names), false, false);
  for (size_t i = 0; i < arrays_.size(); ++i) *arrays_[i].slot = column_of(*plan->schema, before + i);
  return plan;
}

}  // namespace weir::sql
