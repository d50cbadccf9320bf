#include "weir/mirror/fetch/source_session.h"

#include <fmt/core.h>

#include "weir/client/admin.h"
#include "weir/protocol/list_offsets.h"
#include "weir/protocol/offset_for_leader_epoch.h"

namespace weir::mirror {
namespace {

constexpr Duration kSessionIdleInterval = 50ms;
constexpr Duration kSessionPollWait = 500ms;
constexpr Duration kSessionEndsInterval = 1s;
constexpr Duration kSessionWriteTimeout = 5s;
// A request costs time for each partition of the session, so a session that has caught up lets records accumulate.
constexpr Duration kSessionLinger = 10ms;
constexpr Duration kSessionLingerPerPartition = std::chrono::microseconds(50);
constexpr size_t kSessionBehindMin = 8;
constexpr size_t kSessionBusyBytes = 256 << 10;

Error offsets_error(ErrorCode code) { return {code, fmt::format("cannot read the offsets of the source: {}", name_of(code))}; }

template <typename T>
void rotate_by(std::vector<T>& items, size_t count) {
  std::rotate(items.begin(), items.begin() + static_cast<ptrdiff_t>(count % items.size()), items.end());
}

}  // namespace

SourceSession::Round SourceSession::select(PartitionCopy::Need need) const {
  Round round;
  for (const auto& copy : copies_) {
    if (copy->source_leader() == broker_ && copy->need() == need) round.push_back({copy, copy->attempt()});
  }
  return round;
}

SourceSession::Requested* SourceSession::find(Round& round, std::string_view topic, PartitionIndex index) {
  const auto key_of = [](const Requested& one) {
    return std::pair(std::string_view(one.copy->key().topic), one.copy->key().index);
  };
  const auto found = std::ranges::lower_bound(round, std::pair(topic, index), {}, key_of);
  return found != round.end() && key_of(*found) == std::pair(topic, index) && found->is_current() ? &*found : nullptr;
}

Task<void> SourceSession::run(SourceSession* self) {
  FetchContext& context = self->context_;
  while (!self->stop_.stop_requested()) {
    self->next_step_ = context.now() + kSessionIdleInterval;
    const Result<void> done = co_await self->step();
    if (!done && !self->stop_.stop_requested()) {
      if (const rpc::ConnectionPtr broken = std::exchange(self->connection_, nullptr)) broken->close();
      self->session_.reset();
      const Error error(done.error().code(),
                        fmt::format("cannot fetch from source broker {}: {}", self->broker_, done.error().describe()));
      for (const auto& copy : std::exchange(self->copies_, {})) {
        if (copy->source_leader() == self->broker_) copy->on_error(error);
      }
    }
    if (self->next_step_ > context.now())
      (void)co_await runtime::sleep_until(context.services.env.executor, self->next_step_, self->stop_);
  }
}

Task<Result<void>> SourceSession::step() {
  if (copies_.empty()) co_return Result<void>();
  if (connection_ == nullptr) {
    WEIR_CO_TRY(connection_, co_await cluster_.broker(broker_, rpc::Lane::kOwn, patience()));
  }
  if (Round round = select(PartitionCopy::Need::kOffsets); !round.empty()) WEIR_CO_CHECK(co_await locate(std::move(round)));
  if (context_.now() >= next_ends_) WEIR_CO_CHECK(co_await refresh_ends());
  if (context_.now() < context_.throttle.ready_at()) {
    next_step_ = std::min(next_step_, context_.throttle.ready_at());
  } else if (Round round = select(PartitionCopy::Need::kFetch); !round.empty()) {
    co_return co_await fetch(std::move(round));
  }
  co_return Result<void>();
}

Task<Result<void>> SourceSession::locate(Round round) {
  WEIR_ASSERT(std::ranges::is_sorted(round, {}, [](const Requested& one) -> const auto& { return one.copy->key(); }));
  // In this order, a log start offset that advances meanwhile cannot be mistaken for the promotion offset.
  WEIR_CO_CHECK(co_await find_promotion_offsets(round));
  WEIR_CO_CHECK(co_await list_offsets(round, client::kEarliest));
  WEIR_CO_CHECK(co_await list_offsets(round, client::kLatest));
  for (const Requested& one : round) {
    if (!one.is_current()) continue;
    if (one.offsets.start < Offset(0) || one.offsets.end < one.offsets.start)
      one.copy->on_error(offsets_error(ErrorCode::kOffsetNotAvailable));
    else
      one.copy->on_offsets(one.offsets, one.promotion_offset);
  }
  co_return Result<void>();
}

// Keeps the lag current for partitions that wait for the throttle, for their turn, or for their followers.
Task<Result<void>> SourceSession::refresh_ends() {
  next_ends_ = context_.now() + kSessionEndsInterval;
  Round round;
  for (const auto& copy : copies_) {
    if (copy->source_leader() == broker_ && copy->is_end_older_than(kSessionEndsInterval))
      round.push_back({copy, copy->attempt()});
  }
  if (round.empty()) co_return Result<void>();
  WEIR_CO_CHECK(co_await list_offsets(round, client::kLatest));
  next_ends_ = context_.now() + kSessionEndsInterval;
  for (const Requested& one : round) {
    if (one.is_current()) one.copy->on_source_end(one.offsets.end);
  }
  co_return Result<void>();
}

Task<Result<void>> SourceSession::list_offsets(Round& round, int64_t timestamp) {
  protocol::ListOffsetsRequest request;
  request.replica_id = kNoBroker;
  for (const Requested& one : round) {
    const client::PartitionKey& key = one.copy->key();
    if (request.topics.empty() || request.topics.back().name != key.topic) request.topics.emplace_back().name = key.topic;
    request.topics.back().partitions.push_back({key.index, one.copy->source_leader_epoch(), timestamp});
  }
  WEIR_CO_TRY(const auto response, co_await connection_->call(std::move(request), patience()));
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      Requested* const one = find(round, topic.name, row.partition_index);
      if (one == nullptr) continue;
      (timestamp == client::kEarliest ? one->offsets.start : one->offsets.end) = row.offset;
      if (row.error_code != ErrorCode::kNone) one->copy->on_error(offsets_error(row.error_code));
    }
  }
  co_return Result<void>();
}

