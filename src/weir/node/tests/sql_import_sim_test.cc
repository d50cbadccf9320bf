// Tests the import of directories into the shared catalog, and the file of `weir sql run --group`, on simulated machines.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/client/admin.h"
#include "weir/node/node_run_test.h"
#include "weir/node/sql/member_name.h"
#include "weir/node/tests/engine_life_test.h"

namespace weir {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Two engines, numbered from 1, and the broker that they use. Outside a group, both are the engine of that broker, on two disks.
class ImportWorld {
 public:
  using Lines = std::vector<std::string>;
  struct Place {
    runtime::SimNode& machine;
    engine::EngineOptions options = {.dir = "/sql", .sender = {}};  // for the next start
    std::unique_ptr<EngineLife> life = {};
  };

  explicit ImportWorld(uint64_t seed = 1) : world(seed, quiet()), broker(world.add_node("broker")) {
    for (const int node : {1, 2}) {
      places_.push_back({world.add_node("node" + std::to_string(node))});
      at(node).options.membership = {.node = BrokerId(1), .address = "", .nodes = {BrokerId(1)}};
    }
    EXPECT_TRUE(node::start_node(world, broker, node::simulated_node(), broker_run)) << broker_run.why();
  }
  ~ImportWorld() {
    for (const int node : {1, 2}) stop(node);
  }

  Place& at(int node) { return places_.at(static_cast<size_t>(node - 1)); }
  void start(int node) {
    Place& place = at(node);
    place.life = std::make_unique<EngineLife>(place.machine.environment(), place.options);
    place.machine.spawn(&EngineLife::live, place.life.get());
    EXPECT_TRUE(world.run_until_true([&] { return place.life->is_open; }, 60s));
  }
  void stop(int node) {
    std::unique_ptr<EngineLife>& life = at(node).life;
    if (life == nullptr) return;
    life->stop.request_stop();
    EXPECT_TRUE(world.run_until_true([&] { return life->is_over; }, 60s));
    life.reset();
  }
  void crash(int node) {
    world.crash(at(node).machine);
    at(node).life.reset();
    world.restart(at(node).machine);
  }
  // All nodes have announced the feature.
  void share(int node) {
    at(node).options.membership->shares_objects = true;
    if (at(node).life != nullptr) at(node).life->engine.set_membership(*at(node).options.membership);
  }
  void join_group(int node, const std::string& group = "etl") {
    at(node).options = {.dir = "/sql", .sender = {}, .group = group, .member = std::to_string(node)};
  }
  std::string open_error(int node) {
    EngineLife life(at(node).machine.environment(), at(node).options);
    return world.run(at(node).machine, life.engine.open()).error().message();
  }

  Lines ask(int node, std::string sql, engine::ExecuteOptions options = {}) {
    const auto question = std::make_shared<Question>(Question{std::move(sql), {}, std::move(options)});
    at(node).machine.spawn(&EngineLife::put, at(node).life.get(), question);
    world.run_until_true([&] { return question->answer.has_value(); }, 120s);
    return lines_of(*question);
  }
  void expect_soon(int node, const std::string& sql, const Lines& expected) {
    Lines answer;
    for (int i = 0; i < 100 && (answer = ask(node, sql)) != expected; ++i) world.run_for(300ms);
    EXPECT_EQ(answer, expected) << sql;
  }
  Lines warnings(int node) { return at(node).life->engine.objects().back().warnings; }
  bool has_path(int node, const std::string& path) {
    return world.run(at(node).machine, at(node).machine.disk().stat(path)).has_value();
  }
  void wait_until_removed(int node, const std::string& path) {
    for (int i = 0; i < 300 && has_path(node, path); ++i) world.run_for(100ms);
    EXPECT_FALSE(has_path(node, path)) << path;
  }
  void copy_directory(int node, const std::string& from, const std::string& to) {
    runtime::SimNode& machine = at(node).machine;
    ASSERT_TRUE(world.run(machine, machine.disk().create_directories(to)));
    const std::vector<runtime::DirEntry> entries = world.run(machine, machine.disk().list(from)).value();
    for (const runtime::DirEntry& entry : entries) {
      if (entry.is_directory) copy_directory(node, from + "/" + entry.name, to + "/" + entry.name);
      if (entry.is_directory) continue;
      Bytes bytes = world.run(machine, runtime::read_file(machine.disk(), from + "/" + entry.name, 1 << 20)).value();
      ASSERT_TRUE(world.run(machine, runtime::write_file_atomically(machine.disk(), to + "/" + entry.name, std::move(bytes))));
    }
  }

