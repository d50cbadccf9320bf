#include "weir/rpc/jitter.h"

namespace weir::rpc {

Duration jittered(Duration pause, runtime::Random& random) {
  const auto spread = static_cast<uint64_t>(pause.count() * 2 / 5 + 1);
  return pause * 4 / 5 + Duration(static_cast<int64_t>(random.word() % spread));
}

}  // namespace weir::rpc
