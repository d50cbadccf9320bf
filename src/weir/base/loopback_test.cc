#include "weir/base/loopback.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

// Property: a DNS name is not loopback because of its first label. Fails if passwords may be sent to such a host without TLS.
TEST(Loopback, is_an_address_or_localhost) {
  for (const char* const host : {"127.0.0.1", "127.8.9.10", "localhost", "::1", "[::1]"})
    EXPECT_TRUE(is_loopback_address(host)) << host;
  for (const char* const host : {"127.example.com", "127.0.0.1.example.com", "10.0.0.1", ""})
    EXPECT_FALSE(is_loopback_address(host)) << host;
}

}  // namespace
}  // namespace weir
