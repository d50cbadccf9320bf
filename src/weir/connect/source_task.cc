#include "weir/connect/source_task.h"

#include <algorithm>
#include <optional>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/client/recoveries.h"
#include "weir/client/transaction.h"
#include "weir/columnar/time/time_text.h"
#include "weir/streams/version_header.h"

namespace weir::connect {
namespace {

constexpr Duration kSourceRequestTimeMax = 60s;
constexpr Duration kSourceAbortTimeMax = 2s;  // otherwise the next writer aborts the transaction, or it times out
constexpr Duration kSourceIdleTime = 1s;
// The least time between two commits of small batches. It limits their cost for the broker and the views.
constexpr Duration kSourceCommitInterval = 40ms;
// A checkpoint grows with the number of tables. The interval grows with it, so that checkpoints take at most 2.5 MB/s.
constexpr Duration kCommitIntervalPerCheckpointByte = 400ns;
constexpr Duration kSourceTopicCheckInterval = 10s;
constexpr size_t kListedTablesMax = 16;  // per kSourceIdleTime
constexpr size_t kSourceBatchBytes = size_t{2} << 20;

client::TransactionOptions source_transaction_options(const std::string& source) {
  client::ProducerOptions producer;
  producer.linger = 1s;  // a commit sends at once
  producer.batch_bytes = 512 << 10;
  producer.request_bytes_max = kSourceRecordBytesMax;
  producer.buffer_bytes = kSourceRecordBytesMax + 2 * kSourceBatchBytes;
  producer.on_deleted_topic = client::ProducerOptions::OnDeletedTopic::kFail;
  return {.id = "weir-source-" + source, .timeout = kSourceRequestTimeMax, .producer = std::move(producer)};
}

// A new attempt starts from the checkpoint, which cures most errors of a transaction, including a timeout that looks like
// fencing.
Error source_write_error(const Error& error) {
  const std::string reason = error.message().empty() ? error.describe() : error.message();
  if (error.code() == ErrorCode::kMessageTooLarge || error.code() == ErrorCode::kRecordListTooLarge) {
    return {error.code(), fmt::format("a record is larger than its topic's max.message.bytes, or than {} MiB: {}",
                                      kSourceRecordBytesMax >> 20, reason)};
  }
  if (error.code() == ErrorCode::kMalformedFile || error.sql_state() != SqlState::kNone) return error;
  return {ErrorCode::kUnavailable, "cannot write to Kafka: " + reason};
}

Error lost_topic_error(std::string_view topic) {
  return {ErrorCode::kUnavailable, fmt::format("topic \"{}\" was deleted, so its table is read again", topic)};
}

// The ID of the newest recovery if it is a forced promotion that has brought the source's position; otherwise zero.
Uuid forced_promotion_of(const Recoveries& known, const SourceSpec& source) {
  if (known.empty() || known.back().kind != RecoveryKind::kForcedPromotion) return {};
  return std::ranges::count(known.back().topics, checkpoint_topic_of(source.name), &TopicFork::name) > 0 ? known.back().id
                                                                                                         : Uuid();
}

// It differs after a recovery was added or finished.
std::pair<size_t, bool> recovery_stage(const Recoveries& recoveries) {
  return {recoveries.size(), open_recovery(recoveries) != nullptr};
}

}  // namespace

Task<Result<void>> fence_source(client::Cluster* cluster, std::string source, client::Patience patience) {
  client::Transaction transaction(*cluster, source_transaction_options(source));
  Result<void> fenced = co_await transaction.begin(patience);
  if (fenced) fenced = co_await transaction.abort(patience);
  co_await transaction.close();
  co_return fenced;
}

SourceTask::SourceTask(Context& context, client::Cluster& cluster, SourceSpec spec, Status& status, SourceOwnership* ownership)
    : context_(context),
      cluster_(cluster),
      spec_(std::move(spec)),
      status_(status),
      ownership_(ownership),
      retry_(context.env(), status, fmt::format("source \"{}\"", spec_.name)),
      writer_(context.env().random.uuid().text() + (ownership == nullptr ? "" : "@" + ownership->group())) {}

client::Patience SourceTask::within(Duration time_max) const {
  return {Deadline::at(context_.env().executor.now() + time_max), stop_};
}

Task<void> SourceTask::run(runtime::StopToken stop) {
  stop_ = stop;
  for (bool again = true; again;) {
    const Result<void> ended = co_await attempt();
    status_.lag_ms = status_.lag_bytes = -1;
    if (!ended) again = co_await retry_.after_failure(ended.error(), stop);
  }
}

Task<Result<void>> SourceTask::attempt() {
  client::Transaction transaction(cluster_, source_transaction_options(spec_.name));
  transaction_ = &transaction;
  recovery_stage_ = recovery_stage(context_.recoveries());
  Result<std::vector<std::string>> topics = co_await take_over();
  Result<std::unique_ptr<SourceConnector>> connector = topics ? make_connector() : fail(source_write_error(topics.error()));
  Result<void> ended;
  if (connector) {
    SourceStart start{checkpoint_.position, spec_.tables, this, this};
    // A topic that was deleted lacks what precedes the position.
    for (size_t i = 0; i < topics->size(); ++i) {
      if (!std::ranges::contains(checkpoint_.topics, (*topics)[i])) start.lost_tables.push_back(i);
      if (has_tables() && cuts_.is_empty(i)) start.empty_tables.push_back(i);
    }
    snapshots_.insert(start.lost_tables.begin(), start.lost_tables.end());
    checkpoint_.is_past_cut = checkpoint_.is_past_cut || !start.lost_tables.empty();
    ended = co_await (*connector)->open(std::move(start), within(kSourceRequestTimeMax));
    checkpoint_.topics = std::move(*topics);
    if (ended) ended = co_await store_effect((*connector)->rereads_after(), RecoveryEffect::Kind::kReadsAgain);
    if (ended && !has_tables())
      ended = co_await store_effect(forced_promotion_of(context_.recoveries(), spec_), RecoveryEffect::Kind::kMaySkip);
    if (ended) ended = co_await copy(connector->get());
    co_await (*connector)->close();
  } else {
    ended = fail(connector.error());
  }
  if (transaction.state() == client::TransactionState::kOpen || transaction.state() == client::TransactionState::kFailed)
    (void)co_await transaction.abort({within(kSourceAbortTimeMax).deadline, runtime::StopToken()});
  is_contested_ = is_contested_ || transaction.state() == client::TransactionState::kFatal;
  co_await transaction.close();
  transaction_ = nullptr;
  co_return ended;
}

Result<std::unique_ptr<SourceConnector>> SourceTask::make_connector() {
  return make_source_connector(context_, {spec_.name, cluster_.cluster_id()}, spec_.options);
}

Task<Result<void>> SourceTask::store_effect(Uuid recovery, RecoveryEffect::Kind kind) {
  if (recovery.is_zero()) co_return Result<void>();
  ObjectEffects effects{.object = spec_.name, .object_kind = "source", .is_of_connector = true};
  effects.effects.push_back({.kind = kind});
  const Result<void> stored = co_await client::store_recovery_entries(
      cluster_, recovery_effects_entry(recovery, std::move(effects)), within(kSourceRequestTimeMax));
  if (!stored) co_return fail(source_write_error(stored.error()));
  co_return stored;
}

Task<Result<void>> SourceTask::wait_for_turn() {
  if (has_written_) {
    WEIR_CO_TRY(const std::optional<Checkpoint> stored,
                co_await read_checkpoint(&cluster_, spec_.name, spec_.options.connector.value, client::Isolation::kReadCommitted,
                                         within(kSourceRequestTimeMax)));
    const bool has_other_writer = stored && stored->writer != writer_;
    // A writer without a group stops by itself.
    const bool can_group_decide = has_other_writer && ownership_ != nullptr &&
                                  (!stored->writer.contains('@') || stored->writer.ends_with("@" + ownership_->group()));
    is_contested_ = is_contested_ || has_other_writer;
    if (!stored || (has_other_writer && !can_group_decide)) {
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     stored ? "another process has taken over the source of this name"
                            : fmt::format("its position in topic \"{}\" was deleted", checkpoint_topic_of(spec_.name)));
    }
  }
  if (ownership_ != nullptr) WEIR_CO_CHECK(co_await ownership_->wait_until_owner(is_contested_, stop_));
  is_contested_ = false;
  co_return Result<void>();
}

