#include "weir/sql/planner/explain_format.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/time/time_text.h"
#include "weir/sql/binder/statements.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/explain_step.h"

namespace weir::sql {

namespace {

using streams::PlanNode;

// Null for a source or a table.
const PlanNode* explained_plan(const Prepared& prepared) {
  if (const auto* view = std::get_if<CreateView>(&prepared.what)) return view->object->plan.get();
  if (const auto* query = std::get_if<SelectRows>(&prepared.what)) return query->plan.get();
  if (const auto* view = std::get_if<CreateMaterializedView>(&prepared.what)) return view->view.plan.get();
  if (const auto* sink = std::get_if<CreateSink>(&prepared.what)) return sink->sink.plan.get();
  if (const auto* alert = std::get_if<CreateAlert>(&prepared.what)) return alert->plan.get();
  return nullptr;
}

std::string_view node_type_of(PlanNode::Kind kind) {
  switch (kind) {
    case PlanNode::Kind::kSource: return "Source Scan";
    case PlanNode::Kind::kView: return "View Scan";
    case PlanNode::Kind::kMap: return "Result";
    case PlanNode::Kind::kWindow: return "Time Window";
    case PlanNode::Kind::kGroup: return "Aggregate";
    case PlanNode::Kind::kJoin: return "Hash Join";
    case PlanNode::Kind::kUnion: return "Append";
    case PlanNode::Kind::kUnnest: return "ProjectSet";
    case PlanNode::Kind::kRank: return "WindowAgg";
    case PlanNode::Kind::kUpsert: return "Upsert";
  }
  WEIR_UNREACHABLE(static_cast<int>(kind));
}

std::vector<std::string> output_columns(const PlanNode& step) {
  std::vector<std::string> columns;
  columns.reserve(step.schema->fields.size());
  for (const columnar::Field& field : step.schema->fields)
    columns.push_back(fmt::format("{} {}", print_name(field.name), name_of(field.type)));
  return columns;
}

void add_text_steps(const PlanNode& step, bool is_verbose, size_t depth, std::string& text) {
  const std::string indent(2 * depth, ' ');
  text += fmt::format("{}{}\n", indent, explain_step(step));
  if (is_verbose && !step.schema->fields.empty())
    text += fmt::format("{}  output: {}\n", indent, fmt::join(output_columns(step), ", "));
  for (const streams::PlanPtr& input : step.inputs) add_text_steps(*input, is_verbose, depth + 1, text);
}

void write_json_steps(const PlanNode& step, bool is_verbose, codec::JsonWriter& json) {
  json.begin_object().field("Node Type", node_type_of(step.kind)).field("Step", explain_step(step));
  if (is_verbose) json.key("Output").array(output_columns(step));
  if (!step.inputs.empty()) {
    json.key("Plans").begin_array();
    for (const streams::PlanPtr& input : step.inputs) write_json_steps(*input, is_verbose, json);
    json.end_array();
  }
  json.end_object();
}

std::string column_names(const columnar::Schema& schema, const std::vector<size_t>& columns) {
  std::string names;
  for (const size_t column : columns) names += (names.empty() ? "" : ", ") + schema.fields[column].name;
  return names;
}

// Whether no step between the sources and the view reduces the number of rows.
bool retains_every_row(const PlanNode& plan) {
  if (plan.inputs.empty()) return plan.kind == PlanNode::Kind::kSource;
  const bool makes_fewer = plan.kind == PlanNode::Kind::kGroup || plan.kind == PlanNode::Kind::kUpsert ||
                           (plan.kind == PlanNode::Kind::kRank && plan.first);
  return !makes_fewer &&
         std::ranges::all_of(plan.inputs, [](const streams::PlanPtr& input) { return retains_every_row(*input); });
}

std::string duration_text(int64_t us) { return columnar::interval_text({.microseconds = us}); }

std::string source_note(const CreateSource& create) {
  const streams::SourceDefinition& source = create.source;
  if (create.object->kind == ObjectKind::kTable) {
    const std::string key = column_names(*source.schema, source.key);
    return fmt::format("table {} on topic {}, {}", source.name, source.topic, key.empty() ? "append-only" : "upsert by " + key);
  }
  const std::string time = source.time_column ? source.schema->fields[*source.time_column].name : "_timestamp";
  return fmt::format("source {} on topic {}, event time {}, watermark delay {}", source.name, source.topic, time,
                     duration_text(source.delay_us));
}

// "order: price DESC, name; limit 10", or an empty string.
std::string order_note(const SelectRows& query) {
  std::string text;
  for (const SelectRows::Order& by : query.order) {
    if (!query.is_ordered) break;
    text += fmt::format("{}{}{}", text.empty() ? "order: " : ", ", query.plan->schema->fields[by.column].name,
                        by.order.is_descending ? " DESC" : "");
  }
  if (query.limit) text += fmt::format("{}limit {}", text.empty() ? "" : "; ", *query.limit);
  return text;
}

std::string sink_note(const streams::SinkDefinition& sink) {
  if (!sink.key) return fmt::format("sink to topic {}, append-only", sink.topic);
  const std::string key = column_names(*sink.plan->schema, *sink.key);
  return fmt::format("sink to topic {}, {}", sink.topic, key.empty() ? "upsert of a single row" : "upsert by " + key);
}

std::string alert_note(const CreateAlert& alert) {
  std::string text = "alert with delay " + duration_text(alert.delay_us);
  if (alert.cooldown_us > 0) text += ", cooldown " + duration_text(alert.cooldown_us);
  if (!alert.key.empty()) text += "; key: " + column_names(*alert.plan->schema, alert.key);
  return text;
}

// The lines that follow the plan.
std::vector<std::string> notes_of(const Prepared& prepared) {
  std::vector<std::string> notes;
  if (const auto* source = std::get_if<CreateSource>(&prepared.what)) notes.push_back(source_note(*source));
  if (const auto* query = std::get_if<SelectRows>(&prepared.what)) notes.push_back(order_note(*query));
  if (const auto* sink = std::get_if<CreateSink>(&prepared.what)) notes.push_back(sink_note(sink->sink));
  if (const auto* alert = std::get_if<CreateAlert>(&prepared.what)) notes.push_back(alert_note(*alert));
  if (const auto* create = std::get_if<CreateMaterializedView>(&prepared.what)) {
    const streams::ViewDefinition& view = create->view;
    if (!view.key.empty()) notes.push_back("key: " + column_names(*view.plan->schema, view.key));
    if (retains_every_row(*view.plan)) notes.emplace_back("state: all result rows, never expires");
  }
  std::erase(notes, "");
  return notes;
}

}  // namespace

std::string format_explain(const Prepared& prepared, const ExplainOptions& options) {
  std::vector<std::string> notes = notes_of(prepared);
  if (options.has_costs) notes.emplace_back("costs: not estimated; plans are chosen by rules");
  const PlanNode* const plan = explained_plan(prepared);
  const PlanNode& steps = plan != nullptr ? *plan : *object_of(prepared)->plan;
  if (!options.is_json) {
    std::string text;
    if (plan != nullptr || options.is_verbose) add_text_steps(steps, options.is_verbose, 0, text);
    for (const std::string& note : notes) text += note + "\n";
    return text;
  }
  codec::JsonWriter json;
  json.begin_array().begin_object().key("Plan");
  write_json_steps(steps, options.is_verbose, json);
  json.key("Notes").array(notes).end_object().end_array();
  return json.take_line();
}

}  // namespace weir::sql
