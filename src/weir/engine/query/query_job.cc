#include "weir/engine/query/query_job.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "weir/base/work_scope.h"
#include "weir/engine/map_steps.h"
#include "weir/engine/query_error.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/source/source_columns.h"

namespace weir::engine {
namespace {

bool is_stateless_plan(const streams::PlanNode& plan) {
  using Kind = streams::PlanNode::Kind;
  return (plan.inputs.empty() || plan.kind == Kind::kMap || plan.kind == Kind::kUnion || plan.kind == Kind::kUnnest) &&
         std::ranges::all_of(plan.inputs, [](const streams::PlanPtr& input) { return is_stateless_plan(*input); });
}

}  // namespace

class QueryJob::Query final : public streams::Dataflow {
 public:
  Query(QueryJob& owner, const Definition& definition)
      : owner_(owner),
        statement_(definition.statement),
        text_(definition.text),
        graph_(*statement_.plan, {}),
        holds_initial_rows_(statement_.has_snapshot && !streams::properties_of(*statement_.plan).is_append_only),
        watermarks_(owner.watermarks_) {
    for (const streams::ViewLayout& view : definition.views)
      view_inputs_.push_back(static_cast<size_t>(std::ranges::find(inputs(), view.name) - inputs().begin()));
  }

  void stop() { is_stopped_ = true; }

  const std::string& name() const override { return owner_.name_; }
  std::string plan_text() const override { return {}; }
  const std::vector<std::string>& inputs() const override { return graph_.inputs(); }
  bool reads_column(size_t input, size_t column) const override {
    return std::ranges::binary_search(streams::columns_read(*statement_.plan, inputs()[input]), column);
  }
  streams::WorkerCalls worker_calls() const override { return streams::WorkerCalls::kAlways; }
  streams::IdleDefault idle_default() const override { return statement_.idle_default; }
  runtime::WaitQueue* backpressure() override {
    return owner_.is_waiting_for_client() && !is_stopped_ ? &owner_.taken_ : nullptr;
  }

  streams::Step change(size_t input, const columnar::Batch& delta) override {
    const ActivityScope activity(Activity::Kind::kStatement, text_);
    const auto is_wanted = [this](uint64_t) { return !is_stopped_; };
    const WorkScope work(is_wanted);
    return is_stopped_ ? streams::Step::kDone : graph_.change(input, delta);
  }

  streams::Step finish_epoch(const streams::Frontier& at) override {
    if (is_stopped_) return streams::Step::kDone;
    const ActivityScope activity(Activity::Kind::kStatement, text_);
    const auto is_wanted = [this](uint64_t) { return !is_stopped_; };
    const WorkScope work(is_wanted);
    has_caught_up_ = has_caught_up_ || (!at.is_held && std::ranges::all_of(at.inputs, &streams::Watermark::has_caught_up));
    streams::Frontier own = at;
    own.is_held = at.is_held || (holds_initial_rows_ && !has_caught_up_);
    for (size_t view = 0; view < view_inputs_.size(); ++view) own.inputs[view_inputs_[view]].merge(watermarks_[view]);
    return graph_.finish_epoch(own, found_);
  }

  void publish(const streams::Frontier& at) override {
    streams::Output found = std::exchange(found_, {});
    if (is_stopped_) return;
    if (const Result<void> computed = check_failed_rows(found); !computed) {
      owner_.failure_ = computed.error();
      return stop();
    }
    watermarks_ = owner_.watermarks_;
    const bool is_initial = !std::exchange(owner_.has_initial_rows_, has_caught_up_);
    if (found.batches.empty() || (is_initial && !statement_.has_snapshot)) return;
    owner_.output_.push_back({at.epoch, at.now, std::move(found.batches)});
    owner_.output_bytes_ += batches_bytes(owner_.output_.back().batches);
  }

