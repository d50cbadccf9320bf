// Samples the system views (sql/system_views.h) for the jobs that subscribe to them and for ad hoc queries.
//
// Owner: Engine, on its shard. It outlives the jobs.
//
// Invariants:
// - A view is sampled only while a job subscribes to it, and for a few seconds after a query has read it.
// - A job gets a view only after the cluster has responded, so it never acts on rows from before a restart or an idle period.
// - Each view is sampled on its own, so a slow one delays no other.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/callback.h"
#include "weir/engine/catalog/visible_objects.h"
#include "weir/engine/context.h"
#include "weir/engine/system/firing_source.h"
#include "weir/runtime/task_group.h"

namespace weir::admin {
class RecordTimes;
}

namespace weir::engine {

class ObjectStore;
class Privileges;

// The alerts whose firings a query may read; nullopt for all. Queries with the same scope share their rows.
using AlertScope = std::optional<Names>;

class SystemViews {
 public:
  SystemViews(EngineContext& context, const ObjectStore& store);
  ~SystemViews();

  // Nothing is sampled before this call, so that all stored jobs can subscribe first.
  void start(const Engine& engine, const FiringSource* firings);
  // Call it after EngineContext::stop was triggered.
  Task<void> close();

  // Whether `name` refers to a system view, and not to an object of the same name.
  bool contains(std::string_view name) const;

  // `on_ready` is called when subscribe() would return a view that it did not return before.
  void set_on_ready(Callback<> on_ready) { on_ready_ = on_ready; }
  // Keeps the view sampled until clear_subscriptions(). Returns null until it is current. `stored` is the job's copy of its rows.
  streams::View* subscribe(const std::string& name, const streams::Table& stored);
  void clear_subscriptions();

  // The scope of a query that reads `names`.
  Task<AlertScope> scope_of(const std::vector<std::string>* names, Privileges* privileges, const auth::Caller* caller) const;
  // Waits until the system views among `names` can be read. Errors: kUnavailable, kCancelled.
  Task<Result<void>> prepare(std::vector<std::string> names, AlertScope scope, runtime::StopToken stop);
  // Requires a successful prepare().
  const streams::View& view(std::string_view name, const AlertScope& scope) const;
  // The warning for a query that reads the view. Empty if all of its rows are current.
  std::string warning(std::string_view name, const AlertScope& scope) const;
  // The ends of the warnings for an object that reads stale system views, directly or through other objects.
  std::vector<std::string> stale_inputs_of(std::string_view object) const;

 private:
  struct Relation;

  using RelationKey = std::pair<std::string, AlertScope>;

  static RelationKey key_of(std::string_view name, const AlertScope& scope);
  Relation& relation(const std::string& name, const AlertScope& scope = {});
  void ensure_sampling(Relation& relation);
  static Task<void> run_sampler(SystemViews* self, Relation* relation);
  static Task<void> run_firing_sampler(SystemViews* self, Relation* relation);
  // Empty unless the view is being sampled and is stale.
  std::string staleness(const Relation& relation) const;

  EngineContext& context_;
  const ObjectStore& store_;
  const Engine* engine_ = nullptr;
  const FiringSource* firings_ = nullptr;
  MonoTime started_at_;
  Callback<> on_ready_;
  std::unique_ptr<admin::RecordTimes> record_times_;
  std::map<RelationKey, std::unique_ptr<Relation>> relations_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::engine
