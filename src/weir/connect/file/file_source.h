// The connector `file`: writes each line of a log file as a record without a key (docs/connectors.md).
#pragma once

#include "weir/connect/source_connector.h"

namespace weir::connect {

Result<std::unique_ptr<SourceConnector>> make_file_source(Context& context, const SourceIdentity& identity, Options& options);

}  // namespace weir::connect
