// Decodes the packets that a publishing client sends, and encodes the responses, for MQTT 3.1.1 and 5. Pure.
//
// Errors: a Status with MQTT 5's reason code. The encoders translate or omit it for MQTT 3.1.1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/auth/secret.h"
#include "weir/base/bytes.h"

namespace weir::mqtt {

inline constexpr size_t kClientIdBytesMax = 1024;
inline constexpr size_t kTopicBytesMax = 4096;
inline constexpr uint16_t kTopicAliasMax = 64;
inline constexpr uint16_t kReceiveMax = 1024;  // messages of one connection that wait to be stored
inline constexpr uint32_t kNoExpiry = UINT32_MAX;

enum class PacketType : uint8_t {
  kConnect = 1,
  kConnack = 2,
  kPublish = 3,
  kPuback = 4,
  kPubrec = 5,
  kPubrel = 6,
  kPubcomp = 7,
  kSubscribe = 8,
  kSuback = 9,
  kUnsubscribe = 10,
  kUnsuback = 11,
  kPingreq = 12,
  kPingresp = 13,
  kDisconnect = 14,
};

enum class Reason : uint8_t {
  kSuccess = 0x00,
  kNoSubscriptionExisted = 0x11,
  kMalformedPacket = 0x81,
  kProtocolError = 0x82,
  kImplementationSpecificError = 0x83,
  kUnsupportedProtocolVersion = 0x84,
  kClientIdentifierNotValid = 0x85,
  kBadUserNameOrPassword = 0x86,
  kNotAuthorized = 0x87,
  kServerBusy = 0x89,
  kServerShuttingDown = 0x8B,
  kBadAuthenticationMethod = 0x8C,
  kKeepAliveTimeout = 0x8D,
  kSessionTakenOver = 0x8E,
  kTopicNameInvalid = 0x90,
  kPacketIdentifierNotFound = 0x92,
  kTopicAliasInvalid = 0x94,
  kPacketTooLarge = 0x95,
  kQuotaExceeded = 0x97,
};

struct Status {
  Reason reason = Reason::kSuccess;
  std::string text = {};  // for the log, and MQTT 5's reason string

  bool ok() const { return reason == Reason::kSuccess; }
};

struct FixedHeader {
  PacketType type{};
  uint8_t flags = 0;
  size_t header_bytes = 0;
  size_t packet_bytes = 0;  // including the fixed header; 0 while that is incomplete
};

// The responses that a client understands.
struct Dialect {
  bool is_v5 = false;
  bool accepts_reason_strings = true;
  uint32_t packet_bytes_max = UINT32_MAX;
};

struct Message {
  std::string topic;
  std::string payload;
  std::vector<std::pair<std::string, std::string>> headers;  // of the record (docs/mqtt.md)
};

struct Connect {
  Dialect dialect;
  std::string client_id;
  bool is_clean_start = true;
  uint16_t keep_alive_seconds = 0;
  uint32_t session_expiry_seconds = 0;
  std::optional<Message> will;
  uint32_t will_delay_seconds = 0;
  std::string user;
  auth::Secret password;
};

struct Publish {
  Message message;  // its topic is empty if only the alias names it
  uint8_t qos = 0;
  uint16_t packet_id = 0;
  std::optional<uint16_t> topic_alias;
};

// PUBREL, SUBSCRIBE, UNSUBSCRIBE, PINGREQ or DISCONNECT.
struct Control {
  uint16_t packet_id = 0;
  size_t filters = 0;
  uint8_t reason = 0;
  std::optional<uint32_t> session_expiry_seconds;
};

// `input` starts at a packet, and may be incomplete.
Status decode_fixed_header(ByteView input, FixedHeader& header);
// `body` is the rest of the packet. After a failure, `connect.dialect` is still the one in which to respond.
Status decode_connect(ByteView body, Connect& connect);
Status decode_publish(const Dialect& dialect, uint8_t flags, ByteView body, Publish& publish);
Status decode_control(const Dialect& dialect, PacketType type, ByteView body, Control& control);

struct Connack {
  Status status = {};
  bool is_session_present = false;
  std::string assigned_client_id = {};
  uint32_t packet_bytes_max = 0;
};

// The encoders append to `out`. They append nothing if MQTT 3.1.1 has no such response.
void encode_connack(const Dialect& dialect, const Connack& connack, Bytes& out);
// PUBACK, PUBREC or PUBCOMP. MQTT 3.1.1 cannot report a failure.
void encode_ack(const Dialect& dialect, PacketType type, uint16_t packet_id, const Status& status, Bytes& out);
// Rejects every filter of a SUBSCRIBE, or confirms an UNSUBSCRIBE.
void encode_subscription_ack(const Dialect& dialect, PacketType request, const Control& control, Bytes& out);
void encode_pingresp(Bytes& out);
void encode_disconnect(const Dialect& dialect, const Status& status, Bytes& out);

// The packets of a minimal MQTT 3.1.1 client: an anonymous, clean session without keep-alive, and messages at QoS 1.
void encode_connect(std::string_view client_id, Bytes& out);
void encode_publish(std::string_view topic, std::string_view payload, uint16_t packet_id, Bytes& out);

}  // namespace weir::mqtt
