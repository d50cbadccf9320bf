#include "weir/streams/job/job_inputs.h"

#include <algorithm>

#include "weir/streams/batch_bytes.h"
#include "weir/streams/job/job.h"
#include "weir/streams/late/origin_log.h"
#include "weir/streams/state/spill.h"
#include "weir/streams/view/row_copy.h"
#include "weir/streams/view/view.h"

namespace weir::streams {

class JobInputs::Input final : public Dataflow, private ViewObserver, private JobListener {
 public:
  Input(JobInputs& inputs, ViewLayout layout, NeededRows needed) : inputs_(inputs), copy_(std::move(layout), std::move(needed)) {}
  ~Input() override { subscribe({}); }

  View* view() const { return upstream_.view; }
  const Job* job() const { return upstream_.job; }
  bool is_required() const { return upstream_.is_required; }
  bool is_full() const { return copy_.change_bytes() > buffer_bytes_ / 2; }
  RowCopy& copy() { return copy_; }

  void subscribe(UpstreamView upstream) {
    if (upstream.view != view()) {
      if (view() != nullptr) view()->remove_observer(*this);
      if (job() != nullptr) std::erase(job()->listeners(), static_cast<JobListener*>(this));
      if (upstream.view != nullptr) upstream.view->add_observer(*this);
      if (upstream.job != nullptr) upstream.job->listeners().push_back(this);
      is_new_ = true;
      require_comparison();
    }
    upstream_ = std::move(upstream);
  }

  ViewVersions& versions() { return versions_; }
  uint64_t changed_epoch() const { return versions_.current().changed_epoch; }
  bool is_new() const { return is_new_; }
  // The epoch after which the copy lost track of the view, until it is compared.
  std::optional<uint64_t> outdated_after() const { return view() != nullptr ? outdated_after_ : std::nullopt; }
  void require_comparison() {
    copy_.mark_all_dirty();
    versions_.clear();
    outdated_after_ = outdated_after_.value_or(inputs_.epoch_);
  }
  InputProgress latest_progress() const {
    if (view() == nullptr) return versions_.current().progress;
    return job() != nullptr ? job()->input_progress(name()) : InputProgress{.is_known = true, .complete_before = kFarFuture};
  }
  // Whether this epoch makes the copy equal to the view.
  bool takes_latest() const { return view() != nullptr && (inputs_.takes_latest_ || job() == nullptr); }
  // Copies the origins of the changes that this epoch takes.
  void follow_origins() {
    if (view() == nullptr || view()->origin_log() == nullptr || (is_new_ && !takes_latest())) return;
    origins_.follow(*view()->origin_log(), takes_latest() ? UINT64_MAX : changed_epoch());
  }

  // Ends the comparison of this epoch. Returns true if the copy changed.
  bool read_changes() {
    if (takes_latest() && !keeps_versions()) {
      copy_.compare_dirty(view()->row_table());
      versions_.reset({.progress = latest_progress(), .changed_epoch = view()->changed_epoch()});
      outdated_after_.reset();
      is_new_ = false;
    } else if (takes_latest()) {
      versions_.advance(versions_.waiting().size());
    }
    for (const ViewVersions::Row& row : versions_.take_current_rows()) copy_.update(row.key, row.value);
    changes_ = copy_.take_changes();
    for (const Batch& batch : changes_) change_bytes_ += memory_bytes(batch);
    take_status();
    return std::exchange(has_early_changes_, false) || !changes_.empty();
  }

