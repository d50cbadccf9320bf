// Model test of a consumer group. Members join, leave, time out and are fenced; heartbeats are lost or duplicated; and the
// coordinator restarts from a compacted log. No partition may ever have two owners.
#include "weir/base/prng.h"
#include "weir/coordinator/group/consumer/group_fixture_test.h"

namespace weir::coordinator::consumer {
namespace {

constexpr int kSteps = 300;

// A client that follows the protocol: it revokes partitions when told to, reports that, and rejoins when it is fenced.
struct Reader {
  std::string id;
  std::optional<std::string> instance_id;
  int32_t epoch = 0;
  Partitions owned;                 // the partitions that it consumes
  std::optional<Partitions> given;  // an assignment that it has not applied yet
  bool is_gone = false;
};

class Model {
 public:
  Model(uint64_t seed, PlantedConsumerBugs planted) : random_(seed), fixture_(planted) {
    fixture_.add_topic("payments", kPayments, 3);
  }

  // Returns the first violation, or an empty string.
  std::string run() {
    for (int step = 0; step < kSteps && fault_.empty(); ++step) {
      act();
      check();
    }
    if (fault_.empty()) converge();
    return fault_;
  }

 private:
  Reader& any() { return readers_[random_.below(readers_.size())]; }

  void act() {
    fixture_.pass(std::chrono::milliseconds(random_.below(2'000)));
    const uint64_t what = random_.below(100);
    if (readers_.size() < 2 || (what < 8 && readers_.size() < 7)) return arrive();
    if (what < 11) return leave(any());
    if (what < 13) return (void)(any().is_gone = true);  // crashes without leaving
    if (what < 15) return restart();
    if (what < 16) return fixture_.add_topic("payments", kPayments, ++payments_);
    if (what < 20) return fixture_.tick();
    if (what < 40) return carry_out(any());
    beat(any());
  }

  void arrive() {
    Reader& reader = readers_.emplace_back();
    reader.id = fmt::format("m{}", ++last_id_);
    if (random_.below(4) == 0) reader.instance_id = fmt::format("i{}", random_.below(2));
    beat(reader);
  }
  void leave(Reader& reader) {
    if (reader.is_gone || reader.epoch <= 0) return;
    const int32_t epoch = reader.instance_id && random_.below(2) == 0 ? modern::kStaticLeaveEpoch : modern::kLeaveEpoch;
    reader.owned.clear();
    fixture_.send({.member_id = reader.id, .epoch = epoch, .instance_id = reader.instance_id});
    reader.is_gone = true;
  }
  void restart() {
    if (random_.below(2) == 0) compact();
    fixture_.reload();
  }
  // Keeps the last record of each key.
  void compact() {
    std::set<std::string> seen;
    modern::Rows kept;
    for (auto row = fixture_.written.rbegin(); row != fixture_.written.rend(); ++row) {
      if (seen.insert(std::string(as_text(row->key.view()))).second) kept.push_back(*row);
    }
    fixture_.written.assign(kept.rbegin(), kept.rend());
  }
  static void carry_out(Reader& reader) {
    if (reader.given) reader.owned = *std::exchange(reader.given, std::nullopt);
  }

  void beat(Reader& reader, bool is_reliable = false) {
    if (reader.is_gone) return;
    std::vector<std::string> topics = {"orders"};
    if (is_reliable || random_.below(8) > 0) topics.emplace_back("payments");
    Heartbeat event = GroupFixture::join(reader.id, std::move(topics));
    event.instance_id = reader.instance_id;
    event.epoch = reader.epoch;
    event.owned = reader.owned;
    const uint64_t fate = is_reliable ? 99 : random_.below(100);
    if (fate < 10) return;  // the request is lost
    HeartbeatResponse response = fixture_.send(event);
    if (fate < 20) response = fixture_.send(event);  // the request is duplicated
    if (fate < 30) return;                           // the response is lost
    if (response.error != ErrorCode::kNone) {
      reader.given.reset();
      reader.owned.clear();
      reader.epoch = 0;
      if (response.error == ErrorCode::kFencedInstanceId || response.error == ErrorCode::kUnreleasedInstanceId)
        reader.is_gone = true;
      return;
    }
    reader.epoch = response.epoch;
    if (response.assignment) reader.given = std::move(response.assignment);
  }

  bool can_commit(const Reader& reader, const TopicPartition& one) const {
    const CommitCheck check = check_commit(fixture_.consumer_group->group(), reader.id, reader.epoch, true);
    if (check.error != ErrorCode::kNone) return false;
    const Member* member = fixture_.consumer_group->group().member(reader.id);
    return member != nullptr && may_commit(*member, reader.epoch, one) == ErrorCode::kNone;
  }

  void check() {
    std::map<TopicPartition, std::string> owners;
    const auto claim = [&](const TopicPartition& one, const std::string& who, std::string_view where) {
      const auto [row, is_first] = owners.emplace(one, who);
      if (!is_first && row->second != who)
        fault_ = fmt::format("partition {} is owned by both {} and {} ({})", one.partition, row->second, who, where);
    };
    for (const auto& [id, member] : fixture_.consumer_group->group().members) {
      for (const auto* list : {&member.assignment.owned, &member.assignment.revoking}) {
        for (const auto& held : *list) claim(held.unit, id, "in the records");
      }
    }
    owners.clear();
    for (const Reader& reader : readers_) {
      // A member that missed a response may briefly consume another member's partition, but only one of them can commit.
      for (const TopicPartition& one : reader.owned) {
        if (can_commit(reader, one)) claim(one, reader.id, "commit");
      }
    }
  }

  // Without faults the group becomes stable and every partition is consumed.
  void converge() {
    for (int round = 0; round < 60; ++round) {
      fixture_.pass(2s);
      for (Reader& reader : readers_) {
        beat(reader, true);
        carry_out(reader);
      }
      fixture_.tick();
      check();
    }
    std::set<TopicPartition> read;
    for (const Reader& reader : readers_) {
      if (!reader.is_gone) read.insert(reader.owned.begin(), reader.owned.end());
    }
    const bool has_members = std::ranges::any_of(readers_, [](const Reader& reader) { return !reader.is_gone; });
    if (has_members && fault_.empty() && read.size() != 6 + static_cast<size_t>(payments_))
      fault_ = fmt::format("only {} partitions are consumed", read.size());
  }

  Prng random_;
  GroupFixture fixture_;
  std::vector<Reader> readers_;
  int last_id_ = 0;
  int32_t payments_ = 3;
  std::string fault_;
};

// Property: no partition has two owners, in the records or among the members that can commit, and all partitions are consumed
// once the faults stop. Fails if a partition is assigned before its previous owner has released it.
TEST(ConsumerGroupModel, no_partition_has_two_owners) {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    const std::string fault = Model(seed, {}).run();
    ASSERT_EQ(fault, "") << "seed " << seed;
  }
}

// Property: the model detects both injected bugs. Fails if it misses one.
TEST(ConsumerGroupModel, finds_planted_bugs) {
  const auto finds = [](PlantedConsumerBugs planted) {
    for (uint64_t seed = 0; seed < 50; ++seed) {
      if (!Model(seed, planted).run().empty()) return true;
    }
    return false;
  };
  EXPECT_TRUE(finds({.given_before_released = true}));
  EXPECT_TRUE(finds({.epoch_forgotten = true}));
}

}  // namespace
}  // namespace weir::coordinator::consumer
