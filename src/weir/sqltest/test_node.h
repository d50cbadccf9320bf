// A broker and a SQL engine on a simulated machine: its disk is memory, its network has no other host, and its clock advances
// only during these calls.
//
// Owner: one test. Destroying it discards everything.
//
// Errors: besides those of the operation, kDeadlineExceeded if it does not end in simulated time.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/alert/firing/firing.h"
#include "weir/engine/object_status.h"
#include "weir/engine/statement_result.h"
#include "weir/sqltest/records.h"

namespace weir::sqltest {

class TestNode {
 public:
  explicit TestNode(int64_t now_ms);
  ~TestNode();

  Result<void> start();
  int64_t now_ms() const;
  // Does nothing if that time has passed.
  void run_until(int64_t time_ms);

  Result<void> create_topic(const std::string& name, int32_t partitions);
  Result<void> produce(const GivenRecord& record, int64_t timestamp_ms);
  Result<std::vector<engine::StatementResult>> execute(const std::string& sql);
  Result<std::vector<alert::Firing>> firings(const std::string& alert);
  std::vector<engine::ObjectStatus> objects() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::sqltest
