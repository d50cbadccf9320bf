// The audit log of a whole node on a full disk and across power failures. With weir.audit.required, it contains every change.
#include <gmock/gmock.h>

#include "weir/base/internal_topics.h"
#include "weir/node/data_path_fixture_test.h"
#include "weir/protocol/alter_user_scram_credentials.h"
#include "weir/protocol/metadata.h"
#include "weir/security/audit_chain.h"

namespace weir::node {
namespace {

using protocol::CreateTopicsRequest;
using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

class AuditRequired : public DataPath {
 protected:
  void begin_audited(uint64_t seed, const char* required = "true") {
    begin(seed, [=](NodeOptions& options) {
      options.doors.asks = true;
      options.static_config["weir.audit.required"] = required;
    });
  }

  static CreateTopicsRequest creation_of(const std::string& name) {
    CreateTopicsRequest request;
    request.topics.push_back({.name = name, .num_partitions = 1, .replication_factor = 1});
    return request;
  }
  using Refusal = std::pair<ErrorCode, std::string>;
  static Refusal create(Wire& wire, const std::string& name) {
    const auto response = wire.call(creation_of(name), 7);
    if (!response) return {response.error().code(), ""};
    return {response->topics.at(0).error_code, response->topics.at(0).error_message.value_or("")};
  }
  bool exists(const std::string& topic) { return broker().node().metadata().image()->topic(std::string_view(topic)) != nullptr; }

