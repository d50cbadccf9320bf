// Test fixture: a SQL engine on one simulated machine, connected to a node on another.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/node/node_run_test.h"
#include "weir/node/tests/engine_life_test.h"

namespace weir {

class SqlSim : public testing::Test {
 protected:
  explicit SqlSim(uint64_t seed = 1)
      : world_(seed, quiet()), broker_(world_.add_node("broker")), machine_(world_.add_node("sql")) {}
  void SetUp() override {
    ASSERT_TRUE(node::start_node(world_, broker_, node::simulated_node(), run_)) << run_.why();
    start();
  }
  void TearDown() override {
    if (life_) stop();
  }
  static runtime::SimOptions quiet() {
    runtime::SimOptions options;
    options.log_level = LogLevel::kError;
    return options;
  }

  void start() {
    life_ = std::make_unique<EngineLife>(machine_.environment(), options_);
    machine_.spawn(&EngineLife::live, life_.get());
    world_.run_until_true([&] { return life_->is_open; }, 60s);
    ASSERT_TRUE(life_->is_open);
  }
  void stop() {
    life_->stop.request_stop();
    world_.run_until_true([&] { return life_->is_over; }, 60s);
    EXPECT_TRUE(life_->is_over);
    life_.reset();
  }
  void crash() {
    world_.crash(machine_);
    life_.reset();
    world_.restart(machine_);
  }

  std::vector<std::string> ask(std::string sql) { return answer_of(world_, machine_, *life_, std::move(sql)); }
  // Repeats the query until it returns the expected result, because views update asynchronously.
  void expect_soon(const std::string& sql, const std::vector<std::string>& expected) {
    std::vector<std::string> answer;
    for (int i = 0; i < 100 && (answer = ask(sql)) != expected; ++i) world_.run_for(100ms);
    EXPECT_EQ(answer, expected) << sql;
  }

  node::NodeRun run_;
  runtime::SimWorld world_;
  runtime::SimNode& broker_;
  runtime::SimNode& machine_;
  engine::EngineOptions options_{.dir = "/sql", .sender = {}};  // for the next start
  std::unique_ptr<EngineLife> life_;
};

}  // namespace weir
