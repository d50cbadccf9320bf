// Produce 3-13: appends one record batch to each named partition that this broker leads.
//   acks 0: no answer; on any error the connection is closed. acks 1: answered when written. acks -1: answered when committed
//   (with weir.flush.on.ack: synced). Any other: INVALID_REQUIRED_ACKS for every partition, nothing appended.
//   A batch an idempotent producer sent before is answered with its old offsets. Partitions fail one by one.
//   13+ names topics by id: UNKNOWN_TOPIC_ID. Internal topics: INVALID_TOPIC_EXCEPTION, except from Kafka's own admin tool.
//   NOT_LEADER_OR_FOLLOWER carries the leader and where it is (10+, KIP-951).
//   A transactional batch in a request without a transactional id: TRANSACTIONAL_ID_AUTHORIZATION_FAILED for all of it. Batches
//   of several producers: INVALID_PRODUCER_ID_MAPPING.
//   The first batch of a transaction in a partition waits for the transaction's coordinator (server/txn_verifier.h): 12+ adds the
//   partition; below, one that was not added is TRANSACTION_ABORTABLE (11) or INVALID_TXN_STATE. Requests of one connection reach
//   the logs in their order all the same.
//   A batch that follows one rejected with a retriable error gets the same error (server/rejected_batches.h).
//   With weir_read_end, the append is conditional (server/recent_keys.h). Without records, it only confirms that.
//   With weir.read.only: POLICY_VIOLATION, which also proves that all earlier records are committed; until then, NOT_ENOUGH_REPLICAS.
#include <algorithm>
#include <map>
#include <vector>

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/metadata/topic_config.h"
#include "weir/protocol/produce.h"
#include "weir/record/record.h"
#include "weir/record/validate.h"
#include "weir/server/decoded_request.h"
#include "weir/server/handlers/handlers.h"
#include "weir/server/transactional.h"
#include "weir/server/leader_hint.h"
#include "weir/server/stale_leader.h"
#include "weir/server/recent_keys.h"

namespace weir::server {
namespace {

constexpr int64_t kUnacknowledgedMs = 30'000;  // a batch sent with acks=0 holds its place so long at most

using protocol::ProduceRequest;
using protocol::ProduceResponse;
using PartitionResponse = ProduceResponse::PartitionProduceResponse;

// What Kafka's own tools call themselves where they must write to internal topics.
constexpr std::string_view kAdminToolClientId = "__admin_client";
constexpr int16_t kAcksAll = -1;
constexpr int16_t kAcksNone = 0;
constexpr int16_t kAcksLeader = 1;
constexpr LeaderHintVersions kProduceLeaderHint{.leader = 10, .endpoint = 10};
constexpr int16_t kFirstVersionWithZstd = 7;
constexpr int16_t kFirstVersionWithTopicIds = 13;
constexpr int16_t kFirstVersionWithAbortable = 11;
constexpr int16_t kFirstVersionThatAdds = 12;

// An append that waits for its acknowledgement, and where its answer goes.
struct Pending {
  replication::PartitionId partition;
  Offset last_offset;
  LeaderEpoch epoch;   // of the leadership that took it
  PartitionResponse* response;
};

// What the first batch of a transaction in a partition may do.
struct Leave {
  storage::TransactionGuard guard = storage::TransactionGuard::kNone;
  ErrorCode error = ErrorCode::kNone;
};
// By the place of its partition in the request; those that are not here need none.
using Leaves = std::map<size_t, Leave>;

void refuse(PartitionResponse& response, const Error& error) {
  response.error_code = error.code();
  response.base_offset = kNoOffset;
  if (!error.message().empty()) response.error_message = error.message();
}

void refuse(PartitionResponse& response, const record::Refusal& refusal) {
  refuse(response, refusal.error);
  for (const record::RecordError& wrong : refusal.records) {
    response.record_errors.push_back({.batch_index = wrong.batch_index, .batch_index_error_message = wrong.message});
  }
}

// A refusal tells where the log begins, so that a producer can tell a forgotten sequence from a lost one; not when the batch
// never got as far as the log, by its size or its checksum or a broken disk.
void tell_log_start(const replication::Partition& partition, PartitionResponse& response) {
  switch (response.error_code) {
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
    case ErrorCode::kCorruptMessage:
    case ErrorCode::kUnsupportedCompressionType:
    case ErrorCode::kKafkaStorageError:
    case ErrorCode::kNotLeaderOrFollower: return;
    default: response.log_start_offset = partition.log().start_offset();
  }
}

Result<replication::PartitionRef> resolve(const HandlerContext& context, const ProduceRequest::TopicProduceData& topic, PartitionIndex index) {
  return context.version() >= kFirstVersionWithTopicIds ? context.partition(topic.topic_id, index) : context.partition(topic.name, index);
}

bool may_write_internal(const HandlerContext& context, std::string_view topic) {
  if (is_written_by_nodes(topic)) return context.may(security::Operation::kClusterAction, security::kCluster);
  return !is_internal_topic(topic) || context.request().client_id == kAdminToolClientId;
}

// Validates the batches of one request, or takes the results of the connection's shard (server/batch_precheck.h).
class BatchValidator {
 public:
  explicit BatchValidator(const HandlerContext& context) : context_(context), now_(context.wall_ms()) {
    if (context.request().decoded != nullptr) prechecked_ = context.request().decoded->batches;
  }

