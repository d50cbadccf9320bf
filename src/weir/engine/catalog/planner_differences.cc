#include "weir/engine/catalog/planner_differences.h"

#include <algorithm>
#include <compare>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "weir/columnar/expression/aggregate_extension.h"
#include "weir/columnar/expression/expression_form.h"
#include "weir/columnar/expression/revised_name.h"
#include "weir/engine/catalog/definitions.h"

namespace weir::engine {
namespace {

// One node of an expression, or one aggregate, without the names and positions of columns.
struct Computation {
  std::optional<size_t> form = {};  // the alternative of ExpressionForm
  std::optional<columnar::AggregateKind> aggregate = {};
  std::optional<columnar::AggregateExtension::Function> extension = {};
  std::string name = {};  // of a kernel, or the value of a constant
  int revision = 0;
  bool has_filter = false;
  bool is_distinct = false;
  std::vector<columnar::TypeKind> types = {};  // of the result and the operands

  auto operator<=>(const Computation&) const = default;
};

class Computations {
 public:
  explicit Computations(const streams::PlanNode& plan) {
    visit_steps_once(plan, [this](const streams::PlanNode& step) { add(step); });
  }

  // Whether `other` has each of these that `before` lacks.
  bool has_additions_within(const Computations& before, const Computations& other) const {
    return std::ranges::all_of(found_,
                               [&](const Computation& one) { return before.found_.contains(one) || other.found_.contains(one); });
  }

 private:
  void add(const streams::PlanNode& step) {
    for (const streams::ExpressionPtr& expression : {step.condition, step.valid_from, step.valid_until}) add(expression);
    for (const streams::ExpressionPtr& column : step.columns) add(column);
    for (const columnar::SortKey& key : step.order) add(key.value);
    for (const columnar::Aggregate& aggregate : step.aggregates) add(aggregate);
    for (const streams::RankFunction& function : step.ranks) {
      if (function.aggregate) add(*function.aggregate);
    }
  }

  void add(const columnar::Aggregate& aggregate) {
    Computation made{.aggregate = aggregate.kind,
                     .has_filter = aggregate.filter != nullptr,
                     .is_distinct = aggregate.is_distinct,
                     .types = {aggregate.type.kind}};
    if (aggregate.extension != nullptr) made.extension = aggregate.extension->function;
    found_.insert(std::move(made));
    add(aggregate.argument);
    add(aggregate.filter);
  }

  void add(const streams::ExpressionPtr& expression) {
    if (expression == nullptr || !visited_.insert(expression.get()).second) return;
    const auto form = expression->form().what;
    Computation made{.form = form.index(), .types = {expression->type().kind}};
    for (const streams::ExpressionPtr& operand : expression->operands()) {
      made.types.push_back(operand->type().kind);
      add(operand);
    }
    // Versions differ in how they combine conditions.
    if (std::holds_alternative<columnar::ColumnForm>(form) || std::holds_alternative<columnar::JunctionForm>(form)) return;
    if (const auto* const call = std::get_if<columnar::CallForm>(&form)) {
      made.name = columnar::revised_name(call->function, expression->operands(), call->context);
      made.revision = call->revision;
    } else if (const auto* const array_call = std::get_if<columnar::ArrayCallForm>(&form)) {
      made.name = columnar::revised_name(array_call->function, expression->operands(), array_call->context);
    } else if (const auto* const collected = std::get_if<columnar::CollectedForm>(&form)) {
      made.revision = collected->shows_direction ? 2 : 1;
    } else if (expression->literal() != nullptr) {
      made.name = text_of(*expression->literal());
    }
    found_.insert(std::move(made));
  }

  std::set<Computation> found_;
  std::set<const columnar::Expression*> visited_;
};

}  // namespace

bool add_same_computations(const EditedPlans& earlier, const EditedPlans& current) {
  const Computations as_earlier(earlier.next);
  const Computations as_current(current.next);
  return as_earlier.has_additions_within(Computations(earlier.old), as_current) &&
         as_current.has_additions_within(Computations(current.old), as_earlier);
}

}  // namespace weir::engine
