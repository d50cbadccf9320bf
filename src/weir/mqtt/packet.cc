#include "weir/mqtt/packet.h"

#include <initializer_list>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/base/reader.h"
#include "weir/base/utf8.h"
#include "weir/base/writer.h"

namespace weir::mqtt {
namespace {

enum Property : uint8_t {
  kPayloadFormat = 0x01,
  kMessageExpiry = 0x02,
  kContentType = 0x03,
  kResponseTopic = 0x08,
  kCorrelationData = 0x09,
  kSubscriptionId = 0x0B,
  kSessionExpiry = 0x11,
  kAssignedClientId = 0x12,
  kAuthenticationMethod = 0x15,
  kAuthenticationData = 0x16,
  kRequestProblemInformation = 0x17,
  kWillDelay = 0x18,
  kRequestResponseInformation = 0x19,
  kReasonString = 0x1F,
  kReceiveMaximum = 0x21,
  kTopicAliasMaximum = 0x22,
  kTopicAlias = 0x23,
  kUserProperty = 0x26,
  kMaximumPacketSize = 0x27,
};

constexpr uint64_t property_set(std::initializer_list<Property> properties) {
  uint64_t set = uint64_t{1} << kUserProperty;  // allowed in every packet
  for (const Property property : properties) set |= uint64_t{1} << property;
  return set;
}
constexpr uint64_t kMessageProperties =
    property_set({kPayloadFormat, kMessageExpiry, kContentType, kResponseTopic, kCorrelationData});
constexpr uint64_t kConnectProperties =
    property_set({kSessionExpiry, kAuthenticationMethod, kAuthenticationData, kRequestProblemInformation,
                  kRequestResponseInformation, kReceiveMaximum, kTopicAliasMaximum, kMaximumPacketSize});

constexpr size_t kFixedHeaderBytesMax = 5;
constexpr uint8_t kBridgeLevelBit = 0x80;  // mosquitto's bridges set it in the protocol level
constexpr uint8_t kSubscribeFailureV3 = 0x80;

struct Properties {
  std::optional<uint32_t> numbers[kMaximumPacketSize + 1];  // by identifier; 0 for a property that is not a number
  std::vector<std::pair<std::string, std::string>> headers;
};

uint8_t read_byte(Reader& reader) { return reader.integer<uint8_t>(); }

std::string_view read_binary(Reader& reader) { return as_text(reader.bytes(reader.u16())); }

std::string_view read_string(Reader& reader) {
  const std::string_view text = read_binary(reader);
  if (!is_utf8(text) || text.contains('\0')) reader.fail();
  return text;
}

// Fails `packet` if a property is malformed, repeated or not in `allowed`.
Properties read_properties(const Dialect& dialect, Reader& packet, uint64_t allowed) {
  Properties properties;
  if (!dialect.is_v5) return properties;
  Reader reader(packet.bytes(packet.unsigned_varint()));
  while (reader.remaining() > 0) {
    const uint8_t id = read_byte(reader);
    if (id > kMaximumPacketSize || (allowed >> id & 1) == 0 || (properties.numbers[id] && id != kUserProperty)) {
      reader.fail();
      break;
    }
    uint32_t& number = properties.numbers[id].emplace(0);
    switch (id) {
      case kPayloadFormat:
      case kRequestProblemInformation:
      case kRequestResponseInformation: number = read_byte(reader); break;
      case kReceiveMaximum:
      case kTopicAliasMaximum:
      case kTopicAlias: number = reader.u16(); break;
      case kSubscriptionId: number = reader.unsigned_varint(); break;
      case kContentType: properties.headers.emplace_back("mqtt.content_type", read_string(reader)); break;
      case kResponseTopic: properties.headers.emplace_back("mqtt.response_topic", read_string(reader)); break;
      case kCorrelationData: properties.headers.emplace_back("mqtt.correlation_data", read_binary(reader)); break;
      case kAuthenticationMethod:
      case kAuthenticationData:
      case kReasonString: read_binary(reader); break;
      case kUserProperty: {
        const std::string_view name = read_string(reader);
        // Headers that begin with "mqtt." are Weir's.
        properties.headers.emplace_back(fmt::format("{}{}", name.starts_with("mqtt.") ? "mqtt.user." : "", name),
                                        read_string(reader));
        break;
      }
      default: number = reader.u32();
    }
  }
  if (reader.failed()) packet.fail();
  return properties;
}

Status malformed_packet(std::string_view name) { return {Reason::kMalformedPacket, fmt::format("malformed {} packet", name)}; }

Status check_topic(std::string_view topic) {
  if (topic.size() > kTopicBytesMax)
    return {Reason::kTopicNameInvalid, fmt::format("the topic name is longer than {} bytes", kTopicBytesMax)};
  if (topic.find_first_of("+#") != std::string_view::npos)
    return {Reason::kTopicNameInvalid, fmt::format("the topic name \"{}\" contains a wildcard", topic)};
  return {};
}

void write_string(Writer& writer, std::string_view text) {
  writer.u16(static_cast<uint16_t>(text.size()));
  writer.bytes(as_bytes(text));
}

void append_packet(PacketType type, const Writer& body, Bytes& out, uint8_t flags = 0) {
  Writer header;
  header.integer(static_cast<uint8_t>(static_cast<uint8_t>(type) << 4 | flags));
  header.unsigned_varint(static_cast<uint32_t>(body.size()));
  for (const ByteView part : {header.view(), body.view()}) out.insert(out.end(), part.begin(), part.end());
}

// Writes the reason code and the property list. The reason string is added if the client accepts it.
void write_status(const Dialect& dialect, const Status& status, Writer properties, Writer& body) {
  constexpr size_t kOtherBytesMax = 16;  // of a packet with a reason string
  const bool fits = status.text.size() <= UINT16_MAX && status.text.size() + kOtherBytesMax <= dialect.packet_bytes_max;
  if (!status.text.empty() && dialect.accepts_reason_strings && fits && is_utf8(status.text)) {
    properties.integer<uint8_t>(kReasonString);
    write_string(properties, status.text);
  }
  body.integer(static_cast<uint8_t>(status.reason));
  body.unsigned_varint(static_cast<uint32_t>(properties.size()));
  body.bytes(properties.view());
}

std::optional<uint8_t> connack_code_v3(Reason reason) {
  switch (reason) {
    case Reason::kSuccess: return 0;
    case Reason::kUnsupportedProtocolVersion: return 1;
    case Reason::kClientIdentifierNotValid: return 2;
    case Reason::kServerBusy:
    case Reason::kQuotaExceeded: return 3;
    case Reason::kBadUserNameOrPassword: return 4;
    case Reason::kNotAuthorized: return 5;
    default: return std::nullopt;
  }
}

}  // namespace

Status decode_fixed_header(ByteView input, FixedHeader& header) {
  header = {};
  Reader reader(input);
  if (input.empty()) return {};
  const uint8_t first = read_byte(reader);
  header.type = static_cast<PacketType>(first >> 4);
  header.flags = first & 0x0F;
  const bool needs_flag =
      header.type == PacketType::kPubrel || header.type == PacketType::kSubscribe || header.type == PacketType::kUnsubscribe;
  if (header.type != PacketType::kPublish && header.flags != (needs_flag ? 2 : 0))
    return {Reason::kMalformedPacket, fmt::format("invalid first byte of a packet: {:#04x}", first)};
  const uint32_t body_bytes = reader.unsigned_varint();
  if (reader.failed() && input.size() < kFixedHeaderBytesMax) return {};
  if (reader.failed() || reader.position() > kFixedHeaderBytesMax) return {Reason::kMalformedPacket, "invalid packet length"};
  header.header_bytes = reader.position();
  header.packet_bytes = header.header_bytes + body_bytes;
  return {};
}

Status decode_connect(ByteView body, Connect& connect) {
  Reader reader(body);
  const std::string_view protocol = read_binary(reader);
  const int level = read_byte(reader) & ~kBridgeLevelBit;
  if (reader.failed()) return malformed_packet("CONNECT");
  if (protocol != "MQTT" || (level != 4 && level != 5))
    return {Reason::kUnsupportedProtocolVersion, "unsupported protocol version; use MQTT 3.1.1 or 5"};
  Dialect& dialect = connect.dialect;
  dialect.is_v5 = level == 5;
  const uint8_t flags = read_byte(reader);
  const bool has_will = (flags & 0x04) != 0;
  const int will_qos = flags >> 3 & 3;
  const bool is_will_retained = (flags & 0x20) != 0;
  if ((flags & 0x01) != 0 || will_qos == 3 || (!has_will && (will_qos != 0 || is_will_retained))) reader.fail();
  connect.is_clean_start = (flags & 0x02) != 0;
  connect.keep_alive_seconds = reader.u16();
  const Properties properties = read_properties(dialect, reader, kConnectProperties);
  dialect.accepts_reason_strings = properties.numbers[kRequestProblemInformation] != 0U;
  dialect.packet_bytes_max = properties.numbers[kMaximumPacketSize].value_or(UINT32_MAX);
  connect.session_expiry_seconds =
      properties.numbers[kSessionExpiry].value_or(dialect.is_v5 || connect.is_clean_start ? 0 : kNoExpiry);
  connect.client_id = read_string(reader);
  if (has_will) {
    Properties will_properties = read_properties(dialect, reader, kMessageProperties | property_set({kWillDelay}));
    connect.will_delay_seconds = will_properties.numbers[kWillDelay].value_or(0);
    Message& will = connect.will.emplace();
    will.topic = read_string(reader);
    will.payload = read_binary(reader);
    will.headers = std::move(will_properties.headers);
    will.headers.emplace_back("mqtt.will", "true");
    if (is_will_retained) will.headers.emplace_back("mqtt.retain", "true");
    if (will.topic.empty()) reader.fail();
  }
  if ((flags & 0x80) != 0) connect.user = read_string(reader);
  if ((flags & 0x40) != 0) connect.password = auth::Secret(std::string(read_binary(reader)));
  if (reader.failed() || reader.remaining() > 0) return malformed_packet("CONNECT");
  if (properties.numbers[kAuthenticationMethod])
    return {Reason::kBadAuthenticationMethod, "enhanced authentication is not supported; use a user name and password"};
  if (connect.client_id.size() > kClientIdBytesMax)
    return {Reason::kClientIdentifierNotValid, fmt::format("the client ID is longer than {} bytes", kClientIdBytesMax)};
  if (connect.client_id.empty() && !connect.is_clean_start && !dialect.is_v5)
    return {Reason::kClientIdentifierNotValid, "a persistent session requires a client ID"};
  return has_will ? check_topic(connect.will->topic) : Status();
}

Status decode_publish(const Dialect& dialect, uint8_t flags, ByteView body, Publish& publish) {
  Reader reader(body);
  Message& message = publish.message;
  publish.qos = flags >> 1 & 3;
  message.topic = read_string(reader);
  if (publish.qos > 0) publish.packet_id = reader.u16();
  Properties properties = read_properties(dialect, reader, kMessageProperties | property_set({kTopicAlias}));
  if (properties.numbers[kTopicAlias]) publish.topic_alias = static_cast<uint16_t>(*properties.numbers[kTopicAlias]);
  if (reader.failed() || publish.qos == 3 || (publish.qos > 0 && publish.packet_id == 0) ||
      (message.topic.empty() && !publish.topic_alias))
    return malformed_packet("PUBLISH");
  message.payload = as_text(reader.rest());
  message.headers = std::move(properties.headers);
  if ((flags & 0x01) != 0) message.headers.emplace_back("mqtt.retain", "true");
  return check_topic(message.topic);
}

Status decode_control(const Dialect& dialect, PacketType type, ByteView body, Control& control) {
  Reader reader(body);
  const bool is_subscribe = type == PacketType::kSubscribe;
  if (is_subscribe || type == PacketType::kUnsubscribe) {
    control.packet_id = reader.u16();
    read_properties(dialect, reader, is_subscribe ? property_set({kSubscriptionId}) : property_set({}));
    for (; reader.remaining() > 0; ++control.filters) {
      read_string(reader);
      if (is_subscribe) read_byte(reader);
    }
    if (control.filters == 0 || control.packet_id == 0) reader.fail();
  } else if (type == PacketType::kPubrel || type == PacketType::kDisconnect) {
    if (type == PacketType::kPubrel) control.packet_id = reader.u16();
    if (dialect.is_v5 && reader.remaining() > 0) control.reason = read_byte(reader);
    if (reader.remaining() > 0) {
      control.session_expiry_seconds =
          read_properties(dialect, reader, property_set({kReasonString, kSessionExpiry})).numbers[kSessionExpiry];
    }
  } else if (type != PacketType::kPingreq) {
    return {Reason::kProtocolError, fmt::format("unexpected packet of type {}", static_cast<int>(type))};
  }
  if (!reader.failed() && reader.remaining() == 0) return {};
  return malformed_packet(fmt::format("type {}", static_cast<int>(type)));
}

void encode_connack(const Dialect& dialect, const Connack& connack, Bytes& out) {
  Writer body;
  body.integer<uint8_t>(connack.is_session_present ? 1 : 0);
  if (dialect.is_v5) {
    Writer properties;
    if (connack.status.ok()) {
      properties.integer<uint8_t>(kReceiveMaximum);
      properties.u16(kReceiveMax);
      properties.integer<uint8_t>(kTopicAliasMaximum);
      properties.u16(kTopicAliasMax);
      properties.integer<uint8_t>(kMaximumPacketSize);
      properties.u32(connack.packet_bytes_max);
    }
    if (!connack.assigned_client_id.empty()) {
      properties.integer<uint8_t>(kAssignedClientId);
      write_string(properties, connack.assigned_client_id);
    }
    write_status(dialect, connack.status, std::move(properties), body);
  } else {
    const std::optional<uint8_t> code = connack_code_v3(connack.status.reason);
    if (!code) return;
    body.integer(*code);
  }
  append_packet(PacketType::kConnack, body, out);
}

void encode_ack(const Dialect& dialect, PacketType type, uint16_t packet_id, const Status& status, Bytes& out) {
  WEIR_ASSERT(dialect.is_v5 || status.ok() || type == PacketType::kPubcomp, packet_id);
  Writer body;
  body.u16(packet_id);
  if (dialect.is_v5 && !status.ok()) write_status(dialect, status, {}, body);
  append_packet(type, body, out);
}

void encode_subscription_ack(const Dialect& dialect, PacketType request, const Control& control, Bytes& out) {
  const bool is_subscribe = request == PacketType::kSubscribe;
  const Reason reason = is_subscribe ? Reason::kImplementationSpecificError : Reason::kNoSubscriptionExisted;
  Writer body;
  body.u16(control.packet_id);
  if (dialect.is_v5) body.unsigned_varint(0);
  for (size_t i = 0; i < control.filters && (dialect.is_v5 || is_subscribe); ++i)
    body.integer(dialect.is_v5 ? static_cast<uint8_t>(reason) : kSubscribeFailureV3);
  append_packet(is_subscribe ? PacketType::kSuback : PacketType::kUnsuback, body, out);
}

void encode_pingresp(Bytes& out) { append_packet(PacketType::kPingresp, {}, out); }

void encode_disconnect(const Dialect& dialect, const Status& status, Bytes& out) {
  if (!dialect.is_v5) return;
  Writer body;
  write_status(dialect, status, {}, body);
  append_packet(PacketType::kDisconnect, body, out);
}

void encode_connect(std::string_view client_id, Bytes& out) {
  Writer body;
  write_string(body, "MQTT");
  body.integer<uint8_t>(4);     // protocol level
  body.integer<uint8_t>(0x02);  // clean session
  body.u16(0);                  // keep-alive
  write_string(body, client_id);
  append_packet(PacketType::kConnect, body, out);
}

void encode_publish(std::string_view topic, std::string_view payload, uint16_t packet_id, Bytes& out) {
  Writer body;
  write_string(body, topic);
  body.u16(packet_id);
  body.bytes(as_bytes(payload));
  append_packet(PacketType::kPublish, body, out, /*flags=*/0x02);  // QoS 1
}

}  // namespace weir::mqtt