Task<Result<std::vector<std::string>>> SourceTask::take_over() {
  WEIR_CO_CHECK(co_await wait_for_turn());
  const client::Patience patience = within(kSourceRequestTimeMax);
  const std::string& connector = spec_.options.connector.value;
  WEIR_CO_CHECK(co_await create_source_topics(&cluster_, spec_.name, &spec_.tables, patience));
  WEIR_CO_CHECK(co_await transaction_->begin(patience));
  WEIR_CO_TRY(std::optional<Checkpoint> stored,
              co_await read_checkpoint(&cluster_, spec_.name, connector, client::Isolation::kReadUncommitted, patience));
  std::vector<std::string> topics;
  std::vector<client::TopicPtr> metadata;
  for (const SourceTable& table : spec_.tables) {
    if (!stored && !table.columns.empty()) {
      WEIR_CO_TRY(const bool is_foreign,
                  co_await has_foreign_records(&context_, &cluster_, spec_.name, table.topic, &stored, patience));
      if (is_foreign) co_return fail(foreign_records_error(table.topic));
    }
    cluster_.forget(table.topic);
    WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster_.topic(table.topic, patience));
    topics.push_back(topic->id.text());
    metadata.push_back(topic);
  }
  checkpoint_ = stored.value_or(Checkpoint{.connector = connector, .writer = {}, .topics = {}, .position = {}});
  if (checkpoint_.position.empty()) checkpoint_.topics = topics;
  if (has_tables()) WEIR_CO_CHECK(co_await start_cuts(std::move(metadata), patience));
  const bool is_new_writer = std::exchange(checkpoint_.writer, writer_) != writer_;
  committed_text_ = text_of(checkpoint_);
  if (is_new_writer) WEIR_CO_CHECK(co_await commit(committed_text_));
  has_written_ = true;
  co_return topics;
}

