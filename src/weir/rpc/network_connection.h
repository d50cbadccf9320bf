// A connection over the network.
//
// Owner    whoever opened it, by shared_ptr; its two loops (one writes, one reads) run in the TaskGroup given to `open` and
//          hold it too. close() ends them; join the group before destroying what `env` refers to.
// Format   Kafka's frames (protocol/frame.h).
// Holds    - requests leave in the order in which their calls began; answers come back in that order or the peer is wrong
//          - at most kInFlightMax requests wait for answers, and their frames take at most what the callers gave
//          - where the peer ends logins, the next call after most of that time logs in again first; other calls wait for it, in
//          order
//          - a deadline that passes closes the connection: an answer that is late holds up all behind it, and nobody knows
//            whether it will come. A stop gives up one call only: its answer is dropped when it comes.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "weir/auth/client_login.h"
#include "weir/rpc/connection.h"
#include "weir/runtime/task_group.h"

namespace weir::rpc {

struct ConnectionOptions {
  std::string client_id = "weir";
  std::shared_ptr<const auth::Identity> identity = nullptr;  // none: a broker that asks who comes cannot be used
  size_t frame_bytes_max = 128 << 20;                        // of an answer
};

class NetworkConnection final : public Connection, public std::enable_shared_from_this<NetworkConnection> {
 public:
  static constexpr size_t kSlicesPerWriteMax = 512;

  // Connects, agrees on versions and logs in. Errors: kSaslAuthenticationFailed, kUnsupportedSaslMechanism; kConnectionRefused,
  // kConnectionClosed, kDeadlineExceeded, kCancelled, kMalformedFrame, kUnsupportedVersion (the peer's ApiVersions cannot be
  // understood), each with the address.
  static Task<Result<ConnectionPtr>> open(runtime::Environment env, runtime::TaskGroup& group, runtime::Endpoint to,
                                          ConnectionOptions options, Patience patience);
  ~NetworkConnection() override;

  using Connection::call;
  using Connection::post;
  Task<Result<void>> call(Call call, Patience patience, int16_t version_max = INT16_MAX) override;
  Task<Result<void>> post(Call call, Patience patience, int16_t version_max) override;
  void close() override;
  bool is_open() const override { return open_; }
  size_t in_flight() const override { return waiting_.size(); }
  ByteView certificate() const override { return stream_ == nullptr ? ByteView() : stream_->peer_certificate(); }

 private:
  // What its answer is known by, and read with.
  struct RequestKey {
    std::optional<protocol::ApiKey> key;  // none: not answered
    int16_t version;
    int32_t correlation;
  };
  // One request under way: shared by the call that waits and the queue, as either may go first.
  struct Exchange {
    Exchange(RequestKey id, std::vector<SharedBytes> frame) : id(id), frame(std::move(frame)) {}
    RequestKey id;
    std::vector<SharedBytes> frame;
    std::optional<Result<SharedBytes>> outcome;
    runtime::WaitQueue waiter;

    void finish(Result<SharedBytes> result) {
      outcome = std::move(result);
      waiter.notify_all();
    }
  };

  NetworkConnection(runtime::Environment env, runtime::Endpoint to, ConnectionOptions options)
      : Connection(std::move(to)), env_(env), options_(std::move(options)) {}

  // Any number does that differs from those under way: it may wrap.
  int32_t next_correlation() { return static_cast<int32_t>(next_correlation_++); }
  Task<Result<SharedBytes>> exchange(RequestKey id, std::vector<SharedBytes> frame, Patience patience);
  Task<Result<void>> negotiate_versions(Patience patience);
  Task<Result<void>> log_in(const auth::Identity& configured, Patience patience);
  Task<void> reauthenticate(Deadline deadline);
  static Task<void> write_loop(std::shared_ptr<NetworkConnection> self);
  static Task<void> read_loop(std::shared_ptr<NetworkConnection> self);
  Task<Result<SharedBytes>> read_frame();
  Task<Result<void>> read_exactly(MutableBytes into);
  Result<void> dispatch_response(const SharedBytes& frame);
  void close_because(Error why);

  runtime::Environment env_;
  ConnectionOptions options_;
  std::unique_ptr<runtime::Stream> stream_;
  bool open_ = true;
  uint32_t next_correlation_ = 0;
  std::deque<std::shared_ptr<Exchange>> unsent_;
  std::deque<std::shared_ptr<Exchange>> unsent_login_;  // steps of a login, which go first
  MonoTime reauthenticate_at_ = kFarFuture;             // again
  bool is_reauthenticating_ = false;                    // nothing else may be sent meanwhile
  std::deque<std::shared_ptr<Exchange>> waiting_;
  runtime::WaitQueue writer_;
};

}  // namespace weir::rpc
