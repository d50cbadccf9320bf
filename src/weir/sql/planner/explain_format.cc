#include "weir/sql/planner/explain_format.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/codec/json_writer.h"
#include "weir/sql/binder/statements.h"
#include "weir/sql/parser/print.h"
#include "weir/streams/step_text.h"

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

void add_verbose_steps(const PlanNode& step, size_t depth, std::string& text) {
  const std::string indent(2 * depth, ' ');
  text += fmt::format("{}{}\n", indent, streams::step_text_of(step));
  if (!step.schema->fields.empty()) text += fmt::format("{}  output: {}\n", indent, fmt::join(output_columns(step), ", "));
  for (const streams::PlanPtr& input : step.inputs) add_verbose_steps(*input, depth + 1, text);
}

void write_json_steps(const PlanNode& step, bool is_verbose, codec::JsonWriter& json) {
  json.begin_object().field("Node Type", node_type_of(step.kind)).field("Step", streams::step_text_of(step));
  if (is_verbose) json.key("Output").array(output_columns(step));
  if (!step.inputs.empty()) {
    json.key("Plans").begin_array();
    for (const streams::PlanPtr& input : step.inputs) write_json_steps(*input, is_verbose, json);
    json.end_array();
  }
  json.end_object();
}

std::vector<std::string> note_lines(std::string_view notes) {
  std::vector<std::string> lines;
  while (!notes.empty()) {
    const size_t end = std::min(notes.find('\n'), notes.size());
    lines.emplace_back(notes.substr(0, end));
    notes.remove_prefix(std::min(end + 1, notes.size()));
  }
  return lines;
}

}  // namespace

std::string format_explain(const Prepared& prepared, const ExplainOptions& options) {
  std::string plain = explain_text(prepared);
  if (options.has_costs) plain += "costs: not estimated; plans are chosen by rules\n";
  if (!options.is_verbose && !options.is_json) return plain;
  // The plain text is the plan, then notes on keys, order and the like.
  const PlanNode* const plan = explained_plan(prepared);
  const std::string notes = plain.substr(plan == nullptr ? 0 : streams::text_of(*plan).size());
  const PlanNode& steps = plan != nullptr ? *plan : *object_of(prepared)->plan;
  if (!options.is_json) {
    std::string text;
    add_verbose_steps(steps, 0, text);
    return text + notes;
  }
  codec::JsonWriter json;
  json.begin_array().begin_object().key("Plan");
  write_json_steps(steps, options.is_verbose, json);
  json.key("Notes").array(note_lines(notes)).end_object().end_array();
  return json.take_line();
}

}  // namespace weir::sql
