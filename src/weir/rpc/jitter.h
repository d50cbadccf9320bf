#pragma once

#include "weir/base/time.h"
#include "weir/runtime/random.h"

namespace weir::rpc {

// Adds or subtracts up to 20%, so that clients that have failed together do not retry together.
Duration jittered(Duration pause, runtime::Random& random);

}  // namespace weir::rpc
