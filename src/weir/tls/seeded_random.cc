#include "weir/tls/seeded_random.h"

#include <openssl/rand.h>

#include <optional>

#include "weir/base/assert.h"
#include "weir/base/prng.h"

namespace weir::tls {
namespace {

std::optional<Prng>& seeded_prng() {
  static std::optional<Prng> prng;
  return prng;
}

int fill_seeded(unsigned char* out, int size) {
  for (int i = 0; i < size; ++i) out[i] = static_cast<unsigned char>(seeded_prng()->next());
  return 1;
}

int always_ready() { return 1; }

// This is OpenSSL's only hook for the purpose, although it is deprecated in favor of providers.
void set_openssl_random(const RAND_METHOD* method) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  RAND_set_rand_method(method);
#pragma GCC diagnostic pop
}

}  // namespace

SeededRandom::SeededRandom(uint64_t seed) {
  WEIR_ASSERT(!seeded_prng());
  seeded_prng().emplace(seed);
  static const RAND_METHOD kMethod{nullptr, fill_seeded, nullptr, nullptr, fill_seeded, always_ready};
  set_openssl_random(&kMethod);
}

SeededRandom::~SeededRandom() {
  set_openssl_random(nullptr);
  seeded_prng().reset();
}

}  // namespace weir::tls
