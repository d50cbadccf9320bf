#include "workload_inner.h"

#include <algorithm>
#include <charconv>
#include <cstring>

#include <fmt/format.h>

#include "weir/protocol/create_topics.h"
#include "weir/protocol/metadata.h"
#include "weir/runtime/sim/core.h"

namespace weir::sim {

using runtime::Environment;
using runtime::Task;

namespace {
constexpr Duration kRetryPause = 50ms;
// {"writer":"00000001","number":"00000002","padding":"..."}
constexpr size_t kWriterAt = 11;
constexpr size_t kNumberAt = 31;
constexpr size_t kDigits = 8;

std::optional<uint32_t> number_at(std::string_view text, size_t at) {
  uint32_t number = 0;
  if (text.size() < at + kDigits) return std::nullopt;
  const auto read = std::from_chars(text.data() + at, text.data() + at + kDigits, number);
  return read.ptr == text.data() + at + kDigits ? std::optional(number) : std::nullopt;
}
}  // namespace

Bytes value_of(ValueId id, bool as_json, size_t padding) {
  const std::string dots(padding, '.');
  if (as_json) {
    const auto text = fmt::format(R"({{"writer":"{:08}","number":"{:08}","padding":"{}"}})", id.writer, id.number, dots);
    return to_bytes(text);
  }
  Bytes value(sizeof id);
  std::memcpy(value.data(), &id.writer, 4);
  std::memcpy(value.data() + 4, &id.number, 4);
  value.insert(value.end(), as_bytes(dots).begin(), as_bytes(dots).end());
  return value;
}

std::optional<ValueId> id_of(ByteView value) {
  if (value.size() < sizeof(ValueId)) return std::nullopt;
  if (as_text(value).starts_with(R"({"writer":")")) {
    const std::optional<uint32_t> writer = number_at(as_text(value), kWriterAt);
    const std::optional<uint32_t> number = number_at(as_text(value), kNumberAt);
    return writer && number ? std::optional(ValueId{*writer, *number}) : std::nullopt;
  }
  ValueId id;
  std::memcpy(&id.writer, value.data(), 4);
  std::memcpy(&id.number, value.data() + 4, 4);
  return id;
}

const Violation* Topic::violation() const {
  if (protocol_violation) return &*protocol_violation;
  for (const auto& partition : partitions) {
    if (partition->violation()) return &*partition->violation();
  }
  return nullptr;
}

void Topic::violate(const char* checker, std::string message) {
  if (!protocol_violation) protocol_violation = Violation{checker, std::move(message)};
}

Task<void> pause_before_retry(Environment env) {
  const Result<void> slept = co_await sleep_until(env.executor, env.executor.now() + kRetryPause);
  WEIR_ASSERT(slept.has_value());
}

bool is_wire_failure(const Error& error) {
  return error.code() == ErrorCode::kMalformedFrame || error.code() == ErrorCode::kUnsupportedVersion;
}

namespace {

runtime::Endpoint some_broker(Environment& env, const Topic& topic) {
  if (topic.others.empty()) return topic.broker;
  const uint64_t at = env.random.word() % (topic.others.size() + 1);
  return at == 0 ? topic.broker : topic.others[at - 1];
}

runtime::Endpoint leader_of(const protocol::MetadataResponse& metadata) {
  if (metadata.topics[0].partitions.empty()) return {};
  const BrokerId leader = metadata.topics[0].partitions[0].leader_id;
  for (const auto& broker : metadata.brokers) {
    if (broker.node_id == leader) return {broker.host, static_cast<uint16_t>(broker.port)};
  }
  return {};
}

}  // namespace

// A connection that knows the topic's id, or none; then the caller waits a little and tries again.
Task<std::unique_ptr<WireClient>> connect_to_topic(Environment env, Topic* topic, std::string client_id, Uuid* topic_id) {
  const runtime::Endpoint asked = some_broker(env, *topic);
  auto client = co_await WireClient::connect(env, asked, client_id);
  if (!client) {
    if (is_wire_failure(client.error())) topic->violate("wire", client.error().describe());
    co_return nullptr;
  }
  // Older ones create what they ask for, with one partition, or do not tell the leader's epoch.
  (*client)->raise(protocol::ApiKey::kMetadata, topic->others.empty() ? 4 : 7);
  protocol::MetadataRequest request;
  request.topics.emplace();
  request.topics->emplace_back().name = topic->name;
  request.allow_auto_topic_creation = false;
  const auto metadata = co_await (*client)->call(std::move(request));
  if (!metadata) {
    if (is_wire_failure(metadata.error())) topic->violate("wire", metadata.error().describe());
    co_return nullptr;
  }
  if (metadata->topics.size() != 1 || metadata->topics[0].error_code != ErrorCode::kNone) co_return nullptr;
  const runtime::Endpoint leader = leader_of(*metadata);
  if (!topic->others.empty()) {
    if (leader.host.empty() || metadata->topics[0].partitions[0].leader_epoch < topic->leader_epoch) co_return nullptr;
    topic->leader_epoch = metadata->topics[0].partitions[0].leader_epoch;
  }
  env.log.debug("{} is led by {} in epoch {}, says {}", topic->name, leader.text(), topic->leader_epoch, asked.text());
  if (!topic->others.empty() && leader != asked) {
    client = co_await WireClient::connect(env, leader, std::move(client_id));
    if (!client) co_return nullptr;
  }
  *topic_id = metadata->topics[0].topic_id;
  if (topic_id->is_zero()) {
    (*client)->cap(protocol::ApiKey::kProduce, 12);
    (*client)->cap(protocol::ApiKey::kFetch, 12);
  }
  co_return std::move(*client);
}

Task<void> create_topic(Environment env, Topic* topic) {
  while (!topic->created) {
    auto client = co_await WireClient::connect(env, some_broker(env, *topic), "admin");
    if (client) {
      protocol::CreateTopicsRequest request;
      auto& wanted = request.topics.emplace_back();
      wanted.name = topic->name;
      wanted.num_partitions = static_cast<int32_t>(topic->partitions.size());
      wanted.replication_factor = topic->replicas;
      wanted.configs.push_back({"segment.ms", "3000"});
      wanted.configs.push_back({"retention.ms", "-1"});
      wanted.configs.push_back({"message.timestamp.after.max.ms", std::to_string(INT64_MAX)});
      wanted.configs.push_back({"weir.flush.on.ack", topic->flush_on_ack});
      const auto answer = co_await (*client)->call(std::move(request));
      if (answer && answer->topics.size() == 1) {
        const ErrorCode code = answer->topics[0].error_code;
        topic->created = code == ErrorCode::kNone || code == ErrorCode::kTopicAlreadyExists;
        if (code == ErrorCode::kInvalidConfig || code == ErrorCode::kInvalidRequest) {
          topic->violate("wire", fmt::format("CreateTopics: {}", answer->topics[0].error_message.value_or("")));
        }
      }
      if (!answer && is_wire_failure(answer.error())) topic->violate("wire", answer.error().describe());
    } else if (is_wire_failure(client.error())) {
      topic->violate("wire", client.error().describe());
    }
    if (!topic->created) co_await pause_before_retry(env);
  }
}

Task<LogContent> read_from_leader(Environment env, Topic* topic) {
  for (;;) {
    Result<LogContent> all = co_await read_partition(env, topic, PartitionIndex(0));
    if (all) co_return std::move(*all);
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 100ms);
  }
}

std::vector<std::unique_ptr<Writer>> start_producers(runtime::SimWorld& world, Topic& topic, const Writer& like,
                                                     std::vector<runtime::SimNode*>& machines) {
  runtime::SimNode& admin = world.add_node("admin");
  machines.push_back(&admin);
  admin.spawn(&create_topic, admin.environment(), &topic);
  std::vector<std::unique_ptr<Writer>> writers;
  for (uint32_t i = 0; i < topic.partitions.size(); ++i) {
    runtime::SimNode& machine = world.add_node(fmt::format("producer-{}", i));
    machines.push_back(&machine);
    Writer& writer = *writers.emplace_back(std::make_unique<Writer>(like));
    writer.id = i + 1;
    writer.partition = PartitionIndex(static_cast<int32_t>(i));
    machine.spawn(&write_to_broker, machine.environment(), &topic, &writer);
  }
  return writers;
}

}  // namespace weir::sim
