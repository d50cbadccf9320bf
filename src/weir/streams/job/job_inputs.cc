#include "weir/streams/job/job_inputs.h"

#include <algorithm>

#include "weir/streams/batch_bytes.h"
#include "weir/streams/job/job.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/view/row_copy.h"
#include "weir/streams/view/view.h"

namespace weir::streams {

using runtime::Task;

class JobInputs::Input final : public Dataflow, private ViewObserver {
 public:
  Input(JobInputs& inputs, ViewLayout layout) : inputs_(inputs), copy_(std::move(layout)) {}
  ~Input() override { subscribe({}); }

  View* view() const { return upstream_.view; }
  const Job* job() const { return upstream_.job; }
  bool is_required() const { return upstream_.is_required; }
  RowCopy& copy() { return copy_; }

  void subscribe(UpstreamView upstream) {
    if (upstream.view != view()) {
      if (view() != nullptr) view()->remove_observer(*this);
      if (upstream.view != nullptr) upstream.view->add_observer(*this);
      copy_.mark_all_dirty();
    }
    upstream_ = std::move(upstream);
  }

  // Ends the comparison of this epoch. Returns true if the copy changed.
  bool read_changes() {
    if (view() != nullptr) copy_.compare_dirty(view()->row_table());
    changes_ = copy_.take_changes();
    for (const Batch& batch : changes_) change_bytes_ += memory_bytes(batch);
    take_status();
    return !changes_.empty();
  }

  const std::string& name() const override { return copy_.layout().name; }
  // Empty: the stored rows are valid whether a copy or the view itself wrote them.
  std::string plan_text() const override { return ""; }
  const std::vector<std::string>& inputs() const override { return no_inputs_; }
  Step change(size_t input, const Batch& delta) override { return Step::kDone; }
  Step finish_epoch(const Frontier& at) override { return inputs_.read_changes(); }
  const std::vector<Batch>& changes() const override { return changes_; }
  void publish(const Frontier& at) override {
    changes_.clear();
    change_bytes_ = 0;
    inputs_.stage_ = Stage::kIdle;
  }
  std::vector<Table*> tables() override { return {&copy_.table()}; }
  std::vector<Table*> spillable_tables() override { return tables(); }
  size_t pending_bytes() const override { return copy_.pending_bytes() + change_bytes_; }
  bool needs_epoch(TimestampUs now) const override { return view() != nullptr && !copy_.is_current(); }
  const DataflowStatus* upstream_status() const override { return &status_; }

 private:
  void take_status() {
    if (view() == nullptr) {
      status_.records_lag = -1;
      status_.is_catching_up = true;
      status_.failure.reset();
      return;
    }
    if (job() == nullptr) {
      status_ = {.watermark = {}, .records_lag = 0, .is_catching_up = false};
      return;
    }
    status_ = job()->dataflow_status(name());
    if (!upstream_.stopped) return;
    // The upstream job has stopped, so the copy has no lag.
    status_.records_lag = 0;
    status_.is_catching_up = false;
    status_.failure = upstream_.stopped;
  }

  void on_view_changed(const std::vector<Batch>& changes) override {
    copy_.mark_dirty(changes);
    inputs_.wake_();
  }

  void on_view_replaced() override {
    copy_.mark_all_dirty();
    inputs_.wake_();
  }

  JobInputs& inputs_;
  RowCopy copy_;
  UpstreamView upstream_;
  DataflowStatus status_;  // of the view, when it was last taken
  std::vector<Batch> changes_;
  size_t change_bytes_ = 0;
  const std::vector<std::string> no_inputs_;
};

std::unique_ptr<Dataflow> JobInputs::add(ViewLayout layout) {
  auto input = std::make_unique<Input>(*this, std::move(layout));
  inputs_.push_back(input.get());
  return input;
}

void JobInputs::attach(size_t input, UpstreamView upstream) {
  Input& one = *inputs_.at(input);
  const ViewLayout& layout = one.copy().layout();
  const View* const view = upstream.view;
  if (view == nullptr || view->layout() != layout) upstream = {.is_required = upstream.is_required};
  const bool is_new = upstream.view != one.view();
  if (is_new) finish_comparison();
  one.subscribe(std::move(upstream));
  if (is_new) wake_();
}

const Table& JobInputs::stored_rows(size_t input) const { return inputs_.at(input)->copy().table(); }

void JobInputs::detach(const Job& job) {
  for (size_t input = 0; input < inputs_.size(); ++input) {
    if (inputs_[input]->job() == &job) attach(input, {});
  }
}

void JobInputs::close() {
  stage_ = Stage::kIdle;
  for (Input* const input : inputs_) input->subscribe({});
}

bool JobInputs::can_start() const {
  return std::ranges::all_of(inputs_, [](Input* input) {
    return input->view() != nullptr || (!input->is_required() && input->copy().table().size() > 0);
  });
}

Step JobInputs::read_changes() {
  if (!comparison_) rethrow_spill_failure(comparison_.error());
  if (stage_ == Stage::kConsumed) return Step::kDone;
  stage_ = Stage::kComparing;
  for (Input* const input : inputs_) {
    if (input->view() == nullptr || !input->copy().needs_comparison()) continue;
    input->copy().compare_range(input->view()->row_table());
    return Step::kMoreOutput;
  }
  for (Input* const input : inputs_) {
    if (!input->read_changes() || input->job() == nullptr) continue;
    const std::shared_ptr<DurableEpochTracker>& upstream = input->job()->durable_epoch_tracker();
    uint64_t& epoch = required_epochs_[upstream];
    epoch = std::max(epoch, input->view()->changed_epoch());
  }
  stage_ = Stage::kConsumed;
  return Step::kDone;
}

void JobInputs::finish_comparison() {
  comparison_ = catch_spill_failure([this] {
    while (stage_ == Stage::kComparing) read_changes();
  });
}

Task<Result<void>> JobInputs::wait_until_durable(runtime::Environment* env, runtime::StopToken stop) {
  for (const auto& [upstream, epoch] : required_epochs_) upstream->request(epoch);
  const MonoTime began = env->executor.now();
  while (!required_epochs_.empty()) {
    const std::shared_ptr<DurableEpochTracker> upstream = required_epochs_.begin()->first;
    const uint64_t epoch = required_epochs_.begin()->second;
    if (upstream->durable_epoch() >= epoch) {
      required_epochs_.erase(upstream);
      continue;
    }
    const bool is_stopping = stop.stop_requested();
    const MonoTime until = began + (is_stopping ? kSyncWaitAtStop : kSyncWaitMax);
    if (upstream->is_lost(epoch) || env->executor.now() >= until) {
      needs_reopen_ = true;
      co_return fail(ErrorCode::kUnavailable,
                     "an upstream view did not store its changes; restarting from the last stored epoch");
    }
    const runtime::StopToken interrupt = is_stopping ? runtime::StopToken() : stop;
    (void)co_await upstream->changes().wait(env->executor, Deadline::at(until), interrupt);
  }
  co_return Result<void>();
}

}  // namespace weir::streams
