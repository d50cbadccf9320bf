#include "weir/engine/status/mirror_watch.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace weir::engine {
namespace {

constexpr Duration kMirrorWatchInterval = 1s;
constexpr Duration kMirrorWatchTimeout = 10s;
constexpr Duration kMirrorStaleAfter = 5s;
constexpr int64_t kMirrorBackfillLagMin = 1000;

std::string_view mirror_delay_reason(const admin::MirrorStatus& mirror, const admin::MirrorTopicStatus& topic, bool is_behind) {
  if (mirror.definition.is_paused) return "is paused";
  if (std::ranges::any_of(topic.partitions, &admin::MirrorPartitionStatus::is_failed)) return "has failed";
  if (std::ranges::any_of(topic.partitions, [](const auto& one) { return !one.error.empty(); }))
    return "is retrying after an error";
  if (topic.phase != MirrorPhase::kMirroring) return "has not begun copying";
  return is_behind ? "is catching up" : "";
}

streams::TopicCondition delayed_by_mirror(std::string_view topic, std::string_view reason) {
  streams::TopicCondition condition;
  condition.is_delayed = true;
  condition.warnings.push_back({fmt::format("may be outdated, because it reads a topic whose mirror {}", reason),
                                fmt::format("see topic \"{}\" in weir mirror status", topic)});
  return condition;
}

}  // namespace

void MirrorWatch::Progress::update(const admin::MirrorTopicStatus& topic, MonoTime now) {
  const std::optional<int64_t> lag = topic.lag();
  if (!lag) return;
  const auto is_below_target = [&](const admin::MirrorPartitionStatus& one) {
    const auto end = target.find(one.partition);
    return end != target.end() && one.local_end < std::min(end->second, one.source_end);
  };
  if (std::ranges::any_of(topic.partitions, is_below_target)) return;
  if (!target.empty()) reached_at = target_set_at;
  if (*lag == 0) reached_at = now;
  for (const admin::MirrorPartitionStatus& one : topic.partitions) target[one.partition] = one.source_end;
  target_set_at = now;
}

bool MirrorWatch::Progress::is_behind(const admin::MirrorTopicStatus& topic, MonoTime now) const {
  if (reached_at) return now - *reached_at > kMirrorStaleAfter;
  // In the first status, a small lag may be that of a healthy mirror.
  return now != target_set_at || topic.lag().value_or(kMirrorBackfillLagMin) >= kMirrorBackfillLagMin;
}

void MirrorWatch::check() {
  // Only the engine of a node has this option. Any other may be connected to Apache Kafka, which logs the request as an error.
  if (!context_.options.may_register_schemas || context_.stop.stop_requested()) return;
  if (!std::exchange(is_polling_, true)) tasks_.spawn(&MirrorWatch::run, this);
}

Task<void> MirrorWatch::close() { (void)co_await tasks_.join(); }

Task<void> MirrorWatch::run(MirrorWatch* self) {
  EngineContext& context = self->context_;
  runtime::Executor& executor = context.env.executor;
  for (;;) {
    const auto mirrors = co_await admin::describe_mirrors(context.cluster, "", context.patience(kMirrorWatchTimeout));
    if (context.stop.stop_requested()) co_return;
    if (mirrors) {
      self->on_status(*mirrors);
    } else {
      self->on_unknown_status();
    }
    self->is_polling_ = !self->topics_.empty();
    if (!self->is_polling_) co_return;
    if (!co_await runtime::sleep_until(executor, executor.now() + kMirrorWatchInterval, context.stop.token())) co_return;
  }
}

void MirrorWatch::on_status(const std::vector<admin::MirrorStatus>& mirrors) {
  const MonoTime now = context_.env.executor.now();
  std::map<std::string, Progress> earlier = std::exchange(topics_, {});
  streams::TopicConditions conditions;
  for (const admin::MirrorStatus& mirror : mirrors) {
    for (const admin::MirrorTopicStatus& topic : mirror.topics) {
      if (topic.phase == MirrorPhase::kStopping || topic.phase == MirrorPhase::kPromoted) continue;
      Progress& progress = topics_.emplace(topic.name, std::move(earlier[topic.name])).first->second;
      progress.update(topic, now);
      const std::string_view reason = mirror_delay_reason(mirror, topic, progress.is_behind(topic, now));
      if (!reason.empty()) conditions[topic.name] = delayed_by_mirror(topic.name, reason);
      if (!progress.reached_at) conditions[topic.name].is_delayed = true;
      const auto lossy = std::ranges::find_if(topic.partitions, [](const auto& one) { return !one.warning.empty(); });
      if (lossy == topic.partitions.end()) continue;
      conditions[topic.name].warnings.push_back({"reads a topic whose mirror may have missed records",
                                                 fmt::format("{}-{}: {}", topic.name, lossy->partition.value(), lossy->warning)});
    }
  }
  publish(std::move(conditions));
}

void MirrorWatch::on_unknown_status() {
  streams::TopicConditions conditions;
  for (const auto& [name, progress] : topics_) conditions[name] = delayed_by_mirror(name, "does not report its status");
  publish(std::move(conditions));
}

void MirrorWatch::publish(streams::TopicConditions conditions) {
  if (conditions == readers_.conditions()) return;
  readers_.set_conditions(std::move(conditions));
  context_.notifier.notify();
}

}  // namespace weir::engine
