#include "weir/connect/source_task.h"

#include <utility>

#include <fmt/core.h>

#include "weir/base/is_among.h"
#include "weir/base/sql_state.h"
#include "weir/client/transaction.h"

namespace weir::connect {
namespace {

constexpr Duration kSourceRequestTimeMax = 60s;
constexpr Duration kSourceAbortTimeMax = 2s;  // otherwise the next writer aborts the transaction, or it times out
constexpr Duration kSourceIdleTime = 1s;
// The least time between two commits of small batches. It limits their cost for the broker and the views.
constexpr Duration kSourceCommitInterval = 40ms;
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
    again = co_await retry_.after_failure(ended.error(), stop);
  }
}

Task<Result<void>> SourceTask::attempt() {
  client::Transaction transaction(cluster_, source_transaction_options(spec_.name));
  transaction_ = &transaction;
  Result<std::vector<std::string>> topics = co_await take_over();
  Result<std::unique_ptr<SourceConnector>> connector = topics ? make_connector() : fail(source_write_error(topics.error()));
  Result<void> ended;
  if (connector) {
    ended = co_await (*connector)->open({checkpoint_.position, spec_.tables, this, this}, within(kSourceRequestTimeMax));
    // A topic that was deleted lacks what precedes the position.
    for (size_t i = 0; i < topics->size(); ++i) {
      if (!is_among(checkpoint_.topics, (*topics)[i])) snapshots_.insert(i);
    }
    checkpoint_.topics = std::move(*topics);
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
  for (const SourceTable& table : spec_.tables) {
    if (!stored && !table.columns.empty()) {
      WEIR_CO_TRY(const bool is_foreign, co_await has_foreign_records(&cluster_, table.topic, &stored, patience));
      if (is_foreign) co_return fail(foreign_records_error(table.topic));
    }
    cluster_.forget(table.topic);
    WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster_.topic(table.topic, patience));
    topics.push_back(topic->id.text());
  }
  checkpoint_ = stored.value_or(Checkpoint{.connector = connector, .writer = {}, .topics = {}, .position = {}});
  if (checkpoint_.position.empty()) checkpoint_.topics = topics;
  const bool is_new_writer = std::exchange(checkpoint_.writer, writer_) != writer_;
  committed_text_ = text_of(checkpoint_);
  const SourceBatch no_records;
  if (is_new_writer) WEIR_CO_CHECK(co_await commit(&no_records, committed_text_));
  has_written_ = true;
  co_return topics;
}

Task<Result<void>> SourceTask::confirm() {
  const SourceBatch no_records;
  const Result<void> committed = co_await commit(&no_records, committed_text_);
  if (!committed) co_return fail(source_write_error(committed.error()));
  co_return committed;
}

Task<Result<void>> SourceTask::copy(SourceConnector* connector) {
  runtime::Executor& executor = context_.env().executor;
  if (status_.state == State::kStarting) connector->update_status(status_);
  while (!stop_.stop_requested()) {
    const std::set<size_t> requested = snapshots_;
    for (const size_t table : requested) connector->request_snapshot(table);
    WEIR_CO_TRY(SourceBatch batch, co_await connector->next(kSourceBatchBytes, within(kSourceIdleTime)));
    const MonoTime began = executor.now();
    const bool has_moved = !batch.position.empty() && batch.position != checkpoint_.position;
    if (has_moved) checkpoint_.position = std::move(batch.position);
    if (has_moved || !batch.records.empty()) {
      const Result<void> stored = co_await commit(&batch, text_of(checkpoint_));
      if (!stored) co_return fail(source_write_error(stored.error()));
      status_.records += batch.records.size();
      connector->acknowledge(checkpoint_.position);
    }
    retry_.reset();
    connector->update_status(status_);
    for (const size_t table : requested) snapshots_.erase(table);
    if (!requested.empty()) committed_.notify_all();
    const bool is_backlog = batch.bytes.size() >= kSourceBatchBytes / 4 || status_.state == State::kSnapshotting;
    if (!is_backlog || batch.records.empty()) (void)co_await runtime::sleep_until(executor, began + kSourceCommitInterval, stop_);
  }
  co_return fail(ErrorCode::kCancelled);
}

Task<Result<void>> SourceTask::commit(const SourceBatch* batch, std::string checkpoint) {
  const client::Patience patience = within(kSourceRequestTimeMax);
  ByteView rest = as_bytes(batch->bytes);
  const auto take = [&rest](uint32_t size) -> std::optional<ByteView> {
    if (size == SourceBatch::kNull) return std::nullopt;
    WEIR_ASSERT(size <= rest.size(), size, rest.size());
    return std::exchange(rest, rest.subspan(size)).first(size);
  };
  client::OutRecord out;
  out.partition = PartitionIndex(0);
  for (const SourceBatch::Record& record : batch->records) {
    WEIR_ASSERT(record.table < spec_.tables.size(), record.table);
    out.topic = spec_.tables[record.table].topic;
    out.key = take(record.key_size);
    out.value = take(record.value_size);
    out.timestamp = record.timestamp;
    const Result<client::Delivery> sent = co_await transaction_->send(out, patience);
    if (sent) continue;
    // kCancelled means that an earlier record has failed; flush() has its error.
    if (sent.error().code() == ErrorCode::kCancelled) WEIR_CO_CHECK(co_await transaction_->flush(patience));
    co_return fail(sent.error());
  }
  const std::string topic = checkpoint_topic_of(spec_.name);
  out.topic = topic;
  out.key = as_bytes(spec_.name);
  out.value = as_bytes(checkpoint);
  out.timestamp = kNoTimestamp;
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
