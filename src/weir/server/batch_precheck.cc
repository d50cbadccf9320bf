#include "weir/server/batch_precheck.h"

#include "weir/protocol/frame.h"
#include "weir/protocol/produce.h"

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

void BatchPrecheck::check(const SharedBytes& frame, TimestampMs now) {
  if (rules_.empty()) return;
  const Result<protocol::RequestHead> head = protocol::read_request_head(frame);
  if (!head || !head->version_known() || head->api->key != protocol::ApiKey::kProduce) return;
  const SharedBytes body = frame.slice(head->body_at, frame.size() - head->body_at);
  const auto request = protocol::decode<protocol::ProduceRequest>(body, head->api_version);
  if (!request) return;
  static thread_local Decompressor decompressor;
  std::vector<PrecheckedBatch> batches;
  for (const auto& topic : request->topic_data) {
    const auto known = rules_.find({topic.topic_id, topic.name});
    if (known == rules_.end()) continue;
    const record::ValidationRules& rules = known->second;
    for (const auto& partition : topic.partition_data) {
      if (recompressed_bytes_ >= kRecompressedBytesMax) break;
      SharedBytes records = partition.records.joined();
      auto checked = record::check(records, rules, now, decompressor.codecs, decompressor.scratch);
      if (!checked) continue;
      if (checked->is_recompressed) recompressed_bytes_ += checked->bytes.size();
      batches.push_back({rules, std::move(records), std::move(*checked)});
    }
  }
  if (!batches.empty()) frames_.emplace_back(frame, std::move(batches));
}

std::vector<PrecheckedBatch> BatchPrecheck::take(const SharedBytes& frame) {
  if (frames_.empty() || frames_.front().first.data() != frame.data()) return {};
  std::vector<PrecheckedBatch> batches = std::move(frames_.front().second);
  frames_.pop_front();
  return batches;
}

}  // namespace weir::server
