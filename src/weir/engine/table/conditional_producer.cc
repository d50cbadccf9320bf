#include "weir/engine/table/conditional_producer.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <string_view>
#include <unordered_set>
#include <utility>

#include <fmt/core.h>

#include "weir/engine/query_error.h"
#include "weir/record/builder.h"

namespace weir::engine {
namespace {

constexpr Duration kConditionalBatchTimeMax = 30s;
constexpr size_t kConditionalBatchBytes = 512 << 10;
constexpr size_t kConditionalRequestBytes = 1 << 20;  // a request gets no further batch above this size
constexpr Duration kConditionalLingerMax = 2ms;
constexpr int32_t kConditionalSequenceMax = 1 << 30;

ErrorCode produce_code_of(const Result<client::ProducedPartition>& response) {
  return response ? response->error_code : response.error().code();
}

Error produce_error_of(const Result<client::ProducedPartition>& response) {
  if (!response) return response.error();
  return {response->error_code, response->error_message.value_or(std::string(name_of(response->error_code)))};
}

bool is_forgotten_producer(const Result<client::ProducedPartition>& response) {
  const ErrorCode code = produce_code_of(response);
  return code == ErrorCode::kUnknownProducerId || code == ErrorCode::kOutOfOrderSequenceNumber;
}

bool is_deleted_topic(const Result<client::ProducedPartition>& response) {
  return !response && response.error().code() == ErrorCode::kUnknownTopicOrPartition;
}

bool is_final_response(const Result<client::ProducedPartition>& response) {
  const ErrorCode code = produce_code_of(response);
  return code == ErrorCode::kNone || is_deleted_topic(response) || client::reaction_to(code) == client::Reaction::kFail;
}

}  // namespace

struct ConditionalProducer::Call {
  Mode mode;
  size_t open = 0;  // submissions
  Result<void> outcome = {};
  bool is_safe = true;
  runtime::WaitQueue done = {};
};

// The records of one call for one partition.
struct ConditionalProducer::Submission {
  Call* call = nullptr;
  std::vector<RowRecord*> rows;  // those that are neither stored nor omitted, in reverse order
  size_t bytes = 0;              // of all that it has had
  Offset read_end;
  MonoTime deadline;
  size_t batch_bytes_max = kConditionalBatchBytes;
  bool is_alone = false;  // it shares no batch
};

struct ConditionalProducer::Batch {
  // The last `rows` of a submission.
  struct Part {
    Submission* submission;
    size_t rows = 0;
  };

  void add(Submission& submission) {
    Part& part = parts.emplace_back(Part{&submission});
    read_end = parts.size() == 1 ? submission.read_end : std::min(read_end, submission.read_end);
    deadline = std::max(deadline, submission.deadline);
    for (RowRecord* const row : submission.rows | std::views::reverse) {
      WEIR_ASSERT(!row->stored);
      if (bytes + row->batch_bytes() > submission.batch_bytes_max && part.rows > 0) break;
      bytes += row->batch_bytes();
      records.insert(records.end(), row->is_followed_by_tombstone ? 2 : 1, row);
      ++part.rows;
    }
  }
  // A statement that has the lock of its row goes on with any leader once its record may be stored.
  bool needs_key_check() const {
    return std::ranges::any_of(parts, [this](const Part& part) {
      const Mode mode = part.submission->call->mode;
      return mode == Mode::kInsert || (mode == Mode::kOneRow && sends == 0);
    });
  }

  void note_stored(const Part& part, const client::ProducedPartition& response, MonoTime now) const {
    Submission& submission = *part.submission;
    submission.rows.resize(submission.rows.size() - part.rows);
    submission.deadline = now + kConditionalBatchTimeMax;
    if (response.base_offset == submission.read_end && parts.size() == 1)
      submission.read_end = records.back()->stored->offset.next();
    else if (!response.weir_checked_keys)
      submission.call->is_safe = false;
  }
  void note_conflicts(const Part& part, const std::set<const RowRecord*>& conflicts) const {
    Submission& submission = *part.submission;
    const auto is_conflict = [&](const RowRecord* row) { return conflicts.contains(row); };
    if (std::ranges::none_of(std::span(submission.rows).last(part.rows), is_conflict)) return;
    if (submission.read_end > read_end)
      submission.is_alone = true;  // it may have read the record that the leader has found
    else if (submission.call->mode == Mode::kLockedTable)
      std::erase_if(submission.rows, is_conflict);
    else
      submission.rows.clear();
  }

