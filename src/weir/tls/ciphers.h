// Configures the cipher suites of a TLS context.
#pragma once

#include <string>

#include "weir/base/error.h"

struct ssl_ctx_st;

namespace weir::tls {

// `names` is Settings::ciphers. If all suites belong to one TLS version, only that version is enabled. Errors: kInvalidArgument,
// naming the unknown suite.
Result<void> set_ciphers(ssl_ctx_st* context, const std::string& names);

}  // namespace weir::tls
