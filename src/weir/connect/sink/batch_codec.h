// The stored form of a batch in the tables of a connector sink. Encoding and decoding only copy memory.
//
// Format: the number of rows (8 bytes), the weights, and for each column its validity bitmap, fixed-width values, end offsets and
// heap. Each of these arrays is its size in bytes (8 bytes), followed by its content as in memory.
#pragma once

#include <string>
#include <string_view>

#include "weir/columnar/batch.h"

namespace weir::connect {

void append_batch(std::string& bytes, const columnar::Batch& batch);
// `bytes` must come from append_batch() for a batch of this schema.
columnar::Batch read_batch(std::string_view bytes, const columnar::SchemaPtr& schema);

}  // namespace weir::connect
