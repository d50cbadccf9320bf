// A client's connection to a database server, below the level of messages: buffered reads, timeouts and the upgrade to TLS.
//
// Owner: the protocol's connection. One receive() and one send() may be pending at a time, and must end before it is destroyed.
//
// Errors: kConnectionClosed, kDeadlineExceeded (set_timeout()) and kCancelled (the stop token). Each closes the link.
#pragma once

#include <memory>
#include <optional>

#include "weir/base/bytes.h"
#include "weir/database/address.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/event.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task_group.h"

namespace weir::tls {
class CertificateReloader;
class Network;
}  // namespace weir::tls

namespace weir::database {

class Link final : private runtime::StopCallback {
 public:
  // A request through `stop` closes the link, now or at any later time.
  static Task<Result<std::unique_ptr<Link>>> open(runtime::Environment* environment, runtime::Endpoint at, Deadline deadline,
                                                  runtime::StopToken stop);
  ~Link() override;

  // Detects a dead peer: a call fails if one read or write makes no progress for this long. By default there is no limit.
  void set_timeout(std::optional<Duration> timeout) { timeout_ = timeout; }
  // Uses the TLS settings of `address`, unless `network` is given, which must outlive the link. Replaces stream().
  Task<Result<void>> begin_tls(const Address* address, tls::Network* network = nullptr);

  // The bytes that have been received and not consumed. They stay in place until the next receive().
  ByteView unread() const { return ByteView(in_).subspan(read_, received_ - read_); }
  void consume(size_t count) { read_ += count; }
  Task<Result<void>> receive();
  Task<Result<void>> send(Bytes bytes);
  // Closes the link and returns the reason for a failed read or write.
  std::unexpected<Error> failure(Error error, bool has_timed_out);
  runtime::Stream& stream() const { return *stream_; }

 private:
  Link(runtime::Environment& environment, runtime::Endpoint at, std::unique_ptr<runtime::Stream> stream);
  void on_stop() override;

  runtime::Environment& environment_;
  runtime::Endpoint at_;
  std::unique_ptr<tls::CertificateReloader> tls_context_;
  std::unique_ptr<tls::Network> tls_network_;
  std::unique_ptr<runtime::Stream> stream_;
  std::optional<Duration> timeout_;
  Bytes in_;
  size_t read_ = 0;      // bytes of in_ already consumed
  size_t received_ = 0;  // bytes of in_ that are valid
  bool is_stopped_ = false;
};

// Receives a replication stream for a caller that waits only until a deadline. A read cannot be abandoned without closing the
// link, so it runs in a task of its own. The owner awaits close() before it destroys this object.
class LinkReceiver {
 public:
  LinkReceiver(runtime::Executor& executor, Link& link);

  // Waits until more bytes have arrived, the link has failed, or `deadline`.
  Task<void> wait(Deadline deadline);
  const std::optional<Error>& failure() const { return failure_; }
  void record_failure(const Error& error);
  Task<void> close();

 private:
  static Task<void> receive_on_demand(LinkReceiver* self);

  runtime::Executor& executor_;
  Link& link_;
  std::optional<Error> failure_;
  runtime::Event is_data_wanted_;
  runtime::Event has_received_;
  runtime::StopSource closing_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::database
