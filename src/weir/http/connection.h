// One HTTP connection, which serves its requests sequentially. Internal to server.cc.
#pragma once

#include <memory>
#include <optional>

#include "weir/http/parser.h"
#include "weir/http/server.h"

namespace weir::http {

// Closes its stream when the peer has been idle for too long.
class Connection final : public ListHook, runtime::Timer, BodyReader, Evictable {
 public:
  Connection(Server& server, std::unique_ptr<runtime::Stream> stream);
  ~Connection() override;

  runtime::Task<void> serve();
  void close() { stream_->close(); }
  std::optional<MonoTime> idle_since() const override;
  void evict() override;
  void begin_authentication() override { set_idle(executor_.now()); }
  bool end_authentication() override;

 private:
  // How the response to the current request must be sent.
  struct Exchange {
    bool keeps_alive = false;
    bool takes_chunks = true;
    bool sends_body = true;
    bool is_rejected = false;  // the parser rejected it, so no handler ran
    bool in_pieces = false;
  };
  // Of a streamed body, since it last made enough progress.
  struct BodyProgress {
    size_t bytes = 0;
    Duration waited{0};
  };
  void on_fire() override { stream_->close(); }
  runtime::Task<Result<std::string>> next() override;
  void set_idle(MonoTime since);
  void clear_idle();
  void add_partial(size_t bytes);
  void clear_partial();
  void watch_while_handling();
  runtime::Task<void> serve_requests();
  // Reads into buffer_. All reads must go through this function, because read_ahead() may have a read pending.
  runtime::Task<Result<size_t>> read_some(size_t bytes_max);
  static runtime::Task<void> read_ahead(Connection* self, runtime::StopToken handled);
  runtime::Task<bool> receive();
  runtime::Task<bool> read_more(size_t bytes_max);
  runtime::Task<Response> respond(Exchange& exchange);
  runtime::Task<bool> send(Response response, const Exchange& exchange);
  runtime::Task<void> send_stream(BodySource& source, bool in_chunks);
  runtime::Task<bool> write(std::span<const ByteView> parts);
  runtime::Task<void> drain();
  static runtime::Task<void> watch(Connection* self, runtime::StopSource* gone);

  Server& server_;
  runtime::Executor& executor_;
  std::unique_ptr<runtime::Stream> stream_;
  RequestParser parser_;
  Bytes buffer_;  // empty while there is nothing to read
  std::optional<Server::ConnectionsByTime::iterator> idle_;
  std::optional<Server::ConnectionsByTime::iterator> partial_;
  size_t partial_bytes_ = 0;
  bool is_evicted_ = false;
  runtime::StopToken handled_;  // stops when the current handler returns
  BodyProgress body_progress_;
  bool has_sent_continue_ = false;  // 100 Continue was sent for this request
  Bytes ahead_;                     // bytes from read_ahead()
  bool is_handling_ = false;        // a handler that watches Request::gone is running
  bool is_reading_ahead_ = false;
  runtime::StopSource disconnected_;
  runtime::TaskGroup reading_ahead_{executor_};
};

}  // namespace weir::http
