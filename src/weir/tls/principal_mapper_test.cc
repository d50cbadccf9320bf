// The expected names are the results of Kafka's SslPrincipalMapper.
#include "weir/tls/principal_mapper.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::tls {
namespace {

std::string mapped(std::string_view rules, const std::string& subject) {
  const Result<PrincipalMapper> parsed = PrincipalMapper::parse(rules);
  return parsed ? parsed->apply(subject).value_or("(none)") : parsed.error().message();
}

constexpr const char* kCarol = "CN=Carol,OU=Ops+OU=Data,O=Acme\\, Inc.,C=DE";

// Property: the first rule whose pattern matches the whole subject determines the user. Fails if a partial match is enough, which
// would accept a certificate for "CN=eve,OU=CN=admin".
TEST(TlsPrincipalMapper, first_whole_match_wins) {
  const std::string two = "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/, RULE:^CN=(.*?),OU=Ops.*$/$1/U ,DEFAULT";
  EXPECT_EQ(mapped("DEFAULT", kCarol), kCarol);
  EXPECT_EQ(mapped(two, kCarol), "CAROL");
  EXPECT_EQ(mapped(two, "CN=bob,OU=ServiceUsers,O=x"), "bob");
  EXPECT_EQ(mapped(two, "CN=eve"), "CN=eve");
  EXPECT_EQ(mapped("RULE:CN=admin/admin/", "CN=eve,OU=CN=admin"), "(none)");
  EXPECT_EQ(mapped("", "CN=a"), "(none)");
  EXPECT_EQ(mapped(" , DEFAULT", "CN=a"), "CN=a");
}

// Property: replacements behave as in Java. Fails if groups, escapes or patterns that match the empty string are handled
// differently.
TEST(TlsPrincipalMapper, replacements) {
  EXPECT_EQ(mapped("RULE:^CN=(.*?),OU=(.*?),O=(.*?)$/$1@$2/L", kCarol), "carol@ops+ou=data");
  EXPECT_EQ(mapped("RULE:^CN=((?:\\\\.|[^,\\\\])*).*$/$1/", "CN=a\\,b,O=c"), "a\\,b");
  EXPECT_EQ(mapped("RULE:^CN=(.*?)$/$1$2/", "CN=a"), "a$2");
  EXPECT_EQ(mapped("RULE:^CN=(.*)$/$10/", "CN=A"), "A0");
  EXPECT_EQ(mapped("RULE:^CN=(.*?)$/\\$1/", "CN=a"), "$1");
  EXPECT_EQ(mapped("RULE:^CN=(.*?)$/a\\/b$1/", "CN=a"), "a/ba");
  EXPECT_EQ(mapped("RULE:^CN=(a\\/b)$/$1/", "CN=a/b"), "a/b");
  EXPECT_EQ(mapped("RULE:^CN=(.*)$//", "CN=A"), "");
  EXPECT_EQ(mapped("RULE:.*/x/", "abc"), "xx");
  EXPECT_EQ(mapped("RULE:(.*)/x$1/", "abc"), "xabcx");
  EXPECT_EQ(mapped("RULE:^CN=(.*)$/$1/L", "CN=J\xc3\x9cRGEN"), "j\xc3\xbcrgen");
}

// Property: an invalid rule fails startup with an error that quotes it. Fails if it is skipped, so that a later rule assigns
// unintended names.
TEST(TlsPrincipalMapper, invalid_rules_are_rejected) {
  for (const std::string_view rules :
       {"default", "RULE:^CN=(.*?)$/$1", "RULE:^CN=(.*?)$/$1/X", "RULE:^CN=(.*?)$/$1/LU", "RULE:^CN=([/$1/",
        "RULE:a/b/ RULE:c/d/", "DEFAULT DEFAULT", "RULE:a/$/", "RULE:(?=a)a/b/", "RULE:a/b/\nDEFAULT"}) {
    EXPECT_THAT(mapped(rules, "CN=a"), testing::StartsWith("ssl.principal.mapping.rules: \"")) << rules;
  }
}

}  // namespace
}  // namespace weir::tls
