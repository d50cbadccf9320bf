// Tests that every member of a group answers queries and reports the status of jobs that run elsewhere.
#include <map>

#include "weir/engine/job_summary.h"
#include "weir/node/tests/sql_group_test.h"

namespace weir {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;

// Everybody may describe and read the names that begin with "open", and "admin" may do everything.
class OpenNameRules final : public engine::Authorizer {
 public:
  runtime::Task<std::vector<bool>> are_allowed(auth::Caller caller, std::vector<engine::AclCheck> needs) override {
    std::vector<bool> answers;
    for (const engine::AclCheck& need : needs) {
      const bool is_reading = need.permission == auth::Permission::kDescribe || need.permission == auth::Permission::kRead;
      answers.push_back(caller.principal.name == "admin" || (is_reading && need.name.starts_with("open")));
    }
    co_return answers;
  }
  runtime::Task<std::optional<Uuid>> user_id(auth::Principal /*user*/) override { co_return Uuid{1, 1}; }
  runtime::Task<bool> may_alter_cluster(auth::Caller caller) override { co_return caller.principal.name == "admin"; }
};

class SqlReadsSim : public SqlGroupSim {
 protected:
  SqlReadsSim() { authorizer_ = &rules_; }

  void create_view() {
    execute(0,
            "CREATE TABLE sales (shop text, amount int) WITH (partitions = 1);"
            "CREATE MATERIALIZED VIEW totals AS SELECT shop, sum(100 / amount) AS total FROM sales GROUP BY shop");
    expect_everywhere("SELECT cardinality(standbys), standby_lag_records FROM weir.jobs", {"1|0"});
  }
  std::string warning_of(size_t member, const std::string& sql) {
    const auto results = world_.run(*machines_[member], lives_[member]->engine.execute(sql, ""));
    if (!results) return "!" + results.error().message();
    return engine::warnings_text(results->back().rows ? results->back().rows->warnings : results->back().warnings);
  }
  Lines ask_as(const std::string& user, const std::string& sql) {
    auth::Caller caller;
    caller.principal.name = user;
    return lines_of({sql, world_.run(*machines_[0], lives_[0]->engine.execute(sql, "", caller))});
  }
  // The number of records that were ever written to the status topic.
  std::string status_records() { return ask(0, "SELECT end_offset FROM weir.partitions WHERE topic = 'etl-status'").front(); }

  // The rows that a subscription to `totals` adds up to.
  struct Subscriber {
    size_t member = 0;
    uint64_t cursor = 0;
    std::map<std::string, int64_t> weights = {};
    int64_t epoch = 0;
    std::string warning = {};
  };
  static void add_changes(const Result<engine::FetchedRows>& rows, Subscriber& subscriber) {
    ASSERT_TRUE(rows) << "member " << subscriber.member << ": " << rows.error().describe();
    subscriber.cursor = rows->cursor;
    subscriber.warning += engine::warnings_text(rows->warnings);
    for (const columnar::Batch& batch : rows->batches) {
      for (uint32_t row = 0; row < batch.rows; ++row) {
        const auto cell = [&](size_t column) { return columnar::text_of(batch.columns[column]->value(row)); };
        EXPECT_GE(std::stoll(cell(0)), std::exchange(subscriber.epoch, std::stoll(cell(0))));
        subscriber.weights[cell(3) + "|" + cell(4)] += std::stoll(cell(2));
      }
    }
    std::erase_if(subscriber.weights, [](const auto& one) { return one.second == 0; });
  }
  Subscriber subscribe(size_t member, const std::string& query = "totals") {
    Subscriber subscriber{member};
    add_changes(world_.run(*machines_[member], lives_[member]->engine.open_cursor("SUBSCRIBE " + query, false, 1s)), subscriber);
    return subscriber;
  }
  void expect_subscribed(Subscriber& subscriber, const std::string& row) {
    const std::map<std::string, int64_t> expected{{row, 1}};
    for (int i = 0; i < 60 && subscriber.weights != expected && !HasFatalFailure(); ++i)
      add_changes(world_.run(*machines_[subscriber.member], lives_[subscriber.member]->engine.fetch(subscriber.cursor, 1s)),
                  subscriber);
    EXPECT_EQ(subscriber.weights, expected) << "at member " << subscriber.member;
  }

