#include "weir/registry/registry.h"

#include <set>
#include <utility>

#include <fmt/format.h>

#include "weir/client/reaction.h"
#include "weir/client/topic_mirror.h"
#include "weir/client/transaction.h"
#include "weir/http/text.h"
#include "weir/registry/call.h"
#include "weir/registry/failover.h"
#include "weir/registry/topic_reader.h"
#include "weir/runtime/semaphore.h"

namespace weir::registry {
namespace {

constexpr Duration kRequestTimeout = 25s;  // less than the default of Confluent's clients
constexpr Duration kTransactionTimeout = 10s;
// Shorter, so that the broker's reason for rejecting a record is not hidden by the timeout of the transaction.
constexpr Duration kSchemaDeliveryTimeout = 7s;
constexpr std::string_view kTransactionalId = "__weir_schema_registry";

class CallerPermissions final : public Permissions {
 public:
  CallerPermissions(const auth::AccessControl* access_control, const auth::Caller& caller)
      : access_control_(access_control), caller_(caller) {}
  bool allows(auth::Permission permission, std::string_view topic) const override {
    if (access_control_ == nullptr) return true;
    return topic.empty() ? access_control_->is_allowed_on_cluster(caller_, permission)
                         : access_control_->is_allowed(caller_, permission, topic);
  }

 private:
  const auth::AccessControl* access_control_;
  const auth::Caller& caller_;
};

// Remembers the decisions of `source`, so that a call that was evaluated once can be evaluated again on another thread.
class RecordedPermissions final : public Permissions {
 public:
  explicit RecordedPermissions(const Permissions& source) : source_(&source) {}
  void stop_recording() { source_ = nullptr; }
  bool allows(auth::Permission permission, std::string_view topic) const override {
    if (source_ != nullptr && source_->allows(permission, topic)) allowed_.emplace(permission, topic);
    return allowed_.contains({permission, std::string(topic)});
  }

 private:
  const Permissions* source_;
  mutable std::set<std::pair<auth::Permission, std::string>> allowed_;
};

ApiResult<Reply> flatten_store_error(Result<ApiResult<Reply>> outcome) {
  if (outcome) return std::move(*outcome);
  const ErrorCode code = outcome.error().code();
  if (code == ErrorCode::kDeadlineExceeded) {
    const std::string& cause = outcome.error().message();
    return reject(ApiCode::kStoreTimeout,
                  fmt::format("the request timed out (limit {} seconds): topic {} is unavailable, or the "
                              "registry is busy with large schemas{}; try again",
                              kRequestTimeout / 1s, kSchemasTopic, cause.empty() ? "" : " (" + cause + ")"));
  }
  if (code == ErrorCode::kPolicyViolation) return reject(ApiCode::kNotPermitted, outcome.error().message());
  const bool is_too_large = code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge;
  return reject(is_too_large ? ApiCode::kSchemaTooLarge : ApiCode::kStoreError,
                fmt::format("cannot use topic {}: {}", kSchemasTopic, outcome.error().describe()));
}

// The errors of a transaction whose ID another node has taken.
bool is_write_conflict(ErrorCode code) {
  using enum ErrorCode;
  return code == kProducerFenced || code == kInvalidProducerEpoch || code == kInvalidTxnState || code == kTransactionAbortable ||
         code == kInvalidProducerIdMapping || code == kConcurrentTransactions;
}

// The errors of a record that a failover may have delayed. A full disk is reported instead.
bool is_transient_delivery_error(ErrorCode code) {
  return code == ErrorCode::kDeadlineExceeded ||
         (code != ErrorCode::kKafkaStorageError && client::reaction_to(code) != client::Reaction::kFail);
}

}  // namespace

// Evaluates calls against the topic. The outer Result has the errors of the topic, the inner one those of the call.
class Registry::Store {
 public:
  explicit Store(client::Cluster& cluster) : cluster_(cluster), executor_(cluster.environment().executor), reader_(cluster) {}

  client::Patience new_patience() const { return {Deadline::at(executor_.now() + kRequestTimeout), stop_.token()}; }
  void request_stop() { stop_.request_stop(); }
  int32_t highest_id() const { return highest_id_; }

