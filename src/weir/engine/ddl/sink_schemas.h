// Registers the schemas of the sinks that a DDL statement creates or changes, so that an incompatible schema fails the statement.
#pragma once

#include <string>

#include "weir/engine/catalog/change_plan.h"
#include "weir/engine/context.h"
#include "weir/engine/warnings.h"

namespace weir::engine {

// Appends a line to `warnings` for each sink whose registry is unavailable; that sink registers its schemas later. Errors:
// kInvalidArgument if a registry rejects a schema.
Task<Result<void>> register_sink_schemas(EngineContext* context, const ChangePlan* plan, Warnings* warnings);

}  // namespace weir::engine
