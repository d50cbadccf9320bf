// The source connector "mysql": change data capture from the binary log. docs/internals/mysql.md describes the design.
#pragma once

#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {

Result<std::unique_ptr<SourceConnector>> make_mysql_source(Context& context, const SourceIdentity& identity, Options& options);

}  // namespace weir::connect::cdc
