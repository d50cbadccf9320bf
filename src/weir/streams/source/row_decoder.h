// Decodes the keys and values of records into the declared columns of a source. Each record format is one implementation.
//
// Owner: SourceRows. A decoder performs no I/O, so any data that it needs must be fetched before the call.
//
// Input: untrusted record bytes. A record or field that cannot be decoded is reported to the builder and never fails the call.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <vector>

#include "weir/record/record.h"
#include "weir/streams/plan.h"
#include "weir/streams/source/source_batch.h"

namespace weir::streams {

class WriterSchemas;

class RowDecoder {
 public:
  virtual ~RowDecoder() = default;
  // Decodes records from the front of `records` until `into` is full, and returns how many it consumed. Implementations use
  // SourceBatchBuilder::add_each, so there is one virtual call per batch and none per record.
  virtual size_t decode(std::span<const record::Record> records, SourceBatchBuilder& into) = 0;
};

// The decoder for the format of `source`. It fills the declared `columns`, which are in ascending order; others may be NULL.
// `schemas` outlives the decoder, and may be null unless the format uses a registry.
std::unique_ptr<RowDecoder> make_row_decoder(const SourceDefinition& source, std::vector<size_t> columns,
                                             const WriterSchemas* schemas);

}  // namespace weir::streams
