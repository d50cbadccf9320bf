#include "weir/streams/graph.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/ops/group.h"
#include "weir/streams/ops/join.h"
#include "weir/streams/ops/map.h"
#include "weir/streams/ops/rank.h"
#include "weir/streams/ops/single_row.h"
#include "weir/streams/ops/unnest.h"
#include "weir/streams/ops/upsert.h"
#include "weir/streams/ops/window.h"

namespace weir::streams {
namespace {

// The maximum number of rows that one step passes between operators. Each operator may multiply its input.
constexpr size_t kDeliveredRowsPerStep = size_t{32} * columnar::kBatchRowsMax;

// The destination of rows: an input of an operator, or the result of the graph.
struct Edge {
  std::optional<size_t> node;
  size_t input = 0;
};

struct Leaf {
  size_t input;  // index into the graph's inputs
  Edge edge;
};

struct Node {
  std::unique_ptr<Operator> op;
  Edge edge;
  bool is_window = false;
  TimestampUs watermark = kNoTime;  // the watermark of the current epoch
};

struct Delivery {
  Edge edge;
  Batch batch;
  size_t bytes;
};

std::unique_ptr<Operator> make_operator(const PlanNode& plan, const std::string& name) {
  switch (plan.kind) {
    case PlanNode::Kind::kView: return std::make_unique<SingleRow>(plan, name);
    case PlanNode::Kind::kMap: return std::make_unique<Map>(plan);
    case PlanNode::Kind::kWindow: return std::make_unique<Window>(plan, name);
    case PlanNode::Kind::kGroup: return std::make_unique<Group>(plan, name, is_append_only(*plan.inputs.at(0)));
    case PlanNode::Kind::kJoin: return std::make_unique<Join>(plan, name);
    case PlanNode::Kind::kUnnest: return std::make_unique<Unnest>(plan);
    case PlanNode::Kind::kRank: return std::make_unique<Rank>(plan, name);
    case PlanNode::Kind::kUpsert: return std::make_unique<Upsert>(plan, name);
    default: WEIR_UNREACHABLE(static_cast<int>(plan.kind));
  }
}

}  // namespace

struct Graph::State {
  std::vector<std::string> inputs;
  std::vector<Leaf> leaves;
  std::vector<Node> nodes;  // each node precedes its inputs

  std::vector<Delivery> deliveries;  // a stack; a delivery stays on it while its operator returns kMoreOutput
  size_t finished_nodes = 0;         // the number of finished nodes, counted from the end
  Output result;                     // not yet taken
  std::map<std::pair<std::string, SqlState>, int64_t> faults;  // of this epoch
  DroppedRowCounts dropped;
  size_t delivery_bytes = 0;
  size_t result_bytes = 0;
  size_t fault_bytes = 0;
  // Of the current step.
  size_t step_rows = 0;
  size_t step_start_bytes = 0;

  // Builds the operators that feed `edge`.
  void add(const PlanNode& plan, Edge edge) {
    if (!plan.name.empty()) {
      const auto found = std::ranges::find(inputs, plan.name);
      leaves.push_back({static_cast<size_t>(found - inputs.begin()), edge});
      if (found == inputs.end()) inputs.push_back(plan.name);
      return;
    }
    if (plan.kind == PlanNode::Kind::kUnion) {  // needs no operator: all inputs feed the same edge
      for (const PlanPtr& input : plan.inputs) add(*input, edge);
      return;
    }
    const size_t number = nodes.size();
    nodes.push_back({make_operator(plan, std::to_string(number)), edge, plan.kind == PlanNode::Kind::kWindow});
    for (size_t input = 0; input < plan.inputs.size(); ++input) add(*plan.inputs[input], {.node = number, .input = input});
  }

  void push(Edge edge, Batch batch) {
    const size_t bytes = memory_bytes(batch);
    delivery_bytes += bytes;
    deliveries.push_back({edge, std::move(batch), bytes});
  }

  void begin_step() {
    step_rows = 0;
    step_start_bytes = delivery_bytes + result_bytes;
  }
  bool is_step_over() const {
    return step_rows >= kDeliveredRowsPerStep || delivery_bytes + result_bytes >= step_start_bytes + kStepBytesMax;
  }

  // `input`: the batch that the operator processed; null for finish_epoch().
  void count_dropped_rows(const Output& output, const Batch* input) {
    const auto record_of = [input](std::optional<uint32_t> row) {
      return input != nullptr && row ? record_position_of(*input, *row) : std::nullopt;
    };
    if (output.late_rows > 0) {
      dropped.late = {dropped.late.count + static_cast<int64_t>(output.late_rows),
                      "the watermark was more than a day past the end of its window", record_of(output.last_late_row)};
    }
    if (output.untimed_rows > 0) {
      dropped.untimed = {dropped.untimed.count + static_cast<int64_t>(output.untimed_rows),
                         "the time column of the window is NULL or out of range", record_of(output.last_untimed_row)};
    }
    const FailedRow* last = nullptr;
    for (const FailedRow& fault : output.failed_rows) {
      dropped.failed.count += fault.weight;
      if (fault.weight > 0) last = &fault;
    }
    if (last != nullptr) dropped.failed = {dropped.failed.count, last->reason, record_of(last->row)};
  }

