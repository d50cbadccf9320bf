#include "weir/mqtt/session.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/assert.h"

namespace weir::mqtt {

Session::Session(const Connect& connect, const Connack& connack, PacketIds unreleased)
    : dialect_(connect.dialect), expiry_seconds_(connect.session_expiry_seconds), unreleased_(std::move(unreleased)) {
  encode_connack(dialect_, connack, output_);
}

std::optional<Message> Session::receive(const FixedHeader& header, ByteView body) {
  WEIR_ASSERT(!end_status_);
  if (header.type == PacketType::kPublish) return receive_publish(header.flags, body);
  if (Status status = receive_control(header.type, body); !status.ok()) end(std::move(status));
  return std::nullopt;
}

std::optional<Message> Session::receive_publish(uint8_t flags, ByteView body) {
  Publish publish;
  Status status = decode_publish(dialect_, flags, body, publish);
  if (status.ok()) status = resolve_alias(publish);
  if (!status.ok()) {
    end(std::move(status));
    return std::nullopt;
  }
  const bool is_duplicate = publish.qos == 2 && unreleased_.contains(publish.packet_id);
  if (is_duplicate && is_pending(publish.packet_id)) return std::nullopt;  // the response to the original covers both
  pending_.push_back({.qos = publish.qos, .packet_id = publish.packet_id});
  if (is_duplicate) {
    complete_newest({});
    return std::nullopt;
  }
  if (publish.qos == 2) unreleased_.insert(publish.packet_id);
  return std::move(publish.message);
}

Status Session::resolve_alias(Publish& publish) {
  if (!publish.topic_alias) return {};
  const uint16_t alias = *publish.topic_alias;
  if (alias == 0 || alias > kTopicAliasMax)
    return {Reason::kTopicAliasInvalid, fmt::format("topic alias {} is not between 1 and {}", alias, kTopicAliasMax)};
  std::string& topic = aliases_[alias];
  if (!publish.message.topic.empty()) topic = publish.message.topic;
  if (topic.empty()) return {Reason::kProtocolError, fmt::format("topic alias {} is not defined", alias)};
  publish.message.topic = topic;
  return {};
}

Status Session::receive_control(PacketType type, ByteView body) {
  Control control;
  if (Status status = decode_control(dialect_, type, body, control); !status.ok()) return status;
  if (type == PacketType::kPingreq) {
    encode_pingresp(output_);
  } else if (type == PacketType::kPubrel) {
    const bool is_known = unreleased_.contains(control.packet_id);
    if (is_known && is_pending(control.packet_id)) return {Reason::kProtocolError, "received PUBREL before PUBREC was sent"};
    if (is_known) unreleased_.erase(control.packet_id);
    const Status status{is_known ? Reason::kSuccess : Reason::kPacketIdentifierNotFound};
    encode_ack(dialect_, PacketType::kPubcomp, control.packet_id, status, output_);
  } else if (type == PacketType::kDisconnect) {
    if (expiry_seconds_ == 0 && control.session_expiry_seconds > 0U)
      return {Reason::kProtocolError, "DISCONNECT cannot extend a session whose expiry interval is 0"};
    expiry_seconds_ = control.session_expiry_seconds.value_or(expiry_seconds_);
    keeps_will_ = control.reason != 0;
    end({});
  } else {
    encode_subscription_ack(dialect_, type, control, output_);
  }
  return {};
}

bool Session::is_pending(uint16_t packet_id) const {
  return std::ranges::any_of(pending_, [&](const Pending& one) { return one.qos == 2 && one.packet_id == packet_id; });
}

// An MQTT 5 client discards a message that is acknowledged with a failure, so a temporary failure is not acknowledged.
bool Session::ends_session(const Pending& message) const {
  return message.qos > 0 && !message.outcome->ok() && (!dialect_.is_v5 || message.outcome->reason == Reason::kServerBusy);
}

void Session::complete_oldest(Status outcome) {
  WEIR_ASSERT(!pending_.empty());
  complete(pending_.front(), std::move(outcome));
}

void Session::complete_newest(Status outcome) {
  WEIR_ASSERT(!pending_.empty());
  complete(pending_.back(), std::move(outcome));
}

void Session::complete(Pending& message, Status outcome) {
  WEIR_ASSERT(!message.outcome, message.packet_id);
  if (message.qos == 2 && !outcome.ok()) unreleased_.erase(message.packet_id);
  message.outcome = std::move(outcome);
  if (ends_session(message)) end(*message.outcome);
  for (; !pending_.empty() && pending_.front().outcome; pending_.pop_front()) {
    const Pending& oldest = pending_.front();
    if (ends_session(oldest)) acknowledges_ = false;
    if (oldest.qos == 0 || !acknowledges_) continue;
    encode_ack(dialect_, oldest.qos == 1 ? PacketType::kPuback : PacketType::kPubrec, oldest.packet_id, *oldest.outcome, output_);
  }
  disconnect_if_drained();
}

void Session::end(Status status) {
  if (end_status_) return;
  end_status_ = std::move(status);
  disconnect_if_drained();
}

void Session::disconnect_if_drained() {
  if (pending_.empty() && end_status_ && !end_status_->ok()) encode_disconnect(dialect_, *end_status_, output_);
}

}  // namespace weir::mqtt
