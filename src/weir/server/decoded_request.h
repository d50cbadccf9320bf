// A Produce or Fetch request that its connection's shard has decoded. It also carries the response back, which that shard
// encodes, so the shard that has allocated the request frees it.
//
// Owner: Request, then Answer and Outbox.
//
// Shard: one at a time. It holds only values and SharedBytes, so any shard may destroy it.
#pragma once

#include <concepts>
#include <optional>
#include <vector>

#include "weir/protocol/fetch.h"
#include "weir/protocol/frame.h"
#include "weir/protocol/produce.h"
#include "weir/server/batch_precheck.h"

namespace weir::server {

struct DecodedRequest {
  virtual ~DecodedRequest() = default;
  // Errors: those of protocol::encode().
  virtual Result<protocol::FrameWriter> encode_response() const = 0;

  protocol::RequestHead head;
  std::vector<PrecheckedBatch> batches;  // of a Produce request, in its order
};

template <typename Message>
concept DecodedOnShard = std::same_as<Message, protocol::ProduceRequest> || std::same_as<Message, protocol::FetchRequest>;

template <DecodedOnShard Message>
struct Decoded final : DecodedRequest {
  Result<protocol::FrameWriter> encode_response() const override {
    return protocol::write_response(response, head.api_version, head.correlation_id);
  }

  Message message;
  Message::Response response;
};

// Moves `response` into `decoded`, releases the request's frame, and returns the bytes of memory that remain in use. Does nothing
// and returns nullopt if the control shard must encode the response: it translates and counts errors, and owns the files.
std::optional<size_t> attach_response(Decoded<protocol::ProduceRequest>& decoded, protocol::ProduceResponse& response);
std::optional<size_t> attach_response(Decoded<protocol::FetchRequest>& decoded, protocol::FetchResponse& response);

}  // namespace weir::server