  void set_watermarks(const Frontier& at) {
    if (at.inputs.empty()) {
      for (Node& node : nodes) node.watermark = at.watermark;
      return;
    }
    WEIR_ASSERT(at.inputs.size() == inputs.size(), at.inputs.size(), inputs.size());
    std::vector<Watermark> below(nodes.size());
    // No operator may be ahead of a window below it, or a group would drop the state of windows that still accept rows.
    std::vector<TimestampUs> limits(nodes.size(), INT64_MAX);
    for (const Leaf& leaf : leaves) {
      if (leaf.edge.node) below[*leaf.edge.node].merge(at.inputs[leaf.input]);
    }
    for (size_t i = nodes.size(); i-- > 0;) {
      Node& node = nodes[i];
      node.watermark = std::min(below[i].for_windows(), limits[i]);
      if (!node.edge.node) continue;
      const size_t edge = *node.edge.node;
      below[edge].merge(below[i]);
      limits[edge] = std::min(limits[edge], node.is_window ? node.watermark : limits[i]);
    }
  }

  void take(Output output, Edge edge) {
    for (size_t i = output.batches.size(); i-- > 0;) push(edge, std::move(output.batches[i]));
    for (FailedRow& fault : output.failed_rows) {
      const auto [known, is_new] = faults.try_emplace({std::move(fault.reason), fault.state});
      known->second += fault.weight;
      if (is_new) fault_bytes += kMapEntryBytes + sizeof(*known) + known->first.first.size();
    }
    result.late_rows += output.late_rows;
  }

  Step deliver() {
    while (!deliveries.empty()) {
      // After a denied charge an operator's output is a placeholder, which no other operator may see.
      if (is_step_over() || is_memory_denied()) return Step::kMoreOutput;
      Delivery next = std::move(deliveries.back());
      deliveries.pop_back();
      delivery_bytes -= next.bytes;
      step_rows += next.batch.rows;
      if (!next.edge.node) {
        result_bytes += next.bytes;
        result.batches.push_back(std::move(next.batch));
        continue;
      }
      const Node& node = nodes[*next.edge.node];
      Output output;
      const Step step = node.op->change(next.edge.input, next.batch, output);
      count_dropped_rows(output, &next.batch);
      // The output so far is delivered before the operator continues.
      if (step == Step::kMoreOutput) {
        delivery_bytes += next.bytes;
        deliveries.push_back(std::move(next));
      }
      take(std::move(output), node.edge);
      if (step == Step::kMoreOutput) return Step::kMoreOutput;
    }
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at) {
    if (finished_nodes == 0) set_watermarks(at);
    while (deliver() == Step::kDone && !is_memory_denied()) {
      if (finished_nodes == nodes.size()) return Step::kDone;
      const Node& node = nodes[nodes.size() - 1 - finished_nodes];
      Output output;
      const Step step =
          node.op->finish_epoch({.epoch = at.epoch, .positions = {}, .watermark = node.watermark, .now = at.now}, output);
      count_dropped_rows(output, nullptr);
      take(std::move(output), node.edge);
      if (step == Step::kMoreOutput) break;
      ++finished_nodes;
    }
    return Step::kMoreOutput;
  }
};

Graph::Graph(const PlanNode& plan) : state_(std::make_unique<State>()) { state_->add(plan, {}); }
Graph::~Graph() = default;

const std::vector<std::string>& Graph::inputs() const { return state_->inputs; }

Step Graph::change(size_t input, const Batch& delta) {
  WEIR_ASSERT(input < state_->inputs.size() && state_->finished_nodes == 0, input, state_->finished_nodes);
  if (delta.rows == 0) return Step::kDone;
  if (state_->deliveries.empty()) {
    for (const Leaf& leaf : state_->leaves) {
      if (leaf.input == input) state_->push(leaf.edge, delta);
    }
  }
  state_->begin_step();
  return state_->deliver();
}

std::vector<Batch> Graph::take_result() {
  state_->result_bytes = 0;
  return std::exchange(state_->result.batches, {});
}

Step Graph::finish_epoch(const Frontier& at, Output& out) {
  state_->begin_step();
  const Step step = state_->finish_epoch(at);
  state_->result_bytes = 0;
  Output result = std::exchange(state_->result, {});
  std::ranges::move(result.batches, std::back_inserter(out.batches));
  out.late_rows += result.late_rows;
  if (step == Step::kMoreOutput) return step;
  for (auto& [fault, weight] : std::exchange(state_->faults, {})) {
    if (weight != 0) out.failed_rows.push_back({fault.first, weight, fault.second});
  }
  state_->fault_bytes = 0;
  state_->finished_nodes = 0;
  return Step::kDone;
}

std::vector<Table*> Graph::tables() {
  std::vector<Table*> all;
  for (const Node& node : state_->nodes) std::ranges::copy(node.op->tables(), std::back_inserter(all));
  return all;
}

const DroppedRowCounts& Graph::dropped_rows() const { return state_->dropped; }

size_t Graph::pending_bytes() const {
  size_t bytes = state_->delivery_bytes + state_->result_bytes + state_->fault_bytes;
  for (const Node& node : state_->nodes) bytes += node.op->pending_bytes();
  return bytes;
}

size_t Graph::table_bytes() const {
  size_t bytes = 0;
  for (const Node& node : state_->nodes) {
    for (const Table* const table : node.op->tables()) bytes += table->bytes();
  }
  return bytes;
}

void Graph::release_state() {
  auto released = std::make_unique<State>();
  released->inputs = std::move(state_->inputs);
  released->dropped = std::move(state_->dropped);
  state_ = std::move(released);
}

}  // namespace weir::streams
