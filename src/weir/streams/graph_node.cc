#include "weir/streams/graph_node.h"

#include <queue>

#include "weir/base/assert.h"
#include "weir/streams/ops/aggregate/group.h"
#include "weir/streams/ops/join/join.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/ops/random_map.h"
#include "weir/streams/ops/rank/rank.h"
#include "weir/streams/ops/single_row.h"
#include "weir/streams/ops/time/window.h"
#include "weir/streams/ops/unnest.h"
#include "weir/streams/ops/upsert.h"
#include "weir/streams/step_method.h"

namespace weir::streams {

bool closes_windows(const PlanNode& step) {
  if (step.kind == PlanNode::Kind::kWindow || step.kind == PlanNode::Kind::kMatch) return true;
  return step.method != nullptr && std::ranges::any_of(properties_of(step).watermark_columns, &WatermarkColumn::is_window_bound);
}

std::unique_ptr<Operator> make_operator(const PlanNode& plan, const std::string& name) {
  if (plan.method != nullptr) return plan.method->make_operator(plan, name);
  switch (plan.kind) {
    case PlanNode::Kind::kView: return std::make_unique<SingleRow>(plan, name);
    case PlanNode::Kind::kMap: return draws_random_values(plan) ? make_random_map(plan) : std::make_unique<Map>(plan);
    case PlanNode::Kind::kWindow: return std::make_unique<Window>(plan, name);
    case PlanNode::Kind::kGroup: return std::make_unique<Group>(plan, name, is_append_only(*plan.inputs.at(0)));
    case PlanNode::Kind::kJoin: return std::make_unique<Join>(plan, name);
    case PlanNode::Kind::kUnnest: return std::make_unique<Unnest>(plan);
    case PlanNode::Kind::kRank: return std::make_unique<Rank>(plan, name);
    case PlanNode::Kind::kUpsert: return std::make_unique<Upsert>(plan, name);
    default: WEIR_UNREACHABLE(static_cast<int>(plan.kind));
  }
}

std::vector<size_t> order_nodes(std::span<const GraphNode> nodes) {
  std::vector<size_t> finish_order;
  std::vector<size_t> waiting(nodes.size());  // for each node, the number of its inputs that are not ordered yet
  for (const GraphNode& node : nodes) {
    for (const GraphEdge& edge : node.edges) {
      if (edge.node) ++waiting[*edge.node];
    }
  }
  std::priority_queue<size_t> ready;
  for (size_t number = 0; number < nodes.size(); ++number) {
    if (waiting[number] == 0) ready.push(number);
  }
  while (!ready.empty()) {
    finish_order.push_back(ready.top());
    ready.pop();
    for (const GraphEdge& edge : nodes[finish_order.back()].edges) {
      if (edge.node && --waiting[*edge.node] == 0) ready.push(*edge.node);
    }
  }
  WEIR_ASSERT(finish_order.size() == nodes.size(), finish_order.size(), nodes.size());
  return finish_order;
}

void set_frontiers(const Frontier& at, std::span<const GraphLeaf> leaves, std::span<const size_t> finish_order,
                   std::span<GraphNode> nodes) {
  for (GraphNode& node : nodes) {
    node.at.epoch = at.epoch;
    node.at.now = at.now;
    node.at.is_held = at.is_held;
    node.at.watermark = at.inputs.empty() ? at.watermark : INT64_MAX;
    node.at.idle_clock = at.inputs.empty() ? at.idle_clock : INT64_MAX;
    node.release = {};
    std::ranges::fill(node.at.inputs,
                      at.inputs.empty() ? Watermark({.time = std::max(at.watermark, at.idle_clock)}) : Watermark());
  }
  if (at.inputs.empty()) return;
  for (const GraphLeaf& leaf : leaves) {
    if (leaf.edge.node) nodes[*leaf.edge.node].at.inputs[leaf.edge.input].merge(at.inputs[leaf.input]);
  }
  for (const size_t number : finish_order) {
    GraphNode& node = nodes[number];
    Watermark below;
    for (const Watermark& input : node.at.inputs) below.merge(input);
    // No operator may be ahead of a window below it, or a group would drop the state of windows that still accept rows.
    const TimestampUs limit = node.at.watermark;
    node.at.watermark = std::min(below.for_windows(), limit);
    const TimestampUs idle_limit = node.at.idle_clock;
    node.at.idle_clock = std::min(below.idle_clock(), idle_limit);
    for (const GraphEdge& edge : node.edges) {
      if (!edge.node) continue;
      Frontier& reader = nodes[*edge.node].at;
      reader.inputs[edge.input].merge(below);
      reader.watermark = std::min(reader.watermark, node.is_window ? node.at.watermark : limit);
      reader.idle_clock = std::min(reader.idle_clock, node.is_window ? node.at.idle_clock : idle_limit);
      if (!node.waits_for_table || node.at.inputs[1].is_at_end()) continue;
      reader.watermark = std::min(reader.watermark, node.at.inputs[1].for_windows());
      reader.idle_clock = std::min(reader.idle_clock, reader.watermark);
    }
  }
}

}  // namespace weir::streams
