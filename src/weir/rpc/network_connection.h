// A Kafka client connection over the network.
//
// Owner: the caller of open(), by shared_ptr. The read and write loops run in the TaskGroup passed to open() and also hold a
// reference. close() ends them; join the group before destroying the services of `env`.
//
// Format: Kafka frames (protocol/frame.h).
//
// Invariants:
// - Requests are sent in the order in which their calls began. A response out of that order is a protocol error.
// - At most kInFlightMax requests wait for responses, and their frames use no more memory than the callers provided.
// - If the broker limits the session lifetime, the first call after most of it has passed re-authenticates. Other calls wait, in
//   order.
// - A missed deadline closes the connection, because a late response blocks all later ones and may never arrive. A stop request
//   cancels only its own call, whose response is discarded.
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
  std::shared_ptr<const auth::Identity> identity = nullptr;  // null: no SASL authentication
  size_t frame_bytes_max = 128 << 20;                        // limit for a response
};

class NetworkConnection final : public Connection, public std::enable_shared_from_this<NetworkConnection> {
 public:
  static constexpr size_t kSlicesPerWriteMax = 512;

  // Connects, negotiates API versions and authenticates. Errors, each naming the address: kSaslAuthenticationFailed,
  // kUnsupportedSaslMechanism, kConnectionRefused, kConnectionClosed, kDeadlineExceeded, kCancelled, kMalformedFrame,
  // kUnsupportedVersion (no common version of ApiVersions).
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
  // The fields needed to match and decode a request's response.
  struct RequestKey {
    std::optional<protocol::ApiKey> key;  // nullopt: no response is expected
    int16_t version;
    int32_t correlation;
  };
  // An in-flight request. The waiting call and the queue share it, because either may end first.
  struct Exchange {
    Exchange(RequestKey id, std::vector<SharedBytes> frame) : id(id), frame(std::move(frame)) {}
    RequestKey id;
    std::vector<SharedBytes> frame;
    std::optional<Result<SharedBytes>> outcome;
    ResponsePrecheck precheck;
    runtime::WaitQueue waiter;

    void finish(Result<SharedBytes> result) {
      outcome = std::move(result);
      waiter.notify_all();
    }
  };

  NetworkConnection(runtime::Environment env, runtime::Endpoint to, ConnectionOptions options)
      : Connection(std::move(to)), env_(env), options_(std::move(options)) {}

  // IDs only need to be unique among in-flight requests, so the counter may wrap.
  int32_t next_correlation() { return static_cast<int32_t>(next_correlation_++); }
  Task<Result<SharedBytes>> exchange(RequestKey id, std::vector<SharedBytes> frame, Patience patience,
                                     ResponsePrecheck* precheck = nullptr);
  Task<Result<void>> negotiate_versions(Patience patience);
  Task<Result<void>> log_in(const auth::Identity& configured, Patience patience);
  Task<void> reauthenticate(Deadline deadline);
  static Task<void> write_loop(std::shared_ptr<NetworkConnection> self);
  static Task<void> read_loop(std::shared_ptr<NetworkConnection> self);
  Task<Result<SharedBytes>> read_frame();
  Task<Result<void>> read_body(const SharedBytes& frame);
  // These two run on the shard of `stream`.
  Task<Result<bool>> read_and_precheck(runtime::Stream& stream, const SharedBytes& frame, RequestKey id,
                                       ResponsePrecheck precheck) const;
  Task<Result<void>> read_exactly(runtime::Stream& stream, MutableBytes into) const;
  Result<void> dispatch_response(const SharedBytes& frame);
  void close_because(Error why);

  runtime::Environment env_;
  ConnectionOptions options_;
  std::unique_ptr<runtime::Stream> stream_;
  bool open_ = true;
  uint32_t next_correlation_ = 0;
  std::deque<std::shared_ptr<Exchange>> unsent_;
  std::deque<std::shared_ptr<Exchange>> unsent_login_;  // SASL requests, which are sent first
  MonoTime reauthenticate_at_ = kFarFuture;
  bool is_reauthenticating_ = false;  // only SASL requests are sent meanwhile
  std::deque<std::shared_ptr<Exchange>> waiting_;
  runtime::WaitQueue writer_;
};

}  // namespace weir::rpc
