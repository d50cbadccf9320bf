#include "weir/sql/binder/statement/statement_parts.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include <fmt/core.h>

#include "weir/sql/optimizer/steps.h"
#include "weir/sql/planner/columns.h"
#include "weir/streams/plan_properties.h"

namespace weir::sql {
namespace {

using streams::PlanProperties;

// The number of materialized views, each reading the next, through which the bounds of a window are followed.
constexpr size_t kSinkKeyViewDepthMax = 32;

// Rows that are equal in column `from` are also equal in column `to`.
struct BoundDependency {
  size_t from = 0;
  size_t to = 0;
  bool is_session = false;  // it holds only among rows that are equal in the other keys of the next group
};

// What is known about the result of a step.
struct KeyFacts {
  PlanProperties properties;
  std::vector<BoundDependency> dependencies = {};
  // If a select list has removed the key: the columns that it lacks, and the materialized view that it belongs to, if any.
  std::string missing_columns = {};
  std::string missing_in = {};
};

// A step that has only these properties. properties_of() sorts its keys and removes those that contain another.
streams::PlanPtr step_with_properties(const PlanNode& step, const PlanProperties& properties) {
  auto node = new_step(PlanNode::Kind::kView, step.schema, {});
  node->leaf_properties = std::make_shared<const PlanProperties>(properties);
  return node;
}

std::optional<size_t> position_in_output(const PlanNode& step, size_t input_column) {
  for (size_t i = 0; i < step.columns.size(); ++i) {
    if (as_column(*step.columns[i]) == input_column) return i;
  }
  return std::nullopt;
}

void add_bound_dependencies(const PlanNode& window, std::vector<BoundDependency>& dependencies) {
  const size_t start = window.inputs[0]->schema->fields.size();
  const bool is_session = window.window_kind == PlanNode::WindowKind::kSession;
  const bool is_fixed = window.window_kind == PlanNode::WindowKind::kFixed;
  // Where the clock of a zone skips a whole slide, two hopping windows share a bound.
  if (is_fixed && window.slide_us != 0 && !window.time_zone.empty()) return;
  dependencies.push_back({start + 1, start, is_session});
  if (is_fixed || is_session) dependencies.push_back({start, start + 1, is_session});
}

std::vector<BoundDependency> dependencies_of_step(const PlanNode& step, const std::vector<KeyFacts>& inputs) {
  std::vector<BoundDependency> result;
  if (step.kind == PlanNode::Kind::kUnion || step.kind == PlanNode::Kind::kMatch) return result;
  if (step.kind == PlanNode::Kind::kMap || step.kind == PlanNode::Kind::kGroup) {
    for (const BoundDependency& known : inputs[0].dependencies) {
      const std::optional<size_t> from = position_in_output(step, known.from);
      const std::optional<size_t> to = position_in_output(step, known.to);
      if (from && to) result.push_back({*from, *to, known.is_session});
    }
    return result;
  }
  // The result of any other step begins with the columns of its inputs.
  for (size_t i = 0, first = 0; i < inputs.size(); first += step.inputs[i++]->schema->fields.size()) {
    for (const BoundDependency& known : inputs[i].dependencies)
      result.push_back({first + known.from, first + known.to, known.is_session});
  }
  if (step.kind == PlanNode::Kind::kWindow) add_bound_dependencies(step, result);
  return result;
}

// Removes each column from the keys that contain a column that determines it.
void reduce_keys_by_bounds(const PlanNode& step, KeyFacts& facts) {
  // A key with both bounds yields one key for each bound, although the first of them replaces it.
  const std::vector<std::vector<size_t>> original = facts.properties.unique_keys;
  for (const BoundDependency& known : facts.dependencies) {
    std::vector<std::vector<size_t>> keys = facts.properties.unique_keys;
    keys.insert(keys.end(), original.begin(), original.end());
    for (std::vector<size_t>& key : keys) {
      if (std::ranges::binary_search(key, known.from) && std::erase(key, known.to) > 0)
        facts.properties.unique_keys.push_back(std::move(key));
    }
    facts.properties = streams::properties_of(*step_with_properties(step, facts.properties));
  }
  if (step.kind == PlanNode::Kind::kGroup)
    std::erase_if(facts.dependencies, [](const BoundDependency& known) { return known.is_session; });
}

// The names of the fewest columns that `map` would have to add to retain a key of its input.
std::string missing_key_columns(const PlanNode& map, const PlanProperties& input) {
  std::vector<size_t> fewest;
  for (std::vector<size_t> key : input.unique_keys) {
    std::erase_if(key, [&](size_t column) { return position_in_output(map, column).has_value(); });
    if (fewest.empty() || key.size() < fewest.size()) fewest = std::move(key);
  }
  std::string names;
  for (const size_t column : fewest)
    names += fmt::format("{}\"{}\"", names.empty() ? "" : ", ", map.inputs[0]->schema->fields[column].name);
  return names;
}

class SinkKeySearch {
 public:
  explicit SinkKeySearch(const Catalog& catalog) : catalog_(catalog) {}