Task<Result<void>> SourceSession::find_promotion_offsets(Round& round) {
  protocol::OffsetForLeaderEpochRequest request;
  request.replica_id = kNoBroker;
  for (const Requested& one : round) {
    const MirrorTopic& topic = one.copy->topic();
    if (topic.phase != MirrorPhase::kAttached || topic.source_promotion_epoch <= LeaderEpoch(0)) continue;
    if (request.topics.empty() || request.topics.back().topic != topic.name) request.topics.emplace_back().topic = topic.name;
    request.topics.back().partitions.push_back(
        {one.copy->key().index, one.copy->source_leader_epoch(), topic.source_promotion_epoch.prev()});
  }
  if (request.topics.empty()) co_return Result<void>();
  WEIR_CO_TRY(const auto response, co_await connection_->call(std::move(request), patience()));
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      Requested* const one = find(round, topic.topic, row.partition);
      if (one == nullptr) continue;
      one->promotion_offset = row.end_offset;
      if (row.error_code != ErrorCode::kNone) one->copy->on_error(offsets_error(row.error_code));
    }
  }
  co_return Result<void>();
}

// A broker reads from each requested partition that has records, even if the response is nearly full. So the partitions that are
// behind take turns.
void SourceSession::limit_backlog(Round& round) const {
  if (round.size() <= behind_max_) return;
  std::vector<Requested*> behind;
  for (Requested& one : round) {
    if (one.copy->is_behind()) behind.push_back(&one);
  }
  if (behind.size() <= behind_max_) return;
  const auto deferred = behind.begin() + static_cast<ptrdiff_t>(behind_max_);
  std::ranges::nth_element(behind, deferred, {}, [](const Requested* one) { return one->copy->append_order(); });
  const TimestampMs now = context_.wall_ms();
  for (Requested* one : std::span(behind).subspan(behind_max_)) std::exchange(one->copy, nullptr)->on_deferred(now);
  std::erase_if(round, [](const Requested& one) { return one.copy == nullptr; });
}

