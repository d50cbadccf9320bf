// The WITH options of an endpoint.
//
// Errors: kInvalidArgument, positioned at the invalid option.
#pragma once

#include <vector>

#include "weir/sql/endpoint.h"

namespace weir::sql {

// The parameters of `endpoint` and its kind of statement must be set.
Result<void> bind_endpoint_options(const SourceText& text, const std::vector<Option>& options, Endpoint& endpoint);

}  // namespace weir::sql
