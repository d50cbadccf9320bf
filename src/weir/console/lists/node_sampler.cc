#include "weir/console/lists/node_sampler.h"

#include <algorithm>
#include <optional>

namespace weir::console {

NodeSampler::NodeSampler(runtime::Environment& env, const NodeInfoSource& node) : env_(env), node_(node), tasks_(env.executor) {
  sample_node();
  tasks_.spawn(&NodeSampler::sample_every_second, this);
}

Task<void> NodeSampler::sample() {
  co_await sample_disk();
  sample_node();
}

Task<Result<void>> NodeSampler::next(runtime::StopToken stop) {
  co_return co_await sampled_.wait(env_.executor, Deadline::never(), stop);
}

Task<void> NodeSampler::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
}

void NodeSampler::sample_node() {
  history_.tick(node_.node_info(), disk_, env_.clock.wall_ms());
  sampled_.notify_all();
}

Task<void> NodeSampler::sample_disk() {
  const auto left = [](const runtime::DiskSpace& space) {
    return static_cast<double>(space.usable_bytes) / static_cast<double>(std::max<uint64_t>(space.total_bytes, 1));
  };
  std::optional<runtime::DiskSpace> fullest;
  const std::vector<std::string> directories = node_.node_info().directories;
  for (const std::string& directory : directories) {
    const Result<runtime::DiskSpace> space = co_await env_.disk.space(directory);
    if (space && (!fullest || left(*space) < left(*fullest))) fullest = *space;
  }
  if (fullest) disk_ = *fullest;
}

// Samples at the start of each wall-clock second, so that records count toward the second in which they arrived.
Task<void> NodeSampler::sample_every_second(NodeSampler* self) {
  const runtime::StopToken stop = self->stop_.token();
  while (!stop.stop_requested()) {
    const TimestampMs left = 1000 - self->env_.clock.wall_ms() % 1000;
    (void)co_await runtime::sleep_until(self->env_.executor, self->env_.executor.now() + std::chrono::milliseconds(left), stop);
    self->sample_node();
    co_await self->sample_disk();
  }
}

}  // namespace weir::console
