#include "weir/metadata/controller/internal_replicas.h"

#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/features.h"
#include "weir/metadata/controller/request_decisions.h"

namespace weir::metadata {
namespace {

class InternalReplicaGrowth : public testing::Test {
 protected:
  void join(int32_t id, const char* rack = "a", bool is_weir = true, bool is_fenced = false) {
    RegisterBrokerRecord record;
    record.broker_id = BrokerId(id);
    record.broker_epoch = BrokerEpoch(id);
    record.fenced = is_fenced;
    record.rack = rack;
    if (is_weir) record.features.push_back({std::string(kSharedSqlFeature), 0, 1});
    cluster_.apply({MetadataRecord(std::move(record))});
  }
  void create(const std::string& name, const Ids& replicas, const char* min_insync = nullptr) {
    CreateTopicsRequest request;
    request.topics.push_back(assigned(name, {{0, replicas}}));
    if (min_insync != nullptr) request.topics[0].configs.push_back({"min.insync.replicas", min_insync});
    ASSERT_EQ(cluster_.run(create_topics, request).topics.at(0).error_code, ErrorCode::kNone);
  }
  void grow(Duration after = 1s) {
    now_ = now_ + after;
    cluster_.apply(planner_.plan(cluster_.context(), cluster_.image, now_));
  }
  void reassign(const std::string& name, const Ids& replicas) {
    const ControllerContext context = cluster_.context();
    Draft draft(context);
    ASSERT_TRUE(start_reassignment(draft, name, PartitionIndex(0), brokers_of(replicas)));
    cluster_.apply(std::move(draft).take());
  }
  const Topic& named(const std::string& name) const { return *cluster_.image->topic(std::string_view(name)); }
  Ids replicas(const std::string& name) const {
    Ids ids;
    for (const BrokerId id : named(name).partition(PartitionIndex(0))->replicas) ids.push_back(id.value());
    return ids;
  }
  void catch_up(const std::string& name) {
    PartitionChangeRecord change;
    change.partition_id = PartitionIndex(0);
    change.topic_id = named(name).id;
    change.isr = brokers_of(replicas(name));
    change.adding_replicas.emplace();
    cluster_.apply({MetadataRecord(std::move(change))});
  }
  std::string min_insync(const std::string& name) const {
    const auto* const value = cluster_.image->topic_config(name).find(std::string_view("min.insync.replicas"));
    return value == nullptr ? "-" : *value;
  }

  Cluster cluster_{0};
  InternalReplicas planner_;
  MonoTime now_;
};

// Property: internal topics follow the cluster to three replicas, and SQL's logs then need two. Fails if a user's topic grows, an
// explicit factor is exceeded, or min.insync.replicas is raised before the replicas are in sync.
TEST_F(InternalReplicaGrowth, follows_the_cluster) {
  cluster_.fixed["offsets.topic.replication.factor"] = "2";
  join(1);
  for (const char* name : {"__weir_sql_job_1", "_schemas", "__consumer_offsets", "_other", "__weir_sql_export"})
    create(name, {1}, "1");
  create("__transaction_state", {1}, "2");
  join(2);
  grow();
  EXPECT_EQ(replicas("_schemas"), (Ids{1, 2}));
  EXPECT_EQ(replicas("__transaction_state"), Ids{1}) << "it would be unwritable whenever one of the two is down";
  for (const char* name : {"__weir_sql_job_1", "_schemas", "__consumer_offsets"}) catch_up(name);
  join(3);
  grow();
  EXPECT_EQ(replicas("__weir_sql_job_1"), (Ids{1, 2, 3}));
  EXPECT_EQ(replicas("__transaction_state").size(), 3U);
  EXPECT_EQ(replicas("__consumer_offsets"), (Ids{1, 2}));
  EXPECT_EQ(replicas("_other"), Ids{1});
  EXPECT_EQ(replicas("__weir_sql_export"), Ids{1});
  EXPECT_EQ(min_insync("_schemas"), "-");
  EXPECT_EQ(min_insync("__weir_sql_job_1"), "1");
  catch_up("__weir_sql_job_1");
  create("__weir_sql_status", {1, 2, 3}, "1");
  grow();
  EXPECT_EQ(min_insync("__weir_sql_job_1"), "2");
  EXPECT_EQ(min_insync("__weir_sql_status"), "2");
}

// Property: a new replica goes to a Weir broker in an unused rack, once that broker runs. Fails if an Apache Kafka broker gets a
// replica or has its partition changed, or if the rack is ignored.
TEST_F(InternalReplicaGrowth, chooses_brokers) {
  join(1, "a");
  join(2, "b");
  join(3, "a");
  join(4, "d", false);
  join(5, "c", true, true);
  create("_schemas", {1, 2});
  create("__weir_source.s", {4});
  grow();
  EXPECT_EQ(replicas("_schemas"), (Ids{1, 2}));
  join(5, "c");
  grow();
  EXPECT_EQ(replicas("_schemas"), (Ids{1, 2, 5}));
  EXPECT_EQ(replicas("__weir_source.s"), Ids{4});
}

// Property: a broker that gives up replicas gets none for a minute, and an unregistered one is replaced. Fails if a removal is
// undone, or if a user's reassignment is replaced.
TEST_F(InternalReplicaGrowth, yields_to_removals) {
  for (const int32_t id : {1, 2, 3}) join(id);
  create("_schemas", {1, 2, 3});
  create("__weir_sql_catalog", {1});
  reassign("__weir_sql_catalog", {1, 2});
  grow();
  EXPECT_EQ(replicas("__weir_sql_catalog"), (Ids{1, 2}));
  reassign("_schemas", {1, 2});
  grow();
  grow(50s);
  EXPECT_EQ(replicas("_schemas"), (Ids{1, 2}));
  grow(10s);
  EXPECT_EQ(replicas("_schemas"), (Ids{1, 2, 3}));
  catch_up("_schemas");
  cluster_.apply({MetadataRecord(UnregisterBrokerRecord{BrokerId(3), BrokerEpoch(3)})});
  join(4);
  grow();
  EXPECT_EQ(named("_schemas").partition(PartitionIndex(0))->adding_replicas, brokers_of(Ids{4}));
  EXPECT_EQ(named("_schemas").partition(PartitionIndex(0))->removing_replicas, brokers_of(Ids{3}));
}

}  // namespace
}  // namespace weir::metadata
