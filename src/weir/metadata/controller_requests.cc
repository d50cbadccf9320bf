#include "weir/metadata/controller_requests.h"

#include <array>

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/configs.h"
#include "weir/metadata/controller/request_decisions.h"
#include "weir/metadata/controller/topics.h"
#include "weir/metadata/controller/update_features.h"
#include "weir/metadata/envelope.h"
#include "weir/protocol/api_messages.h"

namespace weir::metadata {
namespace {

// Stores the decision's response, or its error, in the caller's response.
template <typename Request>
Result<ControllerResult> store_response(Result<Decision<typename Request::Response>> decision, void* result) {
  auto& response = *static_cast<Request::Response*>(result);
  if (!decision) {
    if constexpr (requires { response.error_code; }) {
      response.error_code = decision.error().code();
      if constexpr (requires { response.error_message; }) response.error_message = decision.error().message();
      return ControllerResult{.error = decision.error()};
    }
    return fail(decision.error());
  }
  response = std::move(decision->response);
  return ControllerResult{std::move(decision->records), decision->atomic};
}

template <typename Request, auto kFunction>
Result<ControllerResult> by_image(DecisionInputs& inputs, const void* request, void* result) {
  return store_response<Request>(kFunction(inputs.context, *static_cast<const Request*>(request)), result);
}

// For requests that also depend on the broker sessions.
template <typename Request, auto kFunction>
Result<ControllerResult> by_sessions(DecisionInputs& inputs, const void* request, void* result) {
  const auto& requested = *static_cast<const Request*>(request);
  return store_response<Request>((inputs.sessions.*kFunction)(inputs.context, requested, inputs.now), result);
}

Result<ControllerResult> decide_features(DecisionInputs& inputs, const void* request, void* result) {
  using Request = protocol::UpdateFeaturesRequest;
  const raft::QuorumDescription quorum = inputs.quorum.describe();
  QuorumFacts facts{{}, quorum.kraft_version};
  for (const raft::Voter& voter : quorum.voter_set) facts.voters.push_back(voter.id);
  return store_response<Request>(update_features(inputs.context, *static_cast<const Request*>(request), facts), result);
}

constexpr auto make_requests() {
  std::array<DecideFunction, protocol::kApiKeysEnd> rows{};
#define WEIR_DECIDES(Name, function) \
  rows[static_cast<size_t>(protocol::ApiKey::k##Name)] = &by_image<protocol::Name##Request, &function>;
  WEIR_DECIDES(CreateTopics, create_topics)
  WEIR_DECIDES(DeleteTopics, delete_topics)
  WEIR_DECIDES(AlterConfigs, alter_configs)
  WEIR_DECIDES(CreatePartitions, create_partitions)
  WEIR_DECIDES(ElectLeaders, elect_leaders)
  WEIR_DECIDES(IncrementalAlterConfigs, incremental_alter_configs)
  WEIR_DECIDES(AlterPartitionReassignments, alter_partition_reassignments)
  WEIR_DECIDES(AlterClientQuotas, alter_client_quotas)
  WEIR_DECIDES(AlterUserScramCredentials, alter_user_scram_credentials)
  WEIR_DECIDES(CreateAcls, create_acls)
  WEIR_DECIDES(DeleteAcls, delete_acls)
  WEIR_DECIDES(AlterPartition, alter_partition)
  WEIR_DECIDES(UnregisterBroker, unregister_broker)
  WEIR_DECIDES(UnregisterController, unregister_controller)
  WEIR_DECIDES(AllocateProducerIds, allocate_producer_ids)
  WEIR_DECIDES(ControllerRegistration, register_controller)
  WEIR_DECIDES(AssignReplicasToDirs, assign_replicas_to_dirs)
#undef WEIR_DECIDES
#define WEIR_DECIDES(Name, function) \
  rows[static_cast<size_t>(protocol::ApiKey::k##Name)] = &by_sessions<protocol::Name##Request, &BrokerSessions::function>;
  WEIR_DECIDES(BrokerRegistration, register_broker)
  WEIR_DECIDES(BrokerHeartbeat, heartbeat)
#undef WEIR_DECIDES
  rows[static_cast<size_t>(protocol::ApiKey::kEnvelope)] = &decide_envelope;
  rows[static_cast<size_t>(protocol::ApiKey::kUpdateFeatures)] = &decide_features;
  return rows;
}

constexpr auto kRequests = make_requests();

}  // namespace

DecideFunction find_controller_request(int16_t api_key) {
  return api_key < 0 || static_cast<size_t>(api_key) >= kRequests.size() ? nullptr : kRequests[static_cast<size_t>(api_key)];
}

}  // namespace weir::metadata
