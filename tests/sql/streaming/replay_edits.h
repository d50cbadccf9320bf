// The \replace command (README.md): plans the statements of a script again with some of them edited, and continues or rebuilds
// each dataflow.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "replay_views.h"
#include "weir/engine/catalog/definitions.h"
#include "weir/streams/planted_bug.h"

namespace weir::replay {

class Pipeline {
 public:
  struct Edit {
    std::vector<std::string> statements;
    std::string renamed = {};  // the view that the statement with a new name replaces
    bool is_dry_run = false;
  };
  using Outcomes = std::map<std::string, std::string>;  // of the dataflows that are affected

  Pipeline(sql::Catalog& catalog, Views& views) : catalog_(catalog), views_(views) {}

  // Starts what a statement creates, if anything.
  void add(const sql::Prepared& statement);
  void remove(const std::string& name);
  Outcomes replace(const Edit& edit);
  void plant(streams::PlantedBug bug) { planted_ = bug; }

 private:
  struct Statement {
    std::string name;
    std::string text;
    int planner_version = 0;
  };

  std::vector<Statement> edited_statements(const Edit& edit) const;

  sql::Catalog& catalog_;
  Views& views_;
  std::vector<Statement> statements_;
  engine::Definitions definitions_;
  streams::PlantedBug planted_ = streams::PlantedBug::kNone;
};

}  // namespace weir::replay