Task<Result<void>> SourceTask::start_cuts(std::vector<client::TopicPtr> topics, client::Patience patience) {
  cuts_ = SourceCuts();
  const TimestampMs now = context_.env().clock.wall_ms();
  client::Admin admin(cluster_);
  for (const client::TopicPtr& topic : topics) {
    std::optional<Offset> end = stored_end_of(checkpoint_, topic->name, topic->id);
    TimestampMs time = kNoTimestamp;
    // A recovery copies the checkpoint and the tables up to different points.
    const auto has_forked = [&](const Recovery& one) { return !one.is_clean() && one.find_topic(topic->id) != nullptr; };
    if (!end || std::ranges::any_of(context_.recoveries(), has_forked)) {
      WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic->name, {PartitionIndex(0)}, client::kLatest, patience));
      WEIR_ASSERT(ends.size() == 1, ends.size());
      const Offset listed = ends.front().offset;
      if (!end || (listed != *end && listed != end->next())) {  // a marker follows the last record
        end = listed;
        time = now;
      }
    }
    cuts_.add_table(topic->name, topic->id, *end, time);
  }
  if (checkpoint_.position.empty()) cuts_.cut(std::vector<TableCompleteness>(topics.size()), now, checkpoint_);
  next_topic_check_ = context_.env().executor.now() + kSourceTopicCheckInterval;
  co_return Result<void>();
}

Task<Result<void>> SourceTask::check_topics() {
  next_topic_check_ = context_.env().executor.now() + kSourceTopicCheckInterval;
  std::vector<std::string> names;
  names.reserve(spec_.tables.size());
  for (const SourceTable& table : spec_.tables) names.push_back(table.topic);
  const auto existing = co_await cluster_.refresh(std::move(names), within(kSourceIdleTime));
  if (!existing) co_return Result<void>();
  std::set<Uuid> ids;
  for (const client::TopicPtr& topic : *existing) ids.insert(topic->id);
  for (size_t i = 0; i < spec_.tables.size(); ++i) {
    if (!ids.contains(cuts_.topic_id(i))) co_return fail(lost_topic_error(spec_.tables[i].topic));
  }
  co_return Result<void>();
}

