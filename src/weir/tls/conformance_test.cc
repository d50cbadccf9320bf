// TLS keeps the promises of network.h over both networks, for servers and clients that do not know of it.
#include "weir/runtime/conformance_test.h"

#include "weir/tls/fixture_test.h"

namespace weir::runtime {
namespace {

class NetworkConformance : public Conformance {
 protected:
  void run(ConformanceBody body) {
    body_ = body;
    Conformance::run([](Environment env, std::string dir) -> Task<void> {
      const tls::TestAuthority ca;
      tls::TestPlace place = co_await tls::make_place(env, ca.server(), ca.client());
      const Environment secure{env.executor, env.clock, env.random, *place.network, env.disk, env.offload, env.log};
      co_await body_(secure, dir);
    });
  }

 private:
  static inline ConformanceBody body_ = nullptr;
};

}  // namespace
}  // namespace weir::runtime

#include "weir/runtime/network_conformance_test.h"
