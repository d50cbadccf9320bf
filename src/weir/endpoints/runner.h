// Finds endpoints and computes their results as JSON. A lookup runs on this shard, without a call to the engine.
//
// Owner: Handler.
//
// Shard: runs on the listener's shard.
//
// Errors: all are for the caller, and reveal nothing about the statement. The cause is logged.
#pragma once

#include <map>
#include <string>
#include <unordered_map>
#include <vector>

#include "weir/engine/endpoint_access.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/shard.h"

namespace weir::endpoints {

using engine::ServedEndpointPtr;

// Outlives the handler.
class Backend {
 public:
  // Errors: the reason why the engine is unavailable.
  virtual Result<engine::EndpointAccess*> engine() const = 0;
  // Fails for a statement that must not run, because it has crashed the process.
  virtual Result<void> check_statement(std::string_view sql) const = 0;
  virtual runtime::Shard& own_shard() const = 0;
  virtual runtime::Shard& engine_shard() const = 0;

 protected:
  ~Backend() = default;
};

// A result, before its staleness is added.
struct ResultRows {
  std::string json;  // an array of objects
  bool is_truncated = false;

  std::string body(bool is_stale) const;
};

class Runner {
 public:
  // The age up to which the staleness and the secret of an endpoint are reused.
  static constexpr Duration kLeaseTime = 200ms;
  static constexpr size_t kResultBytesMax = 8 << 20;

  Runner(runtime::Environment& environment, const Backend& backend) : environment_(environment), backend_(backend) {}

  // Errors: kNotFound, kUnavailable.
  Task<Result<ServedEndpointPtr>> find(std::string name, bool is_copy);
  // As in engine::EndpointAccess; also kUnavailable.
  Task<Result<void>> authorize(auth::Caller user, std::string name, bool is_insert);
  // Never waits. Nullopt if run() is needed. `values` are unchanged afterwards.
  std::optional<ResultRows> try_run(const engine::ServedEndpoint& endpoint, std::vector<columnar::Value>& values);
  // Errors: kInvalidArgument, kAlreadyExists, kMessageTooLarge, kDeadlineExceeded, kUnavailable.
  Task<Result<ResultRows>> run(ServedEndpointPtr endpoint, std::vector<columnar::Value> values);
  // Logs `cause`, and returns the error for the caller.
  Error report(const std::string& endpoint, const Error& cause);

  // Runs `fn` on the engine's shard. The engine must have been available.
  template <typename Fn>
  auto call(Fn fn) {
    return runtime::call(backend_.own_shard(), backend_.engine_shard(), std::move(fn));
  }
  const Backend& backend() const { return backend_; }
  engine::EndpointAccess& engine() const { return *engine_; }  // after find() has succeeded

 private:
  struct CachedPlan {
    engine::GenericPlanPtr plan;  // null if the statement has none, and while it is planned
    uint32_t uses_to_skip = 0;    // after a lookup has read too much for this shard
  };
  struct Entry {
    ServedEndpointPtr endpoint;
    MonoTime until;
    std::unordered_map<std::string, CachedPlan> plans;  // by text
  };

  // Null if the endpoint has changed since it was found.
  Entry* entry_of(const engine::ServedEndpoint& endpoint);
  CachedPlan* cached_plan(const engine::ServedEndpoint& endpoint, const std::string& text);
  std::optional<ResultRows> read(const engine::ServedEndpoint& endpoint, CachedPlan& cached, const engine::ServedRows& rows,
                                 std::vector<columnar::Value>& values) const;
  // Nullopt if the engine must execute the statement.
  Task<Result<std::optional<ResultRows>>> look_up(ServedEndpointPtr endpoint, std::string text,
                                                  std::vector<columnar::Value>* values);

  runtime::Environment& environment_;
  const Backend& backend_;
  engine::EndpointAccess* engine_ = nullptr;  // set by the first find() that reaches it
  std::unordered_map<std::string, Entry> entries_;
  std::map<std::string, MonoTime> logged_at_;
};

}  // namespace weir::endpoints
