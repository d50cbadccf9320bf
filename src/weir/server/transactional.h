// Identifies the transactional batches of a Produce request.
#pragma once

#include <optional>

#include "weir/protocol/produce.h"
#include "weir/record/batch.h"

namespace weir::server {

// The header of the first batch, if it is transactional. It points into `records`.
inline std::optional<record::BatchHeader> transactional_header(const SharedBytes& records) {
  if (records.size() < record::kHeaderBytes) return std::nullopt;
  const record::BatchHeader header = record::BatchHeader::unchecked(records);
  if (header.magic() != record::kMagicV2 || !header.is_transactional()) return std::nullopt;
  return header;
}

inline bool has_transactional_batch(const protocol::ProduceRequest& request) {
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      const SharedBytes records = partition.records.joined();
      if (transactional_header(records)) return true;
    }
  }
  return false;
}

}  // namespace weir::server