Task<void> SourceTask::list_ends() {
  const client::Patience patience = within(kSourceIdleTime);
  client::Admin admin(cluster_);
  for (size_t i = 0; i < std::min(kListedTablesMax, spec_.tables.size()); ++i) {
    const size_t table = listed_tables_++ % spec_.tables.size();
    const auto ends =
        co_await admin.list_offsets(spec_.tables[table].topic, {}, client::kLatest, patience, client::Isolation::kReadCommitted);
    if (!ends) {  // an unavailable topic must not slow the other tables down
      next_listing_ = context_.env().executor.now() + kSourceTopicCheckInterval;
      co_return;
    }
    for (const client::PartitionOffset& end : *ends)
      cuts_.on_listed(table, end.partition, end.offset, context_.env().clock.wall_ms());
  }
  next_listing_ = context_.env().executor.now() + kSourceIdleTime;
}

Task<Result<void>> SourceTask::confirm() {
  const Result<void> committed = co_await commit(committed_text_);
  if (!committed) co_return fail(source_write_error(committed.error()));
  co_return committed;
}

Task<Result<void>> SourceTask::copy(SourceConnector* connector) {
  runtime::Executor& executor = context_.env().executor;
  if (status_.state == State::kStarting) connector->update_status(status_);
  while (!stop_.stop_requested()) {
    if (recovery_stage(context_.recoveries()) != recovery_stage_) co_return Result<void>();
    if (has_tables() && executor.now() >= next_topic_check_) WEIR_CO_CHECK(co_await check_topics());
    if (has_tables() && executor.now() >= next_listing_) co_await list_ends();
    const std::set<size_t> requested = snapshots_;
    for (const size_t table : requested) connector->request_snapshot(table);
    WEIR_CO_TRY(SourceBatch batch, co_await connector->next(kSourceBatchBytes, within(kSourceIdleTime)));
    const MonoTime began = executor.now();
    const bool continues_transaction = has_tables() && checkpoint_.is_past_cut;
    const bool has_moved = !batch.position.empty() && batch.position != checkpoint_.position;
    if (has_moved) checkpoint_.position = std::move(batch.position);
    if (has_moved || !batch.records.empty() || (batch.cut && cuts_.is_new(*batch.cut, checkpoint_))) {
      const Result<void> stored = co_await store(&batch);
      if (!stored) co_return fail(source_write_error(stored.error()));
      status_.records += batch.records.size();
      connector->acknowledge(checkpoint_.position);
    }
    retry_.reset();
    connector->update_status(status_);
    for (const size_t table : requested) snapshots_.erase(table);
    if (!requested.empty()) committed_.notify_all();
    const bool is_backlog =
        continues_transaction || batch.bytes.size() >= kSourceBatchBytes / 4 || status_.state == State::kSnapshotting;
    const Duration interval =
        std::max<Duration>(kSourceCommitInterval, kCommitIntervalPerCheckpointByte * std::ssize(committed_text_));
    if (!is_backlog || batch.records.empty()) (void)co_await runtime::sleep_until(executor, began + interval, stop_);
  }
  co_return fail(ErrorCode::kCancelled);
}

Task<Result<void>> SourceTask::store(const SourceBatch* batch) {
  if (!batch->records.empty()) {
    WEIR_CO_CHECK(co_await send_records(batch));
    checkpoint_.is_past_cut = true;
  }
  if (batch->cut) cuts_.cut(*batch->cut, context_.env().clock.wall_ms(), checkpoint_);
  co_return co_await commit(text_of(checkpoint_));
}

