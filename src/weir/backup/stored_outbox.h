// The outbox of a topic sink as its tables store it (streams/sink/batch_outbox.h, txn_outbox.h), and its translation for a
// restored topic. Performs no I/O.
//
// A backup has all acknowledged records of a sink, and possibly some of its pending ones. Those are removed from the outbox, and
// the others are sent to the restored topic.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "weir/base/function_ref.h"
#include "weir/client/produce.h"
#include "weir/record/batch.h"

namespace weir::backup {

using StoredRows = std::map<std::string, std::string, std::less<>>;

struct StoredOutbox {
  bool is_transactional = false;
  StoredRows notes = {};
  StoredRows pending = {};  // the table `batches` or `load`

  // Zero if the sink has never started to write.
  Uuid topic() const;
  // By partition, the offset below which the topic has all acknowledged records.
  std::map<int32_t, int64_t> safe_offsets() const;

  // Removes the pending records that this batch of the backup contains. Call it once for each batch. Errors: kCorruptMessage.
  Result<void> remove_written(int32_t partition, const record::BatchView& batch, codec::Codecs& codecs);
  // Makes the sink write to `topic` as a new producer. `translate` maps a partition's offset to that in the restored topic.
  void retarget(Uuid topic, client::ProducerIdentity producer, Uuid writer, FunctionRef<int64_t(int32_t, int64_t)> translate);

  // The keys of `pending` by the content of their records. Built by remove_written().
  std::multimap<std::string, std::string> by_content = {};
};

}  // namespace weir::backup
