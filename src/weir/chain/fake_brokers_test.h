// Three brokers in memory, with topics of one partition and injected faults, for tests of logs. They run on the client's
// executor.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "weir/base/prng.h"
#include "weir/client/admin.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/delete_records.h"
#include "weir/protocol/describe_cluster.h"
#include "weir/protocol/fetch.h"
#include "weir/protocol/list_offsets.h"
#include "weir/protocol/produce.h"
#include "weir/record/batch.h"
#include "weir/runtime/task_group.h"

namespace weir::chain {

class FakeBrokers final : public rpc::Transport {
 public:
  struct Topic {
    Uuid id;
    std::map<Offset, SharedBytes> batches = {};  // by next offset; also those before `start`
    Offset start = Offset(0);
    Offset end = Offset(0);
    std::map<std::string, std::string> configs = {};
    int16_t replicas = 0;
  };
  struct Contents {
    std::map<std::string, Topic> topics;
    BrokerId leader = BrokerId(1);
    LeaderEpoch epoch = LeaderEpoch(0);
  };

  FakeBrokers(runtime::Environment env, uint64_t seed) : executor_(env.executor), random_(seed), late_requests_(env.executor) {}

  client::ClientOptions client_options() { return {.bootstrap = {{"fake", 1}}, .transport = this}; }
  runtime::Task<Result<rpc::ConnectionPtr>> connect(runtime::Endpoint to, rpc::Patience) override {
    ++connections;
    co_return std::make_shared<FakeConnection>(*this, std::move(to));
  }
  Uuid create(const std::string& name) { return (current.topics[name] = {.id = {1, ++created_}}).id; }
  void elect(int broker) {
    current.leader = BrokerId(broker);
    current.epoch = current.epoch.next();
  }

  Contents current;
  std::optional<Contents> stale;  // what broker 1 serves instead
  std::set<int> paused;
  bool is_kafka = false;  // rejects Weir's topic options
  // Of Produce requests that are lost, doubled, late or reordered, or whose response is lost; and of requests that move the log
  // start offset back.
  unsigned fault_percent = 0;
  std::map<protocol::ApiKey, size_t> requests;
  size_t connections = 0;

 private:
  class FakeConnection final : public rpc::Connection {
   public:
    FakeConnection(FakeBrokers& brokers, runtime::Endpoint to) : Connection(std::move(to)), brokers_(brokers) {
      for (const protocol::ApiInfo& api : protocol::kApis) set_served(static_cast<int16_t>(api.key), api.served);
    }
    runtime::Task<Result<void>> call(rpc::Call call, rpc::Patience patience, int16_t) override {
      return brokers_.serve(BrokerId(to_.port), call, std::move(patience));
    }
    runtime::Task<Result<void>> post(rpc::Call, rpc::Patience, int16_t) override {
      co_return fail(ErrorCode::kUnsupportedVersion);
    }
    void close() override {}
    bool is_open() const override { return true; }
    size_t in_flight() const override { return 0; }

   private:
    FakeBrokers& brokers_;
  };

  // A request and its response.
  template <typename Request>
  struct Typed {
    explicit Typed(const rpc::Call& call)
        : request(*static_cast<const Request*>(call.request)), response(*static_cast<Request::Response*>(call.answer)) {}
    const Request& request;
    Request::Response& response;
  };

  Contents& contents_of(BrokerId broker) { return stale && broker == BrokerId(1) ? *stale : current; }

  // Sets `error` and returns null unless `broker` leads the topic.
  Topic* led_topic(BrokerId broker, const std::string& name, Uuid id, ErrorCode& error) {
    Contents& contents = contents_of(broker);
    const auto found = contents.topics.find(name);
    if (found == contents.topics.end() || (!id.is_zero() && id != found->second.id)) {
      error = ErrorCode::kUnknownTopicId;
    } else if (broker != contents.leader) {
      error = ErrorCode::kNotLeaderOrFollower;
    }
    return error == ErrorCode::kNone ? &found->second : nullptr;
  }

  Offset append(Topic& topic, ByteView bytes) {
    const SharedBytes batch = SharedBytes::copy_of(bytes);
    const Offset first = topic.end;
    record::set_base_offset(batch.mutable_view(), first);
    topic.end = record::BatchHeader::unchecked(batch).next_offset();
    topic.batches[topic.end] = batch;
    appended_.notify_all();
    return first;
  }

  static runtime::Task<void> append_late(FakeBrokers* self, std::string name, SharedBytes batch) {
    (void)co_await runtime::sleep_until(self->executor_, self->executor_.now() + self->random_.between(0, 400) * 1ms);
    self->append(self->current.topics.at(name), batch);
  }

  Result<void> produce(BrokerId broker, Typed<protocol::ProduceRequest> call) {
    const auto& wanted = call.request.topic_data.front();
    auto& row = call.response.responses.emplace_back().partition_responses.emplace_back();
    Topic* const topic = led_topic(broker, wanted.name, wanted.topic_id, row.error_code);
    if (topic == nullptr) return {};
    const SharedBytes batch = wanted.partition_data.front().records.joined();
    if (random_.chance(fault_percent)) late_requests_.spawn(&append_late, this, wanted.name, batch);
    if (random_.chance(fault_percent)) return fail(ErrorCode::kConnectionClosed);
    row.base_offset = append(*topic, batch);
    if (random_.chance(fault_percent)) return fail(ErrorCode::kConnectionClosed);
    return {};
  }

