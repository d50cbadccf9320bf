// The nodes of a Graph: their operators, the order in which they finish an epoch, and their watermarks. Private to Graph.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "weir/streams/idle_release.h"
#include "weir/streams/plan.h"
#include "weir/streams/step_statistics.h"

namespace weir::streams {

// The destination of rows: an input of an operator, or the result of the graph.
struct GraphEdge {
  std::optional<size_t> node;
  size_t input = 0;
};

struct GraphLeaf {
  size_t input;  // index into the graph's inputs
  GraphEdge edge;
};

struct GraphNode {
  std::unique_ptr<Operator> op;
  std::vector<GraphEdge> edges;  // several if the step is shared
  bool is_window = false;
  bool waits_for_table = false;  // holds back the rows of its first input until its second has no lag
  Frontier at;                   // the watermarks of the current epoch
  IdleRelease release = {};
  bool has_ttl = false;
  bool compares_json_by_value = false;
  bool emits_on_window_close = false;
  StepStatistics totals = {};
  uint64_t epoch_rows = 0;         // the input of the current epoch
  uint64_t small_calls = 0;        // see timed()
  const PlanNode* step = nullptr;  // only for set_tracer()
  std::vector<Table*> tables = op->tables();
  std::optional<size_t> pinned_bytes = {};  // the size of `tables` when the operator began to pin rows

  size_t table_bytes() const {
    size_t bytes = 0;
    for (const Table* const table : tables) bytes += table->bytes();
    return bytes;
  }

  // The memory that the operator has gained since its last flush, and that spilling cannot free.
  size_t measure_unflushed_bytes() {
    if (!op->pins_rows()) return op->pending_bytes();
    const size_t bytes = table_bytes();
    pinned_bytes = std::min(pinned_bytes.value_or(bytes), bytes);
    return op->pending_bytes() + bytes - *pinned_bytes;
  }
};

bool closes_windows(const PlanNode& step);
std::unique_ptr<Operator> make_operator(const PlanNode& plan, const std::string& name);
// Orders the nodes from the last to the first, except that a shared node precedes all of its readers.
std::vector<size_t> order_nodes(std::span<const GraphNode> nodes);
// Gives each node the watermarks of its own upstream inputs.
void set_frontiers(const Frontier& at, std::span<const GraphLeaf> leaves, std::span<const size_t> finish_order,
                   std::span<GraphNode> nodes);

}  // namespace weir::streams
