#include "weir/streams/sink/output_monitor.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/streams/source/topic_bounds.h"

namespace weir::streams {

namespace {

// A partition without a leader delays the others for this long.
constexpr Duration kOutputCheckTimeMax = 2s;

std::unexpected<Error> lost_output(std::string_view description) {
  return fail(ErrorCode::kOffsetOutOfRange, fmt::format("acknowledged records were lost: {}", description));
}

}  // namespace

Task<Result<client::TopicPtr>> OutputMonitor::open(std::optional<Uuid> known, client::Patience patience) {
  const std::string& name = sink_.definition().topic;
  cluster_.forget(name);  // a cached leader may be the node that has just failed
  WEIR_CO_TRY(client::TopicPtr topic, co_await cluster_.topic(name, patience));
  topic_id_ = topic->id;
  // A note would make a new sink appear to have written already.
  if (!known) co_return topic;
  std::optional<std::string> loss = notes_.loss();
  if (*known != topic->id && !notes_.is_accepted_topic(topic->id))
    loss = fmt::format("topic \"{}\" was deleted and recreated", name);
  const bool is_resumed = sink_.resume_id() != 0 && !notes_.has_resumed(sink_.resume_id());
  if (!loss && (is_resumed || has_unstored_loss_)) {
    WEIR_CO_TRY(const std::optional<TopicGap> gap, co_await find_loss(true, patience));
    if (gap) loss = gap->description;
  }
  if (loss && !is_resumed) co_return lost_output(*loss);
  if (loss) WEIR_CO_CHECK(co_await accept_loss(topic, std::move(*loss), patience));
  if (is_resumed) notes_.set_resumed(sink_.resume_id());
  has_unstored_loss_ = false;
  co_return topic;
}

Task<Result<void>> OutputMonitor::accept_loss(client::TopicPtr topic, std::string description, client::Patience patience) {
  // A backup copies the topic up to the safe offsets. The writer of a BatchOutbox sets them when it opens the outbox.
  if (sink_.definition().is_transactional) {
    client::Admin admin(cluster_);
    WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic->name, {}, client::kLatest, patience));
    for (const client::PartitionOffset& end : ends) notes_.set_safe_offset(end.partition, end.offset);
  }
  notes_.remove_safe_offsets(topic->partitions.size());
  notes_.accept_loss(description, topic->id);
  unchecked_.clear();
  cluster_.environment().log.warning("sink {} continues after a loss of acknowledged records: {}", sink_.name(), description);
  co_return Result<void>();
}

Task<Result<std::optional<TopicGap>>> OutputMonitor::find_loss(bool checks_all, client::Patience patience) {
  LogPositions stored = checks_all ? notes_.all_acknowledged(topic_id_) : LogPositions();
  LogPositions recent;
  for (const auto& [partition, end] : unchecked_) {
    recent[partition].next = end;
    if (const std::optional<LogPosition> position = notes_.acknowledged(topic_id_, partition)) stored[partition] = *position;
  }
  LogPositions all = stored;
  all.insert(recent.begin(), recent.end());
  WEIR_CO_TRY(TopicBounds bounds, co_await read_topic_ends(&cluster_, sink_.definition().topic, std::move(all), patience));
  // A stored epoch may have no records, so only the offsets count.
  for (auto& [partition, one] : bounds.partitions) {
    if (stored.contains(partition)) one.epoch_end.epoch = stored.at(partition).epoch;
  }
  std::optional<TopicGap> gap = gap_between(topic_id_, stored, bounds);
  if (gap && gap->cause == TopicGap::Cause::kTruncated) notes_.set_loss(gap->description);
  for (auto& [partition, one] : bounds.partitions) one.epoch_end = {};
  if (!gap) gap = gap_between(topic_id_, recent, bounds);
  if (gap) co_return gap;
  for (const auto& [partition, end] : std::exchange(unchecked_, {}))
    notes_.set_acknowledged(topic_id_, partition, {end, bounds.partitions.at(partition).leader_epoch});
  if (!recent.empty() && sink_.resume_id() != 0) notes_.set_resumed(sink_.resume_id());
  co_return gap;
}

Task<Result<void>> OutputMonitor::check(bool checks_all, runtime::StopToken stop) {
  if (checks_all) cluster_.forget(sink_.definition().topic);
  const client::Patience patience{Deadline::at(now() + kOutputCheckTimeMax), stop};
  const Result<std::optional<TopicGap>> gap = co_await find_loss(checks_all, patience);
  if (checks_all) check_due_ = now() + kCheckInterval;
  if (!gap && gap.error().code() == ErrorCode::kUnknownTopicOrPartition) co_return fail(gap.error());
  if (!gap || !*gap) co_return Result<void>();
  has_unstored_loss_ = true;
  co_return lost_output((*gap)->description);
}

Task<Result<void>> OutputMonitor::on_acknowledged(std::map<PartitionIndex, Offset> ends, runtime::StopToken stop) {
  for (const auto& [partition, end] : ends) {
    if (end > Offset(0)) unchecked_[partition] = std::max(unchecked_[partition], end);
  }
  if (unchecked_.empty()) co_return Result<void>();
  co_return co_await check(now() >= check_due_, stop);
}

Task<Result<void>> OutputMonitor::wait(runtime::WaitQueue* wakeups, runtime::StopToken stop) {
  // The caller looks for work after a check, because a notification may have been missed meanwhile.
  if (!stop.stop_requested() && now() >= check_due_) co_return co_await check(true, stop);
  (void)co_await wakeups->wait(cluster_.environment().executor, Deadline::at(check_due_), stop);
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  co_return Result<void>();
}

}  // namespace weir::streams
