// A fake single-broker cluster for transaction tests. It records writes and outcomes, and injects errors and lost responses.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "weir/client/cluster.h"
#include "weir/client/produce.h"
#include "weir/protocol/add_offsets_to_txn.h"
#include "weir/protocol/add_partitions_to_txn.h"
#include "weir/protocol/api_versions.h"
#include "weir/protocol/end_txn.h"
#include "weir/protocol/find_coordinator.h"
#include "weir/protocol/init_producer_id.h"
#include "weir/protocol/txn_offset_commit.h"
#include "weir/record/batch.h"

namespace weir::client {

struct ScriptedCluster {
  int16_t transaction_version = 2;
  bool requires_transaction = true;
  runtime::Executor* executor = nullptr;  // if set, a response takes `response_time`
  Duration response_time = 1ms;
  // Called with the API name before each response; returns the error to inject. kConnectionClosed executes the request but loses
  // the response.
  std::function<ErrorCode(const std::string& request)> fault = [](const std::string&) { return ErrorCode::kNone; };

  std::vector<std::string> requests;  // API names, in order
  ProducerEpoch epoch{0};
  bool is_open = false;
  bool was_committed = false;  // outcome of the last transaction
  std::set<PartitionIndex> enrolled;
  std::vector<int32_t> written;    // record counts of the open transaction's batches
  std::vector<int32_t> committed;  // record counts of the committed batches
  std::vector<int32_t> sequences;  // base sequence of each batch
  int64_t position = -1;           // the group's committed offset
  std::optional<int64_t> open_position;

  void end(bool commits) {
    if (commits) committed.insert(committed.end(), written.begin(), written.end());
    if (commits && open_position) position = *open_position;
    written.clear();
    enrolled.clear();
    open_position.reset();
    is_open = false;
    was_committed = commits;
    if (transaction_version >= 2) epoch = ProducerEpoch(static_cast<int16_t>(epoch.value() + 1));
  }
};

class ScriptedConnection final : public rpc::Connection {
 public:
  ScriptedConnection(ScriptedCluster& cluster, runtime::Endpoint to) : Connection(std::move(to)), cluster_(cluster) {
    for (size_t key = 0; key < protocol::kApiKeysEnd; ++key) set_served(static_cast<int16_t>(key), {0, 20});
    set_served(static_cast<int16_t>(protocol::ApiKey::kFindCoordinator), {4, 6});
    set_served(static_cast<int16_t>(protocol::ApiKey::kProduce), {3, 13});
  }
  Task<Result<void>> call(rpc::Call call, rpc::Patience, int16_t version_max) override {
    const Result<void> outcome = answer(call, version_max);
    if (runtime::Executor* const executor = cluster_.executor)
      (void)co_await runtime::sleep_until(*executor, executor->now() + cluster_.response_time, {});
    co_return outcome;
  }
  Task<Result<void>> post(rpc::Call, rpc::Patience, int16_t) override { co_return fail(ErrorCode::kUnsupportedVersion); }
  void close() override {}
  bool is_open() const override { return true; }
  size_t in_flight() const override { return 0; }

 private:
  template <typename Request>
  bool is(const rpc::Call& call, const Request*& request, typename Request::Response*& response) {
    if (&call.request_type != &Request::kMessage) return false;
    request = static_cast<const Request*>(call.request);
    response = static_cast<typename Request::Response*>(call.answer);
    return true;
  }
  // Checks that the request comes from the current producer.
  ErrorCode check(ProducerEpoch epoch) const { return epoch == cluster_.epoch ? ErrorCode::kNone : ErrorCode::kProducerFenced; }

  template <typename Request, typename Act>
  bool serve(const rpc::Call& call, std::string name, Result<void>& outcome, const Act& act) {
    const Request* request = nullptr;
    typename Request::Response* response = nullptr;
    if (!is(call, request, response)) return false;
    cluster_.requests.push_back(name);
    const ErrorCode fault = cluster_.fault(name);
    if (fault == ErrorCode::kNone || fault == ErrorCode::kConnectionClosed)
      act(*request, *response, ErrorCode::kNone);
    else
      act(*request, *response, fault);
    if (fault == ErrorCode::kConnectionClosed) outcome = fail(fault);
    return true;
  }
  Result<void> answer(const rpc::Call& call, int16_t version_max);
  void produce(const protocol::ProduceRequest& request, protocol::ProduceResponse& response, ErrorCode code, int16_t version_max);
  void end(const protocol::EndTxnRequest& request, protocol::EndTxnResponse& response);