protocol::FetchRequest SourceSession::make_request(const Round& round, int16_t version) {
  if (std::exchange(version_, version) != version) session_.reset();
  std::vector<client::FetchSession::Wanted> wanted;
  wanted.reserve(round.size());
  for (const Requested& one : round) wanted.push_back(one.copy->next_fetch(version));
  WEIR_ASSERT(!wanted.empty());
  protocol::FetchRequest request;
  request.max_wait_ms = static_cast<int32_t>((round.size() < copies_.size() ? kSessionIdleInterval : kSessionPollWait) / 1ms);
  request.min_bytes = 1;
  request.max_bytes = context_.throttle.response_bytes();
  session_.fill(request, wanted, version);
  if (request.session_id == 0) {  // without a session, the broker always begins with the first partition
    rotate_by(request.topics, ++full_requests_);
    rotate_by(request.topics.front().partitions, full_requests_ / request.topics.size());
  }
  return request;
}

Task<Result<void>> SourceSession::fetch(Round round) {
  limit_backlog(round);
  const bool lacks_ids = std::ranges::any_of(round, [](const Requested& one) { return one.copy->topic().source_id.is_zero(); });
  const int16_t version_max = lacks_ids ? client::FetchSession::kTopicIdVersion - 1 : INT16_MAX;
  WEIR_CO_TRY(const int16_t version, connection_->version_of(protocol::ApiKey::kFetch, version_max));
  const MonoTime began = context_.now();
  const TimestampMs began_ms = context_.wall_ms();
  WEIR_CO_TRY(auto response, co_await connection_->call(make_request(round, version), patience(), version));
  if (const ErrorCode code = response.error_code; code != ErrorCode::kNone) {
    if (code != ErrorCode::kFetchSessionIdNotFound && code != ErrorCode::kInvalidFetchSessionEpoch) co_return fail(code);
    session_.reset();
    co_return Result<void>();
  }
  session_.accept(response);
  // A response can have been in transit for any time.
  const MonoTime responded_at = std::min(context_.now(), began + kSessionPollWait);
  // A source that enforces a quota omits partitions that have records.
  const std::chrono::milliseconds quota_wait(response.throttle_time_ms);
  const size_t bytes = co_await apply(round, std::move(response));
  for (const Requested& one : round) {
    if (one.is_current() && quota_wait <= 0ms) one.copy->on_fetched(began_ms, responded_at);
  }
  const bool was_full = 2 * bytes >= static_cast<size_t>(context_.throttle.response_bytes());
  behind_max_ = std::max(kSessionBehindMin, 2 * (was_full ? unwritten_.size() : std::min(behind_max_, copies_.size())));
  context_.throttle.count(bytes, began);
  const Duration linger = kSessionLinger + kSessionLingerPerPartition * static_cast<int64_t>(round.size());
  next_step_ = std::max<MonoTime>(bytes < kSessionBusyBytes ? began + linger : began, context_.now() + quota_wait);
  co_return Result<void>();
}

Task<size_t> SourceSession::apply(Round& round, protocol::FetchResponse response) {
  const Deadline deadline = Deadline::at(context_.now() + kSessionWriteTimeout);
  for (const auto& copy : unwritten_) co_await copy->wait_written(deadline);
  unwritten_.clear();
  size_t bytes = 0;
  for (auto& topic : response.responses) {
    if (version_ >= client::FetchSession::kTopicIdVersion) {
      const auto named =
          std::ranges::find(round, topic.topic_id, [](const Requested& one) { return one.copy->topic().source_id; });
      if (named != round.end()) topic.topic = named->copy->key().topic;
    }
    for (auto& data : topic.partitions) {
      bytes += data.records.size();
      const Requested* const one = find(round, topic.topic, data.partition_index);
      if (one == nullptr) continue;
      if (!data.records.empty()) unwritten_.push_back(one->copy);
      co_await one->copy->on_response(std::move(data));
    }
  }
  co_return bytes;
}

}  // namespace weir::mirror
