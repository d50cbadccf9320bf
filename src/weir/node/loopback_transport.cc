#include "weir/node/loopback_transport.h"

#include "weir/node/inter_broker_listener.h"
#include "weir/server/context.h"
#include "weir/server/direct_call.h"

namespace weir::node {

namespace {

const runtime::Endpoint kSelf{"localhost", 0};

// A call in progress. It cancels the handler when the deadline passes, the caller stops or the connection closes.
class PendingCall final : public runtime::Timer {
 public:
  PendingCall(runtime::Executor& executor, const rpc::Patience& patience, const runtime::StopToken& closing)
      : cancelled_(*this, ErrorCode::kCancelled), closed_(*this, ErrorCode::kConnectionClosed) {
    if (patience.deadline.when != Deadline::never().when) executor.arm(*this, patience.deadline.when);
    cancelled_.attach(patience.stop);
    closed_.attach(closing);
  }

  runtime::StopToken token() const { return stop_.token(); }
  // The reason that the handler was cancelled, if it was.
  std::optional<ErrorCode> abort_reason() const { return abort_reason_; }

 private:
  struct End final : runtime::StopCallback {
    End(PendingCall& pending, ErrorCode why) : pending(pending), why(why) {}
    void on_stop() override { pending.abort_with(why); }
    PendingCall& pending;
    ErrorCode why;
  };

  void on_fire() override { abort_with(ErrorCode::kDeadlineExceeded); }
  void abort_with(ErrorCode why) {
    if (abort_reason_) return;
    abort_reason_ = why;
    stop_.request_stop();
  }

  runtime::StopSource stop_;
  std::optional<ErrorCode> abort_reason_;
  End cancelled_;
  End closed_;
};

}  // namespace

class LoopbackConnection final : public rpc::Connection, public std::enable_shared_from_this<LoopbackConnection> {
 public:
  explicit LoopbackConnection(LoopbackTransport& transport)
      : Connection(kSelf), transport_(transport), session_(transport.begin_session()) {
    for (const protocol::ApiInfo& api : protocol::kApis) set_served(static_cast<int16_t>(api.key), api.served);
  }

  using Connection::call;
  using Connection::post;

  Task<Result<void>> call(rpc::Call call, rpc::Patience patience, int16_t version_max = INT16_MAX) override {
    const std::shared_ptr<LoopbackConnection> alive = shared_from_this();
    if (!is_open()) co_return fail(ErrorCode::kConnectionClosed, "the client is closed");
    if (patience.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    if (in_flight_ >= kInFlightMax) co_return fail(ErrorCode::kUnavailable, "too many in-flight requests");
    WEIR_CO_TRY(const int16_t version, version_of(static_cast<protocol::ApiKey>(call.request_type.key), version_max));
    ++in_flight_;
    PendingCall pending(transport_.context_.environment.executor, patience, closing_.token());
    Result<void> done = co_await serve(call, version, &pending);
    --in_flight_;
    if (pending.abort_reason()) co_return fail(*pending.abort_reason());
    co_return done;
  }

  Task<Result<void>> post(rpc::Call call, rpc::Patience patience, int16_t version_max) override {
    co_return co_await this->call(call, patience, version_max);
  }

  void close() override { closing_.request_stop(); }
  bool is_open() const override { return !closing_.stop_requested(); }
  size_t in_flight() const override { return in_flight_; }

 private:
  Task<Result<void>> serve(rpc::Call call, int16_t version, const PendingCall* pending) {
    server::RequestInfo info{.api_key = call.request_type.key,
                             .version = version,
                             .client_id = transport_.client_id_,
                             .session = session_.get(),
                             .stop = pending->token()};
    co_return co_await server::call_directly(transport_.services_, info, call.request, call.answer);
  }

  LoopbackTransport& transport_;
  std::unique_ptr<server::Session> session_;
  runtime::StopSource closing_;
  size_t in_flight_ = 0;
};

LoopbackTransport::LoopbackTransport(const NodeContext& context, server::Services& services, std::string client_id,
                                     auth::Caller caller)
    : context_(context),
      services_(services),
      listener_(services.options.listeners.at(inter_broker_listener(services.options.listeners, services.static_config))),
      advertised_(inter_broker_address(context.options)),
      client_id_(std::move(client_id)),
      caller_(std::move(caller)),
      peer_(caller_.is_owner ? kSelf : runtime::Endpoint{caller_.host, 0}) {}

std::unique_ptr<server::Session> LoopbackTransport::begin_session() const {
  auto session = std::make_unique<server::Session>();
  session->listener = &listener_;
  session->peer = &peer_;
  session->is_this_node = caller_.is_owner;
  if (!session->is_this_node) server::log_in(*session, caller_.principal);
  return session;
}

bool LoopbackTransport::reaches(const runtime::Endpoint& to) const { return to == kSelf || to == advertised_; }

client::ClientOptions LoopbackTransport::client() { return {.bootstrap = {kSelf}, .transport = this, .client_id = client_id_}; }

client::ClientOptions LoopbackTransport::node_client() {
  WEIR_ASSERT(is_node_owner());
  client::ClientOptions options = client();
  options.identity = context_.options.to_brokers.identity;
  return options;
}

Task<Result<rpc::ConnectionPtr>> LoopbackTransport::connect(runtime::Endpoint to, rpc::Patience patience) {
  co_return std::make_shared<LoopbackConnection>(*this);
}

}  // namespace weir::node