Task<Result<void>> SourceTask::send_records(const SourceBatch* batch) {
  const TimestampMs now = context_.env().clock.wall_ms();
  TimestampMs newest = kNoTimestamp;
  std::vector<std::optional<client::Delivery>> last_records(spec_.tables.size());
  const client::Patience patience = within(kSourceRequestTimeMax);
  ByteView rest = as_bytes(batch->bytes);
  const auto take = [&rest](uint32_t size) -> std::optional<ByteView> {
    if (size == SourceBatch::kNull) return std::nullopt;
    WEIR_ASSERT(size <= rest.size(), size, rest.size());
    return std::exchange(rest, rest.subspan(size)).first(size);
  };
  client::OutRecord out;
  out.partition = PartitionIndex(0);
  std::optional<int64_t> valid_from_us;
  std::string valid_from;
  record::Header header{streams::kValidFromHeader, {}};
  for (const SourceBatch::Record& record : batch->records) {
    WEIR_ASSERT(record.table < spec_.tables.size(), record.table);
    out.topic = spec_.tables[record.table].topic;
    out.key = take(record.key_size);
    out.value = take(record.value_size);
    out.timestamp = record.timestamp == kNoTimestamp ? now : record.timestamp;
    if (record.valid_from_us && record.valid_from_us != valid_from_us) {
      valid_from_us = record.valid_from_us;
      valid_from = columnar::iso_text(*record.valid_from_us);
      header.value = as_bytes(valid_from);
    }
    out.headers = {&header, record.valid_from_us ? 1U : 0U};
    newest = std::max(newest, out.timestamp);
    Result<client::Delivery> sent = co_await transaction_->send(out, patience);
    if (sent) {
      last_records[record.table] = std::move(*sent);
      continue;
    }
    // kCancelled means that an earlier record has failed; flush() has its error.
    if (sent.error().code() == ErrorCode::kCancelled) WEIR_CO_CHECK(co_await transaction_->flush(patience));
    co_return fail(sent.error());
  }
  if (!has_tables()) co_return Result<void>();
  WEIR_CO_CHECK(co_await transaction_->flush(patience));
  for (size_t i = 0; i < last_records.size(); ++i) {
    std::optional<client::Delivery>& last = last_records[i];
    if (!last) continue;
    WEIR_CO_TRY(const client::Stored stored, co_await last->wait(context_.env().executor, patience));
    WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster_.topic(spec_.tables[i].topic, patience));
    if (topic->id != cuts_.topic_id(i)) co_return fail(lost_topic_error(topic->name));
    // A broker may acknowledge a repeated batch without its offset.
    if (stored.offset == kNoOffset) co_return fail(ErrorCode::kUnavailable, "the offset of a record is unknown");
    cuts_.on_written(i, stored.offset, newest);
  }
  co_return Result<void>();
}

Task<Result<void>> SourceTask::commit(std::string checkpoint) {
  const client::Patience patience = within(kSourceRequestTimeMax);
  const std::string topic = checkpoint_topic_of(spec_.name);
  client::OutRecord out;
  out.partition = PartitionIndex(0);
  out.topic = topic;
  out.key = as_bytes(spec_.name);
  out.value = as_bytes(checkpoint);
  WEIR_CO_CHECK(co_await transaction_->send(out, patience));
  WEIR_CO_CHECK(co_await transaction_->commit(patience));
  committed_text_ = std::move(checkpoint);
  co_return co_await transaction_->begin(patience);
}

Task<Result<void>> SourceTask::scan(size_t table, Visitor* visitor, runtime::StopToken stop) {
  const Result<void> scanned = co_await scan_topic(&cluster_, spec_.tables[table].topic, visitor, std::move(stop));
  if (!scanned) co_return fail(ErrorCode::kUnavailable, scanned.error().describe());
  co_return scanned;
}

Task<Result<void>> SourceTask::request_snapshot(size_t table, client::Patience patience) {
  snapshots_.insert(table);
  while (snapshots_.contains(table))
    WEIR_CO_CHECK(co_await committed_.wait(context_.env().executor, patience.deadline, patience.stop));
  co_return Result<void>();
}

}  // namespace weir::connect
