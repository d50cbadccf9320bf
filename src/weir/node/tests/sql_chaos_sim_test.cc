// Changes the objects of a group of engines at random, under inserts, while its members crash, stop and freeze.
#include <cstdlib>

#include "weir/base/sql_state.h"
#include "weir/node/tests/sql_group_test.h"

namespace weir {
namespace {

constexpr std::string_view kChaosQueries[] = {
    "SELECT k, v FROM {0} WHERE v % 3 <> 0",
    "SELECT k % 3 AS k, (sum(v) % 1000)::int AS v FROM {0} GROUP BY 1",
    "SELECT k, max(v) AS v FROM {0} GROUP BY k",
    "SELECT k, v FROM {0} UNION SELECT v % 7, k FROM {1}",
};

class SqlChaosSim : public SqlGroupSim, public testing::WithParamInterface<uint64_t> {
 protected:
  struct Object {
    std::string kind;
    std::string name;
    std::string_view query = {};        // empty if the object is never replaced or dropped
    std::array<size_t, 2> inputs = {};  // earlier objects
  };
  using Objects = std::vector<Object>;

  SqlChaosSim() : SqlGroupSim(GetParam()) {}

  size_t draw(size_t below) { return random_.below(below); }
  Duration draw_time(size_t below_ms) { return static_cast<int64_t>(draw(below_ms)) * 1ms; }
  static std::string query_of(const Objects& objects, const Object& view) {
    return fmt::format(fmt::runtime(view.query), objects[view.inputs[0]].name, objects[view.inputs[1]].name);
  }

  // Returns a statement, and applies it to `objects`.
  std::string draw_change(Objects& objects) {
    const size_t views = objects.size() - fixed_objects_;
    const size_t kind = draw(8);
    if (kind < 3) {
      const size_t index = fixed_objects_ + (kind == 0 || views == 0 ? views : draw(views));
      if (index == objects.size()) objects.push_back({"MATERIALIZED VIEW", fmt::format("o{}", ++names_)});
      Object& view = objects[index];
      view.query = kChaosQueries[draw(std::size(kChaosQueries))];
      for (size_t& input : view.inputs) input = fixed_objects_ - 1 + draw(index - fixed_objects_ + 1);
      return fmt::format("CREATE OR REPLACE MATERIALIZED VIEW {} AS {}", view.name, query_of(objects, view));
    }
    if (kind == 3 && views > 0) {
      const std::string name = objects.back().name;
      objects.pop_back();
      return "DROP MATERIALIZED VIEW " + name;
    }
    Object& object = objects[draw(objects.size())];
    const std::string alter = fmt::format("ALTER {} {} ", object.kind, object.name);
    // The name of a transactional sink cannot change.
    if (kind > 5 && object.name != "atomic") return alter + "RENAME TO " + (object.name = fmt::format("o{}", ++names_));
    return alter + (kind == 4 ? "PAUSE" : "RESUME");
  }

