#include "weir/streams/graph.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "weir/base/assert.h"
#include "weir/base/cpu_time.h"
#include "weir/base/memory_charge.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/graph_node.h"
#include "weir/streams/json_key_scope.h"
#include "weir/streams/late/origin_tracer.h"
#include "weir/streams/ops/upsert.h"
#include "weir/streams/plan_cost.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/result_buffer.h"
#include "weir/streams/step_method.h"
#include "weir/streams/window_replay.h"

namespace weir::streams {
namespace {

// The maximum number of rows that one step passes between operators. Each operator may multiply its input.
constexpr size_t kDeliveredRowsPerStep = size_t{32} * columnar::kBatchRowsMax;

// Where the statistics of one line of the plan's text come from. A union has neither.
struct PlanLine {
  std::optional<size_t> node;
  std::optional<size_t> input;
};

// Reading the CPU clock is a system call, so only a sample of the calls with few rows is timed.
constexpr uint64_t kTimedRowsMin = 64;
constexpr uint64_t kSmallCallsPerSample = 31;

template <typename Call>
Step timed(GraphNode& node, uint64_t rows, Call call) {
  const JsonKeyScope keys(node.compares_json_by_value);
  const bool is_small = rows < kTimedRowsMin;
  if (is_small && ++node.small_calls % kSmallCallsPerSample != 0) return call();
  const uint64_t began = thread_cpu_ns();
  const Step step = call();
  node.totals.cpu_ns += (thread_cpu_ns() - began) * (is_small ? kSmallCallsPerSample : 1);
  return step;
}

struct Delivery {
  GraphEdge edge;
  Batch batch;
  size_t bytes;
  bool is_flush = false;  // it stands for a call of Operator::flush(), and has no rows
  bool is_traced = false;
};

}  // namespace

struct Graph::State {
  std::vector<std::string> inputs;
  std::vector<GraphLeaf> leaves;
  std::vector<uint64_t> input_rows;
  std::vector<GraphNode> nodes;      // in the order of the plan's text, which their table names depend on
  std::vector<size_t> finish_order;  // each node follows its inputs
  std::vector<PlanLine> lines;
  std::vector<Lookup> lookups;
  OriginTracer* tracer = nullptr;
  WindowReplay replay;
  bool finishes_all_nodes = true;  // or only those that `replay` repeats

  std::vector<Delivery> deliveries;  // a stack; a delivery stays on it while its operator returns kMoreOutput
  size_t finished_nodes = 0;         // the number of finished nodes
  bool is_finishing = false;
  Output result;                                               // not yet taken
  std::map<std::pair<std::string, SqlState>, int64_t> faults;  // of this epoch
  DroppedRowCounts dropped;
  std::unique_ptr<ResultBuffer> buffer;  // if not null, it takes the batches instead of `result`
  size_t unflushed_bytes_max = SIZE_MAX;
  Frontier held{.positions = {}, .now = kNoTime, .is_held = true};  // `now` is that of the last epoch that was not held
  bool was_held = false;                                            // the last epoch
  size_t delivery_bytes = 0;
  size_t result_bytes = 0;
  size_t fault_bytes = 0;
  // Of the current step.
  size_t step_rows = 0;
  size_t step_start_bytes = 0;

  // The node and the lines of each shared step that was built.
  using SharedNodes = std::map<const PlanNode*, std::vector<PlanLine>>;

