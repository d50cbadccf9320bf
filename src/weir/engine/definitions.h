// What each job must carry, worked out from the prepared statements. Pure.
//
// A view of another job cannot be read epoch by epoch, so a part that reads one computes it too: its plan is put in the place of
// the view's name. Two parts are the same when all that they compute is the same, whatever their statements look like.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/sql/prepare.h"
#include "weir/streams/plan.h"
#include "weir/streams/sink_definition.h"

namespace weir::engine {

// A materialized view, an alert or a sink, as a job is given it.
struct PartDefinition {
  std::string name;
  std::variant<streams::ViewDefinition, alert::Definition, streams::SinkDefinition> what;

  const streams::PlanPtr& plan() const;
  bool is_alert() const { return std::holds_alternative<alert::Definition>(what); }
};

// Everything that the statements in force define.
class Definitions {
 public:
  void add(const sql::Prepared& prepared);
  void remove(std::string_view name);

  const PartDefinition* part(std::string_view name) const;
  const streams::SourceDefinition* source(std::string_view name) const;
  // The first source that reads `topic`.
  const streams::SourceDefinition* source_of_topic(std::string_view topic) const;

  // The part for a job that carries the views named `beside` before it.
  PartDefinition for_job(std::string_view name, const std::vector<std::string>& beside) const;
  // The sources that `parts` read, each once, by name.
  std::vector<streams::SourceDefinition> sources_of(const std::vector<PartDefinition>& parts) const;
  // The same for the same results: state of another one is of no use.
  std::string fingerprint(std::string_view name) const;

 private:
  streams::PlanPtr inlined(const streams::PlanPtr& plan, const std::vector<std::string>& beside) const;

  std::map<std::string, streams::SourceDefinition, std::less<>> sources_;
  std::map<std::string, PartDefinition, std::less<>> parts_;
};

}  // namespace weir::engine