  void disturb(size_t victim) {
    if (world_.now() < frozen_until_[victim]) return;
    const size_t kind = draw(8);
    history_ += fmt::format("  fault {} of member {}\n", kind, victim);
    if (lives_[victim] == nullptr) return start(victim);
    if (kind < 2) crash(victim);
    if (kind == 2) stop(victim);
    if (kind == 3 || kind == 4) {
      const Duration time = draw_time(15'000);
      world_.pause(*machines_[victim], time);
      frozen_until_[victim] = world_.now() + time;
    }
    if (kind == 5) world_.pause(broker_, draw_time(8'000));
    if (lives_[victim] == nullptr && draw(3) > 0) start(victim);
  }

  void run_round(int round) {
    const size_t client = draw(kMembers);
    world_.run_until(std::max(world_.now(), frozen_until_[client]));
    if (lives_[client] == nullptr) start(client);
    Objects next = objects_;
    const std::array questions{send(client, draw_change(next)), send(client, fmt::format("INSERT INTO log VALUES ({})", round)),
                               send(client, fmt::format("INSERT INTO pairs VALUES ({}, {})", round % 8, draw(10)))};
    world_.run_for(draw_time(draw(3) == 0 ? 500 : 30));
    disturb((client + 1 + draw(kMembers - 1)) % kMembers);
    for (const std::shared_ptr<Question>& question : questions)
      ASSERT_TRUE(world_.run_until_true([&] { return question->answer.has_value(); }, 120s)) << question->sql;
    const Question& change = *questions[0];
    history_ += fmt::format("at member {}: {}: {}\n", client, change.sql, lines_of(change).front());
    if (*change.answer)
      objects_ = std::move(next);
    else
      EXPECT_EQ(change.answer->error().sql_state(), SqlState::kObjectNotInPrerequisiteState) << lines_of(change).front();
    ASSERT_THAT(lines_of(*questions[1]), testing::ElementsAre("INSERT 0 1"));
    world_.run_for(draw_time(draw(4) == 0 ? 5000 : 30));
  }

  Prng random_ = world_.stream("test", "chaos");
  Objects objects_;
  size_t fixed_objects_ = 0;  // the last of them is the input of the random views
  int names_ = 0;
  std::array<MonoTime, kMembers> frozen_until_{};
  std::string history_;
};

// Property: after random crashes, stops, freezes and changes of the objects, every view equals its query at every member, and
// each sink has written each row once. Fails if a row is lost or repeated, if a job never runs again, or if a topic is left over.
TEST_P(SqlChaosSim, views_and_sinks_stay_exact) {
  execute(0,
          "CREATE TABLE pairs (k int PRIMARY KEY, v int) WITH (partitions = 2); CREATE TABLE log (n int) WITH (partitions = 2);"
          "CREATE SINK plain AS SELECT n FROM log WITH (partitions = 2);"
          "CREATE SINK atomic AS SELECT n FROM log WITH (partitions = 2, transactional = true);"
          "CREATE MATERIALIZED VIEW logged AS SELECT n FROM log;"
          "CREATE MATERIALIZED VIEW base AS SELECT k, v FROM pairs");
  execute(1, "CREATE SINK indirect FROM logged WITH (partitions = 1)");
  objects_ = {{"SINK", "plain"},
              {"SINK", "atomic"},
              {"SINK", "indirect"},
              {"MATERIALIZED VIEW", "logged"},
              {"MATERIALIZED VIEW", "base"}};
  fixed_objects_ = objects_.size();
  constexpr int kRounds = 40;
  for (int round = 0; round < kRounds && !HasFailure(); ++round) run_round(round);
  SCOPED_TRACE(history_);
  ASSERT_FALSE(HasFailure());
  for (size_t i = 0; i < kMembers; ++i) {
    if (lives_[i] == nullptr) start(i);
  }
  world_.run_for(60s);
  for (const Object& object : objects_) execute(0, fmt::format("ALTER {} {} RESUME", object.kind, object.name));
  expect_soon(0, "SELECT job, objects, state, reason FROM weir.jobs WHERE state <> 'running'", {});
  world_.run_for(10s);
  for (size_t i = fixed_objects_ - 1; i < objects_.size(); ++i) {
    const std::string query = i < fixed_objects_ ? "SELECT k, v FROM pairs" : query_of(objects_, objects_[i]);
    expect_everywhere(fmt::format("SELECT * FROM {} ORDER BY k, v", objects_[i].name),
                      ask(0, fmt::format("SELECT * FROM ({}) q ORDER BY k, v", query)));
  }
  for (const std::string_view topic : {"plain", "atomic", "indirect"})
    expect_soon(0, fmt::format("SELECT count(*), count(DISTINCT n) FROM topics.{}", topic), {fmt::format("{0}|{0}", kRounds)});
  world_.run_for(60s);
  const auto job_topics = count_job_topics();
  EXPECT_EQ(job_topics, ask(0, "SELECT job FROM weir.jobs").size());
}

uint64_t chaos_seeds() { return std::getenv("WEIR_LONG") == nullptr ? 2 : 16; }  // NOLINT(concurrency-mt-unsafe)
INSTANTIATE_TEST_SUITE_P(Seeds, SqlChaosSim, testing::Range<uint64_t>(1, chaos_seeds() + 1));

}  // namespace
}  // namespace weir
