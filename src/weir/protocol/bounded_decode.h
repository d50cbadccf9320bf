// Decoding with a limit on the work that a message can ask for.
#pragma once

#include "weir/protocol/decode.h"

namespace weir::protocol {

// Like decode_into(), for a message whose arrays together have at most `elements_max` elements.
// Errors: also kOutputTooLarge, before the array that exceeds the limit is read.
Result<size_t> decode_bounded(const Message& message, int16_t version, ByteView body, const SharedBytes* owner, void* instance,
                              size_t elements_max);

}  // namespace weir::protocol
