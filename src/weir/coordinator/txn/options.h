// The configuration of the transaction coordinator, read at startup. Names and defaults are the same as in Kafka.
#pragma once

#include <cstdint>
#include <optional>

#include "weir/metadata/static_config.h"

namespace weir::coordinator::txn {

// Injected bugs that the simulator's checkers must detect. They cannot be set by configuration.
struct PlantedBugs {
  bool marker_before_prepare = false;  // markers are sent before the prepare record is committed
  bool zombie_epoch = false;           // a new producer gets the epoch of the previous one
  bool late_end_hits_next = false;     // EndTxn of an earlier transaction ends the open one
  int32_t marker_delay_max_ms = 0;     // each partition gets its marker after a random delay, as from a slow leader
};

struct Options {
  int32_t timeout_max_ms = 900'000;               // transaction.max.timeout.ms
  int64_t timeout_check_ms = 10'000;              // transaction.abort.timed.out.transaction.cleanup.interval.ms
  int64_t retention_ms = 7ll * 24 * 3600 * 1000;  // transactional.id.expiration.ms
  int64_t retention_check_ms = 3'600'000;         // transaction.remove.expired.transaction.cleanup.interval.ms
  int32_t load_bytes = 5 << 20;                   // transaction.state.log.load.buffer.size
  int32_t topic_partitions = 50;                  // transaction.state.log.num.partitions
  std::optional<int16_t> topic_replicas = {};     // transaction.state.log.replication.factor, if set
  int32_t topic_min_isr = 2;                      // transaction.state.log.min.isr
  int32_t topic_segment_bytes = 100 << 20;        // transaction.state.log.segment.bytes
  PlantedBugs planted;
};

Options options_from(const metadata::StaticConfig& fixed);

}  // namespace weir::coordinator::txn
