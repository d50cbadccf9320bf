#include "weir/sql/optimizer/rewrites.h"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/sql/pg_catalog/catalog_functions.h"

namespace weir::sql {
namespace {

class SharedSteps {
 public:
  // Returns the one node that stands for all subplans equal to `plan`.
  std::shared_ptr<streams::PlanNode> intern(const streams::PlanNode& plan) {
    auto node = std::make_shared<streams::PlanNode>(plan);
    std::vector<streams::PlanNode*> inputs;
    for (streams::PlanPtr& input : node->inputs) {
      const std::shared_ptr<streams::PlanNode> interned = intern(*input);
      inputs.push_back(interned.get());
      input = interned;
    }
    if (!has_effects(plan)) {
      const auto [known, is_new] = steps_.try_emplace({identity_of(plan), inputs}, node);
      if (!is_new) return known->second;
    }
    for (streams::PlanNode* const input : inputs) {
      // Leaves and unions have no operator.
      input->is_shared = ++readers_[input] > 1 && !input->inputs.empty() && input->kind != streams::PlanNode::Kind::kUnion;
    }
    return node;
  }

 private:
  // A function such as pg_sleep() runs once for each time that it is written.
  static bool has_effects(const streams::PlanNode& step) {
    for (const columnar::ExpressionPtr& column : step.columns) {
      if (has_effect(*column)) return true;
    }
    return step.condition != nullptr && has_effect(*step.condition);
  }

  static std::string identity_of(const streams::PlanNode& step) {
    std::string identity = streams::step_text_of(step);
    for (const columnar::Field& field : step.schema->fields) identity += fmt::format("\n{} {}", field.name, name_of(field.type));
    return identity;
  }

  std::map<std::pair<std::string, std::vector<streams::PlanNode*>>, std::shared_ptr<streams::PlanNode>> steps_;
  std::map<const streams::PlanNode*, size_t> readers_;
};

}  // namespace

streams::PlanPtr with_shared_steps(const streams::PlanPtr& plan) { return SharedSteps().intern(*plan); }

}  // namespace weir::sql
