#include "weir/server/reject_all.h"

#include <gtest/gtest.h>

#include "weir/protocol/add_raft_voter.h"
#include "weir/protocol/alter_client_quotas.h"
#include "weir/protocol/alter_configs.h"
#include "weir/protocol/alter_partition_reassignments.h"
#include "weir/protocol/alter_replica_log_dirs.h"
#include "weir/protocol/alter_share_group_offsets.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/create_acls.h"
#include "weir/protocol/create_delegation_token.h"
#include "weir/protocol/create_partitions.h"
#include "weir/protocol/create_topics.h"
#include "weir/protocol/delete_acls.h"
#include "weir/protocol/delete_groups.h"
#include "weir/protocol/delete_records.h"
#include "weir/protocol/delete_share_group_offsets.h"
#include "weir/protocol/delete_topics.h"
#include "weir/protocol/describe.h"
#include "weir/protocol/elect_leaders.h"
#include "weir/protocol/expire_delegation_token.h"
#include "weir/protocol/frame.h"
#include "weir/protocol/incremental_alter_configs.h"
#include "weir/protocol/offset_delete.h"
#include "weir/protocol/random.h"
#include "weir/protocol/remove_raft_voter.h"
#include "weir/protocol/renew_delegation_token.h"
#include "weir/protocol/unregister_broker.h"
#include "weir/protocol/unregister_controller.h"
#include "weir/protocol/update_features.h"

namespace weir::server {
namespace {

template <typename Request>
class RejectAll : public testing::Test {};

using Changes = testing::Types<
    protocol::CreateTopicsRequest, protocol::DeleteTopicsRequest, protocol::DeleteRecordsRequest,
    protocol::CreatePartitionsRequest, protocol::CreateAclsRequest, protocol::DeleteAclsRequest, protocol::AlterConfigsRequest,
    protocol::IncrementalAlterConfigsRequest, protocol::AlterClientQuotasRequest, protocol::AlterUserScramCredentialsRequest,
    protocol::CreateDelegationTokenRequest, protocol::RenewDelegationTokenRequest, protocol::ExpireDelegationTokenRequest,
    protocol::DeleteGroupsRequest, protocol::OffsetDeleteRequest, protocol::AlterShareGroupOffsetsRequest,
    protocol::DeleteShareGroupOffsetsRequest, protocol::AlterPartitionReassignmentsRequest, protocol::AlterReplicaLogDirsRequest,
    protocol::ElectLeadersRequest, protocol::UpdateFeaturesRequest, protocol::UnregisterBrokerRequest,
    protocol::UnregisterControllerRequest, protocol::AddRaftVoterRequest, protocol::RemoveRaftVoterRequest>;
TYPED_TEST_SUITE(RejectAll, Changes);

// Property: the rejection of any change request can be encoded in the request's version and carries the error. Fails if a client
// gets no response, or takes a rejected change for a successful one.
TYPED_TEST(RejectAll, reports_the_error_in_every_version) {
  const protocol::ApiInfo& api = protocol::api_info(TypeParam::kApiKey);
  Prng prng(1);
  for (int16_t version = api.served.first; version <= api.served.last; ++version) {
    int reported = 0;
    for (int i = 0; i < 100; ++i) {
      const auto request = protocol::random<TypeParam>(prng, version);
      typename TypeParam::Response rejected;
      reject_all(request, rejected, Error(ErrorCode::kPolicyViolation, "why"));
      const bool is_old_election = TypeParam::kApiKey == protocol::ApiKey::kElectLeaders && version == 0;  // no top-level error
      const auto sent = protocol::write_response(TypeParam::Response::kMessage, &rejected, version, 1);
      EXPECT_TRUE(sent || is_old_election) << api.name << " " << version << ": " << sent.error().describe();
      reported += protocol::describe(rejected).contains("POLICY_VIOLATION") ? 1 : 0;
    }
    EXPECT_GT(reported, 10) << api.name << " " << version;
  }
}

}  // namespace
}  // namespace weir::server
