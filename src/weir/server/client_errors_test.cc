#include "weir/server/client_errors.h"

#include <string>

#include <gtest/gtest.h>

#include "weir/server/request_metrics.h"

namespace weir::server {
namespace {

using protocol::ApiKey;

// Property: no API on any listener reports an interrupted operation with a code that its clients treat as fatal. Fails if such a
// code stays internal, and so becomes UNKNOWN_SERVER_ERROR.
TEST(ClientErrors, an_interrupted_request_is_retriable_in_every_api) {
  for (const protocol::ApiInfo& api : protocol::kApis) {
    for (const bool on_controller : {false, true}) {
      if (!(on_controller ? api.on_controller : api.on_broker)) continue;
      for (const ErrorCode code : {ErrorCode::kCancelled, ErrorCode::kUnavailable, ErrorCode::kDeadlineExceeded,
                                   ErrorCode::kConnectionClosed, ErrorCode::kConnectionRefused, ErrorCode::kUnreachable}) {
        const ErrorCode sent = from_wire(to_wire(error_for_client({.api = api.key, .on_controller = on_controller}, code)));
        const bool is_for_quorum = on_controller && sent == ErrorCode::kBrokerNotAvailable;  // on which voters back off
        EXPECT_TRUE(is_retriable(sent) || is_for_quorum) << api.name << ": " << name_of(code) << " became " << name_of(sent);
      }
    }
  }
}

// Property: every API of a coordinator sends its clients to FindCoordinator, and every forwarded one to the new controller. The
// APIs are recognized by name, so this fails for a new one that has no role yet.
TEST(ClientErrors, name_the_role_that_has_moved) {
  size_t coordinator_apis = 0;
  for (const protocol::ApiInfo& api : protocol::kApis) {
    const ErrorCode sent = error_for_client({.api = api.key}, ErrorCode::kCancelled);
    if (api.forwardable) EXPECT_EQ(sent, ErrorCode::kNotController) << api.name;
    bool is_coordinator = api.key == ApiKey::kHeartbeat || api.key == ApiKey::kInitProducerId;
    for (const char* word : {"Group", "Txn", "Transactions", "OffsetCommit", "OffsetFetch", "OffsetDelete"}) {
      is_coordinator = is_coordinator || api.name.contains(word);
    }
    if (!is_coordinator || api.key == ApiKey::kWriteTxnMarkers) continue;
    ++coordinator_apis;
    const ErrorCode expected = api.name.starts_with("List") ? ErrorCode::kCoordinatorNotAvailable : ErrorCode::kNotCoordinator;
    EXPECT_EQ(sent, expected) << api.name;
    EXPECT_EQ(error_for_client({.api = api.key}, ErrorCode::kNoSpace), expected) << api.name;
  }
  EXPECT_GE(coordinator_apis, 31U);
  EXPECT_EQ(error_for_client({.api = ApiKey::kProduce}, ErrorCode::kCancelled), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(error_for_client({.api = ApiKey::kProduce}, ErrorCode::kKafkaStorageError), ErrorCode::kKafkaStorageError);
}

// Property: a coordinator that may have been replaced withholds only the errors that end a client. Fails if a stale coordinator
// fences a producer, if a current one does not, or if members cannot rejoin while the controllers are down.
TEST(ClientErrors, a_coordinator_without_a_session_fences_nobody) {
  const auto stale = [](ApiKey api, ErrorCode code) { return error_for_client({.api = api, .may_be_replaced = true}, code); };
  for (const ErrorCode code : {ErrorCode::kProducerFenced, ErrorCode::kInvalidProducerEpoch, ErrorCode::kInvalidTxnState,
                               ErrorCode::kInvalidProducerIdMapping}) {
    EXPECT_EQ(stale(ApiKey::kEndTxn, code), ErrorCode::kNotCoordinator);
    EXPECT_EQ(error_for_client({.api = ApiKey::kEndTxn}, code), code);
  }
  EXPECT_EQ(stale(ApiKey::kHeartbeat, ErrorCode::kFencedInstanceId), ErrorCode::kNotCoordinator);
  EXPECT_EQ(stale(ApiKey::kConsumerGroupHeartbeat, ErrorCode::kGroupIdNotFound), ErrorCode::kNotCoordinator);
  EXPECT_EQ(stale(ApiKey::kHeartbeat, ErrorCode::kUnknownMemberId), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(stale(ApiKey::kConsumerGroupDescribe, ErrorCode::kGroupIdNotFound), ErrorCode::kGroupIdNotFound);
  EXPECT_EQ(stale(ApiKey::kProduce, ErrorCode::kInvalidProducerEpoch), ErrorCode::kInvalidProducerEpoch);
}

// Property: errors are counted under the name that the client sees, and UNKNOWN_SERVER_ERROR is exported from the start. Fails if
// an internal code becomes a label, or if an alert would miss the first occurrence.
TEST(RequestMetrics, count_errors_by_api_and_code) {
  MetricRegistry registry;
  RequestMetrics metrics(registry);
  metrics.count_error(ApiKey::kProduce, ErrorCode::kNoSpace);
  metrics.count_error(ApiKey::kProduce, ErrorCode::kKafkaStorageError);
  metrics.count_error(ApiKey::kFetch, ErrorCode::kInternal);
  const std::string text = registry.prometheus_text();
  for (const char* row :
       {R"({request="Produce",error="KAFKA_STORAGE_ERROR"} 2)", R"({request="Fetch",error="UNKNOWN_SERVER_ERROR"} 1)",
        R"({request="EndTxn",error="UNKNOWN_SERVER_ERROR"} 0)"}) {
    EXPECT_TRUE(text.contains(std::string("kafka_network_requestmetrics_errors_total") + row + "\n")) << row;
  }
}

}  // namespace
}  // namespace weir::server
