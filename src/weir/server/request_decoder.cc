#include "weir/server/request_decoder.h"

#include <utility>

#include "weir/protocol/bounded_decode.h"
#include "weir/server/quota/request_elements.h"

namespace weir::server {
namespace {

// Returns null if the body is malformed, or so large that the control shard must apply the limit of its user.
template <typename Message>
std::shared_ptr<Decoded<Message>> decode_request_body(const SharedBytes& frame, protocol::RequestHead head) {
  auto decoded = std::make_shared<Decoded<Message>>();
  const ByteView body = frame.view().subspan(head.body_at);
  if (!protocol::decode_bounded(Message::kMessage, head.api_version, body, &frame, &decoded->message, kElementsAlwaysAllowed))
    return nullptr;
  decoded->head = std::move(head);
  return decoded;
}

}  // namespace

void RequestDecoder::prepare() {
  entries_.clear();
  taken_ = 0;
  precheck_.prepare();
}

void RequestDecoder::decode(const SharedBytes& frame, TimestampMs now) {
  if (entries_.size() == kRequestsMax) return;
  Result<protocol::RequestHead> head = protocol::read_request_head(frame);
  if (!head || !head->version_known()) return;
  if (head->api->key == protocol::ApiKey::kProduce) {
    auto produce = decode_request_body<protocol::ProduceRequest>(frame, std::move(*head));
    if (produce != nullptr) produce->batches = precheck_.check(produce->message, now);
    entries_.push_back({frame.data(), std::move(produce)});
  } else if (head->api->key == protocol::ApiKey::kFetch) {
    entries_.push_back({frame.data(), decode_request_body<protocol::FetchRequest>(frame, std::move(*head))});
  }
}

std::shared_ptr<DecodedRequest> RequestDecoder::take(const SharedBytes& frame) {
  if (taken_ == entries_.size() || entries_[taken_].frame != frame.data()) return nullptr;
  return std::move(entries_[taken_++].request);
}

}  // namespace weir::server
