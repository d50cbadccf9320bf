#include "weir/backup/stall.h"

#include <utility>

#include <fmt/format.h>

#include "weir/command/report.h"

namespace weir::backup {
namespace {

constexpr Duration kStallReportDelay = 5s;
constexpr Duration kTransactionWaitMax = 16min;  // above the default of transaction.max.timeout.ms
constexpr Duration kLongTransactionTime = 10s;
constexpr Duration kTransactionPoll = 100ms;
constexpr std::string_view kTransactionAdvice = "see weir txn list, and end the transaction or wait for it";

}  // namespace

void StallWatch::note_progress() { since_ = context_.env.executor.now(); }

runtime::Task<Result<void>> StallWatch::check(const client::Consumer* consumer, client::PartitionKey key, int64_t end) {
  const MonoTime now = context_.env.executor.now();
  if (now - since_ < kStallReportDelay || now < next_check_) co_return Result<void>();
  next_check_ = now + kStallReportDelay;
  const client::Patience patience{Deadline::at(now + kStallReportDelay), context_.stop};
  const auto topics = co_await context_.cluster.refresh({key.topic}, patience);
  const client::Partition* const partition = topics && !topics->empty() ? topics->front()->partition(key.index) : nullptr;
  const Offset readable_end = consumer->readable_end(key.topic, key.index);
  Duration limit = command::kCommandTimeout;
  std::string reason;
  if (partition != nullptr && partition->leader == kNoBroker) {
    reason = no_leader_text(key);
  } else if (!topics || consumer->trouble()) {
    reason =
        fmt::format("cannot fetch {}-{}: {}", key.topic, key.index, (topics ? *consumer->trouble() : topics.error()).describe());
  } else if (const std::optional<Error> stall = consumer->stall(0s)) {
    reason = stall->message();
  } else if (readable_end != kNoOffset && consumer->position(key.topic, key.index) >= readable_end) {
    const auto ends = co_await context_.admin.list_offsets(key.topic, {key.index}, client::kLatest, patience);
    if (ends && !ends->empty() && ends->front().offset.value() >= end) {
      limit = kTransactionWaitMax;
      reason = fmt::format("an open transaction at offset {} of {}-{} holds back records that the state of a SQL job needs\n{}",
                           readable_end, key.topic, key.index, kTransactionAdvice);
    } else {
      reason = fmt::format("{}-{} now ends at offset {}, but ended at {} when the backup began", key.topic, key.index,
                           readable_end, end);
    }
  } else {
    reason = fmt::format("the leader of {}-{} has not returned any records", key.topic, key.index);
  }
  if (now - since_ >= limit) co_return fail(ErrorCode::kDeadlineExceeded, "the backup cannot proceed: " + reason);
  if (reason != reported_) command::report("the backup is waiting: " + reason);
  reported_ = std::move(reason);
  co_return Result<void>();
}

runtime::Task<Result<std::vector<std::string>>> warn_about_open_transactions(command::ClientContext* context,
                                                                             std::vector<UnstablePartition> partitions,
                                                                             MonoTime began) {
  runtime::Executor& executor = context->env.executor;
  std::vector<std::string> warnings;
  for (size_t i = 0; i < partitions.size();) {
    const UnstablePartition& one = partitions[i];
    const auto ends = co_await context->admin.list_offsets(one.key.topic, {one.key.index}, client::kLatest, context->patience(),
                                                           client::Isolation::kReadCommitted);
    if (!ends && ends.error().code() == ErrorCode::kCancelled) co_return fail(ends.error());
    const bool is_open = !ends || ends->empty() || ends->front().offset == one.stable_end;
    if (is_open && executor.now() < began + kLongTransactionTime) {
      WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kTransactionPoll, context->stop));
      continue;
    }
    if (is_open) {
      warnings.push_back(fmt::format("{}-{} is included only below offset {} of {}, because a transaction is open there\n{}",
                                     one.key.topic, one.key.index, one.stable_end, one.high_watermark, kTransactionAdvice));
    }
    ++i;
  }
  co_return warnings;
}

std::string no_leader_text(const client::PartitionKey& key) {
  return fmt::format("partition {}-{} has no leader\nrun weir doctor, or select other topics with --topic", key.topic, key.index);
}

}  // namespace weir::backup
