// The audit log of a whole node while its disk is full or its power goes: with weir.audit.required no change is missing there.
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
    const auto answer = wire.call(creation_of(name), 7);
    if (!answer) return {answer.error().code(), ""};
    return {answer->topics.at(0).error_code, answer->topics.at(0).error_message.value_or("")};
  }
  bool is_there(const std::string& topic) {
    return broker().node().metadata().image()->topic(std::string_view(topic)) != nullptr;
  }

  // "topic a: asked" of each record, and each broken link.
  std::vector<std::string> audit_log() {
    Wire wire = broker().connect();
    std::vector<std::string> told;
    security::AuditChainVerifier check;
    codec::Codecs codecs;
    Bytes scratch;
    for (Offset at{0};;) {
      const FetchedPartition some = fetched(wire.call(SimBroker::fetch(std::string(kAuditTopic), at, 0), kByName));
      EXPECT_EQ(some.error_code, ErrorCode::kNone) << name_of(some.error_code);
      const SharedBytes bytes = some.records.joined();
      if (bytes.empty()) return told;
      for (ByteView rest = bytes; !rest.empty();) {
        const Result<record::BatchView> batch = record::BatchView::parse(rest);
        if (!batch) break;
        for (const record::Record& record : *record::read_records(*batch, codecs, 1 << 20, scratch)) {
          at = Offset(record.offset.value() + 1);
          const std::string entry = record.value ? tell(check, as_text(*record.value)) : "";
          if (!entry.empty() && entry != "topic __weir_audit: done") told.push_back(entry);
        }
        rest = rest.subspan(batch->size_bytes());
      }
    }
  }
  static std::string tell(security::AuditChainVerifier& check, std::string_view value) {
    if (const Result<void> taken = check.take(value); !taken) return "BROKEN: " + taken.error().message();
    const auto record = security::parse_audit_record(value);
    return fmt::format("{}: {}", record->entry.to, record->entry.outcome.empty() ? "done" : record->entry.outcome);
  }
};

// Property: while a full disk takes no records of clients, and metadata still has room, no change is made; each is refused with a
// sentence, the second one at once, and reads go on. With room there are changes again, and the log has all in order, and is
// whole. Fails when a change is made that the log does not have, or it takes a restart to go on.
TEST_F(AuditRequired, nothing_changes_while_the_log_is_full) {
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
  EXPECT_FALSE(is_there("first") || is_there("second") || is_there("third"));
  EXPECT_THAT(audit_log(), Contains("topic before: done"));

  disk() = runtime::SimDiskOptions();
  broker().world.run_for(60s);
  EXPECT_EQ(create(wire, "after").first, ErrorCode::kNone);
  EXPECT_THAT(audit_log(),
              AllOf(testing::IsSupersetOf({"topic first: asked", "topic first: POLICY_VIOLATION", "topic after: done"}),
                    Not(Contains(HasSubstr("BROKEN")))));
}

// Property: a topic that is made because somebody asked where it is lies in the log like any other. Fails when users make topics
// that the log does not know.
TEST_F(AuditRequired, topics_that_make_themselves) {
  begin_audited(43);
  Wire wire = broker().connect();
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = "used";
  request.allow_auto_topic_creation = true;
  ASSERT_TRUE(wire.call(request, 12).has_value());
  EXPECT_TRUE(is_there("used"));
  EXPECT_THAT(audit_log(), testing::ElementsAre("topic used: asked", "topic used: done"));
}

// Property: a client that asks for a topic that cannot be made, again and again, leaves one entry a minute. Fails when each try
// is kept.
TEST_F(AuditRequired, topics_that_cannot_make_themselves) {
  begin_audited(44, "false");
  Wire wire = broker().connect();
  ASSERT_EQ(create(wire, "a.b").first, ErrorCode::kNone);
  protocol::MetadataRequest request;
  request.topics.emplace().emplace_back().name = "a_b";  // its metrics would have the names of the other one
  request.allow_auto_topic_creation = true;
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(wire.call(request, 12).has_value());
  broker().world.run_for(100s);
  EXPECT_THAT(audit_log(), testing::ElementsAre("topic a.b: done", "topic a_b: INVALID_TOPIC_EXCEPTION"));
}

// Property: without the option a full disk refuses no change; what was done waits, and comes in order. Fails when an entry is
// lost while there is room for it in memory, or the chain breaks.
TEST_F(AuditRequired, entries_wait_for_room) {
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

// Property: whatever moment the power goes at, each change that was acknowledged is in the log with its outcome, none is there
// that the log does not name, and the chain is whole. Fails when an answer leaves before its record is on the disk, or a new life
// links to another record than the last one.
TEST_F(AuditRequired, power_cuts_take_no_record) {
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
      if (is_there(name)) EXPECT_THAT(log, Contains("topic " + name + ": asked")) << seed;
    }
  }
}

}  // namespace
}  // namespace weir::node