  // Builds the operators that feed `edge`.
  void add(const PlanNode& plan, GraphEdge edge, SharedNodes& shared) {
    if (!plan.name.empty()) {
      const auto input = static_cast<size_t>(std::ranges::find(inputs, plan.name) - inputs.begin());
      leaves.push_back({input, edge});
      lines.push_back({.input = input});
      if (input == inputs.size()) inputs.push_back(plan.name);
      return;
    }
    if (plan.kind == PlanNode::Kind::kUnion) {  // needs no operator: all inputs feed the same edge
      lines.emplace_back();
      for (const PlanPtr& input : plan.inputs) add(*input, edge, shared);
      return;
    }
    if (const auto known = shared.find(&plan); known != shared.end()) {
      nodes[*known->second.front().node].edges.push_back(edge);
      lines.insert(lines.end(), known->second.begin(), known->second.end());
      return;
    }
    const size_t number = nodes.size();
    const auto first_line = static_cast<ptrdiff_t>(lines.size());
    lines.push_back({.node = number});
    nodes.push_back({.op = make_operator(plan, std::to_string(number)),
                     .edges = {edge},
                     .is_window = closes_windows(plan),
                     .waits_for_table = plan.temporal && plan.temporal->kind == TemporalMatch::Kind::kVersion});
    nodes.back().compares_json_by_value = plan.compares_json_by_value;
    nodes.back().has_ttl = plan.ttl_us != 0;
    nodes.back().at.inputs.resize(plan.inputs.size());
    nodes.back().step = &plan;
    nodes.back().emits_on_window_close = plan.method != nullptr && plan.method->emits_on_window_close();
    const bool is_lookup = plan.temporal && plan.temporal->kind != TemporalMatch::Kind::kAsOf;
    Lookup lookup{.has_versions = nodes.back().waits_for_table};
    for (size_t input = 0; input < plan.inputs.size(); ++input) {
      size_t line = lines.size();
      add(*plan.inputs[input], {.node = number, .input = input}, shared);
      for (; is_lookup && line < lines.size(); ++line) {
        if (const std::optional<size_t> leaf = lines[line].input) (input == 0 ? lookup.rows : lookup.tables).insert(*leaf);
      }
    }
    if (is_lookup) lookups.push_back(std::move(lookup));
    if (plan.is_shared) shared[&plan].assign(lines.begin() + first_line, lines.end());
  }

  void push(GraphEdge edge, Batch batch) {
    const size_t bytes = memory_bytes(batch);
    delivery_bytes += bytes;
    deliveries.push_back({edge, std::move(batch), bytes});
  }

  size_t batch_bytes() const { return delivery_bytes + result_bytes + (buffer != nullptr ? buffer->pending_bytes() : 0); }

  void begin_step() {
    step_rows = 0;
    step_start_bytes = batch_bytes();
  }
  bool is_step_over() const { return step_rows >= kDeliveredRowsPerStep || batch_bytes() >= step_start_bytes + kStepBytesMax; }