  PartitionIndex partition;
  std::vector<Part> parts = {};
  std::vector<RowRecord*> records = {};  // a row with a tombstone appears twice
  size_t bytes = 0;
  Offset read_end = {};  // the lowest of the parts
  MonoTime deadline = {};
  int sends = 0;  // the requests that may have stored it
};

bool ConditionalProducer::is_one_batch(std::span<const RowRecord> records, size_t partitions) {
  if (records.size() <= 1) return true;
  const PartitionIndex first = records.front().partition_among(partitions);
  size_t bytes = 0;
  return std::ranges::all_of(records, [&](const RowRecord& record) {
    bytes += record.batch_bytes();
    return bytes <= kConditionalBatchBytes && record.partition_among(partitions) == first;
  });
}

Task<Result<bool>> ConditionalProducer::write(std::span<RowRecord> records, const streams::EndOffsets* read_ends, Mode mode) {
  WEIR_ASSERT(!read_ends->empty());
  runtime::Executor& executor = cluster_.environment().executor;
  Call call{mode};
  std::map<PartitionIndex, Submission> submissions;
  for (RowRecord& record : records | std::views::reverse) {
    Submission& submission = submissions[record.partition_among(read_ends->size())];
    submission.rows.push_back(&record);
    submission.bytes += record.batch_bytes();
  }
  if (!submissions.empty() && submissions.rbegin()->first.value() >= std::ssize(*read_ends)) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   fmt::format("topic \"{}\" has fewer partitions than the table declares", topic_->name));
  }
  if (mode == Mode::kInsert && submissions.size() > 1) {
    std::vector<PartitionIndex> indexes;
    for (const auto& [index, submission] : submissions) indexes.push_back(index);
    WEIR_CO_CHECK(co_await require_key_checks(std::move(indexes)));
  }
  call.open = submissions.size();
  for (auto& [index, submission] : submissions) {
    submission.call = &call;
    submission.read_end = streams::end_offset_of(*read_ends, index);
    submission.deadline = executor.now() + kConditionalBatchTimeMax;
    submission.is_alone = submission.bytes > kConditionalBatchBytes;
    partitions_[index].waiting.push_back(&submission);
    schedule(index);
  }
  arrivals_.notify_all();
  while (call.open > 0) (void)co_await call.done.wait(executor);
  WEIR_CO_CHECK(call.outcome);
  co_return call.is_safe;
}

Task<Result<void>> ConditionalProducer::require_key_checks(std::vector<PartitionIndex> partitions) {
  const client::Patience patience{Deadline::at(cluster_.environment().executor.now() + kConditionalBatchTimeMax), stop_};
  for (int attempt = 0; !partitions.empty();) {
    const Result<void> checked = co_await require_key_check(leader_of(partitions.back()), partitions.back(), patience);
    if (checked) {
      partitions.pop_back();
      continue;
    }
    if (client::reaction_to(checked.error().code()) == client::Reaction::kFail) co_return checked;
    WEIR_CO_CHECK(co_await cluster_.back_off(attempt++, checked.error(), patience));
    WEIR_CO_CHECK(co_await refresh_topic(patience));
  }
  co_return Result<void>();
}

Task<Result<void>> ConditionalProducer::refresh_topic(client::Patience patience) {
  cluster_.forget(topic_->name);
  WEIR_CO_TRY(client::TopicPtr topic, co_await cluster_.topic(topic_->name, patience));
  if (topic->id != topic_->id) co_return fail(ErrorCode::kUnknownTopicOrPartition, "the topic was deleted and recreated");
  topic_ = std::move(topic);
  co_return Result<void>();
}

BrokerId ConditionalProducer::leader_of(PartitionIndex index) const {
  const client::Partition* const partition = topic_->partition(index);
  return partition == nullptr ? kNoBroker : partition->leader;
}

Task<Result<client::ConnectionPtr>> ConditionalProducer::connect(BrokerId leader, client::Patience patience) {
  if (leader == kNoBroker) co_return fail(ErrorCode::kLeaderNotAvailable);
  co_return co_await cluster_.broker(leader, lane_, patience);
}

// A conditional append without records is invalid for every broker that does not check keys.
Task<Result<void>> ConditionalProducer::require_key_check(BrokerId leader, PartitionIndex index, client::Patience patience) {
  WEIR_CO_TRY(const client::ConnectionPtr connection, co_await connect(leader, patience));
  if (key_checks_[leader].connection.lock() != connection) {
    std::vector<client::ReadyBatch> empty(1, {index, SharedBytes(), Offset(0)});
    WEIR_CO_TRY(const auto responses, co_await client::produce(connection, topic_, std::move(empty), -1, patience));
    const ErrorCode code = responses.front().error_code;
    if (code == ErrorCode::kTopicAuthorizationFailed) co_return fail(produce_error_of(responses.front()));
    if (code != ErrorCode::kCorruptMessage && is_retriable(code))
      co_return fail(ErrorCode::kLeaderNotAvailable, produce_error_of(responses.front()).message());
    key_checks_[leader] = {connection, responses.front().weir_checked_keys};
  }
  if (key_checks_[leader].is_supported) co_return Result<void>();
  co_return fail(query_error(SqlState::kFeatureNotSupported,
                             fmt::format("broker {} cannot check the keys of a conditional write", leader),
                             "The leaders of the table's topic must be Weir brokers of this release or a later one."));
}

