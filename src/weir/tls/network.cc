#include "weir/tls/network.h"

#include "weir/tls/certificate_reloader.h"

namespace weir::tls {
namespace {

class Listener final : public runtime::Listener {
 public:
  Listener(Network& network, std::unique_ptr<runtime::Listener> underlying)
      : network_(network), underlying_(std::move(underlying)) {}

  runtime::Task<Result<std::unique_ptr<runtime::Stream>>> accept() override {
    WEIR_CO_TRY(std::unique_ptr<runtime::Stream> plain, co_await underlying_->accept());
    co_return network_.serve(std::move(plain));
  }
  void close() override { underlying_->close(); }
  const runtime::Endpoint& local() const override { return underlying_->local(); }

 private:
  Network& network_;
  std::unique_ptr<runtime::Listener> underlying_;
};

}  // namespace

Network::Network(const runtime::Environment& underlying, const CertificateReloader* server, const CertificateReloader* client)
    : common_{underlying, runtime::Semaphore(kHandshakesMax), HandshakeFailureLog(underlying.log.named("tls"))},
      server_(server),
      client_(client) {}

runtime::Task<Result<std::unique_ptr<runtime::Listener>>> Network::listen(runtime::Endpoint at) {
  WEIR_ASSERT(server_ != nullptr);
  WEIR_CO_TRY(std::unique_ptr<runtime::Listener> listener, co_await common_.underlying.network.listen(std::move(at)));
  co_return std::make_unique<Listener>(*this, std::move(listener));
}

runtime::Task<Result<runtime::Endpoint>> Network::probe(runtime::Endpoint at) {
  return common_.underlying.network.probe(std::move(at));
}

runtime::Task<Result<std::unique_ptr<runtime::Stream>>> Network::connect(runtime::Endpoint to, Deadline deadline) {
  const std::string host = to.host;
  WEIR_CO_TRY(std::unique_ptr<runtime::Stream> plain, co_await common_.underlying.network.connect(std::move(to), deadline));
  co_return dial(std::move(plain), host);
}

std::unique_ptr<runtime::Stream> Network::serve(std::unique_ptr<runtime::Stream> plain) {
  WEIR_ASSERT(server_ != nullptr);
  return std::make_unique<Stream>(common_, std::move(plain), server_->context(), "");
}

std::unique_ptr<runtime::Stream> Network::dial(std::unique_ptr<runtime::Stream> plain, const std::string& host) {
  WEIR_ASSERT(client_ != nullptr);
  return std::make_unique<Stream>(common_, std::move(plain), client_->context(), host);
}

}  // namespace weir::tls
