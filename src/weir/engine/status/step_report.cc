#include "weir/engine/status/reports.h"

#include <optional>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/planner/explain_format.h"
#include "weir/sql/planner/explain_step.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {
namespace {

using columnar::TypeKind;
using streams::StepStatistics;

// The last step of a view or a sink, which is not part of its plan.
struct OutputStep {
  std::string description;
  std::string state;
  StepStatistics statistics;
};

// Leaves one element of `statistics` for each step of the plan.
std::optional<OutputStep> take_output_step(const DataflowDefinition& dataflow, std::vector<StepStatistics>& statistics) {
  std::optional<OutputStep> output;
  if (const streams::ConnectorSinkDefinition* const connector = dataflow.connector()) {
    output = {"sink to " + connector->options.connector.value, "unsent rows", {}};
  } else if (const auto* const sink = std::get_if<streams::SinkDefinition>(&dataflow.definition)) {
    output = {"sink to topic " + sink->topic, sink->key ? "unsent records, and the keys in the topic" : "unsent records", {}};
  } else if (dataflow.is_view()) {
    output = {"materialized view " + dataflow.name, "the result rows and their indexes", {}};
  }
  if (output && !statistics.empty()) {
    output->statistics = statistics.back();
    statistics.pop_back();
  }
  const size_t steps = sql::explain_lines(*dataflow.plan()).statistics;
  if (statistics.size() != steps) statistics.assign(steps, {});
  return output;
}

std::vector<columnar::Value> statistics_row(size_t step, size_t parent, std::string description, std::string state,
                                            const StepStatistics& statistics) {
  const auto number = [](uint64_t value) { return columnar::Value{{TypeKind::kBigint}, static_cast<int64_t>(value)}; };
  const uint64_t cpu_us = statistics.cpu_ns / 1000;
  return {number(step),
          parent == 0 ? columnar::Value{{TypeKind::kBigint}, {}} : number(parent),
          {{TypeKind::kText}, std::move(description)},
          number(statistics.input_rows),
          number(statistics.output_rows),
          number(statistics.state_rows),
          number(statistics.memory_bytes),
          number(statistics.spilled_bytes),
          {{TypeKind::kFloat8}, static_cast<double>(cpu_us) / 1000},
          state.empty() ? columnar::Value{{TypeKind::kText}, {}} : columnar::Value{{TypeKind::kText}, std::move(state)}};
}

}  // namespace

columnar::Schema statistics_columns() {
  const columnar::Type number{TypeKind::kBigint};
  const columnar::Type text{TypeKind::kText};
  return {{{"step", number},
           {"parent", number},
           {"operation", text},
           {"rows_in", number},
           {"rows_out", number},
           {"state_rows", number},
           {"memory_bytes", number},
           {"spilled_bytes", number},
           {"cpu_ms", {TypeKind::kFloat8}},
           {"state", text}}};
}

std::vector<std::vector<columnar::Value>> statistics_rows(const DataflowDefinition& dataflow,
                                                          std::vector<StepStatistics> statistics) {
  std::vector<std::vector<columnar::Value>> rows;
  if (const std::optional<OutputStep> output = take_output_step(dataflow, statistics))
    rows.push_back(statistics_row(1, 0, output->description, output->state, output->statistics));
  std::vector<size_t> parents{rows.size()};  // by depth
  for (const sql::ExplainLine& line : sql::explain_lines(*dataflow.plan()).lines) {
    if (line.is_repeat) continue;
    parents.resize(line.depth + 1);
    const size_t parent = parents.back();
    parents.push_back(rows.size() + 1);
    const StepStatistics& figures = statistics[line.statistics];
    const bool has_copy = !line.step->name.empty() && figures.state_rows > 0;
    rows.push_back(statistics_row(parents.back(), parent, (line.shared > 0 ? "shared: " : "") + sql::describe_step(*line.step),
                                  has_copy ? "a copy of the view" : sql::state_text(sql::state_of_step(*line.step)), figures));
  }
  return rows;
}

std::string explain_dataflow(const DataflowDefinition& dataflow, std::vector<StepStatistics> statistics,
                             const sql::ExplainStyle& style, const sql::Catalog& catalog) {
  const std::optional<OutputStep> output = take_output_step(dataflow, statistics);
  std::vector<std::string> notes;
  if (const sql::ObjectPtr object = catalog.find(dataflow.name)) notes = sql::option_notes(object->state_options);
  for (const sql::ObjectPtr& index : catalog.indexes_of(dataflow.name)) notes.push_back("index: " + index->name);
  if (!style.has_statistics) return sql::format_plan(*dataflow.plan(), style, {}, notes);
  if (output) notes.insert(notes.begin(), fmt::format("{} ({})", output->description, sql::statistics_text(output->statistics)));
  return sql::format_plan(*dataflow.plan(), style, statistics, notes);
}

}  // namespace weir::engine
