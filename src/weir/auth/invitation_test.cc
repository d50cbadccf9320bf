#include "weir/auth/invitation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::auth {
namespace {

constexpr TimestampMs kNow = 1'700'000'000'500;
constexpr TimestampMs kHourMs = 3'600'000;

class SetClock final : public runtime::Clock {
 public:
  TimestampMs wall_ms() const override { return now; }
  TimestampMs now = kNow;
};

const Bytes kKey = to_bytes("known to the nodes alone");
const Bytes kFingerprint = digest(Hash::kSha256, to_bytes("the authority"));

// Property: an invitation is valid for the issuing cluster until it expires, and is a single shell word. Fails if its expiry or
// key is not checked.
TEST(Invitation, is_valid_for_its_cluster_until_it_expires) {
  SetClock clock;
  const Invitations ours(clock, kKey, kFingerprint, to_bytes("shared"));
  const Secret secret = invite(kKey, kFingerprint, kNow + kHourMs).text();
  EXPECT_THAT(std::string(secret.reveal()), testing::MatchesRegex("[-_A-Za-z0-9]{48}"));
  EXPECT_EQ(as_text(ours.accept(secret.reveal()).value()), "shared");
  const Result<ExchangeStep> replied = ours.begin()->step(as_bytes(secret.reveal()));
  ASSERT_TRUE(replied);
  EXPECT_EQ(as_text(replied->reply), "shared");
  EXPECT_FALSE(replied->principal) << "an invitation must not authenticate a principal";

  clock.now = kNow + kHourMs;
  EXPECT_THAT(ours.accept(secret.reveal()).error().message(), testing::HasSubstr("has expired"));
  clock.now = kNow;
  const Invitations other(clock, to_bytes("another key"), kFingerprint, to_bytes("shared"));
  EXPECT_THAT(other.accept(secret.reveal()).error().message(), testing::HasSubstr("invalid join secret"));
}

// Property: a shared secret yields the files only for a request that is bound to the cluster's CA, and authenticates that CA.
// Fails if a server with another CA can reuse what a new node sends it, or if an invitation becomes a secret that never expires.
TEST(SharedSecret, is_bound_to_the_cluster_ca) {
  SetClock clock;
  const SharedSecret secret = SharedSecret::parse(Secret(std::string(48, 'a'))).value();
  const SharedSecret wrong = SharedSecret::parse(Secret(std::string(32, 'z'))).value();
  const Invitations ours(clock, kKey, kFingerprint, to_bytes("shared"), secret);
  const Bytes response = ours.accept(secret.ca_request()).value();
  EXPECT_EQ(secret.verify_ca(response), as_text(kFingerprint));
  EXPECT_FALSE(wrong.verify_ca(response));
  EXPECT_EQ(as_text(ours.accept(secret.join_request(kFingerprint)).value()), "shared");
  EXPECT_FALSE(ours.accept(secret.join_request(digest(Hash::kSha256, to_bytes("another authority")))));
  EXPECT_FALSE(ours.accept(wrong.ca_request()));
  EXPECT_FALSE(ours.accept(wrong.join_request(kFingerprint)));
  EXPECT_FALSE(Invitations(clock, kKey, kFingerprint, to_bytes("shared")).accept(secret.join_request(kFingerprint)));
  EXPECT_FALSE(SharedSecret::parse(Secret(std::string(31, 'z'))));
  EXPECT_FALSE(SharedSecret::parse(invite(kKey, kFingerprint, kNow).text()));
}

// Property: an invitation is rejected if its expiry, CA or proof is modified, or if it is truncated. Fails if the proof does not
// cover a part.
TEST(Invitation, modifications_are_rejected) {
  SetClock clock;
  const Invitations ours(clock, kKey, kFingerprint, to_bytes("shared"));
  const std::string good(invite(kKey, kFingerprint, kNow + kHourMs).text().reveal());
  for (size_t i = 0; i < good.size(); ++i) {
    std::string changed = good;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(ours.accept(changed)) << i;
    EXPECT_FALSE(ours.accept(good.substr(0, i))) << i;
  }
  Invitation longer = Invitation::parse(good).value();
  EXPECT_EQ(longer.expires_at, kNow + kHourMs - 500);
  longer.expires_at += kHourMs;
  EXPECT_FALSE(ours.accept(longer.text().reveal()));
}

}  // namespace
}  // namespace weir::auth
