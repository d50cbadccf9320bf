// Test support: a SQL engine on a simulated machine.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "weir/engine/engine.h"
#include "weir/engine/object_status.h"
#include "weir/runtime/sim/world.h"

namespace weir {

struct Question {
  std::string sql;
  std::optional<Result<std::vector<engine::StatementResult>>> answer;
  engine::ExecuteOptions options = {};
};

// One run of an engine, from startup until it stops or its machine crashes.
struct EngineLife {
  explicit EngineLife(runtime::Environment environment, std::optional<engine::ClusterMembership> home = {},
                      engine::Authorizer* rules = nullptr)
      : EngineLife(environment,
                   engine::EngineOptions{.dir = "/sql", .sender = {}, .membership = std::move(home), .authorizer = rules}) {}
  EngineLife(runtime::Environment environment, engine::EngineOptions options)
      : env(environment), cluster(env, {.bootstrap = {{"broker", 9092}}}), engine(env, cluster, std::move(options)) {}

  static runtime::Task<void> live(EngineLife* life) {
    const Result<void> opened = co_await life->engine.open();
    EXPECT_TRUE(opened) << opened.error().describe();
    life->is_open = true;
    (void)co_await life->engine.run(life->stop.token());
    co_await life->cluster.shut_down();
    life->is_over = true;
  }
  static runtime::Task<void> put(EngineLife* life, std::shared_ptr<Question> question) {
    question->answer = co_await life->engine.execute(question->sql, question->options);
  }

  runtime::Environment env;
  client::Cluster cluster;
  engine::Engine engine;
  runtime::StopSource stop;
  bool is_open = false;
  bool is_over = false;
};

// Formats a result with one row or command tag per line. An error is its message, marked with "!".
inline std::vector<std::string> lines_of(const Question& question) {
  if (!question.answer) return {"!no answer"};
  if (!*question.answer) {
    const std::string& message = question.answer->error().message();
    return {"!" + message.substr(0, message.find('\n'))};
  }
  std::vector<std::string> lines;
  for (const engine::StatementResult& result : **question.answer) {
    if (!result.rows) {
      lines.push_back(result.tag);
      continue;
    }
    for (const std::vector<columnar::Value>& row : result.rows->rows) {
      std::string& line = lines.emplace_back();
      for (const columnar::Value& value : row) line += (line.empty() ? "" : "|") + (value.is_null() ? "NULL" : text_of(value));
    }
  }
  return lines;
}

inline std::vector<std::string> answer_of(runtime::SimWorld& world, runtime::SimNode& machine, EngineLife& life,
                                          std::string sql) {
  const auto question = std::make_shared<Question>(Question{std::move(sql), {}});
  machine.spawn(&EngineLife::put, &life, question);
  world.run_until_true([&] { return question->answer.has_value(); }, 120s);
  return lines_of(*question);
}

}  // namespace weir