  // Catches up and evaluates `call`, if it is not null. Writes nothing.
  Task<Result<ApiResult<Reply>>> evaluate(Call* call, client::Isolation end_by, client::Patience patience) {
    WEIR_CO_CHECK(co_await read_lock_.acquire(executor_, 1, patience.deadline, patience.stop));
    const runtime::HeldPermit held(read_lock_);
    WEIR_CO_TRY(const client::TopicPtr topic, co_await find_topic(patience));
    if (topic == nullptr) reader_.reset();
    if (topic != nullptr) WEIR_CO_CHECK(co_await reader_.catch_up(topic, end_by, patience));
    highest_id_ = reader_.subjects().highest_id();
    if (call == nullptr) co_return ApiResult<Reply>();
    if (call->route->method == "POST") co_return co_await evaluate_offloaded(call, end_by);
    if (call->format == SchemaFormat::kStored) co_return call->route->evaluate(reader_.subjects(), *call);
    // Permissions can be checked only on this shard. Without its format, the call checks the same ones and parses nothing.
    RecordedPermissions permissions(*call->permissions);
    const Permissions* const callers = std::exchange(call->permissions, &permissions);
    const SchemaFormat format = std::exchange(call->format, SchemaFormat::kStored);
    ApiResult<Reply> reply = call->route->evaluate(reader_.subjects(), *call);
    call->format = format;
    permissions.stop_recording();
    if (reply) reply = co_await evaluate_offloaded(call, end_by);
    call->permissions = callers;
    co_return reply;
  }

  // Evaluates `call` as the only writer of the cluster, and commits its records.
  Task<Result<ApiResult<Reply>>> change(Call* call, client::Patience patience) {
    WEIR_CO_CHECK(co_await write_lock_.acquire(executor_, 1, patience.deadline, patience.stop));
    const runtime::HeldPermit held(write_lock_);
    WEIR_CO_CHECK(co_await prepare_topic(patience));
    for (int attempt = 0;; ++attempt) {
      client::TransactionOptions options{.id = std::string(kTransactionalId), .timeout = kTransactionTimeout, .producer = {}};
      options.producer.delivery_timeout = kSchemaDeliveryTimeout;
      client::Transaction transaction(cluster_, std::move(options));
      Result<ApiResult<Reply>> outcome = co_await change_once(call, &transaction, patience);
      const bool is_aborted = transaction.state() == client::TransactionState::kFailed;
      co_await transaction.close();
      if (outcome) co_return outcome;
      const ErrorCode code = outcome.error().code();
      if (!is_write_conflict(code) && !(is_aborted && is_transient_delivery_error(code))) co_return outcome;
      WEIR_CO_CHECK(co_await cluster_.back_off(attempt, outcome.error(), patience));
    }
  }

 private:
  // Parsing and comparing schemas would delay the broker.
  Task<ApiResult<Reply>> evaluate_offloaded(Call* call, client::Isolation end_by) {
    call->parsed = &parsed_;
    const auto run = [this, call, end_by] {
      ApiResult<Reply> reply = call->route->evaluate(reader_.subjects(), *call);
      const bool is_evaluated_again = reply && !reply->records.empty() && end_by == client::Isolation::kReadCommitted;
      if (!is_evaluated_again) parsed_.clear();
      return reply;
    };
    return cluster_.environment().offload.run(executor_, run);
  }

  // Null if the topic does not exist. The controller confirms that, because this node's metadata may be behind.
  Task<Result<client::TopicPtr>> find_topic(client::Patience patience) {
    const std::string name(kSchemasTopic);
    WEIR_CO_TRY(const auto known, co_await cluster_.refresh({name}, patience));
    if (!known.empty()) co_return known.front();
    client::Admin admin(cluster_);
    const auto creatable = co_await admin.create_topic(new_schemas_topic(), true, patience);
    if (creatable) co_return client::TopicPtr();
    if (creatable.error().code() != ErrorCode::kTopicAlreadyExists) co_return fail(creatable.error());
    cluster_.forget(name);
    co_return co_await cluster_.topic(name, patience);
  }

  // Creates the topic, or checks that retention will not delete schemas from one that a user created.
  Task<Result<void>> prepare_topic(client::Patience patience) {
    client::Admin admin(cluster_);
    WEIR_CO_TRY(const client::TopicPtr topic, co_await find_topic(patience));
    if (topic == nullptr) {
      const auto created = co_await admin.create_topic(new_schemas_topic(), false, patience);
      if (!created && created.error().code() != ErrorCode::kTopicAlreadyExists) co_return fail(created.error());
      co_return Result<void>();
    }
    WEIR_CO_TRY(const std::string mirror, co_await client::mirror_of_topic(cluster_, topic->name, patience));
    if (!mirror.empty()) {
      co_return fail(ErrorCode::kPolicyViolation,
                     fmt::format("the registry is read-only while mirror \"{0}\" copies topic {1}; change the source's registry, "
                                 "or run weir mirror promote {0}",
                                 mirror, kSchemasTopic));
    }
    WEIR_CO_TRY(const auto configs, co_await admin.describe_configs({client::ResourceType::kTopic, topic->name}, patience));
    for (const client::ConfigEntry& config : configs) {
      if (config.name == "cleanup.policy" && config.value != "compact")
        co_return fail(ErrorCode::kInvalidConfig, "its cleanup.policy must be compact, or retention would delete schemas");
    }
    co_return Result<void>();
  }

