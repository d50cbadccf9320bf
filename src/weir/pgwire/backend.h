// Executes the SQL of one session. The node implements it on top of the engine.
#pragma once

#include <string>
#include <vector>

#include "weir/auth/access_control.h"
#include "weir/engine/engine.h"
#include "weir/engine/generic_plan.h"
#include "weir/engine/request.h"
#include "weir/engine/session_registry.h"
#include "weir/runtime/network.h"

namespace weir::pgwire {

// The request context of a statement, and the token that cancels the call.
struct CallContext {
  engine::RequestPtr request;
  runtime::StopToken stop;
};

class Backend {
 public:
  virtual ~Backend() = default;
  // Like engine::Engine::execute, but the created objects do not belong to any unit.
  virtual Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql, CallContext call_context) = 0;
  // These forward to the engine. `query` opens a cursor and waits up to `max_wait` for the first rows.
  virtual Task<Result<engine::FetchedRows>> query(std::string sql, Duration max_wait, CallContext call_context) = 0;
  virtual Task<Result<engine::FetchedRows>> fetch(uint64_t cursor) = 0;
  virtual Task<Result<void>> authorize(engine::RequestPtr request) = 0;
  virtual Task<void> close_cursor(uint64_t cursor) = 0;
  // Like the functions of engine::Engine.
  virtual Task<Result<engine::GenericPlanPtr>> plan(std::string sql, size_t parameters, CallContext call_context) = 0;
  virtual bool is_current(const engine::GenericPlan& plan) const = 0;
  // Calls engine::DirectRead::pin.
  virtual Task<Result<engine::DirectRead::Pin>> pin(engine::GenericPlanPtr plan, runtime::StopToken stop) = 0;
  // Like engine::Engine::describe.
  virtual Task<Result<engine::StatementDescription>> describe(std::string sql, std::vector<columnar::Type> parameters,
                                                              CallContext call_context) = 0;
};

}  // namespace weir::pgwire
