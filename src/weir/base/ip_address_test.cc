#include "weir/base/ip_address.h"

#include <gtest/gtest.h>

namespace weir {
namespace {

IpAddress ip_address_of(std::string_view text) { return IpAddress::parse(text).value_or(IpAddress()); }

// Property: an address has one text, and a mapped address is IPv4. Fails if a quota or ACL would miss a client on an IPv6 socket.
TEST(IpAddress, has_one_form) {
  EXPECT_EQ(normalize_address("::ffff:10.1.2.3"), "10.1.2.3");
  EXPECT_EQ(normalize_address("FD00:0:0:0:0:0:0:1"), "fd00::1");
  EXPECT_EQ(ip_address_of("::ffff:10.1.2.3").bytes(), "\x0a\x01\x02\x03");
  EXPECT_EQ(ip_address_of("::1").bytes().size(), 16U);
  for (const char* text : {"", "localhost", "10.1.2", "010.1.2.3", "[::1]", "fe80::1%1", "10.1.2.3/8"})
    EXPECT_FALSE(IpAddress::parse(text)) << text;
}

// Property: a network contains the addresses that share its prefix. Fails if the bits of a partial byte are miscounted.
TEST(IpAddress, network_compares_the_prefix) {
  const IpNetwork network = IpNetwork::parse("10.0.0.0/29").value_or(IpNetwork());
  EXPECT_TRUE(network.contains(ip_address_of("10.0.0.7")));
  EXPECT_FALSE(network.contains(ip_address_of("10.0.0.8")));
  EXPECT_FALSE(network.contains(ip_address_of("a00::")));
  for (const char* text : {"10.0.0.0/33", "::/129", "10.0.0.0/", "10.0.0.0/+8"}) EXPECT_FALSE(IpNetwork::parse(text)) << text;
}

}  // namespace
}  // namespace weir