  // begin() fences every earlier writer and ends its transaction. If commit() succeeds, no other writer has begun since, so the
  // records were computed from the latest state.
  Task<Result<ApiResult<Reply>>> change_once(Call* call, client::Transaction* transaction, client::Patience patience) {
    WEIR_CO_CHECK(co_await transaction->begin(patience));
    WEIR_CO_TRY(ApiResult<Reply> reply, co_await evaluate(call, client::Isolation::kReadUncommitted, patience));
    if (!reply || reply->records.empty()) co_return reply;
    for (const SchemasRecord& record : reply->records) {
      client::OutRecord out{.topic = kSchemasTopic, .partition = PartitionIndex(0), .key = as_bytes(record.key)};
      if (record.value) out.value = as_bytes(*record.value);
      WEIR_CO_CHECK(co_await transaction->send(out, patience));
    }
    WEIR_CO_CHECK(co_await transaction->commit(patience));
    // The commit marker is written later. Once it has been read here, a read on any node sees the change.
    WEIR_CO_CHECK(co_await evaluate(nullptr, client::Isolation::kReadUncommitted, patience));
    co_return reply;
  }

  client::Cluster& cluster_;
  runtime::Executor& executor_;
  TopicReader reader_;
  ParsedSchemas parsed_;
  int32_t highest_id_ = 0;            // of the last evaluation
  runtime::Semaphore read_lock_{1};   // guards reader_ and parsed_
  runtime::Semaphore write_lock_{1};  // keeps the requests of this node from fencing each other
  runtime::StopSource stop_;
};

bool is_registry_path(std::string_view path) {
  return path.starts_with(kRootPath) && (path.size() == kRootPath.size() || path[kRootPath.size()] == '/');
}

http::Response error_response(int32_t code, std::string_view message) {
  codec::JsonWriter json;
  json.begin_object().field("error_code", code).field("message", http::sanitize_utf8(message)).end_object();
  return {
      .status = code < 1000 ? code : code / 100, .content_type = std::string(kContentType), .fields = {}, .body = json.take()};
}

Registry::Registry(client::Cluster& cluster, const auth::AccessControl& access_control)
    : access_control_(&access_control), store_(std::make_unique<Store>(cluster)) {}
Registry::Registry(client::Cluster& cluster) : store_(std::make_unique<Store>(cluster)) {}
Registry::~Registry() = default;

void Registry::request_stop() { store_->request_stop(); }

Task<http::Response> Registry::handle(auth::Caller caller, http::Request request) {
  const auto respond = [](const ApiError& error) { return error_response(static_cast<int32_t>(error.code), error.message); };
  const CallerPermissions permissions(access_control_, caller);
  const std::string target = request.target.substr(kRootPath.size());
  ApiResult<Call> call = parse_call(request, target, permissions);
  if (!call) co_return respond(call.error());
  const std::string action(call->route->action);
  const std::string resource = http::sanitize_utf8(request.method + " " + target);
  if (const ApiResult<void> allowed = authorize(*call); !allowed) {
    if (!action.empty()) access_control_->audit_change(caller, action, resource, allowed.error().message);
    co_return respond(allowed.error());
  }
  const client::Patience patience = store_->new_patience();
  // Most registrations repeat an existing schema, and need no transaction.
  ApiResult<Reply> reply = flatten_store_error(co_await store_->evaluate(&*call, client::Isolation::kReadCommitted, patience));
  if (reply && !reply->records.empty() && access_control_ == nullptr) {
    reply = flatten_store_error(co_await store_->change(&*call, patience));
  } else if (reply && !reply->records.empty()) {
    if (const Result<void> audited = co_await access_control_->begin_change(caller, action, resource); !audited)
      co_return respond({ApiCode::kStoreError, audited.error().message()});
    reply = flatten_store_error(co_await store_->change(&*call, patience));
    co_await access_control_->end_change(caller, action, resource, reply ? std::string() : reply.error().message);
  }
  if (!reply) co_return respond(reply.error());
  co_return http::Response{.content_type = std::string(kContentType),
                           .fields = {{std::string(kHighestIdHeader), std::to_string(store_->highest_id())}},
                           .body = std::move(reply->body)};
}

}  // namespace weir::registry
