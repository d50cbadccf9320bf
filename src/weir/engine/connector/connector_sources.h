// Runs a task for each source that has a connector, and performs the I/O of the statements on such sources.
//
// Owner: Engine, on its shard. All non-const functions are called under the DDL lock. Once the objects are shared, the tasks
// belong to SharedSources, and statements send requests to their owners instead (failover/owner_requests.h).
//
// Invariants:
// - A source has at most one task, which is stopped before its successor starts.
// - DROP removes the remote resources before the source is removed from the file `objects`, so a crash cannot leave them
//   unnoticed. The topics are deleted afterwards, the checkpoint last.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/connect/status.h"
#include "weir/engine/catalog/object_store.h"
#include "weir/sql/resolution.h"

namespace weir::engine {

class RunningSource;

// Whether `entry`, which may be null, is a source with a connector. Its statement need not be valid.
bool has_source_connector(const ObjectEntry* entry);

class ConnectorSources {
 public:
  ConnectorSources(EngineContext& context, const ObjectStore& store);
  ~ConnectorSources();

  // Nullopt unless `name` is a source with a connector. If it is paused, its first warning is the reason: "paused by a user".
  std::optional<connect::Status> status(std::string_view name) const;
  // The sources with a connector that the object is, or reads directly or indirectly.
  std::vector<std::pair<std::string, connect::Status>> inputs_of(std::string_view name) const;
  // Empty unless the source is paused.
  std::string pause_reason(const ObjectEntry& source) const;

  // Validates the options, and asks the connector for its tables. Moves `request->at` to an invalid option.
  Task<Result<sql::Resolution>> resolve(sql::ResolveRequest* request, client::Patience patience);
  // Checks the change from the stored objects to `next`, and changes nothing. Adds warnings and notices to `result`.
  Task<Result<void>> check(const Objects* next, const std::vector<sql::Prepared>* statements, StatementResult* result);
  // Before `next` is stored: creates topics, and stops the dropped sources and removes their remote resources. Returns the topics
  // that are obsolete once it is stored.
  Task<Result<std::vector<std::string>>> begin_change(const Objects* next, StatementResult* result);
  // After it is stored: deletes those topics, adjusts the tasks, and executes RESUME and SNAPSHOT.
  Task<Result<void>> end_change(std::vector<std::string> obsolete, const std::vector<sql::Prepared>* statements,
                                StatementResult* result);

  // Pauses the sources whose owners lack a permission. Takes effect with the next reconcile().
  void set_unauthorized(std::map<std::string, Error, std::less<>> unauthorized) { unauthorized_ = std::move(unauthorized); }
  // Starts and stops tasks to match the stored objects.
  Task<void> reconcile();
  Task<void> stop_all();

 private:
  bool is_shared() const;

  EngineContext& context_;
  const ObjectStore& store_;
  std::map<std::string, std::unique_ptr<RunningSource>, std::less<>> sources_;
  std::map<std::string, Error, std::less<>> unauthorized_;
};

}  // namespace weir::engine
