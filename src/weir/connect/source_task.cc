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

SourceTask::SourceTask(Context& context, client::Cluster& cluster, SourceSpec spec, Status& status)
    : context_(context),
      cluster_(cluster),
      spec_(std::move(spec)),
      status_(status),
      retry_(context.env(), status, fmt::format("source \"{}\"", spec_.name)),
      writer_(context.env().random.uuid().text()) {}

client::Patience SourceTask::within(Duration time_max, runtime::StopToken stop) const {
  return {Deadline::at(context_.env().executor.now() + time_max), std::move(stop)};
}

Task<void> SourceTask::run(runtime::StopToken stop) {
  for (bool again = true; again;) {
    const Result<void> ended = co_await attempt(stop);
    status_.lag_ms = status_.lag_bytes = -1;
    again = co_await retry_.after_failure(ended.error(), stop);
  }
}

Task<Result<void>> SourceTask::attempt(runtime::StopToken stop) {
  client::Transaction transaction(cluster_, source_transaction_options(spec_.name));
  Result<std::vector<std::string>> topics = co_await take_over(&transaction, stop);
  Result<std::unique_ptr<SourceConnector>> connector =
      topics ? make_source_connector(context_, {spec_.name, cluster_.cluster_id()}, spec_.options)
             : fail(source_write_error(topics.error()));
  Result<void> ended;
  if (connector) {
    ended = co_await (*connector)->open({checkpoint_.position, spec_.tables, this}, within(kSourceRequestTimeMax, stop));
    // A topic that was deleted lacks what precedes the position.
    for (size_t i = 0; i < topics->size(); ++i) {
      if (!is_among(checkpoint_.topics, (*topics)[i])) snapshots_.insert(i);
    }
    checkpoint_.topics = std::move(*topics);
    if (ended) ended = co_await copy(connector->get(), &transaction, stop);
    co_await (*connector)->close();
  } else {
    ended = fail(connector.error());
  }
  if (transaction.state() == client::TransactionState::kOpen || transaction.state() == client::TransactionState::kFailed)
    (void)co_await transaction.abort(within(kSourceAbortTimeMax, {}));
  co_await transaction.close();
  co_return ended;
}

Task<Result<std::vector<std::string>>> SourceTask::take_over(client::Transaction* transaction, runtime::StopToken stop) {
  const client::Patience patience = within(kSourceRequestTimeMax, stop);
  const std::string& connector = spec_.options.connector.value;
  std::optional<Checkpoint> stored;
  if (has_written_) {
    WEIR_CO_TRY(stored, co_await read_checkpoint(&cluster_, spec_.name, connector, client::Isolation::kReadCommitted, patience));
    if (!stored || stored->writer != writer_) {
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     stored ? "another process has taken over the source of this name"
                            : fmt::format("its position in topic \"{}\" was deleted", checkpoint_topic_of(spec_.name)));
    }
  }
  WEIR_CO_CHECK(co_await create_source_topics(&cluster_, spec_.name, &spec_.tables, patience));
  WEIR_CO_CHECK(co_await transaction->begin(patience));
  WEIR_CO_TRY(stored, co_await read_checkpoint(&cluster_, spec_.name, connector, client::Isolation::kReadUncommitted, patience));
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
  if (std::exchange(checkpoint_.writer, writer_) != writer_) {
    const SourceBatch no_records;
    WEIR_CO_CHECK(co_await commit(transaction, &no_records, stop));
  }
  has_written_ = true;
  co_return topics;
}

Task<Result<void>> SourceTask::copy(SourceConnector* connector, client::Transaction* transaction, runtime::StopToken stop) {
  runtime::Executor& executor = context_.env().executor;
  if (status_.state == State::kStarting) connector->update_status(status_);
  while (!stop.stop_requested()) {
    const std::set<size_t> requested = snapshots_;
    for (const size_t table : requested) connector->request_snapshot(table);
    WEIR_CO_TRY(SourceBatch batch, co_await connector->next(kSourceBatchBytes, within(kSourceIdleTime, stop)));
    const MonoTime began = executor.now();
    const bool has_moved = !batch.position.empty() && batch.position != checkpoint_.position;
    if (has_moved) checkpoint_.position = std::move(batch.position);
    if (has_moved || !batch.records.empty()) {
      const Result<void> stored = co_await commit(transaction, &batch, stop);
      if (!stored) co_return fail(source_write_error(stored.error()));
      status_.records += batch.records.size();
      connector->acknowledge(checkpoint_.position);
    }
    retry_.reset();
    connector->update_status(status_);
    for (const size_t table : requested) snapshots_.erase(table);
    if (!requested.empty()) committed_.notify_all();
    const bool is_backlog = batch.bytes.size() >= kSourceBatchBytes / 4 || status_.state == State::kSnapshotting;
    if (!is_backlog || batch.records.empty()) (void)co_await runtime::sleep_until(executor, began + kSourceCommitInterval, stop);
  }
  co_return fail(ErrorCode::kCancelled);
}

Task<Result<void>> SourceTask::commit(client::Transaction* transaction, const SourceBatch* batch, runtime::StopToken stop) {
  const client::Patience patience = within(kSourceRequestTimeMax, stop);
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
    const Result<client::Delivery> sent = co_await transaction->send(out, patience);
    if (sent) continue;
    // kCancelled means that an earlier record has failed; flush() has its error.
    if (sent.error().code() == ErrorCode::kCancelled) WEIR_CO_CHECK(co_await transaction->flush(patience));
    co_return fail(sent.error());
  }
  const std::string topic = checkpoint_topic_of(spec_.name);
  const std::string text = text_of(checkpoint_);
  out.topic = topic;
  out.key = as_bytes(spec_.name);
  out.value = as_bytes(text);
  out.timestamp = kNoTimestamp;
  WEIR_CO_CHECK(co_await transaction->send(out, patience));
  WEIR_CO_CHECK(co_await transaction->commit(patience));
  co_return co_await transaction->begin(patience);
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