void ConditionalProducer::schedule(PartitionIndex index) {
  Partition& partition = partitions_[index];
  if (partition.waiting.empty() || std::exchange(partition.is_busy, true)) return;
  const auto [ready, is_new] = ready_.try_emplace(leader_of(index));
  ready->second.push_back(index);
  if (is_new) tasks_.spawn(&ConditionalProducer::send_ready, this, ready->first);
}

ConditionalProducer::Batch ConditionalProducer::take_batch(PartitionIndex index) {
  std::deque<Submission*>& waiting = partitions_[index].waiting;
  WEIR_ASSERT(!waiting.empty(), index);
  Batch batch{index};
  const bool is_shared = waiting.size() > 1 && !waiting.front()->is_alone;
  std::unordered_set<std::string_view> keys;
  const auto key_of = [](const RowRecord* row) { return row->key ? std::string_view(*row->key) : std::string_view(); };
  const auto fits = [&](const Submission& next) {
    return is_shared && !next.is_alone && batch.bytes + next.bytes <= kConditionalBatchBytes &&
           std::ranges::none_of(next.rows, [&](const RowRecord* row) { return keys.contains(key_of(row)); });
  };
  for (; !waiting.empty() && (batch.parts.empty() || fits(*waiting.front())); waiting.pop_front()) {
    batch.add(*waiting.front());
    if (!is_shared) continue;
    for (const RowRecord* const row : waiting.front()->rows) keys.insert(key_of(row));
  }
  return batch;
}

Task<void> ConditionalProducer::send_ready(ConditionalProducer* self, BrokerId leader) {
  runtime::Executor& executor = self->cluster_.environment().executor;
  std::deque<PartitionIndex>& ready = self->ready_[leader];
  while (!ready.empty()) {
    std::vector<Batch> batches;
    for (size_t bytes = 0; !ready.empty() && bytes < kConditionalRequestBytes; ready.pop_front())
      bytes += batches.emplace_back(self->take_batch(ready.front())).bytes;
    const MonoTime sent_at = executor.now();
    Result<std::vector<client::ProducedPartition>> responses = co_await self->send(leader, batches);
    const size_t finished = self->finished_calls_;
    for (size_t i = 0; i < batches.size(); ++i) {
      Response response = responses ? Response(std::move((*responses)[i])) : Response(fail(responses.error()));
      if (is_final_response(response) && !is_forgotten_producer(response))
        self->settle(batches[i], response);
      else
        self->tasks_.spawn(&ConditionalProducer::resend, self, std::move(batches[i]), std::move(response));
    }
    co_await self->wait_for_next_calls(&ready, self->finished_calls_ - finished,
                                       std::min<Duration>(executor.now() - sent_at, kConditionalLingerMax));
  }
  self->ready_.erase(leader);
}

// The clients whose calls have just finished usually send their next statements at once. Without this wait, they would take turns
// with those that are waiting, and each flush would serve half of them. A single client is never delayed.
Task<void> ConditionalProducer::wait_for_next_calls(const std::deque<PartitionIndex>* ready, size_t finished, Duration time_max) {
  runtime::Executor& executor = cluster_.environment().executor;
  const auto waiting = [&] {
    size_t count = 0;
    for (const PartitionIndex index : *ready) count += partitions_[index].waiting.size();
    return count;
  };
  const size_t expected = waiting() + finished;
  const Deadline deadline = Deadline::at(executor.now() + time_max);
  while (expected > 1 && waiting() < expected) {
    const Result<void> woken = co_await arrivals_.wait(executor, deadline, stop_);
    if (!woken) break;
  }
}

// The batch keeps its sequence numbers, so that a leader recognizes it if it is stored.
Task<void> ConditionalProducer::resend(ConditionalProducer* self, Batch batch, Response response) {
  const client::Patience patience{Deadline::at(batch.deadline), self->stop_};
  for (int attempt = 0; attempt == 0 || !is_final_response(response); ++attempt) {
    Result<void> is_ready;
    if (attempt == 0 && is_forgotten_producer(response)) {
      self->forget_identity(self->partitions_[batch.partition]);
      batch.sends = 0;
    } else {
      is_ready = co_await self->cluster_.back_off(attempt, produce_error_of(response), patience);
      if (is_ready) is_ready = co_await self->refresh_topic(patience);
    }
    if (!is_ready) {
      response = fail(is_ready.error());
      if (self->cluster_.environment().executor.now() >= batch.deadline ||
          is_ready.error().code() == ErrorCode::kDeadlineExceeded)
        break;
      continue;
    }
    Result<std::vector<client::ProducedPartition>> responses = co_await self->send(self->leader_of(batch.partition), {&batch, 1});
    response = responses ? Response(std::move(responses->front())) : Response(fail(responses.error()));
  }
  self->settle(batch, response);
}