  // Returns whether the response need not wait.
  bool fetch(BrokerId broker, Typed<protocol::FetchRequest> call) {
    call.response.responses.clear();
    bool is_ready = false;
    for (const auto& wanted : call.request.topics) {
      auto& responded = call.response.responses.emplace_back();
      responded.topic = wanted.topic;
      auto& row = responded.partitions.emplace_back();
      const auto& partition = wanted.partitions.front();
      const Topic* const topic = led_topic(broker, wanted.topic, wanted.topic_id, row.error_code);
      if (topic != nullptr && (partition.fetch_offset < topic->start || partition.fetch_offset > topic->end)) {
        row.error_code = ErrorCode::kOffsetOutOfRange;
      } else if (topic != nullptr) {
        row.high_watermark = topic->end;
        auto batch = topic->batches.upper_bound(partition.fetch_offset);
        for (; batch != topic->batches.end() && std::cmp_less(row.records.size(), partition.partition_max_bytes); ++batch) {
          row.records.add(batch->second);
          if (random_.chance(fault_percent)) break;
        }
      }
      is_ready = is_ready || row.error_code != ErrorCode::kNone || !row.records.empty();
    }
    return is_ready;
  }

  void describe(BrokerId broker, Typed<protocol::MetadataRequest> call) {
    const Contents& contents = contents_of(broker);
    for (int id = 1; id <= 3; ++id) call.response.brokers.push_back({.node_id = BrokerId(id), .host = "fake", .port = id});
    for (const auto& wanted : *call.request.topics) {
      auto& topic = call.response.topics.emplace_back();
      topic.name = wanted.name;
      const auto found = contents.topics.find(*wanted.name);
      if (found == contents.topics.end()) {
        topic.error_code = ErrorCode::kUnknownTopicOrPartition;
        continue;
      }
      topic.topic_id = found->second.id;
      topic.partitions.push_back({.leader_id = contents.leader, .leader_epoch = contents.epoch});
    }
  }

  void list_offsets(BrokerId broker, Typed<protocol::ListOffsetsRequest> call) {
    const auto& wanted = call.request.topics.front();
    auto& row = call.response.topics.emplace_back().partitions.emplace_back();
    Topic* const topic = led_topic(broker, wanted.name, {}, row.error_code);
    if (topic == nullptr) return;
    if (random_.chance(fault_percent)) topic->start = std::max(Offset(0), topic->start + -random_.between(0, 20));
    row.offset = wanted.partitions.front().timestamp == client::kLatest ? topic->end : topic->start;
  }

  void delete_records(BrokerId broker, Typed<protocol::DeleteRecordsRequest> call) {
    const auto& wanted = call.request.topics.front();
    auto& row = call.response.topics.emplace_back().partitions.emplace_back();
    if (Topic* const topic = led_topic(broker, wanted.name, {}, row.error_code)) {
      topic->start = std::max(topic->start, wanted.partitions.front().offset);
    }
  }

  void create_topic(Typed<protocol::CreateTopicsRequest> call) {
    const auto& wanted = call.request.topics.front();
    auto& row = call.response.topics.emplace_back();
    std::map<std::string, std::string> configs;
    for (const auto& config : wanted.configs) configs[config.name] = *config.value;
    if (current.topics.contains(wanted.name)) {
      row.error_code = ErrorCode::kTopicAlreadyExists;
    } else if (is_kafka && configs.contains("weir.flush.on.ack")) {
      row.error_code = ErrorCode::kInvalidConfig;
    } else {
      row.topic_id = create(wanted.name);
      current.topics[wanted.name].configs = std::move(configs);
      current.topics[wanted.name].replicas = wanted.replication_factor;
    }
  }

  Result<void> respond(BrokerId broker, protocol::ApiKey key, const rpc::Call& call) {
    using protocol::ApiKey;
    switch (key) {
      case ApiKey::kProduce: return produce(broker, Typed<protocol::ProduceRequest>(call));
      case ApiKey::kMetadata: describe(broker, Typed<protocol::MetadataRequest>(call)); break;
      case ApiKey::kListOffsets: list_offsets(broker, Typed<protocol::ListOffsetsRequest>(call)); break;
      case ApiKey::kDeleteRecords: delete_records(broker, Typed<protocol::DeleteRecordsRequest>(call)); break;
      case ApiKey::kCreateTopics: create_topic(Typed<protocol::CreateTopicsRequest>(call)); break;
      case ApiKey::kDescribeCluster: Typed<protocol::DescribeClusterRequest>(call).response.brokers.resize(3); break;
      default: return fail(ErrorCode::kUnsupportedVersion);
    }
    return {};
  }

  runtime::Task<Result<void>> serve(BrokerId broker, rpc::Call call, rpc::Patience patience) {
    const auto key = static_cast<protocol::ApiKey>(call.request_type.key);
    ++requests[key];
    const Duration latency = random_.chance(fault_percent) ? random_.between(2, 50) * 1ms : 1ms;
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor_, executor_.now() + latency, patience.stop));
    const MonoTime began = executor_.now();
    while (!paused.contains(broker.value())) {
      if (key != protocol::ApiKey::kFetch) co_return respond(broker, key, call);
      const Typed<protocol::FetchRequest> typed(call);
      const MonoTime until = began + typed.request.max_wait_ms * 1ms;
      if (fetch(broker, typed) || executor_.now() >= until) co_return Result<void>();
      (void)co_await appended_.wait(executor_, Deadline::at(until), patience.stop);
      if (patience.stop.stop_requested()) break;
    }
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor_, patience.deadline.when, patience.stop));
    co_return fail(ErrorCode::kDeadlineExceeded);
  }

  runtime::Executor& executor_;
  Prng random_;
  uint64_t created_ = 0;
  runtime::WaitQueue appended_;
  runtime::TaskGroup late_requests_;
};

}  // namespace weir::chain
