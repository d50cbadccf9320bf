// The error code for a fenced producer, by request version.
#pragma once

#include "weir/base/error.h"

namespace weir::server {

// Versions before `first_version` have no PRODUCER_FENCED and get INVALID_PRODUCER_EPOCH instead.
inline ErrorCode fenced_error_for_version(int16_t version, int16_t first_version, ErrorCode code) {
  return code == ErrorCode::kProducerFenced && version < first_version ? ErrorCode::kInvalidProducerEpoch : code;
}

}  // namespace weir::server
