// What the routes of SQL ask of the engine, which runs on another shard of the same process. Every result is a value.
//
// Owner    node. Shard    the HTTP server's.
// Errors   those of engine::Engine; kUnavailable while there is no engine.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "weir/console/engine_reader.h"

namespace weir::console {

// The statement of an HTTP request, which pg_stat_activity lists for as long as this exists.
class ListedStatement {
 public:
  virtual ~ListedStatement() = default;
  // To pass to execute() or ask(). Null: the statement is not listed.
  virtual std::shared_ptr<engine::Request> request() const { return nullptr; }
  // It has succeeded: its calls of pg_cancel_backend and pg_terminate_backend take effect.
  virtual void complete() {}
};

class EngineAccess : public EngineReader {
 public:
  // The statement is cancelled when `gone` stops, or by another session.
  virtual std::unique_ptr<ListedStatement> list_statement(std::string_view sql, const runtime::Endpoint& client,
                                                          const runtime::StopToken& gone) = 0;
  virtual Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql, engine::ExecuteOptions options) = 0;
  // As engine::Engine has them.
  virtual Task<Result<engine::FetchedRows>> ask(std::string sql, bool is_tidy, Duration patience,
                                                std::shared_ptr<engine::Request> request) = 0;
  virtual Task<Result<engine::FetchedRows>> fetch(uint64_t cursor, Duration patience) = 0;
  virtual Task<void> close_cursor(uint64_t cursor) = 0;
  // As engine::Engine::describe.
  virtual Task<Result<engine::Described>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                                   std::shared_ptr<engine::Request> request) = 0;
};

}  // namespace weir::console
