#include "weir/server/decoded_request.h"

#include <span>
#include <utility>

namespace weir::server {

std::optional<size_t> attach_response(Decoded<protocol::ProduceRequest>& decoded, protocol::ProduceResponse& response) {
  size_t bytes = sizeof decoded + std::span(decoded.batches).size_bytes();
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partition_responses) {
      if (partition.error_code != ErrorCode::kNone) return std::nullopt;
    }
    bytes += sizeof topic + topic.name.size() + std::span(topic.partition_responses).size_bytes();
  }
  for (auto& topic : decoded.message.topic_data) {
    for (auto& partition : topic.partition_data) partition.records = protocol::Records();
    bytes += sizeof topic + topic.name.size() + std::span(topic.partition_data).size_bytes();
  }
  decoded.batches.clear();
  decoded.response = std::move(response);
  return bytes;
}

std::optional<size_t> attach_response(Decoded<protocol::FetchRequest>& decoded, protocol::FetchResponse& response) {
  if (response.error_code != ErrorCode::kNone) return std::nullopt;
  size_t bytes = sizeof decoded;
  for (const auto& topic : response.responses) {
    bytes += sizeof topic + topic.topic.size();
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::kNone || partition.records.file() != nullptr) return std::nullopt;
      bytes += sizeof partition + partition.records.size();
      if (partition.aborted_transactions) bytes += std::span(*partition.aborted_transactions).size_bytes();
    }
  }
  decoded.message = protocol::FetchRequest();  // it can be much larger than its response
  decoded.response = std::move(response);
  return bytes;
}

}  // namespace weir::server