  // Creates a view and a sink over two rows, and deletes the rows from their topic, so that neither can be rebuilt.
  void fill(int node) {
    ask(node, "CREATE TABLE t (n int) WITH (partitions = 1); CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS n FROM t");
    ask(node, "CREATE SINK copied AS SELECT n FROM t");
    ask(node, "INSERT INTO t VALUES (1), (2)");
    expect_rows(node, "3", "2");
    client::Admin admin(at(node).life->cluster);
    EXPECT_TRUE(
        world.run(at(node).machine, admin.delete_records("t", {{PartitionIndex(0), kNoOffset}}, {Deadline::never(), {}})));
    world.run_for(2s);  // until the epochs are durable
  }
  void expect_rows(int node, const std::string& total, const std::string& copied) {
    expect_soon(node, "SELECT n FROM total", {total});
    expect_soon(node, "SELECT count(*) FROM topics.copied", {copied});
  }

  node::NodeRun broker_run;
  runtime::SimWorld world;
  runtime::SimNode& broker;

 private:
  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }

  std::vector<Place> places_;
};

// Property: wherever a node crashes during its import, the state arrives in the catalog once, and survives the node. Fails if a
// step can lose a log, start a job empty, or repeat the records of a sink.
TEST(SqlImportSim, survives_a_crash_at_each_step) {
  constexpr uint64_t kCrashPoints = 16;
  uint64_t events = 0;  // of an import without a crash
  for (uint64_t point = 0; point <= kCrashPoints; ++point) {
    SCOPED_TRACE(point);
    ImportWorld w;
    w.start(1);
    w.fill(1);
    w.share(1);
    const uint64_t first = w.world.events();
    if (point > 0) {
      // The early steps are the shortest.
      const uint64_t crash_at = first + events * point * point / (kCrashPoints * kCrashPoints);
      w.world.run_until_true([&] { return w.world.events() >= crash_at; }, 60s);
      w.crash(1);
      w.start(1);
    }
    w.wait_until_removed(1, "/sql/job-1");
    w.wait_until_removed(1, "/sql/job-2");
    if (point == 0) events = w.world.events() - first;
    w.stop(1);
    w.share(2);
    w.start(2);
    w.ask(2, "INSERT INTO t VALUES (4)");
    w.expect_rows(2, "7", "3");
    EXPECT_EQ(w.at(2).life->engine.objects().size(), 3);
  }
}

// Property: a snapshot from before the import neither runs nor returns its objects, also while the catalog is unreachable. Fails
// if a dropped sink writes again.
TEST(SqlImportSim, ignores_an_old_snapshot) {
  ImportWorld w;
  w.start(1);
  w.fill(1);
  w.stop(1);
  w.copy_directory(1, "/sql", "/snapshot");
  w.share(1);
  w.start(1);
  w.expect_rows(1, "3", "2");
  EXPECT_THAT(w.ask(1, "DROP SINK copied"), ElementsAre("DROP SINK"));
  w.ask(1, "INSERT INTO t VALUES (4)");
  w.stop(1);
  w.at(1).options.dir = "/snapshot";
  w.world.pause(w.broker, 10s);
  w.start(1);
  EXPECT_THAT(w.warnings(1), testing::Contains(HasSubstr("stopped until the catalog is available")));
  w.wait_until_removed(1, "/snapshot/job-2");
  w.expect_rows(1, "7", "2");
  EXPECT_EQ(w.at(1).life->engine.objects().size(), 2);
}

// Property: the jobs of a running node continue while the catalog cannot be created. Fails if they stop before it accepts writes.
TEST(SqlImportSim, keeps_running_without_a_catalog) {
  ImportWorld w;
  w.start(1);
  w.fill(1);
  w.world.pause(w.broker, 20s);
  w.share(1);
  w.world.run_for(10s);
  EXPECT_EQ(w.at(1).life->engine.objects().at(1).rows, 1);
  EXPECT_THAT(w.warnings(1), testing::Contains(HasSubstr("run only here")));
  w.wait_until_removed(1, "/sql/job-1");
  w.expect_rows(1, "3", "2");
}

