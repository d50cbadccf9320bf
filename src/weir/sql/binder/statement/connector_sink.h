// The steps of binding CREATE SINK that apply if it has the option `connector`.
//
// Errors: kInvalidArgument, positioned at the invalid option.
#pragma once

#include <memory>
#include <vector>

#include "weir/sql/binder/statement/statements.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::sql {

// Returns null if the statement has no connector. Call it before anything whose error could quote a literal password.
Result<std::shared_ptr<streams::ConnectorSinkDefinition>> bind_connector_sink(const SourceText& text,
                                                                              const CreateSinkStatement& statement);

// Whether each row of the plan derives from one record, and each topic is read through one source.
bool can_resume_from_offsets(const Object& sink, const Catalog& catalog);

}  // namespace weir::sql
