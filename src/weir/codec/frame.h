// Checks, without decompressing, that Kafka's Java clients can read the framing of compressed data. It walks the block headers;
// for gzip it can check only the file header. Pure.
//
// Format: docs/formats/record-batch.md, "Codecs".
#pragma once

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/codec/compression.h"

namespace weir::codec {

// Errors: kCorruptMessage if the data belongs to another codec, is truncated, or uses a feature that the Java clients lack.
Result<void> check_frame(Compression compression, ByteView input);

}  // namespace weir::codec
