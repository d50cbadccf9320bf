// Tests a group of engines whose jobs crash, fail, lack memory or permissions, or cannot be read by every member.
#include "weir/engine/job_summary.h"
#include "weir/node/tests/sql_group_test.h"
#include "weir/runtime/disk.h"

namespace weir {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Users may do everything, except that reading can be revoked.
class RevocableReading final : public engine::Authorizer {
 public:
  runtime::Task<std::vector<bool>> are_allowed(auth::Caller /*caller*/, std::vector<engine::AclCheck> needs) override {
    std::vector<bool> answers(needs.size());
    for (size_t i = 0; i < needs.size(); ++i) answers[i] = may_read || needs[i].permission != auth::Permission::kRead;
    co_return answers;
  }
  runtime::Task<std::optional<Uuid>> user_id(auth::Principal /*user*/) override { co_return Uuid{1, 1}; }
  runtime::Task<bool> may_alter_cluster(auth::Caller /*caller*/) override { co_return true; }

  bool may_read = true;
};

class SqlFaultsSim : public SqlGroupSim {
 protected:
  SqlFaultsSim() { authorizer_ = &rules_; }

  void configure(size_t member, engine::EngineOptions& options) override {
    options.group = group_;
    options.budget_bytes = budgets_[member];
    if (keeps_directories_) options.dir = dirs_[member];
    dirs_[member] = options.dir;
  }
  engine::JobSummary job_of(size_t member, std::string_view object) const {
    for (const engine::JobSummary& job : lives_[member]->engine.jobs().jobs) {
      if (std::ranges::count(job.objects, object) > 0) return job;
    }
    return {};
  }
  std::string failure_of(size_t member, std::string_view object) const {
    for (const engine::ObjectStatus& one : lives_[member]->engine.objects()) {
      if (one.name == object && one.job.failure) return one.job.failure->message();
    }
    return "";
  }
  void expect_state(std::string_view object, const std::string& state) {
    expect_everywhere(fmt::format("SELECT state FROM weir.jobs WHERE '{}' = ANY(objects)", object), {state});
  }
  void move_job(std::string_view object, size_t member) {
    expect_state(object, "running");
    execute(member, fmt::format("ALTER JOB {} MOVE TO '{}'", object, member));
    EXPECT_TRUE(job_of(member, object).is_owned);
  }
  // The owners and standbys must stay the same for a minute.
  void expect_stable_placement() {
    const std::string sql = "SELECT job, owner, standbys FROM weir.jobs ORDER BY job";
    const Lines before = ask(0, sql);
    for (int i = 0; i < 60 && !HasFailure(); ++i) {
      world_.run_for(1s);
      EXPECT_EQ(ask(0, sql), before);
    }
  }
  // Restarts a member so that it plans a statement differently, as another release might: its copy of the catalog is edited.
  void restart_with_other_plan(size_t member, std::string_view from, std::string_view to) {
    stop(member);
    runtime::Disk& disk = machines_[member]->environment().disk;
    const std::string path = dirs_[member] + "/objects";
    const Result<Bytes> copy = world_.run(*machines_[member], runtime::read_file(disk, path, 1 << 20));
    ASSERT_TRUE(copy);
    std::string text(as_text(*copy));
    ASSERT_THAT(text, HasSubstr(from));
    for (size_t at = text.find(from); at != std::string::npos; at = text.find(from)) text.replace(at, from.size(), to);
    ASSERT_TRUE(world_.run(*machines_[member], runtime::write_file_atomically(disk, path, to_bytes(text))));
    keeps_directories_ = true;
    world_.pause(broker_, 4s);  // so that the member plans the copy before it can read the catalog
    start(member);
  }