Task<Result<std::vector<client::ProducedPartition>>> ConditionalProducer::send(BrokerId leader, std::span<Batch> batches) {
  const client::Patience patience{Deadline::at(std::ranges::max_element(batches, {}, &Batch::deadline)->deadline), stop_};
  std::vector<client::ReadyBatch> encoded;
  for (const Batch& batch : batches) {
    Partition& partition = partitions_[batch.partition];
    if (partition.sequence > kConditionalSequenceMax) forget_identity(partition);
    if (partition.identity.id == kNoProducerId && identity_.id == kNoProducerId) {
      WEIR_CO_TRY(identity_, co_await client::new_producer_identity(cluster_, patience));
    }
    if (partition.identity.id == kNoProducerId) partition.identity = identity_;
    WEIR_CO_TRY(const Bytes bytes, encode(batch));
    encoded.push_back({batch.partition, SharedBytes::copy_of(bytes), batch.read_end});
  }
  WEIR_CO_TRY(client::ConnectionPtr connection, co_await connect(leader, patience));
  if (std::ranges::any_of(batches, &Batch::needs_key_check)) {
    const KeyCheck& known = key_checks_[leader];
    if (!known.is_supported || known.connection.lock() != connection)
      WEIR_CO_CHECK(co_await require_key_check(leader, batches.front().partition, patience));
  }
  for (Batch& batch : batches) ++batch.sends;
  co_return co_await client::produce(std::move(connection), topic_, std::move(encoded), -1, patience, true);
}

Result<Bytes> ConditionalProducer::encode(const Batch& batch) {
  const Partition& partition = partitions_[batch.partition];
  record::BatchBuilder builder(
      {.producer_id = partition.identity.id, .producer_epoch = partition.identity.epoch, .base_sequence = partition.sequence});
  const TimestampMs now = cluster_.environment().clock.wall_ms();
  const RowRecord* previous = nullptr;
  for (const RowRecord* const row : batch.records)
    builder.add(now, bytes_of(row->key), std::exchange(previous, row) == row ? std::nullopt : bytes_of(row->value));
  return std::move(builder).build(codecs_);
}

void ConditionalProducer::forget_identity(Partition& partition) {
  if (identity_.id == partition.identity.id) identity_ = {};
  partition.identity = {};
  partition.sequence = 0;
}

void ConditionalProducer::settle(Batch& batch, const Response& response) {
  Partition& partition = partitions_[batch.partition];
  const ErrorCode code = produce_code_of(response);
  // Whether a request without an answer may still store the batch. Its sequence numbers must not be used again.
  const bool is_in_doubt = code != ErrorCode::kNone && batch.sends > (response ? 1 : 0);
  if (is_in_doubt) forget_identity(partition);
  std::set<const RowRecord*> conflicts;
  for (size_t i = 0; response && response->weir_checked_keys && i < response->record_errors.size(); ++i) {
    const auto index = static_cast<size_t>(response->record_errors[i].batch_index);
    if (index < batch.records.size()) conflicts.insert(batch.records[index]);
  }
  if (code == ErrorCode::kNone) {
    partition.sequence += static_cast<int32_t>(batch.records.size());
    Offset offset = response->base_offset;
    for (RowRecord* const row : batch.records) row->stored = {batch.partition, std::exchange(offset, offset.next())};
  }
  for (const Batch::Part& part : batch.parts | std::views::reverse) {
    Submission& submission = *part.submission;
    Call& call = *submission.call;
    if (code == ErrorCode::kNone) {
      batch.note_stored(part, *response, cluster_.environment().executor.now());
    } else if (!conflicts.empty()) {
      batch.note_conflicts(part, conflicts);
    } else if (code == ErrorCode::kMessageTooLarge && !is_in_doubt && batch.records.front() != batch.records.back()) {
      submission.is_alone = true;
      if (batch.parts.size() == 1) submission.batch_bytes_max = batch.bytes / 2;
    } else {
      Error error = produce_error_of(response);
      if (is_in_doubt && !is_deleted_topic(response)) error = Error(ErrorCode::kDeadlineExceeded, error.describe());
      if (call.outcome || is_in_doubt) call.outcome = fail(error.within(fmt::format("{}-{}", topic_->name, batch.partition)));
      submission.rows.clear();
    }
    if (!submission.rows.empty()) {
      partition.waiting.push_front(&submission);
    } else if (--call.open == 0) {
      ++finished_calls_;
      call.done.notify_all();
    }
  }
  partition.is_busy = false;
  schedule(batch.partition);
}

}  // namespace weir::engine
