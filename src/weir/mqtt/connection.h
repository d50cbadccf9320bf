// The I/O of one MQTT connection. After CONNECT, three coroutines drive its Session: one reads packets and sends their messages,
// one waits for the brokers' acknowledgements, and one writes responses.
//
// Owner: Server.
//
// Invariants:
// - Reading pauses while kReceiveMax messages or kPendingBytesMax wait to be stored, or kOutputBytesMax wait to be written.
// - The next connection of the same client starts after the outcomes of this one's messages are known and its will is stored.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "weir/client/producer.h"
#include "weir/mqtt/server.h"
#include "weir/mqtt/session.h"

namespace weir::mqtt {

class Connection final : private runtime::Timer {
 public:
  static constexpr size_t kConnectBytesMax = 128 << 10;
  static constexpr size_t kReadBytes = 16 << 10;  // a larger packet reserves shared memory
  static constexpr size_t kPendingBytesMax = 4 << 20;
  static constexpr size_t kOutputBytesMax = 64 << 10;
  static constexpr Duration kLargePacketTimeout = 2min;
  static constexpr int kStalledChecks = 6;  // without another kReadBytes of a large packet
  static constexpr Duration kWriteTimeout = 30s;
  static constexpr Duration kTakeoverGrace = 2s;  // for the previous connection to handle the packets that have arrived
  static constexpr Duration kTakeoverPoll = 10ms;

  Connection(Server& server, std::unique_ptr<runtime::Stream> stream);

  // Reads CONNECT, authenticates the client and takes over its session. If this returns true, serve() must be called.
  Task<bool> connect();
  Task<void> serve();

  // Stops reading. The connection closes when its pending messages are acknowledged.
  void end(Status status);
  void shut_down();
  void close() { stream_->close(); }
  // Call at regular intervals. Returns whether the connection holds shared memory for a packet that has stopped arriving.
  bool check_stalled();
  const Login& login() const { return login_; }

 private:
  struct InFlight {
    client::Delivery delivery;
    std::string topic;
    size_t bytes = 0;
  };
  void on_fire() override;
  bool has_ended() const { return ending_.stop_requested(); }
  // Call after each change of the session.
  void notify();
  std::string describe() const;

  Task<Status> authenticate();
  Task<Status> take_over();
  // Returns the next packet's body, which is valid until the next call, or nullopt after ending the connection.
  Task<std::optional<ByteView>> read_packet(FixedHeader* header);
  Status check_header(const FixedHeader& header) const;
  Task<bool> read_more(MonoTime deadline);
  Task<bool> reserve_input(size_t packet_bytes, MonoTime* deadline);
  size_t held_bytes() const { return static_cast<size_t>(arrived_bytes_ + reserved_bytes_); }
  void release_input();
  Task<void> read_messages();
  Task<void> send(const Message* message, size_t bytes);
  static Task<void> await_deliveries(Connection* self);
  static Task<void> write_responses(Connection* self);
  Task<void> store_will();

  Server& server_;
  runtime::Executor& executor_;
  std::unique_ptr<runtime::Stream> stream_;
  Connect connect_;
  Login login_;
  std::string key_;  // of the session
  std::optional<Session> session_;
  std::shared_ptr<Publisher> publisher_;
  Bytes input_;
  size_t consumed_bytes_ = 0;   // at the start of input_
  int64_t arrived_bytes_ = 0;   // of Server::arrived_bytes_
  int64_t reserved_bytes_ = 0;  // of Server::reserved_bytes_
  size_t checked_bytes_ = 0;    // the size of input_ at its last progress
  int checks_without_progress_ = 0;
  std::deque<InFlight> in_flight_;
  size_t in_flight_bytes_ = 0;
  runtime::WaitQueue changed_;
  runtime::StopSource ending_;
  runtime::StopSource will_delay_;  // stopped to end the delay
  bool is_waiting_for_input_ = false;
  bool is_resumed_ = false;  // a new connection continues the session
};

}  // namespace weir::mqtt
