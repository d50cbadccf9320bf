// What the routes of SQL ask of the engine, which runs on another shard of the same process. Every result is a value.
//
// Owner    node. Shard    the HTTP server's.
// Errors   those of engine::Engine; kUnavailable while there is no engine.
#pragma once

#include <string>
#include <vector>

#include "weir/console/engine_reader.h"

namespace weir::console {

class EngineAccess : public EngineReader {
 public:
  virtual Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql, engine::ExecuteOptions options) = 0;
  // As engine::Engine has them.
  virtual Task<Result<engine::FetchedRows>> ask(std::string sql, bool is_tidy, Duration patience) = 0;
  virtual Task<Result<engine::FetchedRows>> fetch(uint64_t cursor, Duration patience) = 0;
  virtual Task<void> close_cursor(uint64_t cursor) = 0;
  // As engine::Engine::describe.
  virtual Task<Result<engine::Described>> describe(std::string sql, std::vector<columnar::Type> parameters) = 0;
};

}  // namespace weir::console
