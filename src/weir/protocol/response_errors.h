// The error codes in a response, at any depth.
#pragma once

#include <vector>

#include "weir/protocol/frame_writer.h"
#include "weir/protocol/wire.h"

namespace weir::protocol {

// Returns the error fields of `instance` that are not kNone. The pointers are valid until its lists change.
std::vector<ErrorCode*> errors_in(const Message& message, void* instance);

// Like encode_from(), and returns whether an error other than kNone was written. A successful response thus needs no second
// traversal.
Result<bool> encode_detecting_errors(const Message& message, int16_t version, const void* instance, FrameWriter& out);

}  // namespace weir::protocol
