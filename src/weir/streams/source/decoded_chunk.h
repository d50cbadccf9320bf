// Records of one topic that were decoded once for all jobs that read them, and the decoder that produces them.
//
// Owner: a chunk is shared by the queues of its subscriptions, and is immutable. A ChunkDecoder belongs to a TopicReader.
//
// Shard: ChunkDecoder::decode() may run on a worker thread. Everything else runs on the engine's shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/decode/writer_schemas.h"
#include "weir/streams/source/source_rows.h"
#include "weir/streams/source/topic_consumer.h"
#include "weir/streams/source/topic_progress.h"

namespace weir::streams {

// Equal for two sources if they produce the same columns from the same records.
std::string decoding_text(const SourceDefinition& source);

// One way of decoding a topic, for the union of the columns that its readers need.
struct Decoding {
  Decoding(std::string decoding_text, const SourceDefinition& source, std::vector<size_t> used_columns);

  const std::string text;
  const std::vector<size_t> columns;
  SourceRows rows;  // derives the rows of each dataflow; it decodes nothing
  WriterSchemas schemas;
};
using Decodings = std::vector<std::shared_ptr<Decoding>>;

struct DecodedChunk {
  struct Range {
    PartitionIndex partition;
    Offset first;
    LogPosition after;
  };
  struct Rows {
    std::shared_ptr<Decoding> decoding;
    std::vector<SourceBatch> batches = {};
    std::vector<EventTime> times = {};  // `watermark_index` is an index into `ranges`
    uint64_t tombstones = 0;
    // If the source stops at a record of this chunk: that record, and the chunk that its readers take instead.
    std::optional<SourceBatch::BadRecord> stop = {};
    std::shared_ptr<const DecodedChunk> before_stop = {};
  };

  // The rows of the decoding with this text, which must be present.
  const Rows& rows_of(const std::string& decoding_text) const;

  std::vector<Range> ranges;  // one for each partition
  std::vector<Rows> rows;     // one for each decoding
  size_t records = 0;
  size_t record_bytes = 0;
  size_t memory_bytes = 0;  // of the decoded rows
};
using DecodedChunkPtr = std::shared_ptr<const DecodedChunk>;

class ChunkDecoder {
 public:
  // `memory_max` bounds the values of computed columns.
  ChunkDecoder(Decodings decodings, uint64_t memory_max);

  // The slices of each partition are consecutive and in order. The chunk ends early if a batch reaches its byte limit.
  DecodedChunkPtr decode(const std::vector<RecordSlice>& slices);

 private:
  void apply_error_policy(const std::vector<RecordSlice>& slices, DecodedChunk::Rows& rows);

  Decodings decodings_;
  uint64_t memory_max_;
  std::vector<std::unique_ptr<SourceRows>> decoders_;  // by decoding
};

}  // namespace weir::streams
