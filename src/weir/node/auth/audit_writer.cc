#include "weir/node/auth/audit_writer.h"

#include "weir/base/internal_topics.h"
#include "weir/client/admin.h"
#include "weir/client/consumer.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/runtime/private_file.h"
#include "weir/server/context.h"

namespace weir::node {
namespace {

constexpr PartitionIndex kPartition{0};
constexpr Duration kRequestTimeout = 30s;  // for each request to the cluster
constexpr Duration kRetryPause = 1s;       // after a failure
constexpr Duration kFinalFlushMax = 2s;    // how long shutdown waits for pending entries
constexpr Duration kPollInterval = 5s;     // for counted entries whose interval has ended
constexpr uint64_t kCheckpointBytesMax = 4096;
constexpr const char* kAuditRetentionMs = "31622400000";  // one year; the topic's configuration can be changed later

std::string checkpoint_path(const NodeOptions& options) { return options.state_dir + "/audit.json"; }

struct Checkpoint {
  Offset next{0};  // first offset that may hold a later record of this node
  security::AuditLink last;
};

std::optional<Checkpoint> parse_checkpoint(std::string_view text) {
  const Result<codec::JsonValue> parsed = codec::parse_json(text);
  if (!parsed) return std::nullopt;
  const codec::JsonValue* const next = parsed->field("next");
  const codec::JsonValue* const number = parsed->field("number");
  const codec::JsonValue* const hash = parsed->field("hash");
  if (next == nullptr || number == nullptr || hash == nullptr || !next->whole || !number->whole) return std::nullopt;
  return Checkpoint{Offset(*next->whole), {static_cast<uint64_t>(*number->whole), hash->text}};
}

}  // namespace

AuditWriter::AuditWriter(NodeContext& context, const Broker& broker)
    : context_(context),
      environment_(context.named("audit", context.to_brokers)),
      broker_(broker),
      tasks_(context.environment.executor) {}

Task<Result<void>> AuditWriter::serve() {
  const security::AuditTrail& trail = broker_.services().audit;
  context_.metrics.gauge("weir_audit_lost", "Audit entries dropped since startup because the queue was full.", {},
                         [&trail] { return static_cast<double>(trail.dropped()); });
  context_.metrics.gauge("weir_audit_waiting", "Audit entries not yet written to the audit topic.", {},
                         [&trail] { return static_cast<double>(trail.unflushed()); });
  context_.metrics.gauge("weir_audit_rejecting_changes",
                         "1 while changes are rejected because the audit log is not writable and weir.audit.required is true.",
                         {}, [&trail] { return trail.is_required() && trail.is_unwritable() ? 1.0 : 0.0; });
  if (!trail.is_enabled()) co_return Result<void>();
  transport_.emplace(context_, broker_.services(), "weir-audit");
  cluster_ = std::make_unique<client::Cluster>(environment_, transport_->node_client());
  tasks_.spawn(&AuditWriter::run, this);
  co_return Result<void>();
}

Task<Result<void>> AuditWriter::stop() {
  stop_.request_stop();
  const auto end = [](AuditWriter* self) -> Task<void> {
    runtime::Executor& executor = self->environment_.executor;
    (void)co_await runtime::sleep_until(executor, executor.now() + kFinalFlushMax, self->abort_.token());
    self->abort_.request_stop();
  };
  runtime::TaskGroup limit(environment_.executor);
  limit.spawn(end, this);
  (void)co_await tasks_.join();
  if (cluster_ != nullptr) broker_.services().audit.close();
  abort_.request_stop();
  (void)co_await limit.join();
  if (producer_ != nullptr) co_await producer_->close();
  if (cluster_ != nullptr) co_await cluster_->shut_down();
  co_return Result<void>();
}

client::Patience AuditWriter::patience() const {
  return {Deadline::at(environment_.executor.now() + kRequestTimeout), abort_.token()};
}

Task<void> AuditWriter::run(AuditWriter* self) {
  security::AuditTrail& trail = self->broker_.services().audit;
  runtime::Executor& executor = self->environment_.executor;
  // The topic is not created until there is an entry to write.
  while (trail.is_empty() && !self->stop_.stop_requested()) {
    (void)co_await trail.entries_available().wait(executor, Deadline::never(), self->stop_.token());
  }
  if (!trail.is_empty()) co_await self->write_loop();
}

Task<void> AuditWriter::write_loop() {
  security::AuditTrail& trail = broker_.services().audit;
  runtime::Executor& executor = environment_.executor;
  while (!abort_.stop_requested()) {
    const Result<void> prepared = co_await prepare();
    if (prepared) break;
    if (!std::exchange(has_warned_, true))
      environment_.log.warning("cannot write the audit log, retrying: {}", prepared.error().describe());
    (void)co_await runtime::sleep_until(executor, executor.now() + kRetryPause, abort_.token());
  }
  while (!abort_.stop_requested()) {
    const bool is_last = stop_.stop_requested();
    std::vector<std::string> values;
    for (const security::AuditEntry& entry : trail.take(environment_.clock.wall_ms(), is_last))
      values.push_back(chain_->add(entry));
    if (!values.empty()) {
      if (!co_await store(&values)) break;
      trail.mark_flushed();
      co_await write_checkpoint();
    }
    if (is_last) break;
    if (values.empty())
      (void)co_await trail.entries_available().wait(executor, Deadline::at(executor.now() + kPollInterval), stop_.token());
  }
}

Task<Result<void>> AuditWriter::prepare() {
  WEIR_CO_CHECK(co_await ensure_topic());
  WEIR_CO_TRY(security::AuditLink last, co_await find_chain_end());
  chain_.emplace(context_.options.server.node_id, std::move(last));
  co_return Result<void>();
}

// Also recreates the topic if it was deleted.
Task<Result<void>> AuditWriter::ensure_topic() {
  cluster_->forget(std::string(kAuditTopic));
  if (co_await cluster_->topic(std::string(kAuditTopic), patience())) co_return Result<void>();
  client::Admin admin(*cluster_);
  const client::NewTopic topic{.name = std::string(kAuditTopic),
                               .partitions = 1,
                               .replication_factor = -1,
                               .configs = {{"cleanup.policy", "delete"}, {"retention.ms", kAuditRetentionMs}}};
  const auto made = co_await admin.create_topic(topic, false, patience());
  if (made || made.error().code() == ErrorCode::kTopicAlreadyExists) co_return Result<void>();
  co_return fail(made.error());
}

Task<Result<security::AuditLink>> AuditWriter::find_chain_end() {
  Checkpoint known;
  const Result<Bytes> file =
      co_await runtime::read_file(environment_.disk, checkpoint_path(context_.options), kCheckpointBytesMax);
  if (file) known = parse_checkpoint(as_text(*file)).value_or(Checkpoint());
  client::Admin admin(*cluster_);
  WEIR_CO_TRY(const auto begins,
              co_await admin.list_offsets(std::string(kAuditTopic), {kPartition}, client::kEarliest, patience()));
  WEIR_CO_TRY(const Offset end, co_await write_marker());
  Offset at = begins.empty() ? Offset(0) : begins.front().offset;
  if (known.next > end) known = {};  // the topic was recreated
  at = std::max(at, known.next);
  client::Consumer consumer(*cluster_, {});
  consumer.assign(std::string(kAuditTopic), kPartition, {.kind = client::Start::Kind::kOffset, .value = at.value()});
  Result<void> outcome;
  while (at < end) {
    auto batch = co_await consumer.poll(patience());
    if (!batch)
      outcome = fail(batch.error());
    else if (!*batch)
      outcome = fail(ErrorCode::kDeadlineExceeded, "timed out reading to the end of the audit topic");
    if (!batch || !*batch) break;
    for (const record::Record& record : (*batch)->records) {
      if (!record.value) continue;
      const std::string_view value = as_text(*record.value);
      const auto parsed = security::parse_audit_record(value);
      if (parsed && parsed->node == context_.options.server.node_id.value()) {
        known.last = {parsed->number, security::audit_hash(value)};
      }
    }
    at = consumer.position(std::string(kAuditTopic), kPartition).value_or(end);
  }
  co_await consumer.close();
  if (!outcome) co_return fail(outcome.error());
  co_return known.last;
}

Task<Result<Offset>> AuditWriter::write_marker() {
  client::Producer producer(*cluster_, {.linger = 0ms, .delivery_timeout = kRequestTimeout});
  Result<Offset> at = kNoOffset;
  auto sent = co_await producer.send({.topic = kAuditTopic, .partition = kPartition}, patience());
  if (sent) {
    const auto stored = co_await sent->wait(environment_.executor, patience());
    at = stored ? Result<Offset>(stored->offset) : fail(stored.error());
  } else {
    at = fail(sent.error());
  }
  co_await producer.close();
  co_return at;
}

Task<Result<void>> AuditWriter::store(const std::vector<std::string>* values) {
  runtime::Executor& executor = environment_.executor;
  for (;;) {
    const Result<void> stored = co_await store_once(values);
    if (stored) {
      has_warned_ = false;
      co_return Result<void>();
    }
    if (abort_.stop_requested()) co_return fail(ErrorCode::kCancelled);
    if (!std::exchange(has_warned_, true))
      environment_.log.warning("cannot write the audit log, retrying: {}", stored.error().describe());
    (void)co_await runtime::sleep_until(executor, executor.now() + kRetryPause, abort_.token());
    if (stored.error().code() == ErrorCode::kUnknownTopicOrPartition) (void)co_await ensure_topic();
  }
}

Task<Result<void>> AuditWriter::store_once(const std::vector<std::string>* values) {
  if (producer_ == nullptr) {
    producer_ = std::make_unique<client::Producer>(
        *cluster_, client::ProducerOptions{.linger = 0ms, .delivery_timeout = kRequestTimeout, .ends_at_failure = true});
  }
  std::vector<client::Delivery> deliveries;
  Result<void> outcome;
  for (const std::string& value : *values) {
    auto sent = co_await producer_->send({.topic = kAuditTopic, .partition = kPartition, .value = as_bytes(value)}, patience());
    if (!sent) {
      outcome = fail(sent.error());
      break;
    }
    deliveries.push_back(std::move(*sent));
  }
  for (client::Delivery& delivery : deliveries) {
    const auto stored = co_await delivery.wait(environment_.executor, patience());
    if (stored)
      written_ = stored->offset;
    else if (outcome)
      outcome = fail(stored.error());
  }
  if (outcome) co_return outcome;
  // No record after a failed one was stored. All records are sent again.
  co_await producer_->close();
  producer_.reset();
  co_return outcome;
}

Task<void> AuditWriter::write_checkpoint() {
  const security::AuditLink& last = chain_->last();
  codec::JsonWriter json;
  json.begin_object().field("next", written_.value() + 1).field("number", last.number).field("hash", last.hash).end_object();
  const std::string text = json.take_line();
  (void)co_await runtime::write_private_file(environment_.disk, checkpoint_path(context_.options), to_bytes(text));
}

}  // namespace weir::node
