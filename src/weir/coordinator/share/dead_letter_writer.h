// Writes the archiving records of this broker's share partitions to their dead-letter topics (KIP-1191), and counts them.
//
// Owner: SharePartitionManager.
//
// Shard: runs on the broker shard.
//
// Invariants: at most kWritesMax writes hold records in memory.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/coordinator/share/dead_letter_batch.h"
#include "weir/coordinator/share/services.h"
#include "weir/runtime/semaphore.h"

namespace weir::coordinator::share {

struct DeadLetterCounts {
  int64_t records = 0;
  int64_t omitted_copies = 0;
  int64_t requests = 0;
  int64_t failed_requests = 0;
};

class DeadLetterWriter {
 public:
  explicit DeadLetterWriter(ShareServices services) : services_(services) {}

  // Makes one attempt to write a prefix of `ranges`, and returns its last offset once it is
  // committed. If the group no longer has a dead-letter topic, discards them all with a warning.
  //
  // Errors: those of metadata::find_dead_letter_topic(), CreateTopics, the log read and Produce. The records may have been
  // written nevertheless.
  Task<Result<Offset>> write(ShareKey key, std::vector<Archiving> ranges, runtime::StopToken stop);

  // Adds the group to groups() or removes it, according to its options in `image`.
  void update_group(const metadata::MetadataImage& image, const std::string& group);
  // The groups that have a dead-letter topic.
  const std::map<std::string, DeadLetterCounts>& groups() const { return groups_; }

 private:
  static constexpr int kWritesMax = 16;

  struct Target {
    std::string topic;
    Uuid topic_id;
    PartitionIndex partition;
    BrokerId leader;
    size_t bytes_max = 0;
  };

  Task<Result<Target>> find_target(std::string name, PartitionIndex source, rpc::Patience patience);
  Task<Result<void>> create_topic(std::string name, rpc::Patience patience);
  Task<Result<DeadLetterBatch>> build(ShareKey key, std::span<const Archiving> ranges, bool copies_records, size_t bytes_max);
  Task<Result<void>> produce(Target target, SharedBytes batch, rpc::Patience patience);
  void count(const std::string& group, const DeadLetterBatch& batch, bool is_written);

  ShareServices services_;
  runtime::Semaphore writes_{kWritesMax};
  std::map<std::string, DeadLetterCounts> groups_;
};

}  // namespace weir::coordinator::share
