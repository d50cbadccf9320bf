// weir_scale NODES PARTITIONS: runs complete nodes in the simulator. The last tenth of them joins after the topics exist, and
// then the active controller fails permanently. Automatic balancing must restore the balance each time.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <deque>

#include <fmt/format.h>

#include "weir/balance/survey.h"
#include "weir/metadata/service.h"
#include "weir/node/node_run_test.h"
#include "weir/protocol/create_topics.h"

namespace weir::node {
namespace {

constexpr int kTopicPartitionsMax = 1000;
constexpr int kBalanceSecondsMax = 3600;

class ScaleRun {
 public:
  explicit ScaleRun(const runtime::SimOptions& options) : world_(1, options) {}

  void grow_to(size_t count) {
    while (runs_.size() < count) {
      NodeRun& run = runs_.emplace_back();
      const BrokerId id(static_cast<int32_t>(runs_.size()));
      const std::string host = fmt::format("n{}", id);
      NodeOptions options = node_options({"/data"}, id, {host, 9092}, {host, 9093});
      options.static_config["weir.balance.auto"] = "true";
      options.static_config["weir.balance.down.ms"] = "3000";
      options.has_node_id = true;
      options.quorum.wants_vote = true;
      if (runs_.size() > 1) options.join = {{"n1", 9092}};
      const bool is_ready = start_node(world_, world_.add_node(host), std::move(options), run);
      WEIR_ASSERT(is_ready, host, run.why());
    }
    report(fmt::format("{} nodes are ready", count));
  }

  void create(int partitions) {
    for (int left = partitions; left > 0; left -= kTopicPartitionsMax) {
      protocol::CreateTopicsRequest request;
      auto& topic = request.topics.emplace_back();
      topic.name = fmt::format("t{}", left);
      topic.num_partitions = std::min(left, kTopicPartitionsMax);
      topic.replication_factor = 3;
      const auto response = world_.run(world_.node(runs_.size() - 1), service().send(request));
      WEIR_ASSERT(response && response->topics.at(0).error_code == ErrorCode::kNone);
    }
    report(fmt::format("{} partitions exist", partitions));
  }

  void crash_controller() { world_.crash(world_.node(static_cast<size_t>(service().image()->controller_id.value()) - 1)); }

  void await_balance(size_t nodes) {
    for (int second = 0; !is_balanced(nodes); ++second) {
      WEIR_ASSERT(second < kBalanceSecondsMax, status());
      world_.run_for(1s);
    }
    report(fmt::format("{} nodes are balanced", nodes));
  }

 private:
  metadata::MetadataService& service() { return runs_.back().node->metadata(); }
  std::string status() {
    const std::string* const value = balance::cluster_config(*service().image()).find(balance::kStatusKey);
    return value == nullptr ? "" : *value;
  }

  bool is_balanced(size_t nodes) {
    if (status() != "balanced" && !status().starts_with("idle")) return false;
    std::map<BrokerId, int> counts;
    for (const auto& [name, topic] : service().image()->topics_by_name) {
      for (const auto& [index, partition] : topic->partitions) {
        if (partition->replicas.size() != 3 || partition->isr.size() != 3) return false;
        for (const BrokerId id : partition->replicas) ++counts[id];
      }
    }
    const auto [least, most] = std::ranges::minmax_element(counts, {}, [](const auto& one) { return one.second; });
    return counts.size() == nodes && most->second - least->second <= 1;
  }

  void report(const std::string& what) {
    fmt::print("{}: {} simulated s, {} events, {} metadata records, {} CPU s\n", what, (world_.now() - began_) / 1s,
               world_.events(), service().image()->offset, std::clock() / CLOCKS_PER_SEC);
    std::fflush(stdout);
  }

  std::deque<NodeRun> runs_;
  runtime::SimWorld world_;
  MonoTime began_ = world_.now();
};

}  // namespace
}  // namespace weir::node

int main(int argc, char** argv) {
  const int nodes = argc == 3 ? std::atoi(argv[1]) : 0;
  const int partitions = argc == 3 ? std::atoi(argv[2]) : 0;
  if (nodes < 10 || partitions < nodes) {
    fmt::print(stderr, "usage: weir_scale NODES PARTITIONS, with at least 10 nodes and one partition per node\n");
    return 2;
  }
  weir::runtime::SimOptions options;
  options.log_level = weir::LogLevel::kError;
  weir::node::ScaleRun run(options);
  const auto count = static_cast<size_t>(nodes);
  run.grow_to(count * 9 / 10);
  run.create(partitions);
  run.grow_to(count);
  run.await_balance(count);
  run.crash_controller();
  run.await_balance(count - 1);
}
