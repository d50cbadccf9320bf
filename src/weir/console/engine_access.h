// The engine interface of the SQL routes. The engine runs on another shard of the same process, so every result is a value.
//
// Owner: the node.
//
// Shard: runs on the HTTP server's shard.
//
// Errors: propagates errors from engine::Engine. Returns kUnavailable while the engine is not running.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/console/engine_reader.h"

namespace weir::console {

// Lists the statement of an HTTP request in pg_stat_activity for the lifetime of this object.
class RegisteredStatement {
 public:
  virtual ~RegisteredStatement() = default;
  // The request to pass to the engine. Null if the statement is not listed.
  virtual std::shared_ptr<engine::Request> request() const { return nullptr; }
  // Call on success, to apply the statement's pg_cancel_backend and pg_terminate_backend calls.
  virtual void complete() {}
};

class EngineAccess : public EngineReader {
 public:
  // Registers a statement in pg_stat_activity. The statement is canceled when `disconnected` is triggered, or by another session.
  virtual std::unique_ptr<RegisteredStatement> register_statement(std::string_view sql, const runtime::Endpoint& client,
                                                                  const runtime::StopToken& disconnected) = 0;
  virtual Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql, engine::ExecuteOptions options) = 0;
  // Runs `work`, whose time is proportional to `bytes`. If they are many, it runs on another thread. Errors: kCancelled.
  virtual Task<Result<void>> compute(size_t bytes, FunctionRef<void()> work, runtime::StopToken disconnected) = 0;
  // These forward to engine::Engine.
  virtual Task<Result<engine::FetchedRows>> open_cursor(std::string sql, bool prefers_log_order, Duration max_wait,
                                                        std::shared_ptr<engine::Request> request) = 0;
  virtual Task<Result<engine::FetchedRows>> fetch(uint64_t cursor, Duration max_wait) = 0;
  virtual Task<void> close_cursor(uint64_t cursor) = 0;
  // Like engine::Engine::describe.
  virtual Task<Result<engine::StatementDescription>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                                              std::shared_ptr<engine::Request> request) = 0;
};

}  // namespace weir::console
