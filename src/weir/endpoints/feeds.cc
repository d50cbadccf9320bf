#include "weir/endpoints/feeds.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>

#include "weir/codec/json_writer.h"
#include "weir/runtime/event.h"

namespace weir::endpoints {
namespace {

constexpr Duration kRefreshIntervalMin = 20ms;
constexpr int kRefreshPauseFactor = 2;  // a slow query is followed by a pause of so many times its duration
constexpr Duration kRefreshRetryInterval = 1s;
constexpr int64_t kExpiryWaitMsMax = 60'000;
constexpr size_t kWakeUpsPerTurnMax = 64;

std::string key_of_arguments(const std::vector<columnar::Value>& values) {
  std::string key;
  for (const columnar::Value& value : values) {
    const std::string text = columnar::text_of(value);
    key += value.is_null() ? "-" : fmt::format("{}:{}", text.size(), text);
  }
  return key;
}

}  // namespace

Result<void> reserve_result(FairMemory::Reservation& memory, size_t bytes) {
  if (memory.resize(bytes <= kUnchargedResultBytesMax ? 0 : bytes)) return {};
  return fail(ErrorCode::kUnavailable, "too many large results are being sent; try again later");
}

struct Feeds::Feed {
  void end(Error reason) {
    if (!end_reason) end_reason = std::move(reason);
    changed.notify_all();
    outdated.set();
  }
  void publish(ResultRows next, bool is_next_stale) {
    if (version > 0 && next.json == rows.json && next.is_truncated == rows.is_truncated && is_next_stale == is_stale) return;
    rows = std::move(next);
    is_stale = is_next_stale;
    ++version;
    changed.notify_all();
  }

