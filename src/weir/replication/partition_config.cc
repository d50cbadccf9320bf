#include "weir/replication/partition_config.h"

#include <algorithm>

#include "weir/metadata/mirrors.h"
#include "weir/replication/retention_holds.h"

namespace weir::replication {
namespace {

// compression.type: "producer" keeps what the producer chose, and none has a name of its own.
std::optional<codec::Compression> compression_of(std::string_view name) {
  return name == "uncompressed" ? codec::Compression::kNone : codec::compression_named(name);
}

int level_of(const metadata::TopicConfig& config, std::optional<codec::Compression> compression) {
  if (!compression) return 0;
  switch (*compression) {
    case codec::Compression::kGzip: return config.compression_gzip_level;
    case codec::Compression::kLz4: return config.compression_lz4_level;
    case codec::Compression::kZstd: return config.compression_zstd_level;
    default: return 0;
  }
}

std::shared_ptr<const HoldPolicy> hold_policy_of(const metadata::ConfigContext& context, const metadata::ConfigMap& overrides) {
  const std::string* const list = overrides.find(kRetentionReadersOption);
  if (list == nullptr) return nullptr;
  HoldPolicy policy{RetentionReaders(*list),
                    {effective_topic_number(context, overrides, kHoldTimeOption),
                     effective_topic_number(context, overrides, kHoldBytesOption)}};
  return policy.readers.entries().empty() ? nullptr : std::make_shared<const HoldPolicy>(std::move(policy));
}

}  // namespace

PartitionConfig partition_config(const metadata::ConfigContext& context, const metadata::Topic& topic) {
  const metadata::TopicConfig config = effective_topic_config(context, context.image.topic_config(topic.name));

  PartitionConfig result;
  result.log.segment_bytes = config.segment_bytes;
  // Compaction looks at segments that take no more records: one must end before its oldest record is due.
  const int64_t due_ms = config.cleanup_compact ? std::max<int64_t>(1, config.max_compaction_lag_ms) : INT64_MAX;
  result.log.segment_ms = std::min(config.segment_ms, due_ms);
  result.log.segment_jitter_ms = config.segment_jitter_ms;
  result.log.segment_index_bytes = config.segment_index_bytes;
  result.log.index_interval_bytes = config.index_interval_bytes;
  result.log.flush_messages = config.flush_messages;
  result.log.flush_ms = config.flush_ms;
  result.log.retention_ms = config.retention_ms;
  result.log.retention_bytes = config.retention_bytes;
  result.log.cleanup_delete = config.cleanup_delete;
  result.log.file_delete_delay_ms = config.file_delete_delay_ms;
  result.log.producer_id_expiration_ms = effective_broker_number(context, "producer.id.expiration.ms");

  result.rules.batch_bytes_max = static_cast<size_t>(config.max_message_bytes);
  result.rules.decompressed_bytes_max = static_cast<size_t>(effective_broker_number(context, "weir.batch.unpacked.bytes.max"));
  if (config.max_decompressed_message_bytes != metadata::TopicConfig().max_decompressed_message_bytes)
    result.record_bytes_max = config.max_decompressed_message_bytes;
  result.rules.timestamp_type = config.message_timestamp_type == metadata::TimestampType::kLogAppendTime
                                    ? record::TimestampType::kLogAppendTime
                                    : record::TimestampType::kCreateTime;
  result.rules.timestamp_before_max_ms = config.message_timestamp_before_max_ms;
  result.rules.timestamp_after_max_ms = config.message_timestamp_after_max_ms;
  result.rules.keys_required = config.cleanup_compact;
  result.rules.compression = compression_of(config.compression_type);
  result.rules.compression_level = level_of(config, result.rules.compression);
  result.cleaning = {.dirty_ratio_min = config.min_cleanable_dirty_ratio,
                     .lag_ms_min = config.min_compaction_lag_ms,
                     .lag_ms_max = config.max_compaction_lag_ms,
                     .delete_retention_ms = config.delete_retention_ms};
  result.hold = hold_policy_of(context, context.image.topic_config(topic.name));
  result.rejects_producers = config.is_read_only;
  result.min_insync_replicas = config.min_insync_replicas;
  result.flush_on_ack = flush_policy(context, topic);
  result.lag_max = storage::duration_of_ms(effective_broker_number(context, "replica.lag.time.max.ms"));
  if (const std::optional<MirrorTopic> mirror = metadata::find_mirror_topic(context.image, topic.id)) {
    if (!mirror->promotion_epochs.empty()) result.log.promotion_epoch = mirror->promotion_epochs.back();
    if (mirror->is_read_only()) {
      result.mirror = std::make_shared<const MirrorTopic>(*mirror);
      result.log.is_mirrored = true;
      // The log start offset follows the source's.
      if (!mirror->is_orphaned) result.log.retention_ms = result.log.retention_bytes = -1;
    }
  }
  return result;
}

}  // namespace weir::replication
