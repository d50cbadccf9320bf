// Finds the offset at which a new reader starts.
#pragma once

#include "weir/chain/partition_client.h"

namespace weir::chain {

struct LogStart {
  ChainState state;
  Offset end;  // the cycle at the start is complete before this offset
  MonoTime end_reported_at;
};

// Searches backwards for a link whose base is still in the log and not below `first_base`. The log start offset itself is no safe
// start: it can move back onto a void link when the leader changes.
//
// Errors: those of RecordReader, except kOffsetOutOfRange; kUnknownTopicId if no complete cycle is left.
Task<Result<LogStart>> find_start(PartitionClient* partition, Offset first_base, PlantedBugs planted, client::Patience patience);

}  // namespace weir::chain
