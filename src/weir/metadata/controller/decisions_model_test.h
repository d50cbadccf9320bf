// A model of a small cluster for decisions_model_test.cc. It uses the real controller decisions with minimal brokers that
// replicate, crash, stop and restart.
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "weir/metadata/controller/broker_sessions.h"
#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/configs.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/request_decisions.h"

namespace weir::metadata {

using ModelLog = std::vector<int>;  // each record is a unique number

inline size_t common_length(const ModelLog& a, const ModelLog& b) {
  const size_t length = std::min(a.size(), b.size());
  return static_cast<size_t>(std::mismatch(a.begin(), a.begin() + static_cast<ptrdiff_t>(length), b.begin()).first - a.begin());
}

class ModelCluster : Cluster {
 public:
  static constexpr int kBrokers = 5;

  explicit ModelCluster(uint64_t seed);
  void crash_all_but_restart_two();  // checks that the two lead the flushed topics
  void step();                       // one random event
  void recover_all();                // restarts all brokers, lets them catch up, and checks the result

 private:
  struct Process {
    bool runs = false;
    bool leaves = false;
    int64_t clean_epoch = -1;       // from the clean shutdown marker
    int64_t flushed_epoch = -1;     // from the incarnation file
    std::set<std::string> damaged;  // flushed topics that have lost records all the same
  };
  struct Replicas {
    std::map<BrokerId, ModelLog> logs;
    ModelLog committed;
    bool is_flushed = false;
    size_t epoch_start = 0;  // the log end when the current leader was elected
    std::map<LeaderEpoch, BrokerId> leaders;
  };

  const Partition& state(const std::string& topic) const { return *image->topic(topic)->partition(PartitionIndex(0)); }
  int any(int below) { return static_cast<int>(random.prng.next() % static_cast<uint64_t>(below)); }
  BrokerId any_broker() { return BrokerId(1 + any(kBrokers)); }
  const std::string& any_topic() { return std::next(replicas_.begin(), any(static_cast<int>(replicas_.size())))->first; }
  bool serves(BrokerId id) const { return id != kNoBroker && processes_.at(id).runs; }

  template <typename Response>
  Response take(Result<Decision<Response>> decision) {
    EXPECT_TRUE(decision.has_value()) << decision.error().message();
    if (!decision) return {};
    commit(decision->records);
    return decision->response;
  }
  void commit(const std::vector<MetadataRecord>& records);
  void check(const std::string& topic, Replicas& replicas, const Partition& before);

  void pass(Duration time);
  void heartbeat(BrokerId id);
  void start(BrokerId id);
  void crash(BrokerId id, bool is_disk_reliable = false);
  void produce(const std::string& topic);
  void replicate(const std::string& topic, BrokerId follower);
  void raise_high_watermark(const std::string& topic);
  void propose_isr(const std::string& topic, bool shrink);
  void reassign(const std::string& topic);
  void set_min_insync(int number);

  MonoTime now_{1'000'000'000'000};
  Offset log_end_{1'000};
  int next_record_ = 0;
  BrokerSessions sessions_{9s};
  std::map<BrokerId, Process> processes_;
  std::map<std::string, Replicas> replicas_;
};

}  // namespace weir::metadata
