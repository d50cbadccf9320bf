// Model test of one transactional ID. Producers crash, retry, miss responses and are replaced, and the coordinator restarts
// between any two records. Epochs start close to exhaustion.
#include <map>

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/coordinator/txn/machine.h"
#include "weir/coordinator/txn/markers.h"

namespace weir::coordinator::txn {
namespace {

constexpr int kPartitions = 3;
constexpr int kStepsOfModel = 3'000;

TopicPartition place(uint64_t index) { return {"t", PartitionIndex(static_cast<int32_t>(index))}; }

// A partition's producer state and the outcome of each transaction's data.
struct ModelPartition {
  std::map<ProducerId, ProducerEpoch> epochs;
  std::map<ProducerId, int> open;  // transaction number by producer
  std::map<int, bool> ended;       // true if committed

  bool append(const Producer& who, int transaction) {
    if (epochs.contains(who.id) && epochs[who.id] > who.epoch) return false;
    epochs[who.id] = who.epoch;
    open[who.id] = transaction;
    return true;
  }
  ErrorCode take_marker(const Producer& who, bool commit, TxnVersion txn_version) {
    const auto known = epochs.find(who.id);
    const bool is_late = txn_version == TxnVersion::kVersion2
                             ? known != epochs.end() && known->second >= who.epoch && open.contains(who.id)
                             : known != epochs.end() && known->second > who.epoch;
    if (is_late) return ErrorCode::kInvalidProducerEpoch;
    epochs[who.id] = who.epoch;
    if (const auto found = open.find(who.id); found != open.end()) {
      ended[found->second] = commit;
      open.erase(found);
    }
    return ErrorCode::kNone;
  }
};

class Model {
 public:
  Model(uint64_t seed, TxnVersion txn_version, bool doubles_ends)
      : prng_(seed), txn_version_(txn_version), doubles_ends_(doubles_ends) {
    decide([&] { return init(nullptr, {.timeout_ms = 9, .expected = std::nullopt, .fencing_version = txn_version_}, now_); });
    state_->producer.epoch = ProducerEpoch(32'764);
  }

  void run() {
    for (int step = 0; step < kStepsOfModel; ++step) {
      ++now_.time;
      const uint64_t what = prng_.below(100);
      if (what < 30)
        coordinate();
      else if (what < 33)
        restart();
      else if (what < 35)
        client_ = {.number = client_.number + 1};  // the client crashes and is replaced
      else if (what < 38)
        deliver_late();
      else if (what < 39 && state_ && state_->status == Status::kOngoing)
        decide([&] { return fence(*state_, txn_version_, now_); });
      else
        live();
    }
    for (int step = 0; step < 10 * kPartitions; ++step) coordinate();
    if (state_ && is_ending(state_->status)) fail_check("a transaction did not end");
    check_data();
  }
  const std::vector<std::string>& violations() const { return violations_; }
  int commits() const { return commits_; }
  int ids() const { return static_cast<int>(next_id_.value()); }

 private:
  enum class Phase : uint8_t { kNew, kOpen, kEnding };
  struct Client {
    int number = 0;
    Phase phase = Phase::kNew;
    Producer producer;
    int transaction = 0;
    bool wrote = false;
    bool commit = false;
  };

  void fail_check(std::string what) { violations_.push_back(std::move(what)); }
  bool lost() { return prng_.chance(20); }

  template <typename Decide>
  Decision decide(Decide decide) {
    now_.new_producer_id = kNoProducerId;
    Decision decision = decide();
    if (decision.needs_producer_id) {
      now_.new_producer_id = next_id_ = next_id_.next();
      decision = decide();
    }
    if (decision.next) write(*decision.next);
    return decision;
  }
  void write(const TxnState& next) {
    state_ = next;
    if (is_ending(state_->status)) missing_ = state_->partitions;
  }
  const TxnState* state() const { return state_ ? &*state_ : nullptr; }

  // Writes one marker, or completes the transaction.
  void coordinate() {
    if (!state_ || !is_ending(state_->status)) return;
    if (missing_.empty()) return write(completed(*state_, now_.time));
    const TopicPartition one = *missing_.begin();
    const bool commit = state_->status == Status::kPrepareCommit;
    const ErrorCode code = partitions_[one].take_marker(state_->producer, commit, state_->txn_version);
    if (!lost() && outcome_of(code) != MarkerOutcome::kRetry) missing_.erase(one);
  }
  void restart() {
    if (!state_) return;
    state_->previous_epoch = kNoProducerEpoch;  // not persisted
    if (is_ending(state_->status)) missing_ = state_->partitions;
  }
  void deliver_late() {
    if (late_.empty()) return;
    const End request = late_.front();
    late_.erase(late_.begin());
    decide([&] { return end(state(), request, now_); });
  }

  void live() {
    switch (client_.phase) {
      case Phase::kNew: return come();
      case Phase::kOpen: return prng_.chance(60) ? write_somewhere() : finish();
      case Phase::kEnding: return send_end();
    }
  }
  void come() {
    Init request{.timeout_ms = 9, .expected = std::nullopt, .fencing_version = txn_version_};
    if (client_.producer.id != kNoProducerId) request.expected = client_.producer;
    const Decision decision = decide([&] { return init(state(), request, now_); });
    if (decision.error == ErrorCode::kProducerFenced) client_ = {.number = client_.number + 1};
    if (decision.error != ErrorCode::kNone || lost()) return;
    take(decision.producer);
    begin();
  }
  // Checks that no other client has this ID and epoch, and that one epoch is left for fencing.
  void take(const Producer& given) {
    const auto [owner, is_new] = owners_.try_emplace({given.id, given.epoch}, client_.number);
    if (!is_new && owner->second != client_.number) fail_check("two producers have the same epoch");
    if (given.epoch > kLastEpoch) fail_check("a client was given the maximum epoch");
    client_.producer = given;
  }
  void begin() {
    client_.phase = Phase::kOpen;
    client_.transaction = ++transactions_;
    client_.wrote = false;
  }
  void write_somewhere() {
    const TopicPartition one = place(prng_.below(kPartitions));
    const Decision decision = decide([&] { return add(state(), {client_.producer, {one}, txn_version_}, now_); });
    if (decision.error == ErrorCode::kConcurrentTransactions || lost()) return;
    if (decision.error != ErrorCode::kNone || !partitions_[one].append(client_.producer, client_.transaction)) return give_up();
    written_[client_.transaction].insert(one);
    client_.wrote = true;
  }
  void give_up() { client_.phase = Phase::kNew; }
  void finish() {
    if (!client_.wrote) return;
    client_.phase = Phase::kEnding;
    client_.commit = prng_.chance(70);
    if (client_.commit) wanted_.insert(client_.transaction);
  }
  void send_end() {
    const End request{client_.producer, client_.commit, txn_version_};
    if (doubles_ends_ && prng_.chance(30)) late_.push_back(request);
    if (lost()) return;
    const Decision decision = decide([&] { return end(state(), request, now_); });
    if (decision.error == ErrorCode::kConcurrentTransactions || lost()) return;
    if (decision.error != ErrorCode::kNone) return give_up();
    if (client_.commit) promised_.insert(client_.transaction);
    if (txn_version_ == TxnVersion::kVersion2) take(decision.producer);
    begin();
  }

  // Checks that each transaction is committed in all partitions or none: in all if the commit was acknowledged, and in none if it
  // was not requested.
  void check_data() {
    for (const auto& [transaction, places] : written_) {
      size_t committed = 0;
      for (const TopicPartition& one : places) {
        const auto& ended = partitions_[one].ended;
        const auto found = ended.find(transaction);
        committed += found != ended.end() && found->second ? 1 : 0;
      }
      commits_ += committed > 0 ? 1 : 0;
      if (committed != 0 && committed != places.size()) fail_check("partially committed");
      if (committed != 0 && !wanted_.contains(transaction)) fail_check("committed a transaction that should have been aborted");
      if (committed == 0 && promised_.contains(transaction)) fail_check("lost a committed transaction");
    }
  }

  Prng prng_;
  TxnVersion txn_version_;
  bool doubles_ends_;
  Now now_{.time = 1};
  ProducerId next_id_{0};
  std::optional<TxnState> state_;
  std::set<TopicPartition> missing_;
  std::map<TopicPartition, ModelPartition> partitions_;
  std::vector<End> late_;
  Client client_;
  int transactions_ = 0;
  int commits_ = 0;
  std::map<std::pair<ProducerId, ProducerEpoch>, int> owners_;
  std::map<int, std::set<TopicPartition>> written_;
  std::set<int> wanted_;
  std::set<int> promised_;
  std::vector<std::string> violations_;
};

// Property: a transaction is committed atomically, only on request, and stays committed once acknowledged. No two producers share
// an epoch, and no client gets the maximum epoch. Fails if a late EndTxn ends the next transaction, a marker is lost in a
// restart, or exhausted epochs are reused.
TEST(TxnModel, producers_crash_and_retry) {
  int commits = 0;
  int ids = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    for (const TxnVersion txn_version : {TxnVersion::kVersion1, TxnVersion::kVersion2}) {
      Model model(seed, txn_version, txn_version == TxnVersion::kVersion2);
      model.run();
      ASSERT_TRUE(model.violations().empty()) << "seed " << seed << ": " << model.violations().front();
      commits += model.commits();
      ids += model.ids();
    }
  }
  EXPECT_GT(commits, 1'000);
  EXPECT_GT(ids, 100) << "epochs were not exhausted";
}

// Property: the model detects the known flaw of version 1: a late EndTxn ends the next transaction.
TEST(TxnModel, finds_late_end_txn_in_version_1) {
  size_t violations = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Model model(seed, TxnVersion::kVersion1, true);
    model.run();
    violations += model.violations().size();
  }
  EXPECT_GT(violations, 0u);
}

}  // namespace
}  // namespace weir::coordinator::txn
