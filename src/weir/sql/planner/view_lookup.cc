#include "weir/sql/planner/view_lookup.h"

#include <algorithm>
#include <optional>

#include "weir/sql/planner/columns.h"
#include "weir/streams/view/view_indexes.h"

namespace weir::sql {
namespace {

using streams::PlanNode;

// Collects the parent step of each leaf that reads `view`.
void find_view_readers(const PlanNode& node, std::string_view view, std::vector<const PlanNode*>& readers) {
  for (const streams::PlanPtr& input : node.inputs) {
    if (input->inputs.empty() && input->name == view)
      readers.push_back(&node);
    else
      find_view_readers(*input, view, readers);
  }
}

// Extracts the conjuncts of the form column = value. Returns false if the condition has other conjuncts.
bool find_lookup_equals(const columnar::Expression& condition, ViewLookup& lookup) {
  const auto sides = condition.operands();
  if (condition.function() == "and") {
    bool is_all = true;
    for (const columnar::ExpressionPtr& side : sides) is_all = find_lookup_equals(*side, lookup) && is_all;
    return is_all;
  }
  if (condition.function() != "=" || sides.size() != 2) return false;
  const size_t value = sides[0]->literal() != nullptr ? 0 : 1;
  const columnar::Value* const literal = sides[value]->literal();
  if (literal == nullptr || literal->is_null()) return false;
  const std::optional<size_t> column = as_column(*sides[1 - value]);
  // Equal values have equal keys only if they have the same type.
  if (!column || literal->type.kind != sides[1 - value]->type().kind) return false;
  lookup.equals.emplace_back(*column, *literal);
  return true;
}

}  // namespace

ViewLookup view_lookup_of(const PlanNode& plan, std::string_view view) {
  std::vector<const PlanNode*> readers;
  find_view_readers(plan, view, readers);
  if (readers.size() != 1 || readers.front()->kind != PlanNode::Kind::kMap) return {};
  ViewLookup lookup{.reader = readers.front()};
  if (lookup.reader->condition != nullptr) lookup.is_whole_condition = find_lookup_equals(*lookup.reader->condition, lookup);
  return lookup;
}

ObjectPtr index_for_lookup(const PlanNode& plan, std::string_view view, const Catalog& catalog) {
  const std::vector<ObjectPtr> indexes = catalog.indexes_of(view);
  const ObjectPtr object = catalog.find(view);
  if (indexes.empty() || object == nullptr) return nullptr;
  std::vector<size_t> fixed;
  for (const auto& [column, value] : view_lookup_of(plan, view).equals) fixed.push_back(column);
  if (!object->key.empty() && streams::fixed_prefix(object->key, fixed) == object->key.size()) return nullptr;
  const auto usable = [&](const ObjectPtr& index) { return streams::fixed_prefix(index->key, fixed); };
  const ObjectPtr& best = *std::ranges::max_element(indexes, {}, usable);
  return usable(best) > 0 ? best : nullptr;
}

}  // namespace weir::sql