  ScriptedCluster& cluster_;
};

inline void ScriptedConnection::produce(const protocol::ProduceRequest& request, protocol::ProduceResponse& response,
                                        ErrorCode code, int16_t version_max) {
  for (const auto& topic : request.topic_data) {
    auto& told = response.responses.emplace_back();
    told.name = topic.name;
    told.topic_id = topic.topic_id;
    for (const auto& partition : topic.partition_data) {
      const record::BatchHeader header = record::BatchHeader::unchecked(partition.records.slice(0).view());
      auto& row = told.partition_responses.emplace_back();
      row.index = partition.index;
      row.base_offset = Offset(100);
      const bool is_in = version_max >= 12 || cluster_.enrolled.contains(partition.index);
      const bool is_allowed = !cluster_.requires_transaction || (header.is_transactional() && is_in);
      row.error_code = code != ErrorCode::kNone ? code
                       : !is_allowed            ? ErrorCode::kInvalidTxnState
                                                : check(header.producer_epoch());
      if (row.error_code != ErrorCode::kNone) continue;
      cluster_.is_open = true;
      cluster_.written.push_back(header.record_count());
      cluster_.sequences.push_back(header.base_sequence());
    }
  }
}

// Behaves like Kafka in transaction versions 1 and 2.
inline void ScriptedConnection::end(const protocol::EndTxnRequest& request, protocol::EndTxnResponse& response) {
  const bool is_new = cluster_.transaction_version >= 2;
  const bool is_retry = is_new && request.producer_epoch.value() + 1 == cluster_.epoch.value() && !cluster_.is_open;
  if (is_retry) {
    response.error_code = request.committed == cluster_.was_committed ? ErrorCode::kNone : ErrorCode::kInvalidTxnState;
  } else {
    response.error_code = check(request.producer_epoch);
    if (response.error_code == ErrorCode::kNone && !cluster_.is_open && request.committed)
      response.error_code = ErrorCode::kInvalidTxnState;
    if (response.error_code == ErrorCode::kNone) cluster_.end(request.committed);
  }
  if (is_new && response.error_code == ErrorCode::kNone) {
    response.producer_id = ProducerId(7);
    response.producer_epoch = cluster_.epoch;
  }
}

inline Result<void> ScriptedConnection::answer(const rpc::Call& call, int16_t version_max) {
  Result<void> outcome;
  const bool is_known =
      serve<protocol::MetadataRequest>(
          call, "Metadata", outcome,
          [&](const auto&, auto& response, ErrorCode) {
            response.brokers.push_back({.node_id = BrokerId(1), .host = "broker", .port = 9092});
            auto& topic = response.topics.emplace_back();
            topic.name = "t";
            topic.topic_id = Uuid{1, 1};
            for (int32_t i = 0; i < 2; ++i) {
              topic.partitions.push_back(
                  {.partition_index = PartitionIndex(i), .leader_id = BrokerId(1), .leader_epoch = LeaderEpoch(0)});
            }
          }) ||
      serve<protocol::FindCoordinatorRequest>(call, "FindCoordinator", outcome,
                                              [&](const auto& request, auto& response, ErrorCode code) {
                                                response.coordinators.push_back({.key = request.coordinator_keys.front(),
                                                                                 .node_id = BrokerId(1),
                                                                                 .host = "broker",
                                                                                 .port = 9092,
                                                                                 .error_code = code});
                                              }) ||
      serve<protocol::ApiVersionsRequest>(
          call, "ApiVersions", outcome,
          [&](const auto&, auto& response, ErrorCode) {
            response.finalized_features.push_back(
                {.name = "transaction.version", .max_version_level = cluster_.transaction_version});
          }) ||
      serve<protocol::InitProducerIdRequest>(
          call, "InitProducerId", outcome,
          [&](const auto& request, auto& response, ErrorCode code) {
            response.error_code =
                code != ErrorCode::kNone || request.producer_epoch == kNoProducerEpoch ? code : check(request.producer_epoch);
            if (response.error_code != ErrorCode::kNone) return;
            if (cluster_.is_open) cluster_.end(false);
            cluster_.epoch = ProducerEpoch(static_cast<int16_t>(cluster_.epoch.value() + 1));
            response.producer_id = ProducerId(7);
            response.producer_epoch = cluster_.epoch;
          }) ||
      serve<protocol::AddPartitionsToTxnRequest>(
          call, "AddPartitionsToTxn", outcome,
          [&](const auto& request, auto& response, ErrorCode code) {
            auto& topic = response.results_by_topic_v3_and_below.emplace_back();
            for (const PartitionIndex index : request.v3_and_below_topics.front().partitions) {
              topic.results_by_partition.push_back({index, code});
              if (code != ErrorCode::kNone) continue;
              cluster_.enrolled.insert(index);
              cluster_.is_open = true;
            }
          }) ||
      serve<protocol::AddOffsetsToTxnRequest>(call, "AddOffsetsToTxn", outcome,
                                              [&](const auto&, auto& response, ErrorCode code) { response.error_code = code; }) ||
      serve<protocol::TxnOffsetCommitRequest>(
          call, "TxnOffsetCommit", outcome,
          [&](const auto& request, auto& response, ErrorCode code) {
            auto& topic = response.topics.emplace_back();
            topic.partitions.push_back({PartitionIndex(0), code != ErrorCode::kNone ? code : check(request.producer_epoch)});
            if (topic.partitions.front().error_code != ErrorCode::kNone) return;
            cluster_.is_open = true;
            cluster_.open_position = request.topics.front().partitions.front().committed_offset.value();
          }) ||
      serve<protocol::ProduceRequest>(
          call, "Produce", outcome,
          [&](const auto& request, auto& response, ErrorCode code) { produce(request, response, code, version_max); }) ||
      serve<protocol::EndTxnRequest>(call, "EndTxn", outcome, [&](const auto& request, auto& response, ErrorCode code) {
        if (code == ErrorCode::kNone)
          end(request, response);
        else
          response.error_code = code;
      });
  if (!is_known) return fail(ErrorCode::kUnsupportedVersion, "the fake broker does not support this request");
  return outcome;
}

class ScriptedTransport final : public rpc::Transport {
 public:
  explicit ScriptedTransport(ScriptedCluster& cluster) : cluster_(cluster) {}
  Task<Result<rpc::ConnectionPtr>> connect(runtime::Endpoint to, rpc::Patience) override {
    co_return std::make_shared<ScriptedConnection>(cluster_, std::move(to));
  }

 private:
  ScriptedCluster& cluster_;
};

}  // namespace weir::client
