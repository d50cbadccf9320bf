#include <cstdlib>
#include <ctime>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/runtime/sim/world.h"
#include "weir/security/audit_chain.h"
#include "weir/security/audit_trail.h"

namespace weir::security {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

constexpr TimestampMs kThen = 1'769'846'400'123;  // 2026-01-31T08:00:00.123Z

AuditEntry entry(std::string action) {
  return {
      .at = kThen, .principal = "User:alice", .address = "10.0.0.7", .action = std::move(action), .resource = "topic \"a\"\n"};
}

std::vector<std::string> three_records() {
  AuditChain chain(BrokerId(1), {});
  return {chain.add(entry("CreateTopics")), chain.add(entry("DeleteTopics")), chain.add(entry("CreateAcls"))};
}

std::vector<std::string> errors_in(const std::vector<std::string>& records) {
  AuditChainVerifier check;
  std::vector<std::string> errors;
  for (const std::string& record : records) {
    if (const Result<void> taken = check.verify(record); !taken) errors.push_back(taken.error().message());
  }
  return errors;
}

// Property: parsing a record returns the fields that were written. Fails if a string is lost or corrupts the JSON.
TEST(AuditChain, a_record_round_trips) {
  ::setenv("TZ", "JST-9", 1);  // the times are in UTC in every time zone
  ::tzset();
  const std::string value = three_records().front();
  const Result<AuditRecord> record = parse_audit_record(value);
  ASSERT_TRUE(record.has_value());
  EXPECT_EQ(record->at, "2026-01-31T08:00:00.123Z");
  EXPECT_EQ(record->entry.principal, "User:alice");
  EXPECT_EQ(record->entry.resource, "topic \"a\"\n");
  EXPECT_EQ(record->entry.outcome, "");
  EXPECT_EQ(record->number, 1u);
  EXPECT_FALSE(parse_audit_record("{}").has_value());
  EXPECT_FALSE(parse_audit_record("").has_value());
}

// Property: every single-byte change and every missing or inserted record is detected. Fails if one goes unnoticed.
TEST(AuditChain, detects_tampering) {
  const std::vector<std::string> records = three_records();
  EXPECT_THAT(errors_in(records), IsEmpty());
  for (size_t at = 0; at < records[1].size(); ++at) {
    std::vector<std::string> changed = records;
    changed[1][at] = static_cast<char>(changed[1][at] ^ 1);
    EXPECT_THAT(errors_in(changed), Not(IsEmpty())) << changed[1];
  }
  EXPECT_THAT(errors_in({records[0], records[2]}), SizeIs(1));
  AuditChain other(BrokerId(1), {.number = 1, .hash = "00"});
  EXPECT_THAT(errors_in({records[0], other.add(entry("login")), records[1], records[2]}), Not(IsEmpty()));
}

// Property: duplicate records, interleaved chains of several nodes, and a chain read from the middle are all valid. Fails if any
// of them is reported as an error.
TEST(AuditChain, accepts_duplicates_and_partial_chains) {
  std::vector<std::string> records = three_records();
  AuditChain second(BrokerId(2), {});
  records.insert(records.begin() + 2, {second.add(entry("login")), records[0], records[1]});
  records.push_back(second.add(entry("login")));
  EXPECT_THAT(errors_in(records), IsEmpty());
  EXPECT_THAT(errors_in({records.begin() + 1, records.end()}), IsEmpty());
}

// Property: frequent events become one record per minute with a count, and a change gets its own record immediately. Fails if a
// flood of denials fills the log, or a change is delayed.
TEST(AuditTrail, aggregates_frequent_events) {
  AuditTrail trail(true);
  for (int i = 0; i < 5; ++i) trail.aggregate(entry("login"));
  trail.append(entry("CreateTopics"));
  std::vector<AuditEntry> taken = trail.take(kThen + 1);
  ASSERT_THAT(taken, SizeIs(1));
  EXPECT_EQ(taken.front().action, "CreateTopics");
  taken = trail.take(kThen + AuditTrail::kAggregationWindowMs);
  ASSERT_THAT(taken, SizeIs(1));
  EXPECT_EQ(taken.front().count, 5u);
  EXPECT_TRUE(trail.is_empty());
}

// Property: entries beyond the limits are dropped and counted, and long strings are truncated at a character boundary. Fails if
// memory grows during a flood.
TEST(AuditTrail, is_bounded) {
  AuditTrail trail(true);
  for (size_t i = 0; i < AuditTrail::kQueuedMax + 3; ++i) trail.append(entry("CreateTopics"));
  for (size_t i = 0; i < AuditTrail::kAggregatesMax + 4; ++i) trail.aggregate(entry(std::to_string(i)));
  AuditEntry refused = entry("new");
  refused.outcome = "refused";
  trail.aggregate(refused);
  EXPECT_EQ(trail.dropped(), 8u);
  EXPECT_THAT(trail.take(kThen, true), SizeIs(AuditTrail::kQueuedMax + AuditTrail::kAggregatesMax));
  AuditEntry longest = entry("login");
  longest.resource = std::string(AuditTrail::kTextMax - 1, 'x') + "\xC3\xA9";
  trail.append(longest);
  EXPECT_EQ(trail.take(kThen).front().resource, std::string(AuditTrail::kTextMax - 1, 'x') + "...");
  AuditTrail off(false);
  off.append(entry("login"));
  EXPECT_TRUE(off.is_empty());
}

// Property: flush() resolves only when all earlier entries are in the log. After a timeout it fails immediately until a write
// succeeds, and after close() it always fails. Fails if a change proceeds without its record, or every change waits for the full
// timeout.
TEST(AuditTrail, reports_when_entries_are_stored) {
  runtime::SimWorld world(1);
  runtime::SimNode& node = world.add_node("n");
  runtime::Executor& executor = node.executor();
  const auto stored_within = [&](AuditTrail& trail, Duration patience) {
    const auto outcome = world.try_run(node, trail.flush(executor, {}), patience);
    return !outcome ? ErrorCode::kDeadlineExceeded : *outcome ? ErrorCode::kNone : outcome->error().code();
  };
  AuditTrail trail(true, true);
  EXPECT_EQ(stored_within(trail, 1s), ErrorCode::kNone);
  trail.append(entry("CreateTopics"));
  (void)trail.take(kThen);
  trail.append(entry("DeleteTopics"));
  trail.mark_flushed();
  EXPECT_EQ(trail.unflushed(), 1u);
  EXPECT_EQ(stored_within(trail, AuditTrail::kFlushTimeout + 1s), ErrorCode::kPolicyViolation);
  EXPECT_EQ(stored_within(trail, 1ms), ErrorCode::kPolicyViolation);
  (void)trail.take(kThen);
  trail.mark_flushed();
  EXPECT_EQ(stored_within(trail, 1ms), ErrorCode::kNone);
  trail.close();
  trail.mark_flushed();
  EXPECT_EQ(stored_within(trail, 1ms), ErrorCode::kPolicyViolation);
}

}  // namespace
}  // namespace weir::security