  const std::string& name() const override { return copy_.layout().name; }
  DataflowKind kind() const override { return DataflowKind::kViewCopy; }
  // Empty: the stored rows are valid whether a copy or the view itself wrote them.
  std::string plan_text() const override { return ""; }
  const std::vector<std::string>& inputs() const override { return no_inputs_; }
  Step change(size_t input, const Batch& delta) override { return Step::kDone; }
  Step finish_epoch(const Frontier& at) override { return inputs_.read_changes(); }
  const std::vector<Batch>& changes() const override { return changes_; }
  std::vector<Batch> take_early_changes() override {
    if (copy_.change_bytes() <= buffer_bytes_ / 4) return {};
    has_early_changes_ = true;
    return copy_.take_changes();
  }
  void publish(const Frontier& at) override {
    changes_.clear();
    change_bytes_ = 0;
    inputs_.stage_ = Stage::kIdle;
    inputs_.takes_latest_ = false;
    inputs_.epoch_ = at.epoch;
  }
  std::vector<Table*> tables() override { return {&copy_.table()}; }
  std::vector<Table*> spillable_tables() override { return tables(); }
  size_t pending_bytes() const override { return copy_.pending_bytes() + change_bytes_ + versions_.bytes(); }
  std::vector<StepStatistics> statistics() const override {
    const Table& rows = copy_.table();
    return {{.state_rows = rows.size(), .memory_bytes = rows.bytes() + pending_bytes(), .spilled_bytes = rows.spilled_bytes()}};
  }
  void limit_buffers(size_t bytes) override {
    buffer_bytes_ = bytes;
    copy_.set_limit(2 * bytes);
    version_bytes_max_ = std::min(bytes, RowCopy::kDirtyBytesMax);
  }
  bool needs_epoch(TimestampUs now) const override { return takes_latest() && !copy_.is_current(); }
  const DataflowStatus* upstream_status() const override { return &status_; }
  OriginLog* origin_log() override { return &origins_; }

 private:
  bool keeps_versions() const { return inputs_.keeps_versions_ && job() != nullptr && !outdated_after_; }

  void take_status() {
    if (view() == nullptr || is_new_) {
      status_.records_lag = -1;
      status_.is_catching_up = true;
      status_.failure.reset();
      return;
    }
    if (job() == nullptr) {
      status_ = {.watermark = {}, .records_lag = 0, .is_catching_up = false};
      return;
    }
    const Watermark previous = std::exchange(status_, job()->dataflow_status(name())).watermark;
    if (!takes_latest()) status_.watermark = versions_.current().watermark.value_or(previous);
    if (!upstream_.stopped) return;
    // The upstream job has stopped, so the copy has no lag.
    status_.records_lag = 0;
    status_.is_catching_up = false;
    status_.failure = upstream_.stopped;
  }

  void on_view_changed(const std::vector<Batch>& changes) override {
    if (!keeps_versions()) {
      copy_.mark_dirty(changes);
      return inputs_.wake_();
    }
    std::string buffer;
    for (const Batch& batch : changes) {
      if (versions_.bytes() + memory_bytes(batch) > version_bytes_max_) return require_comparison();
      for (uint32_t row = 0; row < batch.rows; ++row) {
        ViewVersions::Row changed;
        copy_.format().append_table_key(changed.key, batch, row);
        changed.value = view()->row_table().peek(changed.key, buffer);
        versions_.add_row(std::move(changed));
      }
    }
  }

  void on_job_published() override {
    if (keeps_versions()) {
      versions_.add({latest_progress(), job()->dataflow_status(name()).watermark, view()->changed_epoch(),
                     inputs_.executor_->now(), inputs_.epoch_});
    }
    if (inputs_.wakeups_ != nullptr) inputs_.wakeups_->notify_all();
  }

  void on_view_replaced() override {
    require_comparison();
    inputs_.wake_();
  }