// Property: a node with a conflicting object runs by itself and says so, until the object is renamed. Fails if either definition
// is lost, or if a node that returns writes beside the sink that has replaced its own.
TEST(SqlImportSim, waits_until_a_conflict_is_resolved) {
  ImportWorld w;
  w.start(2);
  w.fill(2);
  w.stop(2);
  w.join_group(1);
  w.start(1);
  w.ask(1, "CREATE TABLE t (n int) WITH (partitions = 1); CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM t");
  w.ask(1, "CREATE SINK copied AS SELECT n FROM t");
  w.join_group(2);
  w.start(2);
  w.ask(1, "INSERT INTO t VALUES (4)");
  w.expect_rows(1, "1", "3");
  w.expect_rows(2, "7", "3");
  EXPECT_THAT(w.warnings(2), testing::Contains(HasSubstr("\"total\" has another definition in the shared catalog")));
  EXPECT_THAT(w.ask(2, "ALTER MATERIALIZED VIEW total RENAME TO summed"), ElementsAre("ALTER MATERIALIZED VIEW"));
  w.expect_soon(1, "SELECT n FROM summed", {"7"});
  w.expect_rows(2, "1", "3");
  EXPECT_THAT(w.warnings(2), testing::Not(testing::Contains(HasSubstr("shared catalog"))));
}

// Property: a group imports a directory, which then belongs to it. Fails if its copy of the catalog can be opened otherwise.
TEST(SqlImportSim, a_directory_belongs_to_its_group) {
  ImportWorld w;
  w.at(1).options.membership.reset();
  w.start(1);
  w.fill(1);
  w.stop(1);
  w.join_group(1);
  w.start(1);
  w.wait_until_removed(1, "/sql/job-1");
  w.expect_rows(1, "3", "2");
  w.stop(1);
  for (const char* const other : {"", "other"}) {
    w.join_group(1, other);
    EXPECT_THAT(w.open_error(1), HasSubstr("belongs to group \"etl\""));
  }
}

// Property: only an explicit load goes back to an earlier version of a file. Fails if a restart undoes a change.
TEST(SqlImportSim, ignores_an_earlier_version_of_the_file) {
  ImportWorld w;
  const auto load = [&](int node, int version, const std::string& file, bool is_start) {
    w.ask(node, "CREATE MATERIALIZED VIEW v AS SELECT * FROM (VALUES (" + std::to_string(version) + ")) AS r(n)",
          {.unit = file, .skips_known_version = is_start});
  };
  for (const int node : {1, 2}) {
    w.join_group(node);
    w.start(node);
  }
  load(1, 1, "views.sql", true);
  load(2, 2, "renamed.sql", true);
  load(1, 1, "views.sql", true);
  w.expect_soon(1, "SELECT n FROM v", {"2"});
  load(1, 1, "views.sql", false);
  load(2, 2, "renamed.sql", true);
  w.expect_soon(2, "SELECT n FROM v", {"1"});
}

// Property: a lost catalog rejects changes until a copy is restored, and no job loses its state. Fails if a new catalog begins
// empty, or a restore replaces one that exists.
TEST(SqlImportSim, restores_a_lost_catalog) {
  ImportWorld w;
  for (const int node : {1, 2}) {
    w.join_group(node);
    w.start(node);
  }
  w.fill(1);
  EXPECT_THAT(w.ask(2, "RESTORE CATALOG"), ElementsAre(HasSubstr("nothing to restore")));
  client::Admin admin(w.at(1).life->cluster);
  ASSERT_TRUE(w.world.run(w.at(1).machine, admin.delete_topic("etl-catalog", {Deadline::never(), {}})));
  EXPECT_THAT(w.ask(1, "DROP SINK copied"), ElementsAre(HasSubstr("was lost")));
  EXPECT_THAT(w.ask(2, "RESTORE CATALOG"), ElementsAre("RESTORE CATALOG"));
  w.ask(1, "CREATE MATERIALIZED VIEW doubled AS SELECT 2 * n AS n FROM total");
  w.expect_soon(2, "SELECT n FROM doubled", {"6"});
}

// Property: the default name stays with its directory. Fails if a restart, a new host name or a move changes it, or a copy has
// it.
TEST(SqlImportSim, member_name_is_stable_and_unique) {
  ImportWorld w;
  runtime::SimNode& machine = w.at(1).machine;
  runtime::Environment environment = machine.environment();
  const auto name = [&](const std::string& dir, const std::string& host = "web 1.example") {
    return w.world.run(machine, node::default_member_name(&environment, dir, host)).value();
  };
  const std::string first = name("/a");
  EXPECT_THAT(first, testing::StartsWith("web_1-"));
  EXPECT_NE(name("/b"), first);
  EXPECT_EQ(name("/a", "other"), first);
  w.copy_directory(1, "/a", "/copy");
  EXPECT_NE(name("/copy"), first);
  ASSERT_TRUE(w.world.run(machine, machine.disk().rename("/a", "/moved")));
  EXPECT_EQ(name("/moved"), first);
}

}  // namespace
}  // namespace weir
