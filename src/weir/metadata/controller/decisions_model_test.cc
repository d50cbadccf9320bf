// The controller's decisions preserve committed records under any sequence of broker failures.
#include "weir/metadata/controller/decisions_model_test.h"

namespace weir::metadata {

namespace {

std::string text_of(const Partition& partition) {
  const auto ids = [](const std::vector<BrokerId>& brokers) { return fmt::format("{}", fmt::join(brokers, " ")); };
  return fmt::format("replicas {} (adding {}, removing {}), in sync {}, eligible {}, last {}, leader {} of epoch {}",
                     ids(partition.replicas), ids(partition.adding_replicas), ids(partition.removing_replicas),
                     ids(partition.isr), ids(partition.elr), ids(partition.last_known_elr), partition.leader,
                     partition.leader_epoch);
}

}  // namespace

ModelCluster::ModelCluster(uint64_t seed) : Cluster(0) {
  random.prng = Prng(seed);
  apply({FeatureLevelRecord{"metadata.version", 30}});
  for (int id = 1; id <= kBrokers; ++id) start(BrokerId(id));
  pass(100ms);
  EXPECT_EQ(image->feature_level(kElrFeature), 1);
  for (const auto& [name, replicas] :
       {std::pair("three", Ids{1, 2, 3}), std::pair("more", Ids{3, 4, 5}), std::pair("two", Ids{2, 4}), std::pair("one", Ids{5}),
        std::pair("flushed", Ids{1, 2, 3}), std::pair("flushed-two", Ids{1, 4})}) {
    run(create_topics, CreateTopicsRequest{{assigned(name, {{0, replicas}})}});
    replicas_[name].leaders[LeaderEpoch(0)] = state(name).leader;
    replicas_[name].is_flushed = std::string_view(name).starts_with("flushed");
  }
}

void ModelCluster::commit(const std::vector<MetadataRecord>& records) {
  const ImageRef before = image;
  apply(records);
  log_end_ = Offset(log_end_.value() + static_cast<int64_t>(records.size()));
  for (auto& [name, replicas] : replicas_) check(name, replicas, *before->topic(name)->partition(PartitionIndex(0)));
}

void ModelCluster::check(const std::string& topic, Replicas& replicas, const Partition& before) {
  const Partition& now = state(topic);
  SCOPED_TRACE(fmt::format("{}: {}\n was {}", topic, text_of(now), text_of(before)));
  const auto within = [&](const std::vector<BrokerId>& some) {
    const std::set<BrokerId> ids(some.begin(), some.end());
    return ids.size() == some.size() &&
           std::ranges::all_of(ids, [&](BrokerId id) { return std::ranges::find(now.replicas, id) != now.replicas.end(); });
  };
  ASSERT_TRUE(within(now.replicas) && within(now.isr) && within(now.elr));
  ASSERT_TRUE(within(now.adding_replicas) && within(now.removing_replicas));
  ASSERT_EQ(now.directories.size(), now.replicas.size());
  for (const BrokerId id : now.elr) ASSERT_EQ(std::ranges::find(now.isr, id), now.isr.end()) << "in sync and eligible";
  if (now.isr.empty()) ASSERT_TRUE(!now.elr.empty() || !now.last_known_elr.empty()) << "no replica can become the leader";
  ASSERT_GE(now.leader_epoch, before.leader_epoch);
  ASSERT_GE(now.partition_epoch, before.partition_epoch);
  if (now.leader != kNoBroker) {
    ASSERT_NE(std::ranges::find(now.isr, now.leader), now.isr.end());
    ASSERT_TRUE(image->is_alive(now.leader));
    const auto [known, fresh] = replicas.leaders.emplace(now.leader_epoch, now.leader);
    ASSERT_EQ(known->second, now.leader) << "two leaders in one epoch";
  }
  // A crashed broker that is not yet fenced serves nothing, and gets a new epoch when it restarts.
  if (!serves(now.leader) || now.leader_epoch == before.leader_epoch) return;
  const ModelLog& log = replicas.logs[now.leader];
  replicas.epoch_start = log.size();
  const size_t kept = common_length(log, replicas.committed);
  // A recovering leader may lack records.
  if (now.recovery_state == LeaderRecoveryState::kRecovering) replicas.committed.resize(kept);
  ASSERT_EQ(kept, replicas.committed.size()) << "the new leader lacks committed records";
}

void ModelCluster::pass(Duration time) {
  now_ = now_ + time;
  for (const auto& [id, process] : processes_) {
    if (process.runs) heartbeat(id);
  }
  for (const auto& [id, epoch] : sessions_.expire_sessions(now_)) {
    const auto fenced = set_broker_fenced(context(), id, epoch, true);
    ASSERT_TRUE(fenced.has_value());
    commit(*fenced);
  }
}

void ModelCluster::heartbeat(BrokerId id) {
  Process& process = processes_[id];
  BrokerHeartbeatRequest request;
  request.broker_id = id;
  request.broker_epoch = image->broker(id)->epoch;
  request.current_metadata_offset = log_end_;
  request.want_shut_down = process.leaves;
  if (!take(sessions_.heartbeat({*image, fixed, BrokerId(1), random, log_end_}, request, now_)).should_shut_down) return;
  process.runs = process.leaves = false;
  process.clean_epoch = request.broker_epoch.value();
}

void ModelCluster::start(BrokerId id) {
  Process& process = processes_[id];
  if (process.runs) return;
  BrokerRegistrationRequest request;
  request.broker_id = id;
  request.incarnation_id = random.uuid();
  request.log_dirs = {Uuid{1000, static_cast<uint64_t>(id.value())}};
  request.previous_broker_epoch = process.clean_epoch;
  request.weir_intact_epoch = process.flushed_epoch;
  for (const auto& [name, replicas] : replicas_) {
    if (replicas.is_flushed && !process.damaged.contains(name)) request.weir_intact_topics.push_back(image->topic(name)->id);
  }
  for (const SupportedFeature& feature : registered_features()) {
    request.features.push_back({std::string(feature.name), feature.min, feature.max});
  }
  auto decision = sessions_.register_broker({*image, fixed, BrokerId(1), random, log_end_}, request, now_);
  if (!decision) {
    ASSERT_EQ(decision.error().code(), ErrorCode::kDuplicateBrokerRegistration);
    return;
  }
  commit(decision->records);
  process.runs = true;
  process.clean_epoch = -1;
  process.damaged.clear();
  // Some runs are of a version that neither flushes nor updates the file.
  if (replicas_.empty() || any(5) != 0) process.flushed_epoch = decision->response.broker_epoch.value();
}

// A crash loses an arbitrary unsynced suffix of each log. A flushed log loses one only through damage, which the broker detects.
void ModelCluster::crash(BrokerId id, bool is_disk_reliable) {
  Process& process = processes_[id];
  if (!process.runs) return;
  process.runs = process.leaves = false;
  for (auto& [name, replicas] : replicas_) {
    if (replicas.is_flushed && process.flushed_epoch == image->broker(id)->epoch.value()) {
      if (is_disk_reliable || any(5) != 0) continue;
      process.damaged.insert(name);
    }
    ModelLog& log = replicas.logs[id];
    log.resize(log.size() - static_cast<size_t>(any(static_cast<int>(log.size()) + 1)));
  }
  if (any(2) == 0) sessions_.on_connection_closed(id, now_);
}

void ModelCluster::produce(const std::string& topic) {
  const BrokerId leader = state(topic).leader;
  if (!serves(leader)) return;
  replicas_[topic].logs[leader].push_back(next_record_++);
  raise_high_watermark(topic);
}

void ModelCluster::replicate(const std::string& topic, BrokerId follower) {
  const Partition& now = state(topic);
  if (!serves(now.leader) || !serves(follower) || std::ranges::find(now.replicas, follower) == now.replicas.end()) return;
  replicas_[topic].logs[follower] = replicas_[topic].logs[now.leader];
  raise_high_watermark(topic);
}

void ModelCluster::raise_high_watermark(const std::string& topic) {
  const Partition& now = state(topic);
  Replicas& replicas = replicas_[topic];
  const TopicConfig config = effective_topic_config(context().configs(), image->topic_config(topic));
  if (now.isr.size() < std::min(static_cast<size_t>(config.min_insync_replicas), now.replicas.size())) return;
  const ModelLog& log = replicas.logs[now.leader];
  size_t held = log.size();
  for (const BrokerId id : now.isr) held = std::min(held, common_length(log, replicas.logs[id]));
  if (held > replicas.committed.size()) replicas.committed.assign(log.begin(), log.begin() + static_cast<ptrdiff_t>(held));
}

void ModelCluster::propose_isr(const std::string& topic, bool shrink) {
  const Partition& now = state(topic);
  if (!serves(now.leader)) return;
  Replicas& replicas = replicas_[topic];
  AlterPartitionRequest request;
  request.broker_id = now.leader;
  request.broker_epoch = image->broker(now.leader)->epoch;
  request.topics.push_back({image->topic(topic)->id, {}});
  auto& requested = request.topics[0].partitions.emplace_back();
  requested.partition_index = PartitionIndex(0);
  requested.leader_epoch = now.leader_epoch;
  requested.partition_epoch = now.partition_epoch;
  for (const BrokerId id : now.replicas) {
    const size_t held = common_length(replicas.logs[now.leader], replicas.logs[id]);
    const bool is_in = std::ranges::find(now.isr, id) != now.isr.end();
    const bool caught_up = held >= std::max(replicas.committed.size(), replicas.epoch_start) && image->is_alive(id);
    const bool stays = is_in && !(shrink && held < replicas.logs[now.leader].size());
    const bool joins = !is_in && !shrink && caught_up && !image->broker(id)->in_controlled_shutdown;
    if (id == now.leader || stays || joins) requested.new_isr_with_epochs.push_back({id, image->broker(id)->epoch});
  }
  take(alter_partition(context(), request));
  raise_high_watermark(topic);
}

void ModelCluster::reassign(const std::string& topic) {
  AlterPartitionReassignmentsRequest request;
  request.topics.push_back({topic, {{PartitionIndex(0), std::nullopt}}});
  if (any(4) != 0) {
    std::set<BrokerId> target;
    for (int i = 0; i <= any(3); ++i) target.insert(any_broker());
    request.topics[0].partitions[0].replicas.emplace(target.begin(), target.end());
  }
  take(alter_partition_reassignments(context(), request));
}

void ModelCluster::set_min_insync(int number) {
  IncrementalAlterConfigsRequest request;
  request.resources.push_back({4, "", {{"min.insync.replicas", 0, std::to_string(number)}}});
  commit(incremental_alter_configs(context(), request).records);
}

void ModelCluster::step() {
  const int what = any(100);
  if (what < 25) return produce(any_topic());
  if (what < 60) {
    const auto& topic = any_topic();
    if (what < 45) return replicate(topic, any_broker());
    return propose_isr(topic, any(3) == 0);
  }
  if (what < 75) return pass(Duration(1ms) * any(1'900));
  if (what < 82) return start(any_broker());
  if (what < 88) return crash(any_broker());
  if (what < 92) {
    Process& process = processes_[any_broker()];
    process.leaves = process.runs;
    return;
  }
  if (what < 94) return reassign(any_topic());
  if (what < 96) return set_min_insync(1 + any(3));
  if (what < 97) return sessions_.begin(*image, now_);
  if (what < 98) return commit(rebalance_leaders(context()));
  ElectLeadersRequest request;
  request.topic_partitions.reset();
  take(elect_leaders(context(), request));
}

void ModelCluster::crash_all_but_restart_two() {
  for (const char* topic : {"flushed", "three"}) {
    produce(topic);
    for (int id = 1; id <= 3; ++id) replicate(topic, BrokerId(id));
  }
  for (int id = 1; id <= 3; ++id) crash(BrokerId(id), true);
  const BrokerId absent(1 + any(3));
  // The restarts and the expiry of the sessions come in any order.
  for (int round = 0; round < 40; ++round) {
    if (const BrokerId id(1 + any(3)); id != absent) start(id);
    pass(Duration(1ms) * any(1'900));
  }
  EXPECT_NE(state("flushed").leader, kNoBroker) << text_of(state("flushed"));
  EXPECT_EQ(state("flushed").recovery_state, LeaderRecoveryState::kRecovered);
  EXPECT_EQ(replicas_["flushed"].committed.size(), 1U);
  EXPECT_TRUE(state("three").leader == kNoBroker || state("three").recovery_state == LeaderRecoveryState::kRecovering);
}

void ModelCluster::recover_all() {
  for (int round = 0; round < 20; ++round) {
    for (int id = 1; id <= kBrokers; ++id) start(BrokerId(id));
    pass(1s);
    for (const auto& [name, replicas] : replicas_) {
      for (int id = 1; id <= kBrokers; ++id) replicate(name, BrokerId(id));
      propose_isr(name, false);
    }
  }
  for (const auto& [name, replicas] : replicas_) {
    const Partition& now = state(name);
    SCOPED_TRACE(fmt::format("{}: {}", name, text_of(now)));
    EXPECT_NE(now.leader, kNoBroker);
    EXPECT_EQ(now.isr.size(), now.replicas.size());
    EXPECT_TRUE(now.elr.empty() && now.last_known_elr.empty());
    EXPECT_TRUE(now.adding_replicas.empty() && now.removing_replicas.empty());
    EXPECT_EQ(now.recovery_state, LeaderRecoveryState::kRecovered);
  }
}

namespace {

// Property: after any sequence of crashes, shutdowns, reassignments, elections and changes of min.insync.replicas, every leader
// that is not recovering has all committed records and no epoch has two leaders. When all brokers are back, every partition is
// fully in sync. Fails if an incomplete replica is treated as complete, or a partition has no replica left to elect.
TEST(Decisions, preserve_committed_records) {
  constexpr uint64_t kSeeds = 200;
  constexpr int kSteps = 400;
  for (uint64_t seed = 1; seed <= kSeeds && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    ModelCluster cluster(seed);
    for (int i = 0; i < kSteps && !testing::Test::HasFailure(); ++i) cluster.step();
    if (!testing::Test::HasFailure()) cluster.recover_all();
  }
}

// Property: when all three replicas crash and any two return, a flushed topic gets a leader with all committed records, and an
// unflushed one does not get a clean election. Fails if a crash always removes a broker from the ELR, or never does.
TEST(Decisions, elect_a_flushed_replica_after_all_have_crashed) {
  for (uint64_t seed = 1; seed <= 50 && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    ModelCluster(seed).crash_all_but_restart_two();
  }
}

}  // namespace
}  // namespace weir::metadata
