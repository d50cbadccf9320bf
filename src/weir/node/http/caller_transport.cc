#include "weir/node/http/caller_transport.h"

#include "weir/rpc/network_connection.h"
#include "weir/server/proxied_request.h"

namespace weir::node {

namespace {

// A connection to another node. Requests that any broker can serve go to the local broker.
class ProxiedConnection final : public rpc::Connection {
 public:
  ProxiedConnection(server::Services& services, rpc::ConnectionPtr here, rpc::ConnectionPtr there,
                    const LoopbackTransport& loopback)
      : Connection(there->peer()),
        services_(services),
        here_(std::move(here)),
        there_(std::move(there)),
        session_(loopback.begin_session()) {
    for (const protocol::ApiInfo& api : protocol::kApis) {
      const rpc::Connection& target = server::is_node_specific(api.key) ? *there_ : *here_;
      set_served(static_cast<int16_t>(api.key), target.served(api.key));
    }
  }

  using Connection::call;
  using Connection::post;

  Task<Result<void>> call(rpc::Call call, rpc::Patience patience, int16_t version_max = INT16_MAX) override {
    const auto api = static_cast<protocol::ApiKey>(call.request_type.key);
    if (!server::is_node_specific(api)) co_return co_await here_->call(call, patience, version_max);
    // The pool may drop the connection during the call.
    const rpc::ConnectionPtr there = there_;
    const std::shared_ptr<server::Session> session = session_;
    co_return co_await server::proxied_request(services_, *session, call, {*there, patience, version_max});
  }
  // A request without a response could not report an authorization failure.
  Task<Result<void>> post(rpc::Call /*call*/, rpc::Patience /*patience*/, int16_t /*version_max*/) override {
    co_return fail(ErrorCode::kInvalidRequest, "requests without a response (acks=0) are not supported on this connection");
  }

  void close() override {
    here_->close();
    there_->close();
  }
  bool is_open() const override { return there_->is_open(); }
  size_t in_flight() const override { return there_->in_flight(); }
  ByteView certificate() const override { return there_->certificate(); }

 private:
  server::Services& services_;
  rpc::ConnectionPtr here_;
  rpc::ConnectionPtr there_;
  std::shared_ptr<server::Session> session_;
};

}  // namespace

Task<Result<rpc::ConnectionPtr>> CallerTransport::connect(runtime::Endpoint to, rpc::Patience patience) {
  WEIR_CO_TRY(rpc::ConnectionPtr here, co_await loopback_.connect(to, patience));
  if (loopback_.reaches(to)) co_return here;
  const rpc::ConnectionOptions options{.client_id = "weir-console", .identity = node_};
  WEIR_CO_TRY(rpc::ConnectionPtr there,
              co_await rpc::NetworkConnection::open(to_brokers_, loops_, std::move(to), options, patience));
  if (loopback_.is_node_owner()) co_return there;
  co_return std::make_shared<ProxiedConnection>(services_, std::move(here), std::move(there), loopback_);
}

}  // namespace weir::node