  OpenNameRules rules_;
};

// Property: all members report the same status, warnings and statistics, and publish nothing while idle. Fails if a member
// without the job reports nothing, or if idle epochs count as a change.
TEST_F(SqlReadsSim, status_is_the_same_everywhere) {
  create_view();
  execute(1, "INSERT INTO sales VALUES ('north', 50), ('south', 0)");
  expect_everywhere("SELECT state, rows, failed_rows, lag_records FROM weir.views", {"running|1|1|0"});
  expect_everywhere("SELECT job, objects, state, lag_records, replicas, in_sync_replicas FROM weir.jobs",
                    {"1|{totals}|running|0|1|1"});
  const size_t owner = owner_of("totals");
  for (size_t i = 0; i < kMembers; ++i) {
    EXPECT_THAT(warning_of(i, "SELECT * FROM totals"), HasSubstr("division by zero"));
    EXPECT_THAT(ask(i, "SHOW STATISTICS totals"), testing::Contains(testing::StartsWith("1|NULL|materialized view totals|1|")));
    EXPECT_EQ(lives_[i]->engine.objects().back().is_remote, i != owner);
  }
  world_.run_for(70s);  // the source becomes idle
  const std::string before = status_records();
  world_.run_for(60s);
  EXPECT_EQ(status_records(), before);
  execute((owner + 1) % kMembers, "ALTER MATERIALIZED VIEW totals PAUSE");
  expect_everywhere("SELECT state FROM weir.jobs", {"paused"});
  for (size_t i = 0; i < kMembers; ++i) EXPECT_THAT(warning_of(i, "SELECT * FROM totals"), HasSubstr("is paused"));
}

// Property: a statement sees the objects that were created, and after REFRESH the rows that were written, at any other member.
// Fails if a member binds with its old catalog, or if REFRESH returns before its follower has the rows.
TEST_F(SqlReadsSim, a_client_reads_its_own_changes) {
  create_view();
  execute(1, "CREATE MATERIALIZED VIEW grand AS SELECT sum(total) AS total FROM totals");
  for (size_t round = 0; round < 2 * kMembers; ++round) {
    const size_t reader = round % kMembers;
    const size_t writer = (round + 1) % kMembers;
    execute(writer, fmt::format("CREATE VIEW plain{} AS SELECT total FROM grand", round));
    EXPECT_THAT(ask(reader, fmt::format("SELECT count(*) < 2 FROM plain{}", round)), ElementsAre("t"));
    execute(writer, "INSERT INTO sales VALUES ('north', 100)");
    execute(reader, "REFRESH MATERIALIZED VIEW grand");
    EXPECT_THAT(ask(reader, "SELECT total FROM grand"), ElementsAre(std::to_string(round + 1)));
  }
}

// Property: subscriptions at the owner, the standby and a reader add up to the view's rows through moves and a crash. Fails if
// one ends, or misses the changes that happened while its job was reopened.
TEST_F(SqlReadsSim, subscriptions_continue_through_takeovers) {
  create_view();
  std::vector<Subscriber> subscribers;
  for (size_t i = 0; i < kMembers; ++i) subscribers.push_back(subscribe(i));
  subscribers.push_back(subscribe(0, "(SELECT lower(shop), total FROM totals WHERE shop = 'north')"));
  subscribers.push_back(subscribe(2, "(SELECT min(shop), sum(total) FROM totals)"));
  for (size_t round = 1; round <= 4; ++round) {
    const std::shared_ptr<Question> move = send(0, fmt::format("ALTER JOB totals MOVE TO {}", round % kMembers));
    for (int i = 0; i < 25; ++i) execute(1, "INSERT INTO sales VALUES ('north', 100)");
    ASSERT_TRUE(world_.run_until_true([&] { return move->answer.has_value(); }, 60s));
    EXPECT_THAT(lines_of(*move), ElementsAre("ALTER JOB"));
    for (Subscriber& subscriber : subscribers) expect_subscribed(subscriber, fmt::format("north|{}", 25 * round));
  }
  crash(1);
  execute(0, "INSERT INTO sales VALUES ('north', 100)");
  for (const size_t i : {0, 2, 3, 4}) expect_subscribed(subscribers[i], "north|101");
}

// Property: an idle cursor returns the rows of its epoch after the job has moved. Fails if a snapshot ends with its job.
TEST_F(SqlReadsSim, a_cursor_outlives_a_takeover) {
  create_view();
  const std::string sell =
      "INSERT INTO sales SELECT n::text, 100 FROM generate_series(1, 6500) n; REFRESH MATERIALIZED VIEW totals";
  const size_t owner = owner_of("totals");
  execute(owner, sell);
  engine::Engine& engine = lives_[owner]->engine;
  auto rows = world_.run(*machines_[owner], engine.open_cursor("SELECT total, repeat(md5(shop), 50) FROM totals", false));
  execute(owner, fmt::format("ALTER JOB totals MOVE TO {}", (owner + 1) % kMembers));
  execute(owner, sell);
  int64_t sum = 0;
  for (; rows; rows = world_.run(*machines_[owner], engine.fetch(rows->cursor))) {
    for (const columnar::Batch& batch : rows->batches) {
      for (uint32_t row = 0; row < batch.rows; ++row) sum += batch.columns[0]->get<int64_t>(row);
    }
  }
  EXPECT_EQ(sum, 6500);
}

// Property: ALTER JOB moves a job with those that read it, and rejects unknown names and missing permissions. SHOW JOBS lists
// only what the caller may describe. Fails if a statement returns before the move, or reveals a hidden object.
TEST_F(SqlReadsSim, users_move_and_list_jobs) {
  create_view();
  execute(1, "CREATE MATERIALIZED VIEW open_total AS SELECT sum(total) FROM totals");
  for (size_t member = 0; member < kMembers; ++member) {
    execute(0, fmt::format("ALTER JOB 2 MOVE TO '{}'", member));
    for (const engine::JobSummary& job : lives_[member]->engine.jobs().jobs) EXPECT_TRUE(job.is_owned) << job.job;
  }
  expect_everywhere("SELECT DISTINCT owner, preferred_owner FROM weir.jobs", {"2|2"});
  EXPECT_THAT(ask_as("admin", "ALTER JOB totals MOVE TO DEFAULT"), ElementsAre("ALTER JOB"));
  expect_everywhere("SELECT DISTINCT preferred_owner FROM weir.jobs", {"NULL"});
  EXPECT_THAT(ask(0, "ALTER JOB 7 MOVE TO 1"), ElementsAre(HasSubstr("job 7 does not exist")));
  EXPECT_THAT(ask(0, "ALTER JOB 1 MOVE TO NODE 7"), ElementsAre(HasSubstr("Jobs can run on")));
  EXPECT_THAT(ask(0, "ALTER JOB sales MOVE TO 1"), ElementsAre(HasSubstr("has no job")));
  EXPECT_THAT(ask_as("guest", "SHOW JOBS"), ElementsAre(testing::StartsWith("2|{open_total}|")));
  EXPECT_THAT(ask_as("guest", "ALTER JOB open_total MOVE TO 1"), ElementsAre(HasSubstr("permission denied")));
  EXPECT_THAT(ask_as("guest", "RESTORE CATALOG"), ElementsAre(HasSubstr("permission denied")));
}

// Property: a member that is cut off serves its rows with a warning that gives their age, and a lost topic says what to do.
// Fails if outdated rows look current.
TEST_F(SqlReadsSim, outdated_rows_come_with_a_warning) {
  create_view();
  execute(1, "INSERT INTO sales VALUES ('north', 50)");
  expect_everywhere("SELECT * FROM totals", {"north|2"});
  const size_t reader = (owner_of("totals") + 1) % kMembers;
  Subscriber subscriber = subscribe(reader);
  world_.run_for(2s);
  EXPECT_EQ(warning_of(reader, "SELECT * FROM totals"), "");
  world_.pause(broker_, 60s);
  world_.run_for(20s);
  EXPECT_THAT(warning_of(reader, "SELECT * FROM totals"), AllOf(HasSubstr("may be outdated"), HasSubstr(" ago")));
  EXPECT_THAT(warning_of(reader, "SHOW JOBS"), HasSubstr("not connected"));
  EXPECT_THAT(warning_of(reader, "SELECT * FROM totls"), HasSubstr("etl-catalog is unavailable"));
  add_changes(world_.run(*machines_[reader], lives_[reader]->engine.fetch(subscriber.cursor, 1s)), subscriber);
  EXPECT_THAT(subscriber.warning, HasSubstr("may be delayed"));
  world_.run_for(90s);
  EXPECT_EQ(warning_of(reader, "SELECT * FROM totals"), "");

  delete_topic("etl-status");
  execute(1, "INSERT INTO sales VALUES ('south', 50)");
  expect_everywhere("SELECT rows FROM weir.views", {"2"});
  delete_topic("etl-job-1");
  for (size_t i = 0; i < kMembers; ++i) crash(i);
  for (size_t i = 0; i < kMembers; ++i) start(i);
  expect_everywhere("SELECT state FROM weir.jobs", {"stopped"});
  EXPECT_THAT(warning_of(reader, "SHOW CREATE totals"), HasSubstr("drop the object and create it again"));
  delete_topic("etl-catalog");
  world_.run_for(10s);
  for (const char* const sql : {"SHOW JOBS", "SHOW VIEWS"}) EXPECT_THAT(warning_of(reader, sql), HasSubstr("RESTORE CATALOG"));
}

}  // namespace
}  // namespace weir
