// Options that add HTTP headers: header_x_api_key = '${env:KEY}' sends x-api-key.
#pragma once

#include <string_view>
#include <vector>

#include "weir/connect/context.h"
#include "weir/connect/options.h"
#include "weir/http/message.h"

namespace weir::connect {

// Reads the options whose names begin with `prefix`. The values may be references to secrets. Errors: those of Options.
Result<std::vector<http::Field>> read_header_options(Options& options, std::string_view prefix);

// Errors: those of Context::resolve_secret(); kInvalidConfig if a value has a control character.
Task<Result<std::vector<http::Field>>> resolve_headers(Context& context, std::vector<http::Field> headers);

}  // namespace weir::connect
