#include "weir/server/batch_precheck.h"

namespace weir::server {
namespace {

// One for each shard, shared by its connections.
struct Decompressor {
  codec::Codecs codecs;
  Bytes scratch;
};

}  // namespace

void BatchPrecheck::note_rules(Topic topic, const record::ValidationRules& rules) {
  if (noted_.size() < kTopicsMax) noted_.insert_or_assign(std::move(topic), rules);
}

void BatchPrecheck::prepare() {
  recompressed_bytes_ = 0;
  if (noted_.empty()) return;
  if (rules_.size() + noted_.size() > kTopicsMax) rules_.clear();
  for (const auto& [topic, rules] : std::exchange(noted_, {})) rules_.insert_or_assign(topic, rules);
}

std::vector<PrecheckedBatch> BatchPrecheck::check(const protocol::ProduceRequest& request, TimestampMs now) {
  static thread_local Decompressor decompressor;
  std::vector<PrecheckedBatch> batches;
  for (const auto& topic : request.topic_data) {
    const auto known = rules_.find({topic.topic_id, topic.name});
    if (known == rules_.end()) continue;
    const record::ValidationRules& rules = known->second;
    for (const auto& partition : topic.partition_data) {
      if (recompressed_bytes_ >= kRecompressedBytesMax) break;
      if (partition.records.slice_count() != 1) continue;
      const SharedBytes& records = partition.records.slice(0);
      auto checked = record::check(records, rules, now, decompressor.codecs, decompressor.scratch);
      if (!checked) continue;
      if (checked->is_recompressed) recompressed_bytes_ += checked->bytes.size();
      batches.push_back({rules, records.data(), std::move(*checked)});
    }
  }
  return batches;
}

}  // namespace weir::server