  JobInputs& inputs_;
  RowCopy copy_;
  OriginLog origins_;
  UpstreamView upstream_;
  ViewVersions versions_;
  size_t version_bytes_max_ = RowCopy::kDirtyBytesMax;
  std::optional<uint64_t> outdated_after_;
  bool is_new_ = true;     // the copy has not been compared with this view yet
  DataflowStatus status_;  // of the view, when it was last taken
  std::vector<Batch> changes_;
  size_t change_bytes_ = 0;
  size_t buffer_bytes_ = SIZE_MAX;
  bool has_early_changes_ = false;  // in this epoch
  const std::vector<std::string> no_inputs_;
};

std::unique_ptr<Dataflow> JobInputs::add(ViewLayout layout, NeededRows needed) {
  auto input = std::make_unique<Input>(*this, std::move(layout), std::move(needed));
  inputs_.push_back(input.get());
  return input;
}

void JobInputs::attach(size_t input, UpstreamView upstream) {
  Input& one = *inputs_.at(input);
  const ViewLayout& layout = one.copy().layout();
  const View* const view = upstream.view;
  if (view == nullptr || view->layout() != layout) upstream = {.is_required = upstream.is_required};
  const bool is_new = upstream.view != one.view();
  if (is_new) {
    finish_comparison();
    if (one.versions().has_current_rows()) require_durable(one);
    takes_latest_ = false;  // InputControl has not considered this view
  }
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
  for (Input* const input : inputs_) input->follow_origins();
  for (Input* const input : inputs_) {
    if (!input->takes_latest() || !input->copy().needs_comparison()) continue;
    input->copy().compare_range(input->view()->row_table());
    return Step::kMoreOutput;
  }
  for (Input* const input : inputs_) {
    if (input->read_changes()) require_durable(*input);
  }
  stage_ = Stage::kConsumed;
  return Step::kDone;
}

void JobInputs::require_durable(const Input& input) {
  if (input.job() == nullptr || input.is_new()) return;
  const auto& upstream = input.job()->durable_epoch_tracker();
  const auto known = std::ranges::find_if(required_epochs_, [&](const auto& one) { return one.first == upstream; });
  uint64_t& epoch = known != required_epochs_.end() ? known->second : required_epochs_.emplace_back(upstream, 0).second;
  epoch = std::max(epoch, input.changed_epoch());
}

void JobInputs::set_executor(runtime::Executor& executor, runtime::WaitQueue& wakeups) {
  executor_ = &executor;
  wakeups_ = &wakeups;
}

const std::string& JobInputs::name(size_t input) const { return inputs_[input]->name(); }
bool JobInputs::is_attached(size_t input) const { return inputs_[input]->view() != nullptr; }
const Job* JobInputs::followed_job(size_t input) const { return inputs_[input]->is_new() ? nullptr : inputs_[input]->job(); }
ViewVersions& JobInputs::versions(size_t input) const { return inputs_[input]->versions(); }
InputProgress JobInputs::latest_progress(size_t input) const { return inputs_[input]->latest_progress(); }

void JobInputs::request_barrier(size_t input, MonoTime after) const {
  if (const Job* const job = inputs_[input]->job()) job->request_barrier(name(input), after);
}

bool JobInputs::has_new_barrier() const {
  return std::ranges::any_of(inputs_, [](Input* input) {
    return input->latest_progress().complete_before > input->versions().current().progress.complete_before;
  });
}

void JobInputs::keep_versions() {
  if (std::exchange(keeps_versions_, true)) return;
  takes_latest_ = false;
  for (Input* const input : inputs_) input->require_comparison();
}

bool JobInputs::needs_comparison() const {
  return std::ranges::any_of(inputs_, [](const Input* input) { return input->outdated_after().has_value(); });
}

std::optional<MonoTime> JobInputs::waiting_since(size_t input) const {
  const ViewVersions::Version* const next = versions(input).next_change();
  return next != nullptr ? std::optional(next->arrived_at) : std::nullopt;
}

uint64_t JobInputs::oldest_waiting_epoch() const {
  uint64_t oldest = UINT64_MAX;
  for (Input* const input : inputs_) {
    oldest = std::min(oldest, input->outdated_after().value_or(oldest));
    if (const ViewVersions::Version* const next = input->versions().next_change()) oldest = std::min(oldest, next->arrived_after);
  }
  return oldest;
}

void JobInputs::finish_comparison() {
  comparison_ = catch_spill_failure([this] {
    while (stage_ == Stage::kComparing && std::ranges::none_of(inputs_, &Input::is_full)) read_changes();
  });
  if (!comparison_ || stage_ != Stage::kComparing) return;
  stage_ = Stage::kConsumed;
  needs_reopen_ = true;
  abandon_();
}

Task<Result<void>> JobInputs::wait_until_durable(runtime::Environment* env, runtime::StopToken stop) {
  for (const auto& [upstream, epoch] : required_epochs_) upstream->request(epoch);
  const MonoTime began = env->executor.now();
  while (!required_epochs_.empty()) {
    const std::shared_ptr<DurableEpochTracker> upstream = required_epochs_.begin()->first;
    const uint64_t epoch = required_epochs_.begin()->second;
    if (upstream->durable_epoch() >= epoch) {
      required_epochs_.erase(required_epochs_.begin());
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
