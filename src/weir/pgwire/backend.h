// What executes the SQL of a session. Implemented by node over the engine.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/auth/access_control.h"
#include "weir/engine/engine.h"
#include "weir/engine/request.h"
#include "weir/engine/session_registry.h"
#include "weir/runtime/network.h"

namespace weir::pgwire {

using runtime::Task;

// A statement of the session, and what cancels it while the call runs.
struct Submission {
  engine::RequestPtr request;
  runtime::StopToken stop;
};

// For one session.
class Backend {
 public:
  virtual ~Backend() = default;
  // As engine::Engine::execute, outside of any unit.
  virtual Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql, Submission submission) = 0;
  // As engine::Engine has them.
  virtual Task<Result<engine::FetchedRows>> query(std::string sql, Duration max_wait, Submission submission) = 0;
  virtual Task<Result<engine::FetchedRows>> fetch(uint64_t cursor) = 0;
  virtual Task<Result<void>> authorize(engine::RequestPtr request) = 0;
  virtual Task<void> close_cursor(uint64_t cursor) = 0;
  // As engine::Engine::describe.
  virtual Task<Result<engine::Described>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                                   Submission submission) = 0;
};

}  // namespace weir::pgwire
