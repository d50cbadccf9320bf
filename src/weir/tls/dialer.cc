#include "weir/tls/dialer.h"

#include "weir/base/assert.h"

namespace weir::tls {

runtime::Task<Result<void>> Dialer::secure(Settings settings) {
  WEIR_ASSERT(!secure_);
  WEIR_CO_TRY(reloader_, co_await CertificateReloader::open(underlying_, Side::kClient, std::move(settings)));
  secure_.emplace(underlying_, nullptr, reloader_.get());
  co_return Result<void>();
}

runtime::Task<void> Dialer::watch(runtime::StopToken stop) {
  if (reloader_ != nullptr) co_await reloader_->watch(std::move(stop));
}

runtime::Environment Dialer::environment() {
  return {underlying_.executor, underlying_.clock,   underlying_.random, *this,
          underlying_.disk,     underlying_.offload, underlying_.log};
}

runtime::Task<Result<std::unique_ptr<runtime::Listener>>> Dialer::listen(runtime::Endpoint at) {
  return underlying_.network.listen(std::move(at));
}

runtime::Task<Result<runtime::Endpoint>> Dialer::probe(runtime::Endpoint at) { return underlying_.network.probe(std::move(at)); }

runtime::Task<Result<std::unique_ptr<runtime::Stream>>> Dialer::connect(runtime::Endpoint to, Deadline deadline) {
  const bool is_here = to.host.starts_with('/');
  if (!secure_ || is_here) return underlying_.network.connect(std::move(to), deadline);
  return secure_->connect(std::move(to), deadline);
}

}  // namespace weir::tls
