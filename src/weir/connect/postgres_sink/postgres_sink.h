// The sink connector for PostgreSQL. Each commit is one transaction, which also updates the sink's row in the table weir_progress
// of the target's schema.
//
// Invariants: the rows of the table are deleted wholesale only by the first commit of a sink, and only if existing_rows =
// 'delete', or if the table was empty when a sink of the same name began to write it and no other sink has written it.
#pragma once

#include "weir/connect/sink/sink_factory.h"

namespace weir::connect {

Result<std::unique_ptr<SinkConnector>> make_postgres_sink(Context& context, const SinkRows& rows, Options& options);

}  // namespace weir::connect