  // `input`: the batch that the operator processed; null for finish_epoch().
  void count_dropped_rows(const Output& output, const Batch* input) {
    const auto record_of = [input](std::optional<uint32_t> row) {
      return input != nullptr && row ? record_position_of(*input, *row) : std::nullopt;
    };
    if (!output.late.empty()) {
      const LateRow& last = output.late.back();
      dropped.late = {dropped.late.count + std::ssize(output.late), std::string(output.reason_of(last)), record_of(last.row)};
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

  size_t number_of(const GraphNode& node) const { return static_cast<size_t>(&node - nodes.data()); }
  void inspect(const GraphNode& node, Output& output, const Batch* input) {
    count_dropped_rows(output, input);
    if (tracer != nullptr) tracer->on_output(number_of(node), input, output);
  }

  void take(Output output, GraphNode& node) {
    for (size_t i = output.batches.size(); i-- > 0;) {
      node.totals.output_rows += output.batches[i].rows;
      for (size_t reader = 1; reader < node.edges.size(); ++reader) push(node.edges[reader], output.batches[i]);
      push(node.edges.front(), std::move(output.batches[i]));
    }
    for (FailedRow& fault : output.failed_rows) {
      const auto [known, is_new] = faults.try_emplace({std::move(fault.reason), fault.state});
      known->second += fault.weight;
      if (is_new) fault_bytes += kMapEntryBytes + sizeof(*known) + known->first.first.size();
    }
    result.late_rows += output.late_rows;
  }

  void add_result(Delivery rows) {
    if (buffer != nullptr) return buffer->add(std::move(rows.batch));
    result_bytes += rows.bytes;
    result.batches.push_back(std::move(rows.batch));
  }

  // Ends the step, so that the job can spill the rows that the operator no longer pins.
  void flush(GraphNode& node) {
    Output output;
    if (timed(node, kTimedRowsMin, [&] { return node.op->flush(held, output); }) == Step::kDone) deliveries.pop_back();
    node.pinned_bytes.reset();
    inspect(node, output, nullptr);
    take(std::move(output), node);
    step_rows = kDeliveredRowsPerStep;
  }

  // Operators store their own progress, so an unknown watermark keeps them where they are.
  void hold_time(const Frontier& at) {
    was_held = at.is_held;
    if (!at.is_held || held.now == kNoTime) held.now = at.now;
    if (!at.is_held) return;
    held.epoch = at.epoch;
    for (GraphNode& node : nodes) {
      const size_t count = node.at.inputs.size();
      node.at = held;
      node.at.inputs.assign(count, Watermark::unknown());
    }
  }

  Step deliver() {
    while (!deliveries.empty()) {
      // After a denied charge an operator's output is a placeholder, which no other operator may see.
      if (is_step_over() || is_memory_denied()) return Step::kMoreOutput;
      if (buffer != nullptr && buffer->is_full()) {
        buffer->store_some();
        return Step::kMoreOutput;
      }
      if (deliveries.back().is_flush) {
        flush(nodes[*deliveries.back().edge.node]);
        continue;
      }
      Delivery next = std::move(deliveries.back());
      deliveries.pop_back();
      delivery_bytes -= next.bytes;
      step_rows += next.batch.rows;
      if (!next.edge.node) {
        if (tracer != nullptr) tracer->on_result(next.batch);
        add_result(std::move(next));
        continue;
      }
      const GraphEdge edge = next.edge;
      GraphNode& node = nodes[*edge.node];
      Output output;
      if (tracer != nullptr && !std::exchange(next.is_traced, true))
        tracer->on_input(number_of(node), next.edge.input, next.batch);
      const Step step = timed(node, next.batch.rows, [&] { return node.op->change(next.edge.input, next.batch, output); });
      inspect(node, output, &next.batch);
      // The output so far is delivered before the operator continues.
      if (step == Step::kMoreOutput) {
        delivery_bytes += next.bytes;
        deliveries.push_back(std::move(next));
      } else {
        node.epoch_rows += next.batch.rows;
      }
      if (unflushed_bytes_max != SIZE_MAX && node.measure_unflushed_bytes() > unflushed_bytes_max)
        deliveries.push_back({.edge = edge, .batch = {}, .bytes = 0, .is_flush = true});
      take(std::move(output), node);
      if (step == Step::kMoreOutput) return Step::kMoreOutput;
    }
    return Step::kDone;
  }

  // Returns true if a step must finish again. The expiry of a result leaves the steps below it open.
  bool close_released_inputs() {
    bool is_raised = false;
    for (const size_t number : std::views::reverse(finish_order)) {
      GraphNode& node = nodes[number];
      for (const GraphEdge& edge : node.edges) {
        if (edge.node && !nodes[*edge.node].has_ttl && node.release.follow(nodes[*edge.node].release, node.at)) is_raised = true;
      }
    }
    return is_raised;
  }

  Step finish_epoch(const Frontier& at) {
    if (!std::exchange(is_finishing, true)) {
      WEIR_ASSERT(at.inputs.empty() || at.inputs.size() == inputs.size(), at.inputs.size(), inputs.size());
      set_frontiers(at, leaves, finish_order, nodes);
      hold_time(at);
      replay.begin_epoch(at);
      finishes_all_nodes = true;
    }
    while (deliver() == Step::kDone && !is_memory_denied()) {
      while (!finishes_all_nodes && finished_nodes < nodes.size() && !replay.repeats(finish_order[finished_nodes]))
        ++finished_nodes;
      if (finished_nodes == nodes.size() && close_released_inputs()) {
        finished_nodes = 0;
        finishes_all_nodes = true;
      }
      if (finished_nodes == nodes.size()) return Step::kDone;
      GraphNode& node = nodes[finish_order[finished_nodes]];
      Output output;
      const Step step = timed(node, node.epoch_rows, [&] { return node.op->finish_epoch(node.at, output); });
      inspect(node, output, nullptr);
      take(std::move(output), node);
      if (step == Step::kMoreOutput) break;
      node.totals.input_rows += std::exchange(node.epoch_rows, 0);
      if (node.release.raise_to_timer(*node.op, node.at)) break;
      node.pinned_bytes.reset();
      ++finished_nodes;
    }
    return Step::kMoreOutput;
  }
};

Graph::Graph(const PlanNode& plan) : state_(std::make_unique<State>()), may_compute_long_(streams::may_compute_long(plan)) {
  State::SharedNodes shared;
  state_->add(plan, {}, shared);
  state_->finish_order = order_nodes(state_->nodes);
  state_->replay = WindowReplay(state_->nodes, state_->finish_order);
  state_->input_rows.resize(state_->inputs.size());
}

Graph::Graph(const PlanNode& plan, ResultOptions result) : Graph(plan) {
  state_->buffer = std::make_unique<ResultBuffer>(plan.schema, properties_of(plan).is_append_only, std::move(result));
}

Graph::~Graph() = default;

const std::vector<std::string>& Graph::inputs() const { return state_->inputs; }

const std::vector<Graph::Lookup>& Graph::lookups() const { return state_->lookups; }

const Table* Graph::rows_by_key(size_t input) const {
  for (const GraphLeaf& leaf : state_->leaves) {
    if (leaf.input != input || !leaf.edge.node) continue;
    if (auto* const upsert = dynamic_cast<Upsert*>(state_->nodes[*leaf.edge.node].op.get())) return upsert->tables().front();
  }
  return nullptr;
}

Step Graph::change_now(size_t input, const Batch& delta) {
  WEIR_ASSERT(input < state_->inputs.size() && state_->finished_nodes == 0, input, state_->finished_nodes);
  if (delta.rows == 0) return Step::kDone;
  if (state_->deliveries.empty()) {
    state_->input_rows[input] += delta.rows;
    for (const GraphLeaf& leaf : state_->leaves) {
      if (leaf.input == input) state_->push(leaf.edge, tracer() != nullptr ? tracer()->with_origins(input, delta) : delta);
    }
  }
  state_->begin_step();
  return state_->deliver();
}

std::vector<Batch> Graph::take_result() {
  state_->result_bytes = 0;
  return std::exchange(state_->result.batches, {});
}

Step Graph::finish_epoch_now(const Frontier& at, Output& out) {
  state_->begin_step();
  const Step step = state_->finish_epoch(at);
  state_->result_bytes = 0;
  Output result = std::exchange(state_->result, {});
  std::ranges::move(result.batches, std::back_inserter(out.batches));
  out.late_rows += result.late_rows;
  ResultBuffer* const buffer = state_->buffer.get();
  const bool releases = buffer != nullptr && state_->replay.releases_result();
  if (step == Step::kMoreOutput || (releases && buffer->finish(at.is_held, out) == Step::kMoreOutput)) return Step::kMoreOutput;
  if (!state_->replay.is_last_pass()) {
    state_->replay.next_pass(out);
    state_->finished_nodes = 0;
    state_->finishes_all_nodes = false;
    return Step::kMoreOutput;
  }
  for (auto& [fault, weight] : std::exchange(state_->faults, {})) {
    if (weight != 0) out.failed_rows.push_back({fault.first, weight, fault.second});
  }
  if (buffer != nullptr) out.failed_rows = buffer->finish_failures(at.is_held, std::move(out.failed_rows));
  state_->fault_bytes = 0;
  state_->finished_nodes = 0;
  if (tracer() != nullptr) tracer()->end_epoch(at);
  state_->is_finishing = false;
  return Step::kDone;
}

bool Graph::is_releasing() const {
  return deferred_ ? deferred_->was_releasing : state_->buffer != nullptr && state_->buffer->is_releasing();
}

void Graph::limit_epoch(size_t bytes) {
  state_->unflushed_bytes_max = bytes == SIZE_MAX ? bytes : bytes / 2;
  if (state_->buffer != nullptr) state_->buffer->set_limit(bytes);
}

std::vector<Table*> Graph::tables() {
  std::vector<Table*> all;
  for (const GraphNode& node : state_->nodes) std::ranges::copy(node.tables, std::back_inserter(all));
  if (state_->buffer != nullptr) all.push_back(&state_->buffer->table());
  return all;
}

Operator* Graph::operator_at(size_t line) {
  const std::optional<size_t> node = state_->lines.at(line).node;
  return node ? state_->nodes[*node].op.get() : nullptr;
}

ResultBuffer* Graph::result_buffer() { return state_->buffer.get(); }

std::vector<Table*> Graph::spillable_tables() {
  std::vector<Table*> all = tables();
  for (const GraphNode& node : state_->nodes) {
    if (node.op->pins_rows()) std::erase_if(all, [&](Table* table) { return std::ranges::count(node.tables, table) > 0; });
  }
  return all;
}

void Graph::on_restored() {
  for (const GraphNode& node : state_->nodes) {
    const JsonKeyScope keys(node.compares_json_by_value);
    node.op->on_restored();
  }
}

bool Graph::needs_epoch(TimestampUs now) const {
  if (state_->was_held) return false;
  return std::ranges::any_of(state_->nodes,
                             [now](const GraphNode& node) { return node.op->next_timer().value_or(INT64_MAX) <= now; });
}

std::optional<TimestampUs> Graph::next_event_timer() const {
  std::optional<TimestampUs> earliest;
  for (const GraphNode& node : state_->nodes) {
    for (const std::optional<TimestampUs>& timer : {node.op->next_timer(), node.op->next_watermark_timer()}) {
      if (timer) earliest = std::min(earliest.value_or(*timer), *timer);
    }
  }
  return earliest;
}

std::vector<StepStatistics> Graph::statistics() const {
  std::vector<StepStatistics> steps;
  for (const PlanLine& line : state_->lines) {
    StepStatistics& step = steps.emplace_back();
    if (line.input) step.input_rows = step.output_rows = state_->input_rows[*line.input];
    if (!line.node) continue;
    const GraphNode& node = state_->nodes[*line.node];
    step = node.totals;
    step.memory_bytes = node.op->pending_bytes();
    for (const Table* const table : node.op->tables()) {
      step.state_rows += table->size();
      step.memory_bytes += table->bytes();
      step.spilled_bytes += table->spilled_bytes();
    }
    step.has_open_window = node.emits_on_window_close && step.state_rows > 1;
  }
  if (state_->buffer != nullptr && state_->buffer->table().size() > 0) {
    steps.front().memory_bytes += state_->buffer->table().bytes();
    steps.front().spilled_bytes += state_->buffer->table().spilled_bytes();
  }
  return steps;
}

void Graph::set_tracer(OriginTracer& tracer) {
  const std::vector<GraphNode>& nodes = state_->nodes;
  std::vector<bool> feeds_state(nodes.size());
  for (const size_t number : std::views::reverse(state_->finish_order)) {
    feeds_state[number] = std::ranges::any_of(nodes[number].edges, [&](const GraphEdge& edge) {
      return edge.node && (feeds_state[*edge.node] || !nodes[*edge.node].tables.empty());
    });
  }
  for (size_t number = 0; number < nodes.size(); ++number) tracer.add_step(*nodes[number].step, feeds_state[number]);
  state_->tracer = &tracer;
}

OriginTracer* Graph::tracer() const { return state_->tracer; }
const DroppedRowCounts& Graph::dropped_rows() const { return state_->dropped; }

size_t Graph::pending_bytes() const {
  size_t bytes = state_->batch_bytes() + state_->fault_bytes;
  for (const GraphNode& node : state_->nodes) bytes += node.op->pending_bytes();
  if (tracer() != nullptr) bytes += tracer()->pending_bytes();
  return bytes;
}

size_t Graph::table_bytes() const {
  size_t bytes = state_->buffer != nullptr ? state_->buffer->table().bytes() : 0;
  for (const GraphNode& node : state_->nodes) bytes += node.table_bytes();
  return bytes;
}

void Graph::release_state() {
  auto released = std::make_unique<State>();
  released->inputs = std::move(state_->inputs);
  released->lines.resize(state_->lines.size());
  released->tracer = tracer();
  released->dropped = std::move(state_->dropped);
  state_ = std::move(released);
  deferred_.reset();
}

}  // namespace weir::streams
