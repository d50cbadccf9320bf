#include "weir/engine/job/job_report.h"

#include <gtest/gtest.h>

namespace weir::engine {
namespace {

JobReport sample_job_report() {
  ObjectReport object{.name = "totals", .is_open = true, .rows = UINT64_MAX, .connector = connect::Status{.connector = "lake"}};
  object.status.frontier.positions.push_back({2, Uuid{3, UINT64_MAX}, PartitionIndex(4), Offset(INT64_MAX)});
  object.status.failure = Error(ErrorCode::kNoSpace, "full");
  object.status.issues.push_back({streams::RowIssue::Kind::kLate, 5, "why", "", "upstream"});
  object.connector->warnings = {"", "second"};
  object.connector->has_stopped_tables = true;
  object.connector->failing_since_ms = 9;
  object.status.failing_since_ms = 10;
  object.failed_notifications = {11, 12};
  object.statistics = {{.input_rows = 6}, {.spilled_bytes = 7}};
  return {.is_running = true, .applied_revision = 8, .objects = {object, {.name = "other"}}};
}

// Property: a report arrives unchanged, also with fields of a later release, and damaged input is safe. Fails if a field is
// narrowed, or if a count or a length is trusted.
TEST(JobReport, survives_encoding) {
  Bytes bytes = encode_report(sample_job_report());
  for (size_t at = 0; at < bytes.size(); ++at) {
    Bytes damaged = bytes;
    damaged[at] = std::byte{0xFF};
    (void)decode_report(damaged);
    (void)decode_report(ByteView(bytes).first(at));
  }
  bytes.push_back(std::byte{2});
  const Result<JobReport> report = decode_report(bytes);
  ASSERT_TRUE(report && report->objects.size() == 2);
  const ObjectReport& object = *report->object("totals");
  EXPECT_EQ(object.rows, UINT64_MAX);
  EXPECT_EQ(object.status.frontier.positions, sample_job_report().objects[0].status.frontier.positions);
  EXPECT_EQ(object.status.failure->code(), ErrorCode::kNoSpace);
  EXPECT_EQ(object.status.issues.at(0).view, "upstream");
  EXPECT_EQ(object.connector->warnings.at(1), "second");
  EXPECT_TRUE(object.connector->has_stopped_tables);
  EXPECT_EQ(object.connector->failing_since_ms, 9);
  EXPECT_EQ(object.status.failing_since_ms, 10);
  EXPECT_EQ(object.failed_notifications.last_failure_us, 12);
  EXPECT_EQ(object.statistics.at(1).spilled_bytes, 7U);
  EXPECT_FALSE(report->object("other")->connector);
  EXPECT_EQ(fingerprint_of(*report), fingerprint_of(sample_job_report()));
}

// Property: a report of any number of partitions fits a record. Fails if a large job could never publish its status.
TEST(JobReport, omits_positions_that_do_not_fit) {
  JobReport report = sample_job_report();
  report.objects[0].status.frontier.positions.resize(70'000, report.objects[0].status.frontier.positions.front());
  const Bytes bytes = encode_report(report);
  EXPECT_LT(bytes.size(), 1000U);
  EXPECT_EQ(fingerprint_of(decode_report(bytes).value()), fingerprint_of(report));
}

}  // namespace
}  // namespace weir::engine
