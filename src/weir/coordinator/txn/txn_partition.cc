#include "weir/coordinator/txn/txn_partition.h"

#include "weir/base/backoff.h"
#include "weir/coordinator/txn/machine.h"
#include "weir/coordinator/txn/markers.h"
#include "weir/metadata/controller/features.h"
#include "weir/rpc/jitter.h"

namespace weir::coordinator::txn {
namespace {

constexpr Backoff kMarkerBackoff{.first = 10ms, .max = 1s};

}  // namespace

TxnPartition::TxnPartition(WriterPlace place, TxnPartitionServices services)
    : place_(place), services_(services), writer_(std::move(place)) {}

void TxnPartition::on_record(const record::BatchView& batch, const record::Record& one) {
  Result<std::optional<TxnRecord>> read = read_record(one);
  if (!read) {
    place_.environment.log.error("{}-{}: {}", place_.partition.topic, place_.partition.partition, read.error().describe());
    return;
  }
  if (!*read) return;
  TxnRecord& record = **read;
  if (record.state) {
    entries_.insert_or_assign(std::move(record.id), Entry{std::move(*record.state)});
  } else {
    entries_.erase(record.id);
  }
}

void TxnPartition::on_loaded() {
  for (const auto& [id, entry] : entries_) {
    if (is_ending(entry.state.status)) place_.tasks.spawn(&TxnPartition::finish, shared_from_this(), id);
  }
}

void TxnPartition::on_unloaded() {
  stop_.request_stop();
  writer_.close();
}

const TxnState* TxnPartition::find(std::string_view id) const {
  const auto found = entries_.find(id);
  return found == entries_.end() ? nullptr : &found->second.state;
}

Result<Offset> TxnPartition::append(const TxnRecord& record) {
  const int16_t level = services_.metadata.image()->feature_level(metadata::kTransactionFeature);
  WEIR_TRY(SharedBytes batch, write_record(record, level, place_.environment.clock.wall_ms(), services_.codecs));
  return writer_.write(std::move(batch));
}

Result<Offset> TxnPartition::write(const std::string& id, std::optional<TxnState> next) {
  const auto known = entries_.find(id);
  if (!next) return known == entries_.end() ? kNoOffset : known->second.last;
  TxnRecord record{.id = id, .state = std::move(next)};
  WEIR_TRY(const Offset last, append(record));
  const Entry& entry = entries_[id] = {std::move(*record.state), last};
  place_.environment.log.debug("{}: {}, producer {} epoch {}, {} partitions", id, name_of(entry.state.status),
                               entry.state.producer.id, entry.state.producer.epoch, entry.state.partitions.size());
  if (is_ending(entry.state.status)) place_.tasks.spawn(&TxnPartition::finish, shared_from_this(), id);
  return last;
}

size_t TxnPartition::expire_ids(int64_t retention_ms, size_t count) {
  const TimestampMs time = place_.environment.clock.wall_ms();
  size_t expired = 0;
  for (auto it = entries_.begin(); it != entries_.end() && expired < count;) {
    const bool expires = is_expired(it->second.state, time, retention_ms);
    if (expires && !append({.id = it->first, .state = std::nullopt})) break;
    expired += expires ? 1 : 0;
    it = expires ? entries_.erase(it) : std::next(it);
  }
  return expired;
}

Task<bool> TxnPartition::backoff(int failures) {
  runtime::Executor& executor = place_.environment.executor;
  const Duration time = rpc::jittered(kMarkerBackoff.after(failures), place_.environment.random);
  const Result<void> over = co_await runtime::sleep_until(executor, executor.now() + time, stop_.token());
  co_return over.has_value();
}

// Takes a transaction from its prepare record to its complete record.
Task<void> TxnPartition::finish(std::shared_ptr<TxnPartition> self, std::string id) {
  const Entry& entry = self->entries_.at(id);  // only this task changes the entry
  // A marker for an uncommitted prepare record could expose data that a new coordinator then aborts.
  while (!self->services_.planted_marker_before_prepare && !self->writer_.is_committed(entry.last)) {
    const Result<void> committed = co_await self->writer_.wait_committed(entry.last, self->stop_.token());
    if (self->stop_.stop_requested()) co_return;
  }
  co_await self->write_markers(entry.state);
  for (int failures = 1; !self->stop_.stop_requested(); ++failures) {
    WEIR_ASSERT(is_ending(entry.state.status), id);
    if (self->write(id, completed(entry.state, self->place_.environment.clock.wall_ms()))) co_return;
    if (!co_await self->backoff(failures)) co_return;
  }
}

// Retries until every existing partition has its marker or the leadership ends.
Task<void> TxnPartition::write_markers(TxnState ended) {
  std::set<TopicPartition> missing = std::move(ended.partitions);
  for (int failures = 1; !missing.empty(); ++failures) {
    const MarkerRound round = next_round(missing, *services_.metadata.image());
    for (const TopicPartition& deleted : round.deleted) missing.erase(deleted);
    runtime::TaskGroup leaders(place_.environment.executor);
    for (const auto& [leader, partitions] : round.by_leader) {
      Marker marker{.producer = ended.producer,
                    .commit = ended.status == Status::kPrepareCommit,
                    .txn_version = ended.txn_version,
                    .coordinator_epoch = place_.epoch,
                    .partitions = partitions};
      leaders.spawn(&TxnPartition::send_marker, this, leader, std::move(marker), &missing);
    }
    (void)co_await leaders.join();
    if (missing.empty() || stop_.stop_requested()) co_return;
    if (!co_await backoff(failures)) co_return;
  }
}

Task<void> TxnPartition::send_marker(TxnPartition* self, BrokerId leader, Marker marker, std::set<TopicPartition>* missing) {
  const std::vector<TopicPartition> partitions = marker.partitions;
  const ProducerId producer = marker.producer.id;
  const std::vector<ErrorCode> results = co_await self->services_.markers.write(leader, std::move(marker), self->stop_.token());
  for (size_t i = 0; i < partitions.size(); ++i) {
    const MarkerOutcome outcome = outcome_of(results[i]);
    if (outcome == MarkerOutcome::kRetry) continue;
    missing->erase(partitions[i]);
    if (outcome == MarkerOutcome::kWritten) continue;
    self->place_.environment.log.warning("{}-{} rejected the transaction marker of producer {}: {}", partitions[i].topic,
                                         partitions[i].partition, producer, name_of(results[i]));
  }
}

}  // namespace weir::coordinator::txn
