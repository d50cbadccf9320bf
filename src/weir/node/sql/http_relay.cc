#include "weir/node/sql/http_relay.h"

#include <algorithm>

#include "weir/base/text.h"
#include "weir/console/sql_error.h"
#include "weir/console/sql_text.h"
#include "weir/http/admission.h"
#include "weir/http/json_response.h"
#include "weir/http/peer.h"
#include "weir/node/sql/process_routes.h"
#include "weir/node/sql/sql_supervisor.h"

namespace weir::node {
namespace {

// Credentials stay in the broker, and so do the fields that its router has checked.
constexpr std::string_view kFieldsNotRelayed[] = {"Authorization", "Cookie", "Host", "Origin", "Sec-Fetch-Site"};

bool stays_in_broker(const http::Field& field) {
  return std::ranges::any_of(kFieldsNotRelayed, [&](std::string_view name) { return equals_ignore_case(name, field.name); });
}

// When the client disconnects, closing the stream cancels its statement.
Task<Result<HttpResponseHead>> request_head(SqlInstance* instance, runtime::Stream* stream, auth::Caller caller, bool is_shared,
                                            http::Request request) {
  runtime::FairSemaphore::Permit upload;
  if (request.body.size() > http::Admission::kSmallBodyBytesMax) {
    WEIR_CO_TRY(upload, co_await instance->admit_upload(caller, request.gone));
  }
  if (is_shared && request.method == "POST") caller.is_owner = http::is_from_owner(request);
  const CloseOnStop closer(*stream, request.gone);
  std::erase_if(request.fields, &stays_in_broker);
  RelayHttp call{.caller = std::move(caller),
                 .method = std::move(request.method),
                 .target = std::move(request.target),
                 .fields = std::move(request.fields),
                 .body = std::move(request.body),
                 .peer = request.peer};
  const Result<void> sent = co_await send_message(stream, ChildRequest(std::move(call)));
  upload.reset();
  if (!sent) co_return fail(sql_process_lost());
  Result<Result<HttpResponseHead>> head = co_await receive_message<Result<HttpResponseHead>>(stream);
  if (!head || request.gone.stop_requested()) co_return fail(sql_process_lost());
  co_return std::move(*head);
}

class RelayedBody final : public http::BodySource {
 public:
  RelayedBody(std::shared_ptr<SqlInstance> instance, std::unique_ptr<runtime::Stream> stream)
      : instance_(std::move(instance)), stream_(std::move(stream)) {}

  Task<std::string> next(runtime::StopToken gone) override {
    if (stream_ == nullptr) co_return "";
    Result<std::string> piece = co_await receive(gone);
    if (!piece) {
      stream_.reset();
      co_return (is_at_line_start_ ? "" : "\n") + console::sql_error(sql_process_lost()).body;
    }
    if (piece->empty() && !gone.stop_requested()) instance_->calls().release(std::move(stream_));
    is_at_line_start_ = piece->ends_with('\n');
    co_return std::move(*piece);
  }

 private:
  Task<Result<std::string>> receive(runtime::StopToken gone) {
    const CloseOnStop closer(*stream_, gone);
    co_return co_await receive_frame(stream_.get());
  }

  std::shared_ptr<SqlInstance> instance_;
  std::unique_ptr<runtime::Stream> stream_;  // null at the end of the body
  bool is_at_line_start_ = true;
};

}  // namespace

void HttpRelay::add_routes(http::Router& router) {
  for (const char* const path : {"/sql", "/sql/load"}) router.add("POST", path, *this, &HttpRelay::relay, console::sql_body());
  router.add("GET", "/views", *this, &HttpRelay::list_objects);
  router.add("GET", "/views/{name}", *this, &HttpRelay::relay);
  router.add("POST", "/api/query", *this, &HttpRelay::relay, console::sql_body());
  router.add("POST", "/api/describe", *this, &HttpRelay::relay, console::sql_body());
  add_endpoint_copy_routes(router, *this, &HttpRelay::relay);
}

// Monitoring tools poll this list, and must not start the process.
Task<http::Response> HttpRelay::list_objects(http::Request request) {
  if (supervisor_.is_unused()) co_return http::json_response(R"({"objects":[]})");
  co_return co_await relay(std::move(request));
}

Task<http::Response> HttpRelay::relay(http::Request request) {
  ++waiting_;
  Result<http::Response> response = co_await exchange(std::move(request));
  --waiting_;
  co_return response ? std::move(*response) : console::sql_error(response.error());
}

Task<Result<http::Response>> HttpRelay::exchange(http::Request request) {
  WEIR_CO_TRY(std::shared_ptr<SqlInstance> instance, co_await supervisor_.acquire());
  if (waiting_ > kStalledRequestsMax && !instance->is_responsive())
    co_return fail(ErrorCode::kUnavailable, "the SQL process is not responding");
  WEIR_CO_TRY(std::unique_ptr<runtime::Stream> stream, co_await instance->calls().acquire());
  WEIR_CO_TRY(HttpResponseHead head,
              co_await request_head(instance.get(), stream.get(), caller_, is_shared_, std::move(request)));
  http::Response response{.status = head.status,
                          .content_type = std::move(head.content_type),
                          .fields = std::move(head.fields),
                          .body = std::move(head.body)};
  if (head.is_streamed) {
    response.source = std::make_unique<RelayedBody>(std::move(instance), std::move(stream));
  } else {
    instance->calls().release(std::move(stream));
  }
  co_return response;
}

}  // namespace weir::node