  TimestampMs now() const { return now_; }

  std::expected<record::ValidatedBatch, record::Refusal> validate(const replication::Partition& partition, const SharedBytes& records) {
    record::ValidationRules rules = partition.rules();
    rules.allows_zstd = context_.version() >= kFirstVersionWithZstd;
    // Both are in the order of the frame. The results for partitions that failed earlier are skipped.
    while (!prechecked_.empty() && prechecked_.front().records < records.data()) prechecked_ = prechecked_.subspan(1);
    if (!prechecked_.empty() && prechecked_.front().records == records.data() && prechecked_.front().rules == rules) {
      return record::set_timestamps(prechecked_.front().checked, rules, now_);
    }
    if (BatchPrecheck* const precheck = context_.request().session->precheck) {
      const bool is_by_id = context_.version() >= kFirstVersionWithTopicIds;
      precheck->note_rules({is_by_id ? partition.topic_id() : Uuid(), is_by_id ? std::string() : partition.name().topic}, rules);
    }
    return record::validate(records, rules, now_, context_.services().codecs, context_.services().scratch);
  }

 private:
  const HandlerContext& context_;
  TimestampMs now_;
  std::span<const PrecheckedBatch> prechecked_;
};

// Returns false, and fills in `response`, if a key has changed. A batch that is sent again conflicts with itself, and is left to
// the log's check of sequence numbers.
bool check_keys(HandlerContext& context, const replication::Partition& partition, const record::BatchView& batch,
                std::span<const record::Record> records, Offset read_end, PartitionResponse& response) {
  response.weir_checked_keys = true;
  const std::vector<int32_t> conflicts =
      context.services().recent_keys->conflicts({partition.topic_id(), partition.id().index, partition.leader_epoch()}, records,
                                                {read_end, partition.log().end_offset(), batch.producer_id(), context.now()});
  const auto has_sent_it = [&](const storage::ProducerInfo& one) {
    return one.producer_id == batch.producer_id() && one.producer_epoch == batch.producer_epoch() &&
           one.last_sequence >= batch.base_sequence();
  };
  if (conflicts.empty() || std::ranges::any_of(partition.log().producers(), has_sent_it)) return true;
  refuse(response, Error(ErrorCode::kInvalidRecord, "a key has changed since it was read"));
  for (const int32_t index : conflicts) response.record_errors.push_back({.batch_index = index});
  return false;
}

// max.decompressed.message.bytes. As in Kafka, it does not apply to a batch that was sent uncompressed.
Result<void> check_record_sizes(Services& services, const replication::Partition& partition, const SharedBytes& sent) {
  WEIR_TRY(const record::BatchView batch, record::BatchView::parse(sent));
  if (batch.compression() == codec::Compression::kNone) return {};
  const auto records = record::Records::open(batch, services.codecs, partition.rules().decompressed_bytes_max, services.scratch);
  if (!records) {
    const bool is_too_large = records.error().code() == ErrorCode::kOutputTooLarge;
    return fail(is_too_large ? ErrorCode::kMessageTooLarge : ErrorCode::kInvalidRecord, records.error().message());
  }
  const int32_t limit = *partition.record_bytes_max();
  for (Reader in(records->body()); !in.failed() && !in.rest().empty();) {
    const int32_t size = in.varint();
    if (size < 0 || size > limit) {
      return fail(ErrorCode::kInvalidRecord, fmt::format("a record has {} bytes, but max.decompressed.message.bytes is {}", size, limit));
    }
    in.skip(static_cast<size_t>(size));
  }
  return {};
}

Error read_only_topic_error(const replication::Partition& partition) {
  const bool is_committed = partition.readable_end(replication::Isolation::kReadUncommitted) == partition.log_end_offset();
  return {is_committed ? ErrorCode::kPolicyViolation : ErrorCode::kNotEnoughReplicas,
          fmt::format("topic \"{}\" is read-only (weir.read.only). If it belonged to a table, write to the topic that "
                      "SHOW CREATE TABLE names now",
                      partition.name().topic)};
}

// Validates and queues one partition's batch; plain, so that requests reach the log in the order in which they came.
std::optional<Pending> append(HandlerContext& context, BatchValidator& validator, const replication::PartitionRef& partition,
                              const SharedBytes& records, Offset read_end, const ProduceRequest& request, const Leave& leave,
                              PartitionResponse& response) {
  if (leave.error != ErrorCode::kNone) {
    refuse(response, Error(leave.error, "the partition could not be added to the transaction"));
    return std::nullopt;
  }
  if (!may_write_internal(context, partition->name().topic)) {
    refuse(response, Error(ErrorCode::kInvalidTopicException, "clients may not write to an internal topic"));
    return std::nullopt;
  }
  if (const Result<void> leads = partition->check_leader(kNoLeaderEpoch); !leads) {
    refuse(response, leads.error());
    return std::nullopt;
  }
  if (partition->mirror() != nullptr) {  // before the validation, whose errors would hide the reason
    refuse(response, partition->check_writable().error());
    return std::nullopt;
  }
  if (partition->rejects_producers()) {
    refuse(response, read_only_topic_error(*partition));
    return std::nullopt;
  }
  auto validated = validator.validate(*partition, records);
  if (validated && partition->record_bytes_max()) {
    const Result<void> fits = check_record_sizes(context.services(), *partition, records);
    if (!fits) validated = std::unexpected(record::Refusal(fits.error()));
  }
  if (!validated) {
    refuse(response, validated.error());
    tell_log_start(*partition, response);
    return std::nullopt;
  }
  Services& services = context.services();
  const bool is_conditional = read_end != kNoOffset;
  if (is_conditional && services.recent_keys == nullptr) services.recent_keys = std::make_shared<RecentKeys>();
  const RecentKeys::Log log{partition->topic_id(), partition->id().index, partition->leader_epoch()};
  SharedBytes tracked_bytes;
  Result<std::vector<record::Record>> tracked;
  if (is_conditional || (services.recent_keys != nullptr && services.recent_keys->is_tracked(log))) {
    tracked_bytes = validated->bytes;
    tracked = record::read_records(validated->view(), services.codecs, partition->rules().decompressed_bytes_max, services.scratch);
    if (!tracked) refuse(response, tracked.error());
    if (!tracked || (is_conditional && !check_keys(context, *partition, validated->view(), *tracked, read_end, response)))
      return std::nullopt;
  }
  const size_t bytes = validated->bytes.size();
  const auto record_count = static_cast<uint64_t>(validated->view().record_count());
  const storage::AppendInfo info{.now = validator.now(), .origin = storage::AppendOrigin::kClient, .guard = leave.guard};
  const Result<storage::AppendResult> appended = partition->append(std::move(validated->bytes), info, request.acks, request.weir_flush);
  if (!appended) {
    refuse(response, unless_stale(context, *partition, appended.error()));
    tell_log_start(*partition, response);
    return std::nullopt;
  }
  if (!tracked->empty() && !appended->duplicate) services.recent_keys->add(log, *tracked, appended->base_offset);
  response.base_offset = appended->base_offset;
  response.log_append_time_ms = appended->duplicate ? appended->append_time : validated->log_append_time;
  response.log_start_offset = partition->log_start_offset();
  if (!appended->duplicate) partition->traffic().count_in(record_count, bytes);
  return Pending{partition->id(), appended->last_offset, partition->leader_epoch(), &response};
}

// What is wrong with the whole request. Errors: kInvalidRequiredAcks, kTransactionalIdAuthorizationFailed.
Result<void> check(const ProduceRequest& request) {
  if (request.acks < kAcksAll || request.acks > kAcksLeader) return fail(ErrorCode::kInvalidRequiredAcks);
  if (!request.transactional_id && has_transactional_batch(request)) return fail(ErrorCode::kTransactionalIdAuthorizationFailed);
  return {};
}

void reject_partitions(ProduceResponse& response, const Error& error) {
  for (auto& topic : response.responses) {
    for (PartitionResponse& partition : topic.partition_responses) refuse(partition, error);
  }
}

// One answer for each partition asked for, in the same order; addresses stay valid.
ProduceResponse outline(const ProduceRequest& request) {
  ProduceResponse response;
  response.responses.resize(request.topic_data.size());
  for (size_t t = 0; t < request.topic_data.size(); ++t) {
    response.responses[t].name = request.topic_data[t].name;
    response.responses[t].topic_id = request.topic_data[t].topic_id;
    response.responses[t].partition_responses.resize(request.topic_data[t].partition_data.size());
    for (size_t p = 0; p < request.topic_data[t].partition_data.size(); ++p) {
      response.responses[t].partition_responses[p].index = request.topic_data[t].partition_data[p].index;
    }
  }
  return response;
}

// What a request writes in a transaction.
struct InTransaction {
  std::optional<TransactionClient> client;
  std::vector<VerifiedPartition> partitions;
  std::vector<size_t> places;     // of those in the request
  std::vector<size_t> elsewhere;  // places of those that others lead
};

// Errors: kInvalidProducerIdMapping (batches of several producers).
Result<InTransaction> batches_in_transaction(const HandlerContext& context, const ProduceRequest& request) {
  InTransaction found;
  size_t place = 0;
  for (const auto& topic : request.topic_data) {
    for (const auto& wanted : topic.partition_data) {
      const size_t here = place++;
      const SharedBytes records = wanted.records.joined();
      const std::optional<record::BatchHeader> batch = transactional_header(records);
      if (!batch || !batch->has_producer_id()) continue;
      if (!found.client) {
        found.client = TransactionClient{.transactional_id = *request.transactional_id,
                                         .producer_id = batch->producer_id(),
                                         .producer_epoch = batch->producer_epoch(),
                                         .adds_partitions = context.version() >= kFirstVersionThatAdds,
                                         .supports_abortable = context.version() >= kFirstVersionWithAbortable};
      }
      if (found.client->producer_id != batch->producer_id()) return fail(ErrorCode::kInvalidProducerIdMapping);
      const Result<replication::PartitionRef> partition = resolve(context, topic, wanted.index);
      if (!partition || !(*partition)->check_leader(kNoLeaderEpoch)) {
        found.elsewhere.push_back(here);
        continue;
      }
      found.partitions.push_back({.partition = *partition, .base_sequence = batch->base_sequence()});
      found.places.push_back(here);
    }
  }
  return found;
}

// Clients before transactions of version 2 try again after few errors only.
ErrorCode as_produce_says(ErrorCode code, int16_t version) {
  switch (code) {
    case ErrorCode::kNetworkException:
    case ErrorCode::kCoordinatorLoadInProgress:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kNotCoordinator: return ErrorCode::kNotEnoughReplicas;
    case ErrorCode::kConcurrentTransactions: return version >= kFirstVersionThatAdds ? code : ErrorCode::kNotEnoughReplicas;
    default: return code;
  }
}

// Whether the coordinator is asked about partitions that clients add themselves; those of version 2 need it.
bool asks_coordinator(const HandlerContext& context) {
  return context.version() >= kFirstVersionThatAdds ||
         metadata::effective_broker_number(context.config(), "transaction.partition.verification.enable") != 0;
}

// Errors: those of batches_in_transaction().
Task<Result<Leaves>> take_leaves(HandlerContext& context, const ProduceRequest& request) {
  Leaves leaves;
  if (!request.transactional_id) co_return leaves;
  WEIR_CO_TRY(InTransaction written, batches_in_transaction(context, request));
  if (!written.client) co_return leaves;
  // Also when this broker leads them a moment later: nobody has asked for them.
  for (const size_t place : written.elsewhere) leaves.emplace(place, Leave{.error = ErrorCode::kNotLeaderOrFollower});
  if (!asks_coordinator(context)) {
    for (const size_t place : written.places) leaves.emplace(place, Leave{.guard = storage::TransactionGuard::kUnchecked});
    co_return leaves;
  }
  const rpc::Patience patience{context.deadline_in(request.timeout_ms), context.request().stop};
  co_await context.services().txn_verifier.verify(std::move(*written.client), &written.partitions, patience);
  for (size_t i = 0; i < written.places.size(); ++i) {
    const VerifiedPartition& admitted = written.partitions[i];
    leaves.emplace(written.places[i], Leave{admitted.guard, as_produce_says(admitted.error, context.version())});
  }
  co_return leaves;
}

// Plain as `append` is: nothing of another request comes between.
std::vector<Pending> append_all(HandlerContext& context, const ProduceRequest& request, const Leaves& leaves, ProduceResponse& response) {
  std::vector<Pending> pending;
  if (!request.topic_data.empty()) pending.reserve(request.topic_data.front().partition_data.size());
  BatchValidator validator(context);
  RejectedBatches& rejected = context.request().session->rejected_batches;
  size_t place = 0;
  for (size_t t = 0; t < request.topic_data.size(); ++t) {
    const auto& topic = request.topic_data[t];
    for (size_t p = 0; p < topic.partition_data.size(); ++p) {
      PartitionResponse& answer = response.responses[t].partition_responses[p];
      const auto& wanted = topic.partition_data[p];
      const auto leave = leaves.empty() ? leaves.end() : leaves.find(place);
      ++place;
      const Result<replication::PartitionRef> partition = resolve(context, topic, wanted.index);
      const RejectedBatches::Target target{topic.name, topic.topic_id, wanted.index};
      const SharedBytes records = wanted.records.joined();
      std::optional<Pending> queued;
      if (wanted.weir_read_end != kNoOffset && records.size() == 0) {
        answer.base_offset = kNoOffset;
        answer.weir_checked_keys = true;
      } else if (!partition) {
        refuse(answer, partition.error());
      } else if (const Result<void> in_order = rejected.check(target, records.view()); !in_order) {
        refuse(answer, in_order.error());
        tell_log_start(**partition, answer);
      } else {
        queued = append(context, validator, *partition, records, wanted.weir_read_end, request,
                        leave == leaves.end() ? Leave() : leave->second, answer);
      }
      rejected.note(target, records.view(), answer.error_code);
      if (queued) {
        pending.push_back(std::move(*queued));
      } else if (partition && answer.error_code == ErrorCode::kNotLeaderOrFollower) {
        hint_leader(context, kProduceLeaderHint, **partition, answer.current_leader, response.node_endpoints);
      }
    }
  }
  return pending;
}

// Behind requests of this connection whose batches are not in the logs yet.
Task<std::vector<Pending>> append_in_turn(HandlerContext& context, const ProduceRequest& request, ProduceResponse& response) {
  runtime::Semaphore& to_logs = context.request().session->to_logs;
  const Result<void> my_turn = co_await to_logs.acquire(context.executor(), 1, Deadline::never(), context.request().stop);
  if (!my_turn) {
    reject_partitions(response, Error(ErrorCode::kRequestTimedOut));
    co_return std::vector<Pending>();
  }
  const runtime::HeldPermit held(to_logs);
  const Result<Leaves> leaves = co_await take_leaves(context, request);
  if (leaves) co_return append_all(context, request, *leaves, response);
  reject_partitions(response, leaves.error());
  co_return std::vector<Pending>();
}

bool has_error(const ProduceResponse& response) {
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partition_responses) {
      if (partition.error_code != ErrorCode::kNone) return true;
    }
  }
  return false;
}

}  // namespace

