// What the listener of endpoints needs from the engine. Statements run with the permissions of the endpoint's owner, and their
// errors must not be shown to the caller.
//
// Owner: Engine.
//
// Shard: called on the engine's shard, except for is_current().
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/auth/secret.h"
#include "weir/engine/generic_plan.h"
#include "weir/engine/statement_result.h"
#include "weir/sql/endpoint.h"

namespace weir::engine {

// The state of an endpoint at one moment.
struct ServedEndpoint {
  std::string name;
  std::shared_ptr<const sql::Endpoint> definition;  // another one after a change of the endpoint or of what it reads
  std::string comment = {};
  auth::Caller owner = {};
  std::optional<uint64_t> version = {};  // of Privileges
  bool is_stale = false;                 // an input has stopped or is behind
  auth::Secret secret = {};              // of its signatures
  bool is_copy = false;                  // of weir sql load --schema, so only Weir's users may call it
};
using ServedEndpointPtr = std::shared_ptr<const ServedEndpoint>;

class EndpointAccess {
 public:
  // Errors: kNotFound, also unless `is_copy` matches; any other if the endpoint is invalid, its owner lacks a permission, or its
  // secret cannot be read.
  virtual runtime::Task<Result<ServedEndpointPtr>> find(std::string name, bool is_copy) = 0;
  // Whether `user` may call the copy `name`, if it exists. Errors: kTopicAuthorizationFailed.
  virtual runtime::Task<Result<void>> authorize(auth::Caller user, std::string name, bool is_insert) = 0;
  // Whether the objects and the owner's permissions are unchanged since find().
  virtual bool is_current(const ServedEndpoint& endpoint) const = 0;
  // All valid endpoints except those of copies, with only their names, definitions and comments.
  virtual std::vector<ServedEndpoint> list() const = 0;

  // Null if the text, from sql::Endpoint::text_for(), is not a lookup. Like execute(), the plan returns up to one row more than
  // the endpoint's limit.
  virtual runtime::Task<GenericPlanPtr> plan(ServedEndpointPtr endpoint, std::string text) = 0;
  // DirectRead::pin() within the endpoint's time limit. Errors: kDeadlineExceeded.
  virtual runtime::Task<Result<DirectRead::Pin>> pin(ServedEndpointPtr endpoint, GenericPlanPtr plan) = 0;
  // Errors: kDeadlineExceeded, and those of Engine::execute().
  virtual runtime::Task<Result<ViewRows>> execute(ServedEndpointPtr endpoint, std::vector<columnar::Value> values) = 0;

  // From now on, changed() reports `id` whenever the result for these values may have changed.
  virtual void watch(uint64_t id, ServedEndpointPtr endpoint, std::vector<columnar::Value> values) = 0;
  virtual void unwatch(uint64_t id) = 0;
  // Returns as soon as there is an ID, and otherwise after `within`. Call it in a loop while anything is watched.
  virtual runtime::Task<std::vector<uint64_t>> changed(Duration within) = 0;

 protected:
  ~EndpointAccess() = default;
};

}  // namespace weir::engine