  KeyFacts facts_of(const PlanNode& step) {
    if (step.inputs.empty()) return facts_of_leaf(step);
    std::vector<KeyFacts> inputs;
    const auto copy = std::make_unique<PlanNode>(step);
    for (streams::PlanPtr& input : copy->inputs) {
      inputs.push_back(facts_of(*input));
      input = step_with_properties(*input, inputs.back().properties);
    }
    KeyFacts facts{streams::properties_of(*copy), dependencies_of_step(step, inputs)};
    reduce_keys_by_bounds(step, facts);
    const bool retains_keys =
        step.kind == PlanNode::Kind::kMap || step.kind == PlanNode::Kind::kRank || step.kind == PlanNode::Kind::kTimeFilter;
    if (!facts.properties.unique_keys.empty() || !retains_keys) return facts;
    const bool removes_key = step.kind == PlanNode::Kind::kMap && !inputs[0].properties.unique_keys.empty();
    facts.missing_columns = removes_key ? missing_key_columns(step, inputs[0].properties) : inputs[0].missing_columns;
    facts.missing_in = inputs[0].missing_in;
    return facts;
  }

 private:
  KeyFacts facts_of_leaf(const PlanNode& leaf) {
    PlanProperties own = streams::properties_of(leaf);
    const ObjectPtr view = leaf.kind == PlanNode::Kind::kView ? catalog_.find(leaf.name) : nullptr;
    if (view == nullptr || view->physical_plan == nullptr || depth_ == kSinkKeyViewDepthMax) return {std::move(own)};
    if (!views_.contains(leaf.name)) {
      ++depth_;
      views_.emplace(leaf.name, facts_of(*view->physical_plan));
      --depth_;
    }
    KeyFacts facts = views_.at(leaf.name);
    own.unique_keys.insert(own.unique_keys.end(), facts.properties.unique_keys.begin(), facts.properties.unique_keys.end());
    facts.properties = streams::properties_of(*step_with_properties(leaf, own));
    if (facts.properties.unique_keys.empty() && facts.missing_in.empty()) facts.missing_in = leaf.name;
    return facts;
  }

  const Catalog& catalog_;
  std::map<std::string, KeyFacts> views_;
  size_t depth_ = 0;
};

}  // namespace

SinkKey find_sink_key(const PlanNode& physical_plan, const Catalog& catalog) {
  KeyFacts facts = SinkKeySearch(catalog).facts_of(physical_plan);
  if (!facts.properties.unique_keys.empty()) return {std::move(facts.properties.unique_keys.front()), ""};
  if (facts.missing_columns.empty()) {
    return {std::nullopt,
            "select all columns of GROUP BY and the key of each joined relation, or use SELECT DISTINCT to make the whole row "
            "the record key"};
  }
  const std::string of_view = facts.missing_in.empty() ? "" : fmt::format(" of view \"{}\"", facts.missing_in);
  return {std::nullopt, fmt::format("add {} to the select list{} to complete the record key", facts.missing_columns, of_view)};
}

}  // namespace weir::sql
