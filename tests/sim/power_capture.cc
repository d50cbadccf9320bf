#include "power_capture.h"

#include <fmt/core.h>

#include "weir/connect/source_task.h"
#include "weir/http/outbound.h"

namespace weir::sim {

using runtime::Task;

namespace {

constexpr const char* kCaptureTopic = "changes";
constexpr Duration kCapturePauseMax = 600ms;
constexpr uint64_t kCaptureNewChangesMax = 3;

}  // namespace

// A position is the number of the next change.
class CaptureLoad::SlotConnector final : public connect::SourceConnector, public connect::SourceOverride {
 public:
  // Stops `drained` when the load is stopping and all changes are committed.
  SlotConnector(CaptureLoad& load, runtime::StopSource& drained) : load_(load), drained_(drained) {}

  std::unique_ptr<connect::SourceConnector> make_connector(connect::Context&) override {
    return std::make_unique<SlotConnector>(load_, drained_);
  }

  Task<Result<void>> open(connect::SourceStart start, rpc::Patience) override {
    next_ = start.position.empty() ? 0 : std::stoull(start.position);
    if (next_ < load_.confirmed_) {
      load_.violate("lost-checkpoint",
                    fmt::format("the source restarts at {} after it has confirmed {}", next_, load_.confirmed_));
    }
    if (next_ < load_.end_) load_.reached("power: change capture read uncommitted changes again");
    co_return Result<void>();
  }

  Task<Result<connect::SourceBatch>> next(size_t, rpc::Patience) override {
    co_await load_.pause(kCapturePauseMax);
    if (!load_.is_stopping()) load_.end_ += 1 + load_.random().below(kCaptureNewChangesMax);
    if (next_ == load_.end_) drained_.request_stop();
    connect::SourceBatch batch;
    for (; next_ < load_.end_; ++next_) batch.add(0, std::nullopt, std::to_string(next_));
    batch.position = std::to_string(next_);
    co_return batch;
  }

  void acknowledge(std::string_view position) override { load_.confirmed_ = std::stoull(std::string(position)); }
  void request_snapshot(size_t) override {
    load_.violate("lost-topic", "the source requests a snapshot, as for a deleted topic");
  }
  void update_status(connect::Status& status) override { status.state = connect::State::kRunning; }
  Task<void> close() override { co_return; }

  // SourceTask does not call these.
  Task<Result<std::vector<connect::SourceTable>>> describe(std::string, rpc::Patience) override {
    co_return fail(ErrorCode::kUnsupportedFeature);
  }
  Task<Result<void>> drop(rpc::Patience) override { co_return fail(ErrorCode::kUnsupportedFeature); }

 private:
  CaptureLoad& load_;
  runtime::StopSource& drained_;
  uint64_t next_ = 0;
};

Task<void> CaptureLoad::run(client::Cluster* cluster) {
  if (is_planted("unflushed_changes")) co_await ensure_topic(cluster, kCaptureTopic, /*is_flushed=*/false, "delete");
  if (is_planted("unflushed_checkpoints"))
    co_await ensure_topic(cluster, connect::checkpoint_topic_of(name()), /*is_flushed=*/false, "compact");

  runtime::StopSource drained;
  SlotConnector prototype(*this, drained);
  connect::SourceSpec spec{.name = name(),
                           .options = {.connector = {.name = "connector", .value = "slot"}, .others = {}},
                           .tables = {{.name = kCaptureTopic, .topic = kCaptureTopic}}};
  connect::Context context(cluster->environment(), http::OutboundRules(), {.source_override = &prototype});
  connect::Status status;
  connect::SourceTask task(context, *cluster, std::move(spec), status, nullptr);
  co_await task.run(drained.token());
  if (status.state == connect::State::kFailed) co_return violate("failed-source", status.last_error);

  const std::vector<std::string> values = co_await read_values(cluster, kCaptureTopic);
  size_t matching = 0;
  while (matching < values.size() && values[matching] == std::to_string(matching)) ++matching;
  if (matching != end_ || values.size() != end_) {
    violate("wrong-changes", fmt::format("{} changes became {} records; the first {} match", end_, values.size(), matching));
  }
}

}  // namespace weir::sim
