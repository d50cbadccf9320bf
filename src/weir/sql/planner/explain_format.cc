#include "weir/sql/planner/explain_format.h"

#include <algorithm>
#include <iterator>
#include <map>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/time/time_text.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/planner/explain_access.h"
#include "weir/sql/planner/explain_growth.h"
#include "weir/sql/planner/explain_step.h"
#include "weir/streams/memory_budget.h"
#include "weir/streams/sink/connector_sink_definition.h"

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
    case PlanNode::Kind::kTimeFilter: return "Time Filter";
    case PlanNode::Kind::kMatch: return "Match Recognize";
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

void add_explain_lines(const PlanNode& step, size_t depth, bool is_displayed, std::map<const PlanNode*, size_t>& shared,
                       ExplainLines& into) {
  ExplainLine line{.step = &step, .depth = depth, .statistics = into.statistics++};
  if (is_displayed && step.is_shared) {
    const auto [known, is_new] = shared.try_emplace(&step, shared.size() + 1);
    line.shared = known->second;
    line.is_repeat = !is_new;
  }
  if (is_displayed) into.lines.push_back(line);
  for (const streams::PlanPtr& input : step.inputs)
    add_explain_lines(*input, depth + 1, is_displayed && !line.is_repeat, shared, into);
}

double cpu_milliseconds(const streams::StepStatistics& statistics) { return static_cast<double>(statistics.cpu_ns) / 1e6; }

std::string text_steps(const PlanNode& plan, bool is_verbose, std::span<const streams::StepStatistics> statistics) {
  std::string text;
  for (const ExplainLine& line : explain_lines(plan).lines) {
    const PlanNode& step = *line.step;
    const std::string indent(2 * line.depth, ' ');
    if (line.is_repeat) {
      text += fmt::format("{}shared step {}\n", indent, line.shared);
      continue;
    }
    text += indent + (line.shared > 0 ? fmt::format("shared step {}: ", line.shared) : "") + explain_step(step);
    if (!statistics.empty()) text += fmt::format(" ({})", statistics_text(statistics[line.statistics]));
    text += '\n';
    if (is_verbose && !step.schema->fields.empty())
      text += fmt::format("{}  output: {}\n", indent, fmt::join(output_columns(step), ", "));
  }
  return text;
}

void write_json_statistics(const streams::StepStatistics& statistics, codec::JsonWriter& json) {
  json.field("Input Rows", statistics.input_rows).field("Actual Rows", statistics.output_rows);
  json.field("State Rows", statistics.state_rows).field("Memory Bytes", statistics.memory_bytes);
  json.field("Spilled Bytes", statistics.spilled_bytes).key("CPU Time").fixed(cpu_milliseconds(statistics), 3);
}

void write_json_steps(const PlanNode& plan, bool is_verbose, std::span<const streams::StepStatistics> statistics,
                      codec::JsonWriter& json) {
  const std::vector<ExplainLine> lines = explain_lines(plan).lines;
  for (size_t i = 0; i < lines.size(); ++i) {
    const ExplainLine& line = lines[i];
    json.begin_object().field("Node Type", node_type_of(line.step->kind)).field("Step", explain_step(*line.step));
    if (line.shared > 0) json.field("Shared Step", line.shared);
    if (is_verbose) json.key("Output").array(output_columns(*line.step));
    if (!statistics.empty() && !line.is_repeat) write_json_statistics(statistics[line.statistics], json);
    const size_t next_depth = i + 1 < lines.size() ? lines[i + 1].depth : 0;
    if (next_depth > line.depth) {
      json.key("Plans").begin_array();
      continue;
    }
    json.end_object();
    for (size_t depth = line.depth; depth > next_depth; --depth) json.end_array().end_object();
  }
}

std::string column_names(const columnar::Schema& schema, const std::vector<size_t>& columns) {
  std::string names;
  for (const size_t column : columns) names += (names.empty() ? "" : ", ") + schema.fields[column].name;
  return names;
}

std::string duration_text(int64_t us) { return columnar::interval_text({.microseconds = us}); }

std::string source_note(const CreateSource& create) {
  const streams::SourceDefinition& source = create.source;
  std::string text = fmt::format("{} {} on topic {}", name_of(create.object->kind), source.name, source.topic);
  if (create.object->kind == ObjectKind::kTable || !source.key.empty()) {
    text += source.key.empty() ? ", append-only" : ", upsert by " + column_names(*source.schema, source.key);
    if (!source.time_column && source.delay_us == 0) return text;
  }
  const std::string time = source.time_column ? source.schema->fields[*source.time_column].name : "_timestamp";
  return fmt::format("{}, event time {}, watermark delay {}", text, time, duration_text(source.delay_us));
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
  const bool has_connector = sink.connector != nullptr;
  const std::string target = has_connector ? sink.connector->options.connector.value : "topic " + sink.topic;
  const bool is_append_only = !has_connector || sink.connector->is_append_only;
  if (sink.named_key)
    return fmt::format("sink to {}, append-only with record key {}", target, column_names(*sink.plan->schema, *sink.named_key));
  if (!sink.key)
    return fmt::format("sink to {}, {}", target, is_append_only ? "append-only" : "inserts and deletes without a key");
  const std::string key = column_names(*sink.plan->schema, *sink.key);
  return fmt::format("sink to {}, {}", target, key.empty() ? "upsert of a single row" : "upsert by " + key);
}

