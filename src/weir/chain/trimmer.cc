#include "weir/chain/trimmer.h"

#include <algorithm>

#include "weir/protocol/delete_records.h"

namespace weir::chain {
namespace {

constexpr size_t kNamedBasesMax = 64;
constexpr Duration kTrimTimeout = 10s;
constexpr int32_t kTrimReplicationWaitMs = 1000;
constexpr Duration kTrimRetryDelay = 30s;
constexpr Duration kTrimCloseWait = 200ms;  // lets a short-lived writer finish its trim

}  // namespace

Trimmer::Trimmer(const PartitionClient& log, const LogOptions& options) : log_(log), options_(options), task_(log.executor()) {}

void Trimmer::drop_redundant() {
  while (bases_.size() > 1 && bases_[1].due <= log_.executor().now()) bases_.erase(bases_.begin());
}

void Trimmer::observe(const Link& link, const ChainState& state) {
  const Offset base = options_.planted.trims_unnamed_base ? state.cycle_begin : std::min(link.base, state.base);
  if (base <= newest_) return;
  newest_ = base;
  // The link may be old. Skewed clocks can shorten the delay, which at worst makes a reader start again.
  const TimestampMs now_ms = log_.shared().connections.cluster().environment().clock.wall_ms();
  const int64_t age_ms = now_ms - std::clamp(link.timestamp, now_ms - options_.trim_delay / 1ms, now_ms);
  drop_redundant();
  if (bases_.size() == kNamedBasesMax) bases_.pop_back();
  bases_.push_back({base, log_.executor().now() + (options_.trim_delay - age_ms * 1ms)});
}

void Trimmer::start() {
  if (!bases_.empty() && task_.empty() && !stop_.stop_requested()) task_.spawn(&run, this);
}

Task<Result<void>> Trimmer::delete_before(Offset base) {
  PartitionClient partition(log_.shared(), {log_.route().name(), log_.route().id()});
  const client::Patience patience{Deadline::at(log_.executor().now() + kTrimTimeout), stop_.token()};
  // DeleteRecords names the topic, so check first that it still has the same ID.
  WEIR_CO_CHECK(co_await partition.end_offset(patience));
  const auto exchange = std::make_shared<Exchange<protocol::DeleteRecordsRequest>>();
  exchange->request.timeout_ms = kTrimReplicationWaitMs;
  auto& topic = exchange->request.topics.emplace_back();
  topic.name = partition.route().name();
  topic.partitions.push_back({PartitionIndex(0), base});
  partition.send(exchange, exchange->call(), Purpose::kAdmin);
  WEIR_CO_CHECK(co_await partition.wait(exchange.get(), patience));
  const auto row = first_partition(*exchange->outcome, exchange->response.topics,
                                   &protocol::DeleteRecordsResponse::DeleteRecordsTopicResult::partitions);
  if (!row) co_return fail(partition.named(row.error()));
  co_return Result<void>();
}

Task<void> Trimmer::run(Trimmer* self) {
  runtime::Executor& executor = self->log_.executor();
  while (!self->bases_.empty() && !self->stop_.stop_requested()) {
    self->drop_redundant();
    const NamedBase next = self->bases_.front();
    if (next.due > executor.now()) {
      (void)co_await runtime::sleep_until(executor, next.due, self->stop_.token());
      continue;
    }
    self->is_deleting_ = true;
    const Result<void> done = co_await self->delete_before(next.base);
    self->is_deleting_ = false;
    self->deleted_.notify_all();
    const ErrorCode code = done ? ErrorCode::kNone : done.error().code();
    if (code == ErrorCode::kCancelled || code == ErrorCode::kUnknownTopicId) break;
    if (!done && client::reaction_to(code) != client::Reaction::kFail) {
      (void)co_await runtime::sleep_until(executor, executor.now() + kTrimRetryDelay, self->stop_.token());
      continue;
    }
    if (!done)
      self->log_.shared().connections.cluster().environment().log.warning("cannot delete old records: {}",
                                                                          done.error().message());
    if (self->bases_.front().base == next.base) self->bases_.erase(self->bases_.begin());
  }
}

Task<void> Trimmer::close() {
  if (is_deleting_) (void)co_await deleted_.wait(log_.executor(), Deadline::at(log_.executor().now() + kTrimCloseWait));
  stop_.request_stop();
  (void)co_await task_.join();
}

}  // namespace weir::chain
