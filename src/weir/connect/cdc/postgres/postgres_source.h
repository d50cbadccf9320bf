// The source connector "postgres": change data capture by logical replication. docs/internals/postgres.md describes the design.
#pragma once

#include <memory>

#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {

// A SourceFactory.
Result<std::unique_ptr<SourceConnector>> make_postgres_source(Context& context, const SourceIdentity& identity, Options& options);

}  // namespace weir::connect::cdc
