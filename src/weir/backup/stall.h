// Explains why a backup cannot read a partition, or can read only a part of it.
#pragma once

#include <string>
#include <vector>

#include "weir/backup/manifest.h"
#include "weir/client/consumer.h"
#include "weir/client/partition_key.h"
#include "weir/command/client_command.h"

namespace weir::backup {

// Reports a backup that has stopped making progress, and ends it if that lasts.
class StallWatch {
 public:
  explicit StallWatch(command::ClientContext& context) : context_(context), since_(context.env.executor.now()) {}

  void note_progress();
  // `key` is a partition that has not been read up to `end`. Errors: kDeadlineExceeded with the reason.
  runtime::Task<Result<void>> check(const client::Consumer* consumer, client::PartitionKey key, int64_t end);

 private:
  command::ClientContext& context_;
  MonoTime since_;
  MonoTime next_check_ = since_;
  std::string reported_;
};

// A partition whose last stable offset was below its high watermark when the backup began.
struct UnstablePartition {
  client::PartitionKey key;
  Offset stable_end;
  Offset high_watermark;
};

// Returns a warning for each partition in which the same transaction is still open some seconds after `began`. The committed
// records that follow it are missing from the backup, however old they are.
runtime::Task<Result<std::vector<std::string>>> warn_about_open_transactions(command::ClientContext* context,
                                                                             std::vector<UnstablePartition> partitions,
                                                                             MonoTime began);

// For a partition without a leader: the message, and a line with the advice.
std::string no_leader_text(const client::PartitionKey& key);

}  // namespace weir::backup
