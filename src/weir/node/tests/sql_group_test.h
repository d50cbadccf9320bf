// Test support: several engines that share their objects through the topics of a simulated node.
#pragma once

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "weir/client/admin.h"
#include "weir/node/node_run_test.h"
#include "weir/node/tests/engine_life_test.h"

namespace weir {

class SqlGroupSim : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;
  static constexpr size_t kMembers = 3;

  explicit SqlGroupSim(uint64_t seed = 1) : world_(seed, options()), broker_(world_.add_node("broker")) {
    for (size_t i = 0; i < kMembers; ++i) machines_[i] = &world_.add_node(fmt::format("sql{}", i));
  }
  static runtime::SimOptions options() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }
  void SetUp() override {
    ASSERT_TRUE(node::start_node(world_, broker_, node::simulated_node(), run_)) << run_.why();
    for (size_t i = 0; i < kMembers; ++i) start(i);
  }
  void TearDown() override {
    for (size_t i = 0; i < kMembers; ++i) {
      if (lives_[i] != nullptr) stop(i);
    }
  }

  virtual void configure(size_t /*member*/, engine::EngineOptions& /*options*/) {}
  // Each start has an empty directory, so all state comes from the topics.
  void start(size_t member) {
    engine::EngineOptions options{.dir = fmt::format("/sql{}", ++starts_), .sender = {}};
    options.authorizer = authorizer_;
    options.group = "etl";
    options.member = std::to_string(member);
    configure(member, options);
    lives_[member] = std::make_unique<EngineLife>(machines_[member]->environment(), std::move(options));
    machines_[member]->spawn(&EngineLife::live, lives_[member].get());
    ASSERT_TRUE(world_.run_until_true([&] { return lives_[member]->is_open; }, 60s));
  }
  void stop(size_t member) {
    lives_[member]->stop.request_stop();
    EXPECT_TRUE(world_.run_until_true([&] { return lives_[member]->is_over; }, 60s));
    crash(member);
  }
  void crash(size_t member) {
    world_.crash(*machines_[member]);
    lives_[member].reset();
    world_.restart(*machines_[member]);
  }

  Lines ask(size_t member, std::string sql) { return answer_of(world_, *machines_[member], *lives_[member], std::move(sql)); }
  void execute(size_t member, const std::string& sql, engine::ExecuteOptions options = {}) {
    const std::shared_ptr<Question> question = send(member, sql, std::move(options));
    ASSERT_TRUE(world_.run_until_true([&] { return question->answer.has_value(); }, 120s)) << sql;
    ASSERT_TRUE(*question->answer) << sql << ": " << lines_of(*question).front();
    EXPECT_THAT(engine::warnings_text((*question->answer)->back().warnings), testing::Not(testing::HasSubstr("SHOW JOBS")))
        << sql;
  }
  std::shared_ptr<Question> send(size_t member, std::string sql, engine::ExecuteOptions options = {}) {
    auto question = std::make_shared<Question>(Question{std::move(sql), {}, std::move(options)});
    machines_[member]->spawn(&EngineLife::put, lives_[member].get(), question);
    return question;
  }
  void expect_soon(size_t member, const std::string& sql, const Lines& expected) {
    Lines answer;
    for (int i = 0; i < 100 && (answer = ask(member, sql)) != expected; ++i) world_.run_for(300ms);
    EXPECT_EQ(answer, expected) << sql << " at member " << member;
  }
  void expect_everywhere(const std::string& sql, const Lines& expected) {
    for (size_t i = 0; i < kMembers; ++i) {
      if (lives_[i] != nullptr) expect_soon(i, sql, expected);
    }
  }
  size_t owner_of(std::string_view object) {
    const size_t asked = lives_[0] == nullptr ? 1 : 0;
    const Lines owner = ask(asked, fmt::format("SELECT owner FROM weir.jobs WHERE '{}' = ANY(objects)", object));
    EXPECT_THAT(owner, testing::ElementsAre(testing::AnyOf("0", "1", "2")));
    return owner.empty() ? 0 : static_cast<size_t>(owner.front().front() - '0') % kMembers;
  }

  static runtime::Task<Result<void>> remove_topic(EngineLife* life, std::string topic, bool keeps_topic) {
    client::Admin admin(life->cluster);
    const client::Patience patience{Deadline::at(life->env.executor.now() + 30s), {}};
    if (!keeps_topic) co_return co_await admin.delete_topic(std::move(topic), patience);
    WEIR_CO_CHECK(co_await admin.delete_records(std::move(topic), {{PartitionIndex(0), kNoOffset}}, patience));
    co_return Result<void>();
  }
  void delete_records(std::string topic) { ASSERT_TRUE(world_.run(*machines_[0], remove_topic(lives_[0].get(), topic, true))); }
  void delete_topic(std::string topic) { ASSERT_TRUE(world_.run(*machines_[0], remove_topic(lives_[0].get(), topic, false))); }
  size_t count_job_topics() {
    const auto topics = world_.run(*machines_[0], lives_[0]->cluster.all_topics({Deadline::never(), {}}));
    return static_cast<size_t>(
        std::ranges::count_if(*topics, [](const client::TopicPtr& topic) { return topic->name.starts_with("etl-job-"); }));
  }
  void create_totals() {
    execute(0,
            "CREATE TABLE sales (shop text, amount int) WITH (partitions = 1);"
            "CREATE MATERIALIZED VIEW totals AS SELECT shop, sum(amount) AS total FROM sales GROUP BY shop;"
            "CREATE SINK copied AS SELECT amount FROM sales");
    execute(1, "INSERT INTO sales VALUES ('north', 60), ('south', 40)");
    expect_everywhere(kTotal, {"100"});
    expect_soon(0, kCopied, {"2|100"});
    delete_records("sales");
  }

  static constexpr const char* kTotal = "SELECT sum(total) FROM totals";
  static constexpr const char* kCopied = "SELECT count(*), sum(amount) FROM topics.copied";

  node::NodeRun run_;
  runtime::SimWorld world_;
  runtime::SimNode& broker_;
  std::array<runtime::SimNode*, kMembers> machines_{};
  std::array<std::unique_ptr<EngineLife>, kMembers> lives_;
  engine::Authorizer* authorizer_ = nullptr;  // for the members that start later
  int starts_ = 0;
};

}  // namespace weir
