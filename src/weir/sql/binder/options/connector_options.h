// Binds the WITH options of a source or a sink that has a connector. The connector itself validates their names and values.
#pragma once

#include <vector>

#include "weir/sql/parser/source_text.h"
#include "weir/sql/parser/syntax.h"
#include "weir/streams/connector_options.h"

namespace weir::sql {

// Fails if the value is a literal secret: the name contains "password", "secret" or "token" and the value is not a reference
// such as ${env:NAME}, or the value is a URL with a password. The error does not quote the statement, so call this first.
Result<void> reject_literal_secret(const Option& option);

// `options` includes `connector`. Rejects literal secrets and repeated names.
Result<streams::ConnectorOptions> bind_connector_options(const SourceText& text, const std::vector<Option>& options);

}  // namespace weir::sql