  // Each record in the form "topic a: asked", and each broken link.
  std::vector<std::string> audit_log() {
    Wire wire = broker().connect();
    std::vector<std::string> reported;
    security::AuditChainVerifier check;
    codec::Codecs codecs;
    Bytes scratch;
    for (Offset at{0};;) {
      const FetchedPartition some = fetched(wire.call(SimBroker::fetch(std::string(kAuditTopic), at, 0), kByName));
      EXPECT_EQ(some.error_code, ErrorCode::kNone) << name_of(some.error_code);
      const SharedBytes bytes = some.records.joined();
      if (bytes.empty()) return reported;
      for (ByteView rest = bytes; !rest.empty();) {
        const Result<record::BatchView> batch = record::BatchView::parse(rest);
        if (!batch) break;
        for (const record::Record& record : *record::read_records(*batch, codecs, 1 << 20, scratch)) {
          at = Offset(record.offset.value() + 1);
          const std::string entry = record.value ? tell(check, as_text(*record.value)) : "";
          if (!entry.empty() && entry != "topic __weir_audit: done") reported.push_back(entry);
        }
        rest = rest.subspan(batch->size_bytes());
      }
    }
  }
  static std::string tell(security::AuditChainVerifier& check, std::string_view value) {
    if (const Result<void> taken = check.verify(value); !taken) return "BROKEN: " + taken.error().message();
    const auto record = security::parse_audit_record(value);
    return fmt::format("{}: {}", record->entry.resource, record->entry.outcome.empty() ? "done" : record->entry.outcome);
  }
};

// Property: while the disk is too full for records but not for metadata, changes are rejected with a message, all but the first
// immediately, and reads continue. When space is available, changes succeed again and the log is complete and in order. Fails if
// a change is missing from the log, or recovery needs a restart.
TEST_F(AuditRequired, changes_are_rejected_while_the_disk_is_full) {
  begin_audited(41);
  Wire wire = broker().connect();
  ASSERT_EQ(create(wire, "before").first, ErrorCode::kNone);
  EXPECT_THAT(audit_log(), testing::ElementsAre("topic before: asked", "topic before: done"));

  const uint64_t used = broker().machine.disk().used_bytes();
  disk().capacity_bytes = used + used / 20;  // within the reserve
  broker().world.run_for(5s);
  EXPECT_THAT(create(wire, "first"), testing::Pair(ErrorCode::kPolicyViolation, HasSubstr("weir.audit.required")));
  const MonoTime then = broker().world.now();
  EXPECT_EQ(create(wire, "second").first, ErrorCode::kPolicyViolation);
  EXPECT_LT(since(then), 1s);
  protocol::AlterUserScramCredentialsRequest removal;
  removal.deletions.push_back({.name = "alice", .mechanism = 1});
  const auto removed = wire.call(removal, 0);
  ASSERT_TRUE(removed.has_value());
  EXPECT_EQ(removed->results.at(0).error_code, ErrorCode::kPolicyViolation);
  CreateTopicsRequest look = creation_of("third");
  look.validate_only = true;
  EXPECT_EQ(wire.call(look, 7)->topics.at(0).error_code, ErrorCode::kNone);
  EXPECT_FALSE(exists("first") || exists("second") || exists("third"));
  EXPECT_THAT(audit_log(), Contains("topic before: done"));

  disk() = runtime::SimDiskOptions();
  broker().world.run_for(60s);
  EXPECT_EQ(create(wire, "after").first, ErrorCode::kNone);
  EXPECT_THAT(audit_log(),
              AllOf(testing::IsSupersetOf({"topic first: asked", "topic first: POLICY_VIOLATION", "topic after: done"}),
                    Not(Contains(HasSubstr("BROKEN")))));
}

// Property: a topic that a Metadata request creates automatically is audited like any other. Fails if users can create topics
// without an audit entry.
TEST_F(AuditRequired, auto_created_topics_are_audited) {
  begin_audited(43);
  Wire wire = broker().connect();
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = "used";
  request.allow_auto_topic_creation = true;
  ASSERT_TRUE(wire.call(request, 12).has_value());
  EXPECT_TRUE(exists("used"));
  EXPECT_THAT(audit_log(), testing::ElementsAre("topic used: asked", "topic used: done"));
}

// Property: repeated requests for a topic that cannot be auto-created cause one entry per minute. Fails if every attempt is
// recorded.
TEST_F(AuditRequired, failed_auto_creation_is_audited_once) {
  begin_audited(44, "false");
  Wire wire = broker().connect();
  ASSERT_EQ(create(wire, "a.b").first, ErrorCode::kNone);
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = "a_b";  // its metric names would collide with those of "a.b"
  request.allow_auto_topic_creation = true;
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(wire.call(request, 12).has_value());
  broker().world.run_for(100s);
  EXPECT_THAT(audit_log(), testing::ElementsAre("topic a.b: done", "topic a_b: INVALID_TOPIC_EXCEPTION"));
}

// Property: without the option, a full disk rejects no change; entries are queued and later written in order. Fails if an entry
// is lost although the queue has room, or the chain breaks.
TEST_F(AuditRequired, entries_are_queued_until_space_is_available) {
  begin_audited(42, "false");
  Wire wire = broker().connect();
  ASSERT_EQ(create(wire, "a").first, ErrorCode::kNone);
  broker().world.run_for(5s);
  const uint64_t used = broker().machine.disk().used_bytes();
  disk().capacity_bytes = used + used / 20;
  broker().world.run_for(5s);
  for (const char* const name : {"b", "c", "d"}) ASSERT_EQ(create(wire, name).first, ErrorCode::kNone);
  broker().world.run_for(100s);
  disk() = runtime::SimDiskOptions();
  broker().world.run_for(60s);
  EXPECT_THAT(audit_log(), testing::ElementsAre("topic a: done", "topic b: done", "topic c: done", "topic d: done"));
}

// Property: after a power failure at any moment, every acknowledged change is in the log with its outcome, no change exists
// without an entry, and the chain is intact. Fails if a response is sent before its entry is on disk, or a restart does not link
// to the last record.
TEST_F(AuditRequired, power_failures_lose_no_entry) {
  for (uint64_t seed = 1; seed <= rounds(5); ++seed) {
    begin_audited(seed);
    std::vector<std::string> acknowledged;
    std::vector<std::string> asked;
    for (int life = 0; life < 3; ++life) {
      Wire wire = broker().connect();
      for (int i = 0; i < 3; ++i) {
        asked.push_back(fmt::format("t{}-{}", life, i));
        if (create(wire, asked.back()).first == ErrorCode::kNone) acknowledged.push_back(asked.back());
      }
      asked.push_back(fmt::format("t{}-cut", life));
      wire.ask(creation_of(asked.back()), 7);
      broker().world.run_for(std::chrono::microseconds(prng_.below(30'000)));
      ASSERT_TRUE(broker().power_cycle()) << broker().outcome().error().describe();
    }
    Wire wire = broker().connect();
    ASSERT_EQ(create(wire, "last").first, ErrorCode::kNone);
    const std::vector<std::string> log = audit_log();
    EXPECT_EQ(acknowledged.size(), 9u) << seed;
    EXPECT_THAT(log, Not(Contains(HasSubstr("BROKEN")))) << seed;
    for (const std::string& name : acknowledged) EXPECT_THAT(log, Contains("topic " + name + ": done")) << seed;
    for (const std::string& name : asked) {
      if (exists(name)) EXPECT_THAT(log, Contains("topic " + name + ": asked")) << seed;
    }
  }
}

}  // namespace
}  // namespace weir::node
