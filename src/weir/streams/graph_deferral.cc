// The calls of a graph that its job moves from the shard to a worker; see Graph::defer_calls().
#include <algorithm>
#include <iterator>
#include <utility>

#include "weir/base/assert.h"
#include "weir/streams/graph.h"

namespace weir::streams {

Step Graph::change(size_t input, const Batch& delta) {
  if (deferred_) {
    WEIR_ASSERT(deferred_->delta && deferred_->input == input, input);
    return take_deferred_result();
  }
  if (!defers_calls_ || delta.rows == 0) return change_now(input, delta);
  deferred_ = DeferredCall{.input = input, .delta = delta, .was_releasing = is_releasing()};
  return Step::kMoreOutput;
}

Step Graph::finish_epoch(const Frontier& at, Output& out) {
  if (deferred_) {
    WEIR_ASSERT(!deferred_->delta);
    std::ranges::move(deferred_->out.batches, std::back_inserter(out.batches));
    std::ranges::move(deferred_->out.failed_rows, std::back_inserter(out.failed_rows));
    out.late_rows += deferred_->out.late_rows;
    return take_deferred_result();
  }
  if (!defers_calls_) return finish_epoch_now(at, out);
  deferred_ = DeferredCall{.at = at, .was_releasing = is_releasing()};
  return Step::kMoreOutput;
}

void Graph::step_deferred_call() {
  WEIR_ASSERT(has_deferred_call());
  DeferredCall& call = *deferred_;
  const Step step = call.delta ? change_now(call.input, *call.delta) : finish_epoch_now(call.at, call.out);
  if (step == Step::kDone || !call.out.batches.empty()) call.result = step;
}

Step Graph::take_deferred_result() {
  WEIR_ASSERT(deferred_ && deferred_->result);
  return *std::exchange(deferred_, std::nullopt)->result;
}

}  // namespace weir::streams
