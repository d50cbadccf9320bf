#include "weir/streams/source/version_warnings.h"

#include <algorithm>
#include <set>

#include "weir/streams/graph.h"
#include "weir/streams/job/job_dataflows.h"
#include "weir/streams/source/source_columns.h"
#include "weir/streams/view/view.h"

namespace weir::streams {
namespace {

std::vector<size_t> versioned_columns(Dataflow& dataflow, size_t input, const SourceDefinition& source) {
  const Graph* const graph = dataflow.graph();
  const auto joins_versions = [&](const Graph::Lookup& lookup) {
    return lookup.has_versions &&
           std::ranges::any_of(lookup.tables, [&](size_t leaf) { return graph->inputs()[leaf] == source.name; });
  };
  // An ad hoc query has no graph in its job. Its join reads the times of the versions from the headers.
  const size_t headers = source.schema->fields.size() - kHiddenColumns + static_cast<size_t>(HiddenColumn::kHeaders);
  if (graph != nullptr ? std::ranges::none_of(graph->lookups(), joins_versions) : !dataflow.reads_column(input, headers))
    return {};
  if (const View* const view = as_view(dataflow)) return columns_read(*view->definition().plan, source.name);
  std::vector<size_t> columns;
  for (size_t column = 0; column < source.declared; ++column) {
    if (dataflow.reads_column(input, column)) columns.push_back(column);
  }
  return columns;
}

std::set<size_t> versioned_columns_below(JobDataflows& dataflows, size_t top, const SourceDefinition& source) {
  std::set<size_t> columns;
  std::set<std::string> names{dataflows[top].name()};
  for (size_t index = top + 1; index-- > 0;) {  // a dataflow follows its inputs
    if (!names.contains(dataflows[index].name())) continue;
    const auto& inputs = dataflows[index].inputs();
    for (size_t input = 0; input < inputs.size(); ++input) {
      names.insert(inputs[input]);
      if (inputs[input] != source.name) continue;
      for (const size_t column : versioned_columns(dataflows[index], input, source)) columns.insert(column);
    }
  }
  return columns;
}

}  // namespace

std::vector<std::string> version_warnings(const Cut& cut, const SourceDefinition& source, JobDataflows& dataflows,
                                          size_t dataflow) {
  const auto table = std::ranges::find(cut.tables, source.topic, &TableCut::topic);
  if (table == cut.tables.end() || table->version_warnings.empty()) return {};
  const std::set<size_t> columns = versioned_columns_below(dataflows, dataflow, source);
  std::vector<std::string> warnings;
  for (const VersionWarning& warning : table->version_warnings) {
    if (std::ranges::any_of(columns, [&](size_t column) { return warning.columns.contains(source.schema->fields[column]); }))
      warnings.push_back(warning.text);
  }
  return warnings;
}

}  // namespace weir::streams