Task<ProduceResponse> produce(HandlerContext& context, const ProduceRequest& request) {
  ProduceResponse response = outline(request);
  std::vector<Pending> pending;
  if (const Result<void> sound = check(request); !sound) {
    reject_partitions(response, sound.error());
  } else if (!request.transactional_id && context.request().session->to_logs.available() > 0) {
    pending = append_all(context, request, {}, response);
  } else {
    pending = co_await append_in_turn(context, request, response);
  }
  if (request.acks == kAcksNone) {
    context.suppress_response();
    if (has_error(response)) context.close_connection();
    // Nobody waits for these, but until they are written they count as a request in process: who sends faster than the disk
    // writes is slowed down, and does not fill the memory.
    for (const Pending& append : pending) {
      const Result<replication::PartitionRef> partition = context.appended_to(append.partition, append.epoch);
      if (partition) (void)co_await (*partition)->wait_written(append.last_offset, append.epoch, context.deadline_in(kUnacknowledgedMs));
    }
    co_return response;
  }
  const Deadline deadline = context.deadline_in(request.timeout_ms);
  for (Pending& append : pending) {
    Result<void> acknowledged;
    if (const Result<replication::PartitionRef> partition = context.appended_to(append.partition, append.epoch); !partition) {
      acknowledged = std::unexpected(partition.error());
    } else if (request.acks == kAcksAll) {
      // Usually committed during the wait for an earlier partition.
      if ((*partition)->leader_epoch() == append.epoch && (*partition)->high_watermark() > append.last_offset) continue;
      acknowledged = co_await (*partition)->wait_committed(append.last_offset, append.epoch, deadline);
    } else {
      acknowledged = co_await (*partition)->wait_written(append.last_offset, append.epoch, deadline);
    }
    if (!acknowledged) refuse(*append.response, acknowledged.error());
  }
  co_return response;
}

}  // namespace weir::server
