// The protocol state of one connection after CONNECT. It turns packets into messages to store, and their outcomes into responses.
// Pure.
//
// Owner: Connection.
//
// Invariants:
// - Messages are acknowledged in the order in which they were received, and only after their outcome is known.
// - A failure is never acknowledged as a success. If the client should retry (kServerBusy), or its protocol version cannot report
//   the failure, the session ends and acknowledges no later message.
// - Once every outcome is known, `unreleased` has only the IDs of stored messages.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "weir/mqtt/packet.h"
#include "weir/mqtt/session_store.h"

namespace weir::mqtt {

class Session {
 public:
  // The first output is `connack`.
  Session(const Connect& connect, const Connack& connack, PacketIds unreleased);

  // Returns the message to store, if the packet has a new one. Each message needs one call of complete_oldest or complete_newest.
  std::optional<Message> receive(const FixedHeader& header, ByteView body);
  void complete_oldest(Status outcome);
  // For an outcome that is known before the next packet is received.
  void complete_newest(Status outcome);
  // Stops receiving. The pending messages are still acknowledged. A failure is then sent as DISCONNECT. The first call counts.
  void end(Status status);

  const std::optional<Status>& end_status() const { return end_status_; }
  size_t pending_count() const { return pending_.size(); }
  size_t output_bytes() const { return output_.size(); }
  Bytes take_output() { return std::exchange(output_, {}); }

  // False after a normal DISCONNECT.
  bool keeps_will() const { return keeps_will_; }
  uint32_t expiry_seconds() const { return expiry_seconds_; }
  PacketIds take_unreleased() { return std::exchange(unreleased_, {}); }

 private:
  struct Pending {
    uint8_t qos = 0;
    uint16_t packet_id = 0;
    std::optional<Status> outcome = std::nullopt;
  };
  std::optional<Message> receive_publish(uint8_t flags, ByteView body);
  Status receive_control(PacketType type, ByteView body);
  Status resolve_alias(Publish& publish);
  bool is_pending(uint16_t packet_id) const;
  bool ends_session(const Pending& message) const;
  void complete(Pending& message, Status outcome);
  void disconnect_if_drained();

  Dialect dialect_;
  uint32_t expiry_seconds_;
  PacketIds unreleased_;
  std::map<uint16_t, std::string> aliases_;
  std::deque<Pending> pending_;  // the first has no outcome yet
  Bytes output_;
  std::optional<Status> end_status_;
  bool acknowledges_ = true;
  bool keeps_will_ = true;
};

}  // namespace weir::mqtt
