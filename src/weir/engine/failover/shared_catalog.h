// Follows and changes the catalog in its topic. Each frame is the whole catalog, and a change is a compare-and-set.
//
// Owner: Failover, on the engine's shard. Any task may call it; calls take turns.
//
// Invariants:
// - The topic is created by the first change.
// - If the topic is lost, latest() keeps the last known catalog and changes are rejected.
#pragma once

#include <memory>
#include <optional>

#include "weir/base/callback.h"
#include "weir/base/function_ref.h"
#include "weir/chain/topic_log.h"
#include "weir/engine/failover/catalog_state.h"
#include "weir/engine/topic_names.h"
#include "weir/runtime/semaphore.h"

namespace weir::engine {

class SharedCatalog {
 public:
  // `on_change` is called after latest() has changed.
  SharedCatalog(client::Cluster& cluster, const TopicNames& names, Callback<> on_change)
      : cluster_(cluster), names_(names), on_change_(on_change) {}

  // Sets the catalog that applies until the topic has been read.
  void start_from(CatalogState copy) { latest_ = std::move(copy); }
  // Follows the topic until `stop`.
  Task<void> run(runtime::StopToken stop);
  // Call it after all other calls have resolved.
  Task<void> close();

  // A co_await may change the content.
  const CatalogState& latest() const { return latest_; }
  std::string latest_text() { return text_of(latest_, &entry_texts_); }
  // Why the catalog cannot be changed: its topic was lost, or cannot be read by this release.
  const std::optional<Error>& failure() const { return failure_; }

  // Reads all changes that were made before the call. Succeeds if there is no topic.
  Task<Result<void>> sync(client::Patience patience);
  // Applies `edit` to the current catalog and stores the result, unless it returns false. It is called again after each
  // concurrent change. Errors: those of `edit`; failure(). After kDeadlineExceeded and kCancelled the change may still take
  // effect.
  Task<Result<void>> update(FunctionRef<Result<bool>(CatalogState&)> edit, client::Patience patience);
  // Writes latest() to a new topic. Errors: 55000 unless the topic was lost.
  Task<Result<void>> restore(client::Patience patience);

 private:
  Task<Result<void>> acquire(client::Patience patience);
  Task<Result<void>> read_to_end(client::Patience patience);
  Task<Result<void>> read_open_log(client::Patience patience);
  Task<Result<void>> create(client::Patience patience);
  Task<Result<void>> open_new_log(client::Patience patience);
  Task<Result<void>> append(CatalogState next, client::Patience patience);
  void accept(const chain::Frame& frame);
  void set_failure(Error failure);
  void report_loss();

  client::Cluster& cluster_;
  const TopicNames& names_;
  Callback<> on_change_;
  CatalogState latest_;
  EntryTexts entry_texts_;
  std::optional<Error> failure_;
  std::unique_ptr<chain::TopicLog> log_;  // null until the topic is found
  bool has_frame_ = false;                // `log_` has returned or appended one
  runtime::Semaphore lock_{1};            // guards `log_`
  uint64_t begun_syncs_ = 0;              // counts the reads that sync() has begun
  uint64_t completed_sync_ = 0;           // the number of the last one that succeeded
  int waiting_ = 0;                       // for the lock
};

}  // namespace weir::engine
