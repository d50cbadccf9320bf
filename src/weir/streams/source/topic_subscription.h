// One job's subscription to one topic: the columns that it needs, and the queue of decoded records that it has not taken yet.
//
// Owner: SourceFeed. A TopicReader fills the queue, and may pass the subscription to another reader between two chunks.
//
// Invariants: the queue and the chunks taken from it contain every record before `delivered`, once and in order.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/runtime/wait_queue.h"
#include "weir/streams/source/decoded_chunk.h"

namespace weir::streams {

class TopicReader;

struct TopicSubscription {
  struct Source {
    const SourceDefinition* definition;
    std::string decoding_text;
    std::vector<size_t> columns;  // in ascending order
  };

  std::vector<Source> sources;
  runtime::WaitQueue* wakeups = nullptr;  // notified when there are chunks, when no more are expected, and after a failure

  TopicReader* reader = nullptr;
  LogPositions delivered;                            // where the reader's own position is further, that one applies
  std::map<PartitionIndex, Offset> queued_until;     // the offset after the last record that was ever queued
  std::map<PartitionIndex, Offset> compacted_until;  // of its earlier readers
  std::deque<DecodedChunkPtr> queue;
  size_t queued_records = 0;
  size_t queued_bytes = 0;
  std::optional<Error> failure;  // no chunk follows those in the queue

  // After it has delayed other subscriptions, it reads separately for `separation`, until `separate_until`.
  Duration separation = {};
  MonoTime separate_until;
};

}  // namespace weir::streams
