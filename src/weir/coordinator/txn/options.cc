#include "weir/coordinator/txn/options.h"

#include "weir/metadata/topic_config.h"

namespace weir::coordinator::txn {

Options options_from(const metadata::StaticConfig& fixed) {
  const metadata::MetadataImage nothing;
  const metadata::ConfigContext context{nothing, fixed, kNoBroker};
  const auto number = [&](std::string_view name) { return metadata::effective_broker_number(context, name); };
  Options options;
  options.timeout_max_ms = static_cast<int32_t>(number("transaction.max.timeout.ms"));
  options.timeout_check_ms = number("transaction.abort.timed.out.transaction.cleanup.interval.ms");
  options.retention_ms = number("transactional.id.expiration.ms");
  options.retention_check_ms = number("transaction.remove.expired.transaction.cleanup.interval.ms");
  options.load_bytes = static_cast<int32_t>(number("transaction.state.log.load.buffer.size"));
  options.topic_partitions = static_cast<int32_t>(number("transaction.state.log.num.partitions"));
  if (fixed.contains("transaction.state.log.replication.factor"))
    options.topic_replicas = static_cast<int16_t>(number("transaction.state.log.replication.factor"));
  options.topic_min_isr = static_cast<int32_t>(number("transaction.state.log.min.isr"));
  options.topic_segment_bytes = static_cast<int32_t>(number("transaction.state.log.segment.bytes"));
  return options;
}

}  // namespace weir::coordinator::txn
