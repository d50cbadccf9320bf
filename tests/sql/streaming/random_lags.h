// The \lags command (README.md): a random chain of views over records that are all on time.
//
// Properties:
// - No step inserts or retracts a row that is further behind the watermark than the planner has derived. Fails if a rule in
//   column_lags.cc ignores a way in which an operator delays or revisits rows.
// - Unless it warns, a view skips no row and equals its query. Fails if a step closes by a column without a lag.
// - A chain that planner version 5 accepts is also accepted with any of its views in the current version.
#pragma once

#include "replay_views.h"
#include "weir/base/prng.h"

namespace weir::replay {

// Throws Failure, with the statements of the chain.
void check_random_lags(Views::Mode mode, Prng& random);

}  // namespace weir::replay
