// The five letters by which programs tell PostgreSQL's errors apart.
//
// Format   PostgreSQL's documentation, appendix "PostgreSQL Error Codes"
#pragma once

#include <string_view>

#include "weir/base/error.h"

namespace weir::pgwire {

// Sentences of errors are PostgreSQL's wherever it has one: they say which it is.
SqlState sqlstate_of(const Error& error);

}  // namespace weir::pgwire
