// What stands behind the door: whom it lets in, and what answers the SQL that he sends. Implemented by node over the engine.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/auth/gate.h"
#include "weir/engine/engine.h"
#include "weir/engine/session_registry.h"
#include "weir/runtime/network.h"

namespace weir::pgwire {

using runtime::Task;

// For one session.
class Asker {
 public:
  virtual ~Asker() = default;
  // As engine::Engine::execute, outside of any unit.
  virtual Task<Result<std::vector<engine::StatementResult>>> execute(std::string sql) = 0;
  // As engine::Engine has them.
  virtual Task<Result<engine::FetchedRows>> ask(std::string sql, Duration patience) = 0;
  virtual Task<Result<engine::FetchedRows>> fetch(uint64_t cursor) = 0;
  virtual Task<void> close_cursor(uint64_t cursor) = 0;
  // As engine::Engine::describe.
  virtual Task<Result<engine::Described>> describe(std::string sql, std::vector<columnar::Type> parameters) = 0;
};

class Doorkeeper {
 public:
  virtual ~Doorkeeper() = default;
  // Against which logins are checked. Null: nobody is asked who he is.
  virtual const auth::Gate* gate() const = 0;
  // False: there is no certificate.
  virtual bool can_encrypt() const = 0;
  // The rest of `plain` with TLS.
  virtual std::unique_ptr<runtime::Stream> encrypt(std::unique_ptr<runtime::Stream> plain) = 0;
  virtual std::unique_ptr<Asker> asker(auth::Caller caller) = 0;
  virtual engine::SessionRegistry& sessions() = 0;
};

}  // namespace weir::pgwire
