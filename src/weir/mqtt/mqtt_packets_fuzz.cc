// Any bytes as one MQTT packet, in both protocol versions. Property: no crash; an accepted packet is within the limits.
#include <cstddef>
#include <cstdint>
#include <initializer_list>

#include "weir/base/assert.h"
#include "weir/mqtt/packet.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace weir;
  using namespace weir::mqtt;
  const ByteView input(reinterpret_cast<const std::byte*>(data), size);
  FixedHeader header;
  if (!decode_fixed_header(input, header).ok() || header.packet_bytes == 0) return 0;
  // The declared length is ignored, so that a mutation of the body need not adjust it.
  const ByteView body = input.subspan(header.header_bytes);
  for (const bool is_v5 : {false, true}) {
    const Dialect dialect{.is_v5 = is_v5};
    Bytes response;
    if (header.type == PacketType::kConnect) {
      Connect connect;
      const Status status = decode_connect(body, connect);
      WEIR_ASSERT(!status.ok() || connect.client_id.size() <= kClientIdBytesMax, connect.client_id.size());
      encode_connack(connect.dialect, {.status = status}, response);
    } else if (header.type == PacketType::kPublish) {
      Publish publish;
      const Status status = decode_publish(dialect, header.flags, body, publish);
      WEIR_ASSERT(!status.ok() || (publish.qos <= 2 && publish.message.payload.size() <= body.size()), publish.qos);
      encode_disconnect(dialect, status, response);
    } else {
      Control control;
      const bool is_subscription = header.type == PacketType::kSubscribe || header.type == PacketType::kUnsubscribe;
      if (decode_control(dialect, header.type, body, control).ok() && is_subscription)
        encode_subscription_ack(dialect, header.type, control, response);
    }
  }
  return 0;
}
