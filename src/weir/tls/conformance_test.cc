// TLS satisfies the contract of network.h on both the real and the simulated network.
#include "weir/runtime/conformance_test.h"

#include "weir/tls/fixture_test.h"

namespace weir::runtime {
namespace {

class NetworkConformance : public Conformance {
 protected:
  void run(ConformanceBody body) {
    body_ = body;
    Conformance::run([](Environment env, std::string dir) -> Task<void> {
      const tls::TestCa ca;
      tls::TestTlsNode place = co_await tls::make_place(env, ca.server(), ca.client());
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
