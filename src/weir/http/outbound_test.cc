// Tests the rules on addresses as values. No connection is opened.
#include "weir/http/outbound.h"
#include "weir/http/outbound_socket.h"

#include <cstring>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <ifaddrs.h>
#include <netinet/in.h>

namespace weir::http {
namespace {

using testing::HasSubstr;

struct AddressCheck {
  OutboundRules rules;

  explicit AddressCheck(std::string_view text) : rules(*OutboundRules::parse(text)) {}
  std::string operator()(const std::string& address, std::string_view host = "hooks.example", uint16_t port = 443,
                         bool is_local_address = false) const {
    return rules.denial_reason(IpAddress::parse(address).value(), host, port, is_local_address);
  }
};

// Property: an address of this machine counts as loopback in both of its forms. Fails if the families are compared first.
TEST(OutboundRules, own_addresses_in_ipv6_form) {
  const OutboundRules rules = *OutboundRules::parse("public,private,link-local");
  ifaddrs* first = nullptr;
  ASSERT_EQ(::getifaddrs(&first), 0);
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    const std::string own = IpAddress::from_ipv4(&reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr).text();
    EXPECT_THAT(outbound_denial_reason(rules, "::ffff:" + own, "hooks.example", 443), HasSubstr("loopback")) << own;
  }
  ::freeifaddrs(first);
}

// Property: each class of address needs its own rule. Fails if a range has the wrong prefix length, or a new one counts as
// public.
TEST(OutboundRules, each_address_class_needs_its_rule) {
  struct Row {
    std::string_view word;
    std::vector<std::string> addresses;
  };
  const Row rows[] = {
      {"public", {"93.184.215.14", "11.0.0.1", "172.32.0.1", "172.15.255.255", "100.128.0.1", "2606:2800:21f::1"}},
      {"private", {"10.255.0.1", "172.16.0.1", "172.31.255.255", "192.168.7.7", "100.64.0.1", "fd12::1", "fc00::1"}},
      {"loopback", {"127.0.0.1", "127.9.9.9", "0.0.0.0", "::1", "::"}},
      {"link-local", {"169.254.7.7", "fe80::1", "febf::1"}},
  };
  for (const Row& needed : rows) {
    for (const Row& given : rows) {
      const AddressCheck denial_reason(given.word);
      for (const std::string& address : needed.addresses) {
        if (given.word == needed.word) {
          EXPECT_EQ(denial_reason(address), "") << given.word;
        } else {
          EXPECT_THAT(denial_reason(address), HasSubstr(std::string(needed.word))) << address << " with " << given.word;
        }
      }
    }
  }
  EXPECT_NE(AddressCheck("public,private,loopback,link-local")("224.0.0.251"), "");
  EXPECT_NE(AddressCheck("public,private,loopback,link-local")("ff02::1"), "");
}

// Property: an IPv4 address embedded in IPv6 is checked as IPv4, and an address of this machine as loopback. Fails if
// ::ffff:127.0.0.1 passes as public.
TEST(OutboundRules, disguised_addresses_are_unpacked) {
  const AddressCheck denial_reason("public,private");
  EXPECT_THAT(denial_reason("::ffff:127.0.0.1"), HasSubstr("127.0.0.1 is a loopback address"));
  EXPECT_THAT(denial_reason("64:ff9b::127.0.0.1"), HasSubstr("loopback"));
  EXPECT_THAT(denial_reason("64:ff9b:1::169.254.169.254"), HasSubstr("metadata"));
  EXPECT_THAT(denial_reason("2002:7f00:0001::1"), HasSubstr("loopback"));
  EXPECT_THAT(denial_reason("93.184.215.14", "hooks.example", 443, true), HasSubstr("loopback"));
  EXPECT_EQ(denial_reason("::ffff:93.184.215.14"), "");
}

// Property: a metadata service is allowed only if its address and port are listed. Fails if a wide range, an address class or a
// host name allows it.
TEST(OutboundRules, metadata_services_must_be_named) {
  const AddressCheck wide("public,private,loopback,link-local,0.0.0.0/0,::/0,hooks.example:443");
  for (const char* address :
       {"169.254.169.254", "169.254.170.2", "168.63.129.16", "100.100.100.200", "fd00:ec2::254", "fd20:ce::254"}) {
    EXPECT_THAT(wide(address), HasSubstr("is a cloud metadata service; to allow it, list it in weir.outbound.allow")) << address;
  }
  const AddressCheck named("169.254.169.254:80,[FD00:EC2::0:254]:80");
  EXPECT_EQ(named("169.254.169.254", "metadata.example", 80), "");
  EXPECT_EQ(named("fd00:ec2::254", "fd00:ec2::254", 80), "");
  EXPECT_THAT(named("169.254.169.254", "metadata.example", 8080), HasSubstr("as 169.254.169.254:8080"));
  EXPECT_THAT(named("fd20:ce::254", "metadata.example", 80), HasSubstr("as [fd20:ce::254]:80"));
}

// Property: ranges and endpoints allow exactly what they name. Fails if a host is allowed on every port.
TEST(OutboundRules, ranges_and_endpoints) {
  const AddressCheck denial_reason("10.1.0.0/20, Mail.example:587 ,[::1]:25,192.168.1.9");
  EXPECT_EQ(denial_reason("10.1.15.255"), "");
  EXPECT_NE(denial_reason("10.1.16.0"), "");
  EXPECT_EQ(denial_reason("127.0.0.1", "mail.EXAMPLE.", 587), "");
  EXPECT_NE(denial_reason("127.0.0.1", "mail.example", 25), "");
  EXPECT_EQ(denial_reason("::1", "localhost", 25), "");
  EXPECT_NE(denial_reason("::1", "localhost", 26), "");
  EXPECT_EQ(denial_reason("192.168.1.9"), "");
  EXPECT_NE(denial_reason("93.184.215.14"), "") << "only what is listed is allowed";
}

// Property: an invalid rule is reported. Fails if a typo silently allows or denies everything.
TEST(OutboundRules, invalid_rules_are_reported) {
  for (const char* word :
       {"pubic", "10.0.0.0/33", "::1/129", "10.0.0.0/x", "host:", "host:0", "host:99999", ":80", "[host]:80", "a:b:80"}) {
    const auto rules = OutboundRules::parse(std::string("public,") + word);
    ASSERT_FALSE(rules) << word;
    EXPECT_THAT(rules.error().message(), HasSubstr(word));
  }
  EXPECT_TRUE(OutboundRules::parse(""));
  EXPECT_NE(AddressCheck("")("93.184.215.14"), "");
}

}  // namespace
}  // namespace weir::http