std::string alert_note(const CreateAlert& alert) {
  std::string text = "alert with delay " + duration_text(alert.delay_us);
  if (alert.cooldown_us > 0) text += ", cooldown " + duration_text(alert.cooldown_us);
  if (!alert.key.empty()) text += "; key: " + column_names(*alert.plan->schema, alert.key);
  return text;
}

void add_view_notes(const CreateMaterializedView& create, const Catalog& catalog, std::vector<std::string>& notes) {
  const streams::ViewDefinition& view = create.view;
  if (!view.key.empty()) notes.push_back("key: " + column_names(*view.plan->schema, view.key));
  if (result_growth_of(*view.plan, catalog) == streams::StepState::Growth::kPerRow)
    notes.emplace_back("state: all result rows, never expires");
}

// The lines that follow the plan.
std::vector<std::string> notes_of(const Prepared& prepared, const Catalog& catalog) {
  if (const auto* query = std::get_if<SelectRows>(&prepared.what)) return query_notes(*query, access_notes(*query, catalog));
  std::vector<std::string> notes;
  if (const auto* source = std::get_if<CreateSource>(&prepared.what); source != nullptr && source->source.schema != nullptr)
    notes.push_back(source_note(*source));
  if (const auto* sink = std::get_if<CreateSink>(&prepared.what)) notes.push_back(sink_note(sink->sink));
  if (const auto* alert = std::get_if<CreateAlert>(&prepared.what)) notes.push_back(alert_note(*alert));
  if (const auto* view = std::get_if<CreateMaterializedView>(&prepared.what)) add_view_notes(*view, catalog, notes);
  std::ranges::move(option_notes(object_of(prepared)->state_options), std::back_inserter(notes));
  return notes;
}

}  // namespace

ExplainLines explain_lines(const PlanNode& plan) {
  ExplainLines lines;
  std::map<const PlanNode*, size_t> shared;
  add_explain_lines(plan, 0, true, shared, lines);
  return lines;
}

std::string statistics_text(const streams::StepStatistics& statistics) {
  std::string text = fmt::format("rows in {}, out {}", statistics.input_rows, statistics.output_rows);
  if (statistics.state_rows > 0 || statistics.memory_bytes > 0) {
    text += fmt::format("; state {} row{}, {}", statistics.state_rows, statistics.state_rows == 1 ? "" : "s",
                        streams::memory_text(statistics.memory_bytes));
  }
  if (statistics.spilled_bytes > 0) text += fmt::format(", {} on disk", streams::memory_text(statistics.spilled_bytes));
  if (statistics.cpu_ns > 0) text += fmt::format("; CPU {:.3f} ms", cpu_milliseconds(statistics));
  return text;
}

std::vector<std::string> query_notes(const SelectRows& query, std::vector<std::string> notes) {
  if (std::string order = order_note(query); !order.empty()) notes.push_back(std::move(order));
  return notes;
}

std::vector<std::string> option_notes(const StateOptions& options) {
  if (options == StateOptions()) return {};
  const std::string ttl = options.ttl_us ? fmt::format("ttl {}, ", duration_text(*options.ttl_us)) : "";
  return {fmt::format("options: {}allowed lateness {}{}", ttl, duration_text(options.lateness_us),
                      options.emits_on_window_close ? ", emit on window close" : "")};
}

std::string format_plan(const PlanNode& plan, const ExplainStyle& style, std::span<const streams::StepStatistics> statistics,
                        const std::vector<std::string>& notes) {
  if (!style.is_json) {
    std::string text = text_steps(plan, style.is_verbose, statistics);
    for (const std::string& note : notes) text += note + "\n";
    return text;
  }
  codec::JsonWriter json;
  json.begin_array().begin_object().key("Plan");
  write_json_steps(plan, style.is_verbose, statistics, json);
  json.key("Notes").array(notes).end_object().end_array();
  return json.take_line();
}

std::string format_explain(const Prepared& prepared, const ExplainOptions& options, const Catalog& catalog,
                           const SelectRows* ad_hoc) {
  std::vector<std::string> notes = notes_of(prepared, catalog);
  if (ad_hoc != nullptr) std::ranges::move(access_notes(*ad_hoc, catalog), std::back_inserter(notes));
  if (options.has_costs) notes.emplace_back("costs: not estimated; plans are chosen by rules");
  const PlanNode* const plan = explained_plan(prepared);
  if (plan == nullptr && !options.is_json && !options.is_verbose) return fmt::format("{}\n", fmt::join(notes, "\n"));
  const ExplainStyle style{.is_verbose = options.is_verbose, .is_json = options.is_json};
  return format_plan(plan != nullptr ? *plan : *object_of(prepared)->plan, style, {}, notes);
}

}  // namespace weir::sql