  const std::vector<columnar::Batch>& changes() const override { return found_.batches; }
  std::vector<streams::Table*> tables() override { return graph_.tables(); }
  size_t pending_bytes() const override { return graph_.pending_bytes() + batches_bytes(found_.batches); }
  bool needs_epoch(columnar::TimestampUs now) const override { return !is_stopped_ && graph_.needs_epoch(now); }
  streams::DroppedRowCounts dropped_rows() const override { return graph_.dropped_rows(); }
  streams::Graph* graph() override { return &graph_; }

 private:
  QueryJob& owner_;
  const sql::Subscribe& statement_;
  const std::string_view text_;
  streams::Graph graph_;
  const bool holds_initial_rows_;
  std::vector<size_t> view_inputs_;
  // Those that the views had before this epoch read their rows.
  std::vector<streams::Watermark> watermarks_;
  streams::Output found_;
  bool has_caught_up_ = false;
  std::atomic<bool> is_stopped_ = false;
};

QueryJob::QueryJob(EngineContext& context, Definition definition, Callback<> on_change)
    : on_change_(on_change), watermarks_(definition.views.size(), streams::Watermark::unknown()), running_(context.env.executor) {
  std::vector<std::unique_ptr<streams::Dataflow>> dataflows;
  for (const streams::ViewLayout& view : definition.views) dataflows.push_back(inputs_.add(view));
  auto query = std::make_unique<Query>(*this, definition);
  query_ = query.get();
  dataflows.push_back(std::move(query));
  while (std::ranges::contains(query_->inputs(), name_)) name_ += '_';
  const bool skips_history = !definition.statement.has_snapshot && is_stateless_plan(*definition.statement.plan);
  for (streams::SourceDefinition& source : definition.sources) {
    source.late_topic.clear();
    source.fails_on_missing_topic = true;
    if (skips_history && source.checkpoint_topic.empty() && !source.range.since_ms) source.range.starts_at_log_end = true;
  }
  // The owner charges the budget, where the job counts as a query.
  const uint64_t bytes_max = streams::MemoryLimits{context.options.memory_max, &context.budget}.effective();
  streams::JobOptions options{.dir = "",
                              .memory_max = bytes_max == UINT64_MAX ? 0 : bytes_max,
                              .inputs = inputs_.is_empty() ? nullptr : &inputs_,
                              .schemas = &context.schemas,
                              .workers = definition.workers,
                              .on_published = [this] { on_published(); }};
  job_ = std::make_unique<streams::Job>(context.env, context.cluster, std::move(definition.sources), std::move(dataflows),
                                        std::move(options));
}

QueryJob::~QueryJob() = default;

void QueryJob::attach(size_t index, streams::View* view, const streams::Watermark& watermark) {
  watermarks_[index] = watermark;
  inputs_.attach(index, {.view = view});
}

void QueryJob::start() { running_.spawn(&run, this); }

Task<void> QueryJob::run(QueryJob* self) {
  Result<void> ended = co_await self->job_->open();
  if (ended) ended = co_await self->job_->run(self->stop_.token());
  self->inputs_.close();
  if (ended || self->failure_) co_return;
  self->failure_ = ended.error().code() != ErrorCode::kOutputTooLarge
                       ? ended.error()
                       : query_error(SqlState::kOutOfMemory, "the query needs too much memory: " + ended.error().message(),
                                     "Subscribe to a materialized view, which can spill to disk.");
  self->on_change_();
}

void QueryJob::on_published() {
  state_bytes_ = job_->status().state_bytes;
  on_change_();
}

std::optional<EpochChanges> QueryJob::take() {
  if (output_.empty()) return std::nullopt;
  EpochChanges oldest = std::move(output_.front());
  output_.pop_front();
  output_bytes_ -= batches_bytes(oldest.batches);
  taken_.notify_all();
  return oldest;
}

Task<void> QueryJob::close() {
  query_->stop();
  stop_.request_stop();
  taken_.notify_all();
  (void)co_await running_.join();
  inputs_.close();
}

}  // namespace weir::engine
