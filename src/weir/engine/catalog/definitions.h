// The definitions of sources and dataflows, derived from prepared statements. Performs no I/O.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/base/function_ref.h"
#include "weir/sql/prepare.h"
#include "weir/streams/late/late_spec.h"
#include "weir/streams/plan.h"
#include "weir/streams/sink/sink_definition.h"
#include "weir/streams/view/needed_rows.h"
#include "weir/streams/view/view_layout.h"

namespace weir::engine {

// A materialized view, an alert or a sink, as a job runs it.
struct DataflowDefinition {
  std::string name;
  std::variant<streams::ViewDefinition, alert::Definition, streams::SinkDefinition> definition;
  std::vector<streams::SourceDefinition> sources = {};  // the sources that the plan reads, sorted by name
  std::vector<streams::ViewLayout> views = {};          // the views that the plan subscribes to, sorted by name
  streams::LateSpec late = {};
  std::vector<std::string> traced_readers = {};  // of a view with late routes: the dataflows that read it
  bool keeps_history = false;   // on_change = 'keep_history': an edit leaves stored rows as they are, where it can
  bool narrows_copies = false;  // the planner rule of this name

  const streams::PlanPtr& plan() const;
  bool is_alert() const { return std::holds_alternative<alert::Definition>(definition); }
  // Null unless the dataflow is a sink with a connector.
  const streams::ConnectorSinkDefinition* connector() const;
  bool is_view() const { return std::holds_alternative<streams::ViewDefinition>(definition); }
};

// Returns a signature that is equal for two dataflows if either can continue from the stored state of the other.
std::string state_signature(const DataflowDefinition& dataflow);
// Returns a signature that is equal for two dataflows that compute the same rows. Source columns that a dataflow does not read
// are ignored.
std::string result_signature(const DataflowDefinition& dataflow);
// Parts of those signatures. The first is the key of a dataflow, with the topic or the connector of a sink or the times of an
// alert.
std::string output_text(const DataflowDefinition& dataflow);
// The options with which a source reads its topic, without the list of columns.
std::string source_options_text(const streams::SourceDefinition& source);
// How the nested and computed columns among `columns` and the event time get their values, with the types of what they read.
std::string derived_columns_text(const streams::SourceDefinition& source, std::vector<size_t> columns);

// Replaces the plan by the one that is loaded from its stored form, and asserts that both are equal.
void reload_plan(DataflowDefinition& dataflow);

alert::Definition alert_of(const sql::CreateAlert& made);

// The sources and dataflows that a list of statements defines. A copy takes constant time.
class Definitions {
 public:
  void add(const sql::Prepared& prepared, const sql::PlannerRules& rules = {});
  void remove(std::string_view name);

  // False if no source that was ever added has a late topic.
  bool may_have_late_topics() const { return may_have_late_topics_; }
  bool has_dataflow(std::string_view name) const { return dataflows_.contains(name); }
  const streams::SourceDefinition* source(std::string_view name) const;
  // The first source of `visible` that reads `topic`, other than as change events.
  const streams::SourceDefinition* source_of_topic(std::string_view topic, const sql::Catalog& visible) const;

  // The number of steps of the plan that for_job() would return, up to `steps_max`: inlining can grow exponentially.
  size_t inlined_steps(std::string_view name, const std::vector<std::string>& not_inlined, size_t steps_max) const;
  // Returns the definition that a job runs. See PlanRecipe for `not_inlined`.
  DataflowDefinition for_job(std::string_view name, const std::optional<std::vector<std::string>>& not_inlined) const;

 private:
  void add_source(const std::string& name, const streams::SourceDefinition& source);
  void add_dataflow(DataflowDefinition dataflow, const sql::PlannerRules& rules);
  const DataflowDefinition& dataflow(std::string_view name) const;
  streams::PlanPtr inlined(const streams::PlanPtr& plan, const std::vector<std::string>& except) const;

  PersistentMap<std::string, std::shared_ptr<const streams::SourceDefinition>> sources_;
  PersistentMap<std::string, std::shared_ptr<const DataflowDefinition>> dataflows_;
  bool may_have_late_topics_ = false;
};

// Visits each step of the plan, even a shared one, once.
void visit_steps_once(const streams::PlanNode& plan, FunctionRef<void(const streams::PlanNode&)> visit);
// The properties of `view` by which the methods of `plan` were chosen; null if no method reads the view.
const streams::PlanProperties* assumed_properties(const streams::PlanNode& plan, std::string_view view);
// Whether `plan` assumes that `view` is append-only or in time order. The difference between two versions of a view is neither.
bool relies_on_history(const streams::PlanNode& plan, std::string_view view);
// Whether the dataflow is a sink without a key whose rows are never retracted.
bool appends_records(const DataflowDefinition& dataflow);
// Whether an edit of `reader` may apply to only the later changes of `view`. Its copy needs all rows, to tell which ones are new.
bool allows_edits_from_now_on(const DataflowDefinition& reader, std::string_view view);
// What a job with these dataflows stores of a view that another job maintains. No later reader of that copy needs more.
streams::NeededRows needed_rows_of(const streams::ViewLayout& view, const std::vector<DataflowDefinition>& dataflows);

}  // namespace weir::engine
