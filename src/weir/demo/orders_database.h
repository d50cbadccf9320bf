// The PostgreSQL part of the demo: stores the shop's purchases in an orders table, from which the node maintains a view and a
// warehouse table in the same database.
//
// Owner: the command.
//
// Shard: confined to a single shard.
//
// Invariants: all tables are in a schema that open() creates. An existing schema of that name is never changed.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/demo/demo_node.h"
#include "weir/demo/scenario.h"
#include "weir/postgres/connection.h"

namespace weir::demo {

class OrdersDatabase {
 public:
  OrdersDatabase(runtime::Environment& env, std::string url) : env_(env), url_(std::move(url)) {}

  // Creates the orders table, and the source, the view and the sink on `node`. The password is read from $PGPASSWORD.
  Task<Result<void>> open(DemoNode& node);
  // Inserts an order for each purchase, and marks the orders that are more than ten seconds old as shipped.
  Task<Result<void>> store(std::vector<ScenarioEvent> purchases);
  // Waits up to `timeout` for the warehouse table to equal PostgreSQL's own result of the view's query. Returns the number of
  // rows that differ.
  Task<Result<uint64_t>> compare(Duration timeout, runtime::StopToken stop);
  // Drops what open() created, including the replication slot. With `keeps_tables`, the schema remains.
  Task<Result<void>> close(DemoNode& node, bool keeps_tables);

  uint64_t orders() const { return orders_; }

 private:
  Task<Result<void>> connect();

  runtime::Environment& env_;
  std::string url_;
  std::string connection_options_;  // for the WITH clauses of the source and the sink
  std::unique_ptr<postgres::Connection> connection_;
  uint64_t orders_ = 0;
  bool has_schema_ = false;
  bool has_source_ = false;
};

}  // namespace weir::demo
