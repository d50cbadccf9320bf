// The lists that the node keeps for its pages: ~about ~flow ~topics ~groups ~objects ~alerts ~firings. docs/http.md, "Live".
//
// Owner    Console. What is referred to outlives it.
#pragma once

#include <span>

#include "weir/console/console_user.h"
#include "weir/console/engine_reader.h"
#include "weir/console/lists/cluster_lists.h"
#include "weir/console/lists/node_history.h"

namespace weir::console {

struct ListKind {
  std::string_view name;
  // How often it is read while somebody looks; 0: when it is said to have changed.
  Duration period;
  bool follows_engine;  // as long as the engine has changed nothing, neither has this
  bool is_long;         // only what somebody wants of it is read
};

class Lists {
 public:
  Lists(EngineReader& engine, client::Cluster& cluster, const NodeHistory& history, const ConsoleUser& user)
      : engine_(engine), cluster_lists_(cluster), history_(history), user_(user), clock_(cluster.environment().clock) {}

  static std::span<const ListKind> kinds();

  // What of one of them somebody wants to see. Errors: kNotFound (no such list), kInvalidArgument (no such column), and those of
  // the engine and the cluster.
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
