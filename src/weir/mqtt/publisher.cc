#include "weir/mqtt/publisher.h"

#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/weir_topics.h"
#include "weir/client/find_topic.h"

namespace weir::mqtt {
namespace {

std::shared_ptr<client::Producer> make_producer(client::Cluster& cluster) {
  client::ProducerOptions options;
  options.linger = 1ms;  // a client may be waiting for the acknowledgement
  options.batch_bytes = 128 << 10;
  options.delivery_timeout = Publisher::kTimeout;
  options.buffer_bytes = 128 << 20;  // the server's limit for all publishers is lower
  options.on_deleted_topic = client::ProducerOptions::OnDeletedTopic::kCreate;
  options.isolates_invalid_records = true;
  return std::make_shared<client::Producer>(cluster, options);
}

}  // namespace

Status status_of(const Error& error) {
  std::string text = error.message().empty() ? std::string(name_of(error.code())) : error.message();
  switch (error.code()) {
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
      return {Reason::kNotAuthorized, "the topic does not exist, or the user is not authorized to write to it"};
    case ErrorCode::kInvalidTopicException:
    case ErrorCode::kUnknownTopicOrPartition: return {Reason::kTopicNameInvalid, std::move(text)};
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
    case ErrorCode::kInvalidRecord: return {Reason::kImplementationSpecificError, std::move(text)};
    default: return {Reason::kServerBusy, std::move(text)};
  }
}

Publisher::Publisher(const runtime::Environment& environment, const TopicMapping& mapping, std::unique_ptr<BrokerAccess> access)
    : mapping_(mapping),
      access_(std::move(access)),
      cluster_(environment, access_->client()),
      producer_(make_producer(cluster_)),
      closing_(environment.executor) {}

Task<Result<void>> Publisher::find_topic(std::string topic, client::Patience patience) {
  if (!topic_rules(topic).is_open_to_mqtt)
    co_return fail(ErrorCode::kInvalidTopicException, fmt::format("cannot write to the internal topic \"{}\"", topic));

  runtime::Executor& executor = cluster_.environment().executor;
  if (const auto missing = missing_topics_.find(topic); missing != missing_topics_.end()) {
    if (executor.now() < missing->second.first) co_return fail(missing->second.second);
    missing_topics_.erase(missing);
  }
  const Result<void> found = co_await client::find_or_create_topic(cluster_, topic, patience);
  if (!found && found.error().code() == ErrorCode::kInvalidTopicException)
    co_return fail(ErrorCode::kInvalidTopicException, found.error().message() + "; add a rule to weir.mqtt.topic.mapping");
  if (!found) {
    if (missing_topics_.size() >= kMissingTopicsMax) missing_topics_.clear();
    if (found.error().code() == ErrorCode::kUnknownTopicOrPartition)
      missing_topics_.try_emplace(topic, executor.now() + kMissingTopicTtl, found.error());
    co_return fail(found.error());
  }
  found_topic_ = std::move(topic);
  found_at_ = executor.now();
  co_return Result<void>();
}

Task<Result<client::Delivery>> Publisher::send(const Message* message, runtime::StopToken stop) {
  const TopicMapping::Target target = mapping_.target_of(message->topic);
  const MonoTime now = cluster_.environment().executor.now();
  const client::Patience patience{Deadline::at(now + kTimeout), std::move(stop)};
  if (found_at_ != now || found_topic_ != target.topic) WEIR_CO_CHECK(co_await find_topic(std::string(target.topic), patience));

  std::vector<record::Header> headers;
  for (const auto& [name, value] : message->headers) headers.push_back({name, as_bytes(value)});
  client::OutRecord record;
  record.topic = target.topic;
  if (target.key) {
    record.key = as_bytes(*target.key);
  } else {
    record.partition = PartitionIndex(0);  // the producer would spread them, and lose their order
  }
  record.value = as_bytes(message->payload);
  record.headers = headers;
  // A user without any write permission is denied a producer ID, which is fatal for the producer. The permission may have been
  // granted since.
  for (bool may_retry = true;; may_retry = false) {
    const std::shared_ptr<client::Producer> producer = producer_;
    Result<client::Delivery> delivery = co_await producer->send(record, patience);
    if (delivery || !may_retry || delivery.error().code() != ErrorCode::kClusterAuthorizationFailed) co_return delivery;
    if (producer_ != producer) continue;
    producer_ = make_producer(cluster_);
    closing_.spawn([](std::shared_ptr<client::Producer> failed) -> Task<void> { co_await failed->close(); }, producer);
  }
}

Task<void> Publisher::close() {
  co_await producer_->close();
  (void)co_await closing_.join();
  co_await cluster_.shut_down();
  co_await access_->close();
}

}  // namespace weir::mqtt
