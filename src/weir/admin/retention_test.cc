#include "weir/admin/retention.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::admin {
namespace {

// Property: a reader is reported when its unread records are deleted or near either limit, and not otherwise. Fails if a log at
// its size limit alarms about a reader with little lag, or if a trailing transaction marker counts as an unread record.
TEST(DoctorRetention, warns_before_and_after_records_are_deleted) {
  using testing::HasSubstr;
  const auto finding = [](int64_t next, const RetainedPartition& partition, int64_t retention_bytes = -1) {
    Findings findings;
    check_retention({true, "group g", "t", {{PartitionIndex(0), Offset(next)}}},
                    {1000, retention_bytes, {{PartitionIndex(0), partition}}}, findings);
    return findings.empty() ? "none" : findings.front().what;
  };
  EXPECT_THAT(finding(60, {Offset(100), Offset(200)}), HasSubstr("has deleted 40 records of topic t"));
  EXPECT_EQ(finding(100, {Offset(100), Offset(200), Offset(100)}), "none");
  EXPECT_THAT(finding(120, {Offset(100), Offset(200), Offset(150)}), HasSubstr("30 records older than 80% of retention.ms=1000"));
  EXPECT_EQ(finding(150, {Offset(100), Offset(200), Offset(150)}), "none");
  EXPECT_THAT(finding(110, {Offset(100), Offset(200), kNoOffset, 1000}, 1000), HasSubstr("retention.bytes=1000 in 1 partition"));
  EXPECT_EQ(finding(150, {Offset(100), Offset(200), kNoOffset, 1000}, 1000), "none");
  EXPECT_EQ(finding(199, {Offset(200), Offset(200), Offset(200)}), "none");
  EXPECT_EQ(retention_limits({{"cleanup.policy", "compact"}, {"retention.ms", "5"}}).retention_ms, -1);
  EXPECT_EQ(retention_limits({{"cleanup.policy", "compact,delete"}, {"retention.ms", "5"}}).retention_ms, 5);
}

}  // namespace
}  // namespace weir::admin
