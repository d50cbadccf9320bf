#include "weir/metadata/controller/tokens.h"

#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/request_decisions.h"
#include "weir/metadata/metadata_version.h"

namespace weir::metadata {
namespace {

constexpr int64_t kDay = 86'400'000;

struct TokenCluster : Cluster {
  TokenCluster() : Cluster(1) { fixed["delegation.token.secret.key"] = "a secret of the cluster"; }

  // Runs a decision at `now` and applies its records.
  template <typename Request, typename DecideFunction>
  auto decide(DecideFunction function, const std::string& who, const Request& request) {
    ControllerContext at = context();
    at.wall_ms = now;
    auto decision = function(at, auth::Principal{.name = who}, request);
    apply(decision.records);
    return decision.response;
  }
  CreateDelegationTokenResponse create(const std::string& who, std::vector<std::string> renewers = {}, int64_t lasts = -1) {
    CreateDelegationTokenRequest request;
    request.max_lifetime_ms = lasts;
    for (const std::string& name : renewers) request.renewers.push_back({.principal_type = "User", .principal_name = name});
    return decide(&create_delegation_token, who, request);
  }
  RenewDelegationTokenResponse renew(const std::string& who, const SharedBytes& hmac, int64_t period = -1) {
    RenewDelegationTokenRequest request;
    request.hmac = hmac;
    request.renew_period_ms = period;
    return decide(&renew_delegation_token, who, request);
  }
  ExpireDelegationTokenResponse expire(const std::string& who, const SharedBytes& hmac, int64_t period) {
    ExpireDelegationTokenRequest request;
    request.hmac = hmac;
    request.expiry_time_period_ms = period;
    return decide(&expire_delegation_token, who, request);
  }
  TimestampMs now = 1'000'000;
};

// Property: a token expires after a day unless renewed, and never outlives its maximum lifetime. Only the owner and renewers may
// renew it. Fails if a renewal exceeds the maximum, or another user changes the expiry.
TEST(Tokens, are_renewed_by_owner_and_renewers) {
  TokenCluster cluster;
  const auto token = cluster.create("alice", {"bob"}, 3 * kDay);
  ASSERT_EQ(token.error_code, ErrorCode::kNone);
  EXPECT_EQ(token.expiry_timestamp_ms, cluster.now + kDay);
  EXPECT_EQ(token.max_timestamp_ms, cluster.now + 3 * kDay);
  const TimestampMs end = token.max_timestamp_ms;
  cluster.now += kDay / 2;
  EXPECT_EQ(cluster.renew("alice", token.hmac, 1'000).expiry_timestamp_ms, cluster.now + 1'000);
  EXPECT_EQ(cluster.renew("bob", token.hmac).expiry_timestamp_ms, cluster.now + kDay);
  EXPECT_EQ(cluster.renew("carol", token.hmac).error_code, ErrorCode::kDelegationTokenOwnerMismatch);
  EXPECT_EQ(cluster.renew("alice", SharedBytes::copy_of(as_bytes("guessed"))).error_code, ErrorCode::kDelegationTokenNotFound);
  for (int i = 0; i < 4; ++i) {
    cluster.now += kDay / 2;
    EXPECT_LE(cluster.renew("bob", token.hmac).expiry_timestamp_ms, end);
  }
  EXPECT_EQ(cluster.image->delegation_tokens.find(token.token_id)->expiry_ms, end);
  cluster.now = end + 1;
  EXPECT_EQ(cluster.renew("alice", token.hmac).error_code, ErrorCode::kDelegationTokenExpired);
}

// Property: a token is removed immediately when it is expired by request, by the next sweep when it times out, and with its
// owner. Fails if tokens accumulate, or another user's token is removed.
TEST(Tokens, are_removed_on_expiry_and_with_their_owner) {
  TokenCluster cluster;
  const auto ended = cluster.create("alice");
  const auto shorter = cluster.create("alice", {}, 1'000);
  const auto stays = cluster.create("bob");
  EXPECT_EQ(cluster.expire("alice", ended.hmac, -1).error_code, ErrorCode::kNone);
  EXPECT_EQ(cluster.expire("alice", ended.hmac, -1).error_code, ErrorCode::kDelegationTokenNotFound);
  cluster.now += 2'000;
  ControllerContext at = cluster.context();
  at.wall_ms = cluster.now;
  cluster.apply(remove_expired_tokens(at));
  EXPECT_FALSE(cluster.image->delegation_tokens.contains(shorter.token_id));
  cluster.create("alice");
  CreateDelegationTokenRequest for_another;
  for_another.owner_principal_type = "User";
  for_another.owner_principal_name = "carol";
  EXPECT_EQ(cluster.decide(&create_delegation_token, "alice", for_another).principal_name, "carol");
  EXPECT_EQ(cluster.image->delegation_tokens.size(), 3U);
  cluster.apply(remove_tokens_of(*cluster.image, "alice"));
  EXPECT_EQ(cluster.image->delegation_tokens.size(), 1U);
  EXPECT_TRUE(cluster.image->delegation_tokens.contains(stays.token_id));
}

AlterUserScramCredentialsRequest password_of(const std::string& user, int8_t mechanism = 2) {
  AlterUserScramCredentialsRequest request;
  auto& upsertion = request.upsertions.emplace_back();
  upsertion.name = user;
  upsertion.mechanism = mechanism;
  upsertion.iterations = 4'096;
  upsertion.salt = SharedBytes::copy_of(as_bytes("salt"));
  upsertion.salted_password = SharedBytes::copy_of(as_bytes("salted"));
  return request;
}

// Property: a password change keeps the user's tokens and reports their number, or removes them on request; other users' tokens
// are unaffected. Fails if tokens are revoked unexpectedly, or a stolen token cannot be revoked.
TEST(Tokens, survive_a_password_change_by_default) {
  TokenCluster cluster;
  cluster.create("alice");
  cluster.create("alice");
  const auto stays = cluster.create("bob");
  const auto set = [&](const AlterUserScramCredentialsRequest& request) {
    const auto decision = alter_user_scram_credentials(cluster.context(), request);
    cluster.apply(decision.records);
    return decision.response.results.at(0).weir_tokens_left;
  };
  AlterUserScramCredentialsRequest request = password_of("alice");
  EXPECT_EQ(set(request), 2);
  EXPECT_EQ(cluster.image->delegation_tokens.size(), 3U);
  request.upsertions[0].weir_ends_tokens = true;
  EXPECT_EQ(set(request), 0);
  EXPECT_EQ(cluster.image->delegation_tokens.size(), 1U);
  EXPECT_TRUE(cluster.image->delegation_tokens.contains(stays.token_id));
}

// Property: a user keeps its ID across password changes and snapshots, and gets a new one after deletion. Fails if a password
// change loses the user's objects, or a new user with the same name inherits them.
TEST(Users, get_a_new_id_after_deletion) {
  TokenCluster cluster;
  const auto set = [&](int8_t mechanism) {
    cluster.apply(alter_user_scram_credentials(cluster.context(), password_of("alice", mechanism)).records);
    return cluster.image->scram.find(ScramKey{mechanism, "alice"})->user;
  };
  const Uuid first = set(1);
  EXPECT_FALSE(first.is_zero());
  EXPECT_EQ(set(2), first);
  EXPECT_EQ(set(1), first);
  TokenCluster from_snapshot;
  for (const MetadataRecord& record : records_of(*cluster.image)) {
    const auto bytes = encode_record(record, kMetadataVersion);
    ASSERT_TRUE(bytes) << bytes.error().message();
    const auto read = decode_record(*bytes);
    ASSERT_TRUE(read) << read.error().message();
    from_snapshot.apply({*read});
  }
  EXPECT_EQ(from_snapshot.image->scram, cluster.image->scram);
  AlterUserScramCredentialsRequest removal;
  removal.deletions.push_back({.name = "alice", .mechanism = 1});
  cluster.apply(alter_user_scram_credentials(cluster.context(), removal).records);
  EXPECT_EQ(set(1), first);
  for (const int8_t mechanism : {int8_t{1}, int8_t{2}}) {
    removal.deletions[0].mechanism = mechanism;
    cluster.apply(alter_user_scram_credentials(cluster.context(), removal).records);
  }
  EXPECT_NE(set(2), first);

  // A node whose snapshot came from an Apache Kafka controller has no ID for the user, and does not adopt one from a later
  // record.
  TokenCluster without_id;
  auto record = std::get<protocol::UserScramCredentialRecord>(records_of(*cluster.image).back().value);
  record.weir_user = {};
  without_id.apply({MetadataRecord(record)});
  record.weir_user = first;
  without_id.apply({MetadataRecord(record)});
  EXPECT_TRUE(without_id.image->scram.find(ScramKey{2, "alice"})->user.is_zero());
}

// Property: tokens are disabled without a secret key. Fails if HMACs are computed with an empty key.
TEST(Tokens, need_a_secret) {
  TokenCluster cluster;
  const auto token = cluster.create("alice");
  cluster.fixed.clear();
  EXPECT_EQ(cluster.create("alice").error_code, ErrorCode::kDelegationTokenAuthDisabled);
  EXPECT_EQ(cluster.renew("alice", token.hmac).error_code, ErrorCode::kDelegationTokenAuthDisabled);
  EXPECT_EQ(cluster.expire("alice", token.hmac, -1).error_code, ErrorCode::kDelegationTokenAuthDisabled);
}

}  // namespace
}  // namespace weir::metadata
