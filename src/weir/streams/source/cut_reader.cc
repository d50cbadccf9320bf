#include "weir/streams/source/cut_reader.h"

#include <algorithm>
#include <utility>

#include "weir/base/backoff.h"

namespace weir::streams {

CutReader::CutReader(client::Cluster& cluster, std::string topic, std::optional<History> history)
    : cluster_(cluster),
      topic_(std::move(topic)),
      consumer_(cluster, {.read_committed = true, .keeps_to_its_log = true, .passes_gaps = true}),
      history_(std::move(history)) {}

uint64_t CutReader::subscribe(runtime::WaitQueue& wakeups, Tables tables) {
  subscribers_.emplace_back(&wakeups, std::move(tables));
  consumer_.interrupt();
  return ++subscriptions_;
}

void CutReader::end_if_unused() {
  if (subscribers_.empty()) stop_.request_stop();
}

void CutReader::notify() {
  for (const auto& [wakeups, tables] : subscribers_) wakeups->notify_all();
}

void CutReader::set_current(uint64_t subscription) {
  current_for_ = subscription;
  error_.reset();
  notify();
}

Task<void> CutReader::run() {
  constexpr Duration kRetryDelay = 200ms;
  runtime::Executor& executor = cluster_.environment().executor;
  while (!has_ended()) {
    const Result<void> followed = co_await follow();
    if (!followed) error_ = followed.error().within("cannot read topic \"" + topic_ + "\"");
    notify();
    consumer_.unassign(topic_, PartitionIndex(0));
    (void)co_await sleep_until(executor, executor.now() + kRetryDelay, stop_.token());
  }
  co_await consumer_.close();
}

// Returns without an error if the topic does not exist.
Task<Result<void>> CutReader::follow() {
  constexpr int64_t kGrowth = 8;
  uint64_t subscription = subscriptions_;
  WEIR_CO_TRY(const auto found, co_await cluster_.refresh({topic_}, cluster_.one_attempt({Deadline::never(), stop_.token()})));
  has_checkpoint_ = false;
  last_ = last_marked_ = nullptr;
  if (found.empty()) {
    set_current(subscription);
    co_return Result<void>();
  }
  current_for_ = 0;
  WEIR_CO_TRY(Offset end, co_await stable_end());
  if (history_) {
    consumer_.assign(topic_, PartitionIndex(0), {.kind = client::Start::Kind::kTimestamp, .value = history_->since});
    WEIR_CO_CHECK(co_await read_until(end));
  }
  // Only markers and aborted records can follow the last checkpoint.
  for (int64_t count = kGrowth, begin = 1; begin > 0 && !has_checkpoint_; count *= kGrowth) {
    begin = std::max<int64_t>(end.value() - count, 0);
    consumer_.assign(topic_, PartitionIndex(0), {.kind = client::Start::Kind::kOffset, .value = begin});
    WEIR_CO_CHECK(co_await read_until(end));
  }
  for (;;) {
    set_current(subscription);
    while (subscription == subscriptions_) WEIR_CO_CHECK(co_await read_batch(Deadline::never()));
    subscription = subscriptions_;
    WEIR_CO_TRY(end, co_await stable_end());
    WEIR_CO_CHECK(co_await read_until(end));
  }
}

Task<Result<Offset>> CutReader::stable_end() {
  client::Admin admin(cluster_);
  const client::Patience patience = cluster_.one_attempt({Deadline::never(), stop_.token()});
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic_, {PartitionIndex(0)}, client::kLatest, patience,
                                                           client::Isolation::kReadCommitted));
  co_return ends.at(0).offset;
}

Task<Result<void>> CutReader::read_until(Offset end) {
  constexpr Duration kWaitMax = 100ms;
  // A poll does not return for transaction markers.
  for (Duration wait = {}; consumer_.position(topic_, PartitionIndex(0)).value_or(Offset(0)) < end;) {
    const std::optional<Offset> before = consumer_.position(topic_, PartitionIndex(0));
    WEIR_CO_CHECK(co_await read_batch(Deadline::at(cluster_.environment().executor.now() + wait)));
    wait = before != consumer_.position(topic_, PartitionIndex(0)) ? Duration() : Backoff{1ms, kWaitMax}.next(wait);
  }
  co_return Result<void>();
}

void CutReader::list(const History& history, const CutPtr& previous) {
  constexpr size_t kListedTablesMax = 200'000;
  const auto has_changed = [&](const TableCut& table) {
    return std::ranges::count(history.topics, table.topic) > 0 && std::ranges::count(previous->tables, table) == 0;
  };
  if (previous != nullptr && std::ranges::none_of(last_->tables, has_changed)) return;
  if (!listed_.empty() && listed_.back()->marked != listed_.back()->number && listed_.back()->time / 1000 == last_->time / 1000)
    listed_.pop_back();
  listed_.push_back(last_);
  if (listed_.size() * last_->tables.size() > kListedTablesMax) listed_.pop_front();
}

Task<Result<void>> CutReader::read_batch(Deadline deadline) {
  WEIR_CO_TRY(const std::optional<client::ConsumedBatch> batch, co_await consumer_.poll({deadline, stop_.token()}));
  if (has_ended()) co_return fail(ErrorCode::kCancelled);
  if (!batch) co_return Result<void>();
  for (const record::Record& record : batch->records) {
    Result<std::optional<Cut>> cut = cut_of_checkpoint(record.value ? as_text(*record.value) : "");
    if (!cut) continue;  // the source reports it, and the previous cut stays valid
    std::optional<Cut>& found = *cut;
    has_checkpoint_ = record.value.has_value();
    const CutPtr previous = std::exchange(last_, found ? std::make_shared<const Cut>(std::move(*found)) : nullptr);
    if (history_ && last_ != nullptr && last_->number > history_->after_number) {
      list(*history_, previous);
      history_->after_number = last_->number;
    }
    if (last_ == nullptr || last_->marked == last_->number) last_marked_ = last_;
  }
  notify();
  co_return Result<void>();
}

}  // namespace weir::streams
