#include "weir/admin/checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::admin {
namespace {

// Property: the doctor says when one more failure would end the quorum. Fails if a silent voter counts because the metadata log
// is idle, or if a cluster of one or two nodes is warned about its single voter.
TEST(DoctorQuorum, warns_when_no_failure_can_be_tolerated) {
  using testing::HasSubstr;
  const auto warning = [](int voters, int silent, size_t brokers) {
    client::QuorumState quorum{.leader = BrokerId(1)};
    for (int id = 1; id <= voters; ++id)
      quorum.voters.push_back({BrokerId(id), {}, Offset(500), TimestampMs(id > voters - silent ? 1'000 : 100'000)});
    Findings findings;
    check_quorum(quorum, brokers, findings);
    return findings.at(0).severity == Severity::kOk ? "none" : findings.at(0).what;
  };
  EXPECT_EQ(warning(3, 0, 3), "none");
  EXPECT_EQ(warning(1, 0, 2), "none");
  EXPECT_THAT(warning(3, 1, 3), HasSubstr("(node 3): the quorum cannot survive another failure"));
  EXPECT_THAT(warning(5, 1, 5), testing::EndsWith("down or lagging (node 5)"));
  EXPECT_THAT(warning(5, 2, 5), HasSubstr("cannot survive"));
  EXPECT_THAT(warning(2, 0, 3), HasSubstr("only 2 voters for 3 brokers"));
}

}  // namespace
}  // namespace weir::admin
