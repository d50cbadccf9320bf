// Computes the values of an endpoint's parameters from a request. Pure.
//
// Invariants: a parameter gets its value only from the source that it declares.
//
// Errors: kInvalidArgument; kPermissionDenied for a missing or invalid claim. The messages are for the caller.
#pragma once

#include <vector>

#include "weir/endpoints/body_fields.h"
#include "weir/sql/endpoint.h"

namespace weir::endpoints {

// `claims` is null without a token.
Result<std::vector<columnar::Value>> arguments_of(const sql::Endpoint& endpoint, const http::Request& request,
                                                  const codec::JsonValue* claims);

}  // namespace weir::endpoints