  uint64_t id = 0;
  ServedEndpointPtr endpoint;
  std::string key;
  std::vector<columnar::Value> values;
  FairMemory::Reservation memory;  // of its first caller
  size_t streams = 0;
  ResultRows rows = {};
  bool is_stale = false;
  uint64_t version = 0;  // 0 before the first result
  std::optional<Error> end_reason = {};
  runtime::Event outdated = {};
  runtime::WaitQueue changed = {};
};

class Feeds::Stream final : public http::EventFeed {
 public:
  Stream(Feeds& owner, FeedPtr feed, const Subscriber& subscriber)
      : environment_(owner.environment_),
        runner_(owner.runner_),
        feed_(std::move(feed)),
        expires_at_(subscriber.expires_at),
        user_(subscriber.user),
        memory_(&owner.memory_, subscriber.caller) {
    ++feed_->streams;
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;
  ~Stream() override {
    if (--feed_->streams == 0) feed_->end(Error(ErrorCode::kCancelled));
  }

  Task<Result<http::Event>> next(Deadline deadline, runtime::StopToken disconnected) override {
    (void)memory_.resize(0);
    if (has_ended_) co_return fail(ErrorCode::kCancelled);
    for (runtime::Executor& executor = environment_.executor;;) {
      const int64_t left_ms = expires_at_ ? *expires_at_ - environment_.clock.wall_ms() : kExpiryWaitMsMax;
      if (left_ms <= 0) co_return last_event("the token has expired");
      if (const std::optional<Error>& reason = feed_->end_reason) co_return last_event(reason->message());
      if (feed_->version != sent_version_) break;
      if (executor.now() >= deadline.when) co_return fail(ErrorCode::kDeadlineExceeded);
      const MonoTime expiry = executor.now() + std::chrono::milliseconds(std::min(left_ms, kExpiryWaitMsMax));
      (void)co_await feed_->changed.wait(executor, Deadline::at(std::min(expiry, deadline.when)), disconnected);
      if (disconnected.stop_requested()) co_return fail(ErrorCode::kCancelled);
    }
    if (user_) {
      const Result<void> allowed = co_await runner_.authorize(*user_, feed_->endpoint->name, false);
      if (!allowed) co_return last_event(allowed.error().message());
    }
    if (const Result<void> reserved = reserve_result(memory_, feed_->rows.json.size()); !reserved)
      co_return last_event(reserved.error().message());
    sent_version_ = feed_->version;
    co_return http::Event{.id = "", .name = "", .data = feed_->rows.body(feed_->is_stale)};
  }

 private:
  http::Event last_event(std::string_view reason) {
    has_ended_ = true;
    return {.id = "", .name = "end", .data = codec::JsonWriter().begin_object().field("error", reason).end_object().take()};
  }

  runtime::Environment& environment_;
  Runner& runner_;
  const FeedPtr feed_;
  const std::optional<TimestampMs> expires_at_;
  const std::optional<auth::Caller> user_;
  FairMemory::Reservation memory_;  // for the event that is being written
  uint64_t sent_version_ = 0;
  bool has_ended_ = false;
};

Feeds::FeedPtr Feeds::feed_for(const ServedEndpointPtr& endpoint, std::vector<columnar::Value> values,
                               const std::string& caller) {
  Group& group = groups_.try_emplace(endpoint->name, Group{endpoint, {}}).first->second;
  std::string key = key_of_arguments(values);
  FeedPtr& feed = group.feeds[key];
  if (feed != nullptr && !feed->end_reason && feed->endpoint->definition == endpoint->definition) return feed;
  if (feed != nullptr) feed->end({ErrorCode::kUnavailable, "the endpoint was replaced"});
  feed =
      std::make_shared<Feed>(++last_id_, endpoint, std::move(key), std::move(values), FairMemory::Reservation(&memory_, caller));
  by_id_[feed->id] = feed;
  tasks_.spawn(&Feeds::maintain, this, feed);
  if (!std::exchange(is_following_, true)) tasks_.spawn(&Feeds::follow_changes, this);
  return feed;
}

void Feeds::remove(const Feed& feed) {
  by_id_.erase(feed.id);
  const auto group = groups_.find(feed.endpoint->name);
  if (group == groups_.end()) return;
  const auto found = group->second.feeds.find(feed.key);
  if (found != group->second.feeds.end() && found->second.get() == &feed) group->second.feeds.erase(found);
  if (group->second.feeds.empty()) groups_.erase(group);
}

Task<Result<std::unique_ptr<http::EventFeed>>> Feeds::subscribe(ServedEndpointPtr endpoint, std::vector<columnar::Value> values,
                                                                Subscriber subscriber) {
  WEIR_CO_CHECK(runner_.backend().engine());
  const FeedPtr feed = feed_for(endpoint, std::move(values), subscriber.caller);
  std::unique_ptr<http::EventFeed> stream = std::make_unique<Stream>(*this, feed, subscriber);
  while (feed->version == 0 && !feed->end_reason) (void)co_await feed->changed.wait(environment_.executor);
  if (const std::optional<Error>& reason = feed->end_reason) co_return fail(*reason);
  co_return stream;
}

Task<Result<bool>> Feeds::refresh(Feed* feed) {
  runtime::FairSemaphore::Permit permit;
  for (;;) {
    if (feed->end_reason) co_return true;
    WEIR_CO_TRY(const ServedEndpointPtr endpoint, co_await runner_.find(feed->endpoint->name, feed->endpoint->is_copy));
    if (endpoint->definition != feed->endpoint->definition) co_return fail(ErrorCode::kUnavailable, "the endpoint was replaced");
    feed->outdated.reset();
    std::optional<ResultRows> rows = runner_.try_run(*endpoint, feed->values);
    if (!rows && permit == nullptr) {
      WEIR_CO_TRY(permit, co_await refreshes_.acquire(&environment_.executor, endpoint->name, stop_.token()));
      continue;  // another feed may have made the lookup possible
    }
    Result<ResultRows> result = rows ? std::move(*rows) : ResultRows();
    if (!rows) result = co_await runner_.run(endpoint, feed->values);
    if (result) {
      WEIR_CO_CHECK(reserve_result(feed->memory, result->json.size()));
      feed->publish(std::move(*result), endpoint->is_stale);
      // The staleness may change back before check_endpoints() has seen it.
      if (const auto group = groups_.find(endpoint->name); group != groups_.end()) {
        ServedEndpointPtr& seen = group->second.endpoint;
        if (seen != nullptr && seen->is_stale != endpoint->is_stale) seen = nullptr;
      }
      co_return true;
    }
    const ErrorCode code = result.error().code();
    if (feed->version == 0 || (code != ErrorCode::kUnavailable && code != ErrorCode::kDeadlineExceeded))
      co_return fail(result.error());
    feed->publish(feed->rows, true);
    co_return false;
  }
}

Task<void> Feeds::maintain(Feeds* self, FeedPtr feed) {
  runtime::Executor& executor = self->environment_.executor;
  const runtime::StopToken stop = self->stop_.token();
  co_await self->runner_.call([&] { self->runner_.engine().watch(feed->id, feed->endpoint, feed->values); });
  while (!feed->end_reason && !stop.stop_requested()) {
    const MonoTime began = executor.now();
    const Result<bool> is_current = co_await self->refresh(feed.get());
    if (!is_current) feed->end(is_current.error());
    if (feed->end_reason) break;
    const Duration pause = std::clamp<Duration>(kRefreshPauseFactor * (executor.now() - began), kRefreshIntervalMin, 1s);
    (void)co_await runtime::sleep_until(executor, executor.now() + (*is_current ? pause : kRefreshRetryInterval), stop);
    if (*is_current) (void)co_await feed->outdated.wait(executor, Deadline::never(), stop);
  }
  feed->end({ErrorCode::kUnavailable, "the server is stopping"});
  self->remove(*feed);
  co_await self->runner_.call([&] { self->runner_.engine().unwatch(feed->id); });
}

// Has the feeds of an endpoint refresh themselves if it has changed, or has become stale or current.
Task<void> Feeds::check_endpoints() {
  std::vector<ServedEndpointPtr> endpoints;
  endpoints.reserve(groups_.size());
  for (const auto& [name, group] : groups_) endpoints.push_back(group.feeds.begin()->second->endpoint);
  for (const ServedEndpointPtr& endpoint : endpoints) {
    const Result<ServedEndpointPtr> found = co_await runner_.find(endpoint->name, endpoint->is_copy);
    const auto group = groups_.find(endpoint->name);
    if (group == groups_.end()) continue;
    const ServedEndpointPtr before = std::exchange(group->second.endpoint, found.value_or(nullptr));
    if (found && before != nullptr && before->definition == (*found)->definition && before->is_stale == (*found)->is_stale)
      continue;
    for (const auto& [key, feed] : group->second.feeds) found ? feed->outdated.set() : feed->end(found.error());
  }
}

Task<void> Feeds::follow_changes(Feeds* self) {
  runtime::Executor& executor = self->environment_.executor;
  for (MonoTime next_check = executor.now(); !self->by_id_.empty() && !self->stop_.stop_requested();) {
    const std::vector<uint64_t> ids =
        co_await self->runner_.call([&] { return self->runner_.engine().changed(Runner::kLeaseTime); });
    for (size_t i = 0; i < ids.size(); ++i) {
      if (const auto found = self->by_id_.find(ids[i]); found != self->by_id_.end()) found->second->outdated.set();
      if ((i + 1) % kWakeUpsPerTurnMax == 0) co_await runtime::yield(executor);
    }
    if (executor.now() < next_check) continue;
    co_await self->check_endpoints();
    next_check = executor.now() + Runner::kLeaseTime / 2;
  }
  self->is_following_ = false;
}

std::map<std::string, size_t> Feeds::stream_counts() const {
  std::map<std::string, size_t> counts;
  for (const auto& [id, feed] : by_id_) counts[feed->endpoint->name] += feed->streams;
  return counts;
}

Task<void> Feeds::close() { (void)co_await tasks_.join(); }

}  // namespace weir::endpoints
