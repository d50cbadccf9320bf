// Routes each request to its user's UserContext, creating the context on first use.
//
// Owner: the HTTP service. Call close() after the server has stopped.
//
// Shard: runs on the HTTP server's shard.
//
// Invariants: with kContextsMax contexts or more, of which kIdleContextsMin are idle, a new one replaces the least recently used
// idle one. Admission bounds those in use.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "weir/console/login/auth_handler.h"
#include "weir/console/user_context.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"

namespace weir::console {

class UserContextCache final : public AuthenticatedHandler {
 public:
  static constexpr size_t kContextsMax = 256;
  static constexpr ptrdiff_t kIdleContextsMin = 128;
  static constexpr Duration kIdleTimeout = 5min;  // an unused context is evicted after this time

  explicit UserContextCache(SharedServices services);
  ~UserContextCache() override;

  Task<http::Response> handle_as(auth::Caller caller, http::Request request) override;
  http::BodyRule body_rule(const http::Request& head) const override { return owner_context_.body_rule(head); }
  std::vector<std::string> routes() const { return owner_context_.routes(); }
  size_t size() const { return contexts_.size(); }
  Task<void> close();

 private:
  struct Entry {
    Entry(const SharedServices& services, auth::Caller caller) : context(services, std::move(caller)) {}
    UserContext context;
    int active_requests = 0;  // including streamed responses
    MonoTime last_used;
  };
  class Lease;
  class LeasedBody;
  std::shared_ptr<Entry> entry_for(const auth::Caller& caller);
  void evict(std::map<std::string, std::shared_ptr<Entry>>::iterator entry);
  void evict_idle();
  static Task<void> watch_idle(UserContextCache* self);

  SharedServices services_;
  UserContext owner_context_;
  std::map<std::string, std::shared_ptr<Entry>> contexts_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::console
