// The OpenAPI 3.1 description of endpoints. It has their parameters, columns and comments, and nothing about their SQL. Pure.
#pragma once

#include <span>
#include <string>

#include "weir/engine/endpoint_access.h"

namespace weir::endpoints {

// Describes the public endpoints, and with `has_token` also those that require a token.
std::string openapi_json(std::span<const engine::ServedEndpoint> all, bool has_token);

}  // namespace weir::endpoints
