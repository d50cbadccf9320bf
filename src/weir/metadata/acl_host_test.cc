#include "weir/metadata/acl_host.h"

#include <gtest/gtest.h>

namespace weir::metadata {
namespace {

// Property: a range matches the clients that it matches in Kafka 4.4. Fails if a denial misses a client.
TEST(AclHost, matches_ranges_as_kafka_does) {
  for (const char* range :
       {"10.0.0.0/8", "10.9.9.9/8", "010.001.0.0/16", "10.0.0.0/08", "0.0.0.0/0", "10.1.2.3/32", "10.1.2.2/31"}) {
    EXPECT_TRUE(acl_host_matches(range, "10.1.2.3")) << range;
    EXPECT_TRUE(acl_host_matches(range, "::ffff:10.1.2.3")) << range;
    EXPECT_FALSE(acl_host_matches(range, "a01:203::")) << range;
    EXPECT_FALSE(acl_host_matches(range, "")) << range;
  }
  for (const char* range : {"::/0", "::/-0", "FE80::/10", "fe80::%1/10", "[fe80::1]/+128", "fe80::00001/0128"}) {
    EXPECT_TRUE(acl_host_matches(range, "fe80::1")) << range;
    EXPECT_TRUE(acl_host_matches(range, "fe80:0:0:0:0:0:0:1%1")) << range;
    EXPECT_FALSE(acl_host_matches(range, "254.128.0.0")) << range;
  }
  EXPECT_FALSE(acl_host_matches("10.1.2.0/31", "10.1.2.2"));
  EXPECT_FALSE(acl_host_matches("fe80::/10", "fec0::1"));
  EXPECT_TRUE(acl_host_matches("0:0:0:0:0:0:0:1", "::1"));
}

// Fails if Weir stores a range that a Kafka broker ignores.
TEST(AclHost, rejects_invalid_ranges) {
  for (const char* range : {"0010.0.0.0/8", "10.0.0.0/008", "10.0.0.0/+8", "10.0.0.0/-0", "10/8", "10.0.0.0/33",
                            "::ffff:10.0.0.0/104", "::ffff:0:0/8", "::/129", "::/-1", "::/", "::/8/", "/", "box/8", "10.0.0.1"}) {
    EXPECT_FALSE(parse_acl_range(range)) << range;
  }
}

}  // namespace
}  // namespace weir::metadata
