// Applies the batches of a log to its producer state, during appends, recovery and truncation.
#pragma once

#include <optional>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/record/batch.h"
#include "weir/storage/log.h"
#include "weir/storage/producer_state.h"
#include "weir/storage/segment_list.h"

namespace weir::storage {

// Applies the batch `bytes`, stored at `base_offset`. Returns the transaction that it aborts, if any.
std::optional<AbortedTransaction> apply_to_producers(ProducerState& producers, const record::BatchHeader& batch, ByteView bytes,
                                                     Offset base_offset);

// Reads and applies the batches from producers.map_end() up to `up_to`.
Task<Result<void>> replay_producers(ProducerState& producers, const SegmentList& list, Offset up_to);

}  // namespace weir::storage
