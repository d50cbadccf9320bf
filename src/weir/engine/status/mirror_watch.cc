#include "weir/engine/status/mirror_watch.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/registry/records.h"

namespace weir::engine {
namespace {

constexpr Duration kMirrorWatchInterval = 1s;
constexpr Duration kMirrorWatchTimeout = 10s;
constexpr Duration kMirrorStaleAfter = 5s;

std::string_view mirror_delay_reason(const admin::MirrorStatus& mirror, const admin::MirrorTopicStatus& topic, bool is_behind) {
  if (mirror.definition.is_paused) return "is paused";
  if (std::ranges::any_of(topic.partitions, &admin::MirrorPartitionStatus::is_failed)) return "has failed";
  if (std::ranges::any_of(topic.partitions, [](const auto& one) { return !one.error.empty(); }))
    return "is retrying after an error";
  if (topic.phase != MirrorPhase::kMirroring) return "has not begun copying";
  if (!is_behind) return "";
  return topic.lag() == 0 ? "is waiting for its source" : "is catching up";
}

streams::TopicCondition delayed_by_mirror(std::string_view topic, std::string_view reason) {
  streams::TopicCondition condition;
  condition.is_delayed = true;
  condition.warnings.push_back({fmt::format("may be outdated, because it reads a topic whose mirror {}", reason),
                                fmt::format("see topic \"{}\" in weir mirror status", topic)});
  return condition;
}

}  // namespace

void MirrorWatch::check() {
  if (!context_.options.membership || context_.stop.stop_requested()) return;
  const std::set<std::string>& topics = context_.options.membership->mirrored_topics;
  std::erase_if(ends_, [&](const auto& one) { return !topics.contains(one.first); });
  for (const std::string& topic : topics) ends_.try_emplace(topic);
  publish();
  if (!ends_.empty() && !std::exchange(is_polling_, true)) tasks_.spawn(&MirrorWatch::run, this);
}

Task<void> MirrorWatch::close() { (void)co_await tasks_.join(); }

Task<void> MirrorWatch::run(MirrorWatch* self) {
  EngineContext& context = self->context_;
  runtime::Executor& executor = context.env.executor;
  while (!self->ends_.empty()) {
    const MonoTime asked = executor.now();
    const auto mirrors = co_await admin::describe_mirrors(context.cluster, "", context.patience(kMirrorWatchTimeout));
    if (context.stop.stop_requested()) co_return;
    if (mirrors) {
      self->on_status(*mirrors, asked);
    } else {
      for (const auto& [name, ends] : self->ends_)
        self->conditions_[name] = delayed_by_mirror(name, "does not report its status");
    }
    self->publish();
    if (!co_await runtime::sleep_until(executor, executor.now() + kMirrorWatchInterval, context.stop.token())) co_return;
  }
  self->is_polling_ = false;
}

void MirrorWatch::on_status(const std::vector<admin::MirrorStatus>& mirrors, MonoTime asked) {
  conditions_.clear();
  for (const admin::MirrorStatus& mirror : mirrors) {
    if (mirror.schemas_age_ms >= 0) schemas_at_ = std::max(schemas_at_, asked + mirror.schemas_age_ms * -1ms);
    for (const admin::MirrorTopicStatus& topic : mirror.topics) {
      if (topic.phase >= MirrorPhase::kStopping || !ends_.contains(topic.name)) continue;
      bool is_behind = false;
      for (const admin::MirrorPartitionStatus& one : topic.partitions) {
        streams::SourceLogEnd& end = ends_[topic.name][one.partition];
        if (one.confirmed_end != kNoOffset) {
          end = {one.confirmed_end, asked + one.confirmed_age_ms * -1ms};
          if (topic.name == registry::kSchemasTopic) schemas_at_ = std::max(schemas_at_, end.at);
        }
        is_behind = is_behind || end.offset == kNoOffset || asked - end.at > kMirrorStaleAfter;
      }
      const std::string_view reason = mirror_delay_reason(mirror, topic, is_behind);
      if (!reason.empty()) conditions_[topic.name] = delayed_by_mirror(topic.name, reason);
      const auto lossy = std::ranges::find_if(topic.partitions, [](const auto& one) { return !one.warning.empty(); });
      if (lossy == topic.partitions.end()) continue;
      conditions_[topic.name].warnings.push_back(
          {"reads a topic whose mirror may have missed records",
           fmt::format("{}-{}: {}", topic.name, lossy->partition.value(), lossy->warning)});
    }
  }
}

void MirrorWatch::publish() {
  readers_.set_source_ends(ends_);
  const bool has_schemas = ends_.contains(std::string(registry::kSchemasTopic));
  context_.schemas.set_mirrored_until(has_schemas ? std::optional(schemas_at_) : std::nullopt);
  std::erase_if(conditions_, [&](const auto& one) { return !ends_.contains(one.first); });
  if (conditions_ == readers_.conditions()) return;
  readers_.set_conditions(conditions_);
  context_.notifier.notify();
}

}  // namespace weir::engine
