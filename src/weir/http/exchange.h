// One HTTP/1.1 request and its response on an open connection.
//
// Owner: Client, for one call of run(). The stream and the request outlive it.
//
// Invariants: no read or write is pending when run() returns.
#pragma once

#include <string>

#include "weir/http/client.h"

namespace weir::http {

class Exchange final : private runtime::StopCallback {
 public:
  // `peer` names the server in errors.
  Exchange(runtime::Executor& executor, runtime::Stream& stream, std::string peer, const Request& request,
           const RequestLimits& limits, BulkBodies bulk = {})
      : executor_(executor), stream_(stream), peer_(std::move(peer)), request_(request), limits_(limits), bulk_(bulk) {}

  // With `was_idle`, fails without sending anything if the server has closed the connection or has sent something on it.
  runtime::Task<Result<Response>> run(bool was_idle = false);

  bool has_sent() const { return has_sent_; }
  bool has_received() const { return has_received_; }
  // Both messages are complete, nothing followed the response, and the connection stays open.
  bool is_reusable() const { return is_reusable_; }

 private:
  void on_stop() override { stream_.close(); }
  static runtime::Task<void> receive(Exchange* self, Result<Response>* response);
  runtime::Task<Result<Response>> read_response();
  runtime::Task<Result<void>> read_partial_content(size_t size);
  // Returns whether everything was written. Errors: those of RequestBody.
  runtime::Task<Result<bool>> write_request(runtime::Timer& timeout);
  Error incomplete_response() const;

  runtime::Executor& executor_;
  runtime::Stream& stream_;
  std::string peer_;
  const Request& request_;
  RequestLimits limits_;
  BulkBodies bulk_;
  std::string unparsed_;
  bool has_sent_ = false;
  bool has_sent_all_ = false;
  bool has_received_ = false;
  bool keeps_alive_ = false;
  bool is_reusable_ = false;
};

}  // namespace weir::http
