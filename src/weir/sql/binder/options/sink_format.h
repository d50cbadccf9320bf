// Binds the format options of a sink that writes to a topic.
//
// Errors: kInvalidArgument, positioned at an option, also if the format cannot hold the sink's columns.
#pragma once

#include <vector>

#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"
#include "weir/streams/sink/sink_definition.h"

namespace weir::sql {

// Sets `sink.encoder`. All other members must be set.
Result<void> bind_sink_format(const SourceText& text, const std::vector<Option>& options, streams::SinkDefinition& sink);

}  // namespace weir::sql
