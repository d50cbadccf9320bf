// The parts of a broker that the leader of a share partition uses. They outlive SharePartitionManager.
#pragma once

#include "weir/coordinator/share/persister.h"

namespace weir::coordinator::share {

struct ShareServices {
  runtime::Environment& environment;
  metadata::MetadataService& metadata;
  const metadata::StaticConfig& static_config;
  replication::PartitionManager& partitions;
  codec::Codecs& codecs;
  Persister& persister;
  Peers& peers;
  BrokerId self;
};

// Returns the partition of `key` if this broker leads it. Errors: kUnknownTopicId, kUnknownTopicOrPartition (the topic has no
// such partition), kNotLeaderOrFollower (also on a broker without a replica), kKafkaStorageError.
Result<replication::PartitionRef> find_led_partition(const ShareServices& services, const ShareKey& key);

}  // namespace weir::coordinator::share
