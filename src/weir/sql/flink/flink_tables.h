// Writes the Flink tables that read the topic of a source, and that write the topic of a sink or a view.
//
// Errors: as in flink_expression.h.
#pragma once

#include <string>
#include <string_view>

#include "weir/sql/flink/flink_query.h"
#include "weir/streams/sink/sink_definition.h"

namespace weir::sql::flink {

// Adds a table over the topic, and a view with the source's name and columns. `statement` is the text that created the source.
Result<Columns> add_source(const streams::SourceDefinition& source, std::string_view statement,
                           std::string_view bootstrap_servers, ScriptPart& part);

// Adds a table for the topic of `sink`. Returns the INSERT statement that fills it from the view `sink.name`. A result that has
// no key and is not append-only is written as a Debezium changelog.
Result<std::string> add_output(const streams::SinkDefinition& sink, bool is_append_only, std::string_view bootstrap_servers,
                               ScriptPart& part);

}  // namespace weir::sql::flink