  RevocableReading rules_;
  std::array<uint64_t, kMembers> budgets_{};
  std::array<std::string, kMembers> dirs_;
  std::string group_ = "etl";
  bool keeps_directories_ = false;
};

// Property: a member stops within seconds although the broker does not respond. Fails if it waits for the timeouts of its
// statements.
TEST_F(SqlFaultsSim, statements_do_not_delay_a_shutdown) {
  create_totals();
  const size_t owner = owner_of("totals");
  world_.pause(broker_, 100s);
  const std::array questions{send(owner, "ALTER SINK copied PAUSE"), send(owner, "CREATE TABLE later (n int)")};
  world_.run_for(4s);
  lives_[owner]->stop.request_stop();
  EXPECT_TRUE(world_.run_until_true([&] { return lives_[owner]->is_over; }, 15s));
  for (const std::shared_ptr<Question>& question : questions) EXPECT_TRUE(question->answer && !*question->answer);
  world_.run_for(100s);
}

// Property: a job whose owner lacks a permission reads nothing, also after a rename at another member and after a restart. Fails
// if a job starts before the permissions were checked.
TEST_F(SqlFaultsSim, an_unauthorized_job_never_starts) {
  execute(0, "CREATE TABLE numbers (n int) WITH (partitions = 1)");
  auth::Caller alice;
  alice.principal.name = "alice";
  const std::string create = "CREATE MATERIALIZED VIEW v0 AS SELECT count(*) AS n FROM numbers";
  ASSERT_TRUE(world_.run(*machines_[0], lives_[0]->engine.execute(create, "", alice)));
  execute(0, "INSERT INTO numbers VALUES (1)");
  expect_everywhere("SELECT * FROM v0", {"1"});
  rules_.may_read = false;
  expect_state("v0", "paused");
  execute(0, "INSERT INTO numbers VALUES (2)");
  for (size_t i = 0; i < kMembers; ++i) execute(i, fmt::format("ALTER MATERIALIZED VIEW v{} RENAME TO v{}", i, i + 1));
  keeps_directories_ = true;
  for (size_t i = 0; i < kMembers; ++i) {
    crash(i);
    start(i);
  }
  world_.run_for(15s);
  expect_everywhere("SELECT * FROM v3", {"1"});
  rules_.may_read = true;
  expect_everywhere("SELECT * FROM v3", {"2"});
}

// Property: a job whose owners keep crashing is paused until RESUME, and the jobs that crashed with it continue. Fails if it
// crashes members for ever, or if another job is blamed.
TEST_F(SqlFaultsSim, a_job_that_crashes_its_owners_is_paused) {
  execute(0, "CREATE TABLE numbers (n int) WITH (partitions = 1)");
  const Lines views{"a", "b", "faulty", "c", "d", "e"};
  for (const std::string& view : views)
    execute(0, fmt::format("CREATE MATERIALIZED VIEW {} AS SELECT sum(n) AS n FROM numbers", view));
  world_.run_for(20s);
  int crashes = 0;
  for (int step = 0; step < 1000 && job_of(0, "faulty").state != "paused"; ++step) {
    world_.run_for(200ms);
    for (size_t i = 0; i < kMembers; ++i) {
      const engine::JobSummary job = job_of(i, "faulty");
      if (!job.is_owned || job.state != "running") continue;
      ++crashes;
      crash(i);
      start(i);
    }
  }
  EXPECT_EQ(crashes, 5);
  execute(1, "INSERT INTO numbers VALUES (7)");
  for (const std::string& view : views) expect_everywhere("SELECT * FROM " + view, {view == "faulty" ? "NULL" : "7"});
  EXPECT_THAT(failure_of(1, "faulty"), HasSubstr("processes in a row"));
  execute(2, "ALTER MATERIALIZED VIEW faulty RESUME");
  expect_everywhere("SELECT * FROM faulty", {"7"});
}

// Property: a job whose unread records were deleted stops, and keeps its rows, its reason and its owner. Fails if it moves from
// member to member, or is blamed for later crashes of its owners.
TEST_F(SqlFaultsSim, a_job_that_retention_overtook_stays_stopped) {
  create_totals();
  for (size_t i = 0; i < kMembers; ++i) stop(i);
  group_ = "other";
  start(0);
  execute(0, "CREATE TABLE sales (shop text, amount int) WITH (topic = 'sales')");
  execute(0, "INSERT INTO sales VALUES ('north', 1)");
  delete_records("sales");
  stop(0);
  group_ = "etl";
  for (size_t i = 0; i < kMembers; ++i) start(i);
  expect_state("totals", "stopped");
  const std::string reason = failure_of(0, "totals");
  EXPECT_THAT(reason, HasSubstr("sales"));
  for (int round = 0; round < 6; ++round) {
    const size_t owner = owner_of("totals");
    crash(owner);
    start(owner);
    world_.run_for(30s);
    for (size_t i = 0; i < kMembers; ++i) ASSERT_EQ(failure_of(i, "totals"), reason) << round;
  }
  world_.run_for(60s);  // for the group to balance the jobs
  expect_stable_placement();
  expect_everywhere(kTotal, {"100"});
  execute(0, "ALTER MATERIALIZED VIEW totals RESUME");
  execute(0, "INSERT INTO sales VALUES ('north', 2)");
  expect_everywhere(kTotal, {"102"});
}

// Property: the owner of an idle job writes its state again after its topic was deleted. Fails if it notices only at its next
// write, so that the state ends with the process.
TEST_F(SqlFaultsSim, an_idle_owner_replaces_a_deleted_topic) {
  create_totals();
  world_.run_for(20s);
  delete_topic("etl-job-1");
  world_.run_for(20s);
  for (size_t i = 0; i < kMembers; ++i) crash(i);
  for (size_t i = 0; i < kMembers; ++i) start(i);
  expect_everywhere(kTotal, {"100"});
}

// Property: a member with a small budget closes a standby to make room for a job that it owns, and does not load it again. Fails
// if the job stays paused, or is paused again.
TEST_F(SqlFaultsSim, a_standby_yields_its_memory_to_an_owner) {
  stop(2);
  const auto create = [&](std::string_view name, size_t owner) {
    execute(0,
            fmt::format("CREATE TABLE {0}_ids (id int) WITH (partitions = 1);"
                        "CREATE MATERIALIZED VIEW {0} AS SELECT id, n, count(*) AS c FROM {0}_ids, generate_series(1, 200) AS n "
                        "GROUP BY id, n",
                        name));
    move_job(name, owner);
  };
  create("remote", 1);
  create("growing", 0);
  execute(0, "INSERT INTO remote_ids SELECT generate_series(1, 50)");
  expect_soon(1, "SELECT count(*) FROM remote", {"10000"});
  world_.run_for(5s);
  budgets_[0] = static_cast<uint64_t>(job_of(1, "remote").state_bytes) * 17 / 10;
  stop(0);
  start(0);
  expect_soon(1, "SELECT owner, standby_lag_records FROM weir.jobs ORDER BY job", {"1|0", "0|0"});
  for (int i = 0; i < 10; ++i) execute(1, fmt::format("INSERT INTO growing_ids SELECT generate_series({0}1, {0}5)", i + 1));
  world_.run_for(30s);
  expect_soon(1, "SELECT count(*), max(c) FROM growing", {"10000|1"});
  for (int i = 0; i < 330 && !HasFailure(); ++i) {
    world_.run_for(1s);
    EXPECT_LT(lives_[0]->engine.memory_usage().object_bytes, budgets_[0] * 4 / 5);
    EXPECT_EQ(failure_of(0, "growing"), "");
  }
}

// Property: a member that plans a job differently leaves it to the others, and no member starts it empty once all do. Fails if
// the member keeps the job, or is offered it again and again.
TEST_F(SqlFaultsSim, a_member_declines_state_that_it_cannot_read) {
  create_totals();
  move_job("totals", 1);
  restart_with_other_plan(1, "sum(amount)", "max(amount)");
  world_.run_for(30s);
  EXPECT_NE(owner_of("totals"), 1U);
  EXPECT_THAT(job_of(0, "totals").standbys, ElementsAre(testing::Ne("1")));
  expect_stable_placement();
  execute(0, "INSERT INTO sales VALUES ('north', 1)");
  expect_soon(0, kTotal, {"101"});
  EXPECT_THAT(ask(1, kTotal), ElementsAre(HasSubstr("cannot be read")));
  for (const size_t member : {size_t{0}, size_t{2}}) restart_with_other_plan(member, "sum(amount)", "max(amount)");
  world_.run_for(30s);
  expect_stable_placement();
  for (size_t i = 0; i < kMembers; ++i) EXPECT_THAT(ask(i, kTotal), ElementsAre(HasSubstr("cannot be read")));
  execute(0, "DROP TABLE sales CASCADE");
}

// Property: jobs that start together all have their topics recorded, and survive a crash. Fails if a change of the catalog that
// records several topics omits one.
TEST_F(SqlFaultsSim, jobs_that_start_together_are_all_recorded) {
  constexpr int kViews = 30;
  stop(1);
  stop(2);
  execute(0, "CREATE TABLE numbers (n int) WITH (partitions = 1)");
  execute(0, "INSERT INTO numbers VALUES (1)");
  for (int i = 0; i < kViews; ++i) send(0, fmt::format("CREATE MATERIALIZED VIEW v{} AS SELECT sum(n) FROM numbers", i));
  expect_soon(0, "SELECT count(*) FROM weir.jobs WHERE state = 'running'", {std::to_string(kViews)});
  crash(0);
  start(0);
  for (int i = 0; i < kViews; ++i) expect_soon(0, fmt::format("SELECT * FROM v{}", i), {"1"});
}

// Property: a view over a system view continues after a takeover. Fails if the new owner does not sample the system view.
TEST_F(SqlFaultsSim, a_view_over_a_system_view_moves) {
  execute(0, "CREATE MATERIALIZED VIEW listed AS SELECT count(*) AS n FROM weir.partitions WHERE topic LIKE 'sales%'");
  for (int round = 1; round <= 2; ++round) {
    const size_t owner = owner_of("listed");
    crash(owner);
    start(owner);
    execute(0, fmt::format("CREATE TABLE sales{} (n int) WITH (partitions = 1)", round));
    expect_everywhere("SELECT * FROM listed", {std::to_string(round)});
  }
}

}  // namespace
}  // namespace weir
