// Splits a decoded chunk at given offsets, for a job that must not take the later records yet. Performs no I/O.
#pragma once

#include <utility>

#include "weir/streams/source/decoded_chunk.h"

namespace weir::streams {

// Returns the records below `ends`, and the others. The sources of the chunk's reader must not have an ErrorPolicy.
std::pair<DecodedChunkPtr, DecodedChunkPtr> split_chunk(const DecodedChunk& chunk, const EndOffsets& ends);

}  // namespace weir::streams
