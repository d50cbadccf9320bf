// The built-in lists of the live stream: ~about, ~throughput, ~topics, ~groups, ~objects, ~alerts, ~firings and ~jobs
// (docs/http.md, "Live updates").
//
// Owner: Console. The references must outlive it.
#pragma once

#include <span>

#include "weir/console/console_user.h"
#include "weir/console/engine_reader.h"
#include "weir/console/lists/cluster_lists.h"
#include "weir/console/lists/node_history.h"

namespace weir::console {

struct ListKind {
  std::string_view name;
  // The polling interval while the list has subscribers. If 0, it is read only after Live::list_changed.
  Duration period;
  bool depends_on_engine;  // the list changes only when the engine's state changes
  bool is_read_per_panel;  // the list is queried separately for each panel instead of once in full
};

class Lists {
 public:
  Lists(EngineReader& engine, client::Cluster& cluster, const NodeHistory& history, const ConsoleUser& user)
      : engine_(engine), cluster_lists_(cluster), history_(history), user_(user), clock_(cluster.environment().clock) {}

  static std::span<const ListKind> kinds();

  // Reads the list that `query` names. Errors: kNotFound for an unknown list, kInvalidArgument for an unknown column. Also
  // propagates errors from the engine and the cluster.
  Task<Result<engine::ViewRows>> read(engine::Engine::ReadQuery query);

 private:
  Task<Result<engine::ViewRows>> objects();
  Task<Result<engine::ViewRows>> alerts();
  Task<Result<engine::ViewRows>> firings(engine::Engine::ReadQuery query);

  EngineReader& engine_;
  ClusterLists cluster_lists_;
  const NodeHistory& history_;
  const ConsoleUser& user_;
  runtime::Clock& clock_;
};

}  // namespace weir::console
