// Compares the ACL index with the decisions of Apache Kafka's authorizer, recorded by tests/support/peers/authorizer_check.
#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

#include <gtest/gtest.h>

#include "weir/security/acl_index.h"

namespace weir::security {
namespace {

struct PeerDecision {
  std::string principal, host, name;
  int type = 0, operation = 0, decision = 0;
};

metadata::Acl read_acl(std::istream& line) {
  metadata::Acl acl;
  int type = 0, pattern = 0, operation = 0, permission = 0;
  line >> type >> acl.resource_name >> pattern >> acl.principal >> acl.host >> operation >> permission;
  acl.resource_type = static_cast<int8_t>(type);
  acl.pattern_type = static_cast<int8_t>(pattern);
  acl.operation = static_cast<int8_t>(operation);
  acl.permission_type = static_cast<int8_t>(permission);
  return acl;
}

// Property: the index makes the same decision as Apache Kafka's authorizer, for any ACLs. Fails on the first difference.
TEST(AclPeer, matches_apache_kafka) {
  const char* const file = std::getenv("WEIR_KAFKA_ANSWERS");
  if (file == nullptr) GTEST_SKIP() << "NOT COMPARED with Kafka: run tests/support/peers/authorizer_check";
  std::ifstream decisions(file);
  AclIndex index;
  bool allows_without_acl = false;
  size_t checks = 0;
  for (std::string text; std::getline(decisions, text);) {
    std::istringstream line(text);
    std::string word;
    line >> word;
    if (word == "world") {
      index = AclIndex();
      line >> allows_without_acl;
    } else if (word == "rule") {
      index.add(read_acl(line));
    } else {
      ASSERT_EQ(word, "ask");
      PeerDecision one;
      line >> one.principal >> one.host >> one.type >> one.name >> one.operation >> one.decision;
      const Resource resource{static_cast<ResourceType>(one.type), one.name};
      const bool may = index.permissions(one.principal, one.host, resource).may(static_cast<Operation>(one.operation)) ||
                       (allows_without_acl && !index.has_acl_for(resource));
      ASSERT_EQ(may, one.decision == 1) << "check " << checks << ": " << text;
      ++checks;
    }
  }
  ASSERT_GE(checks, 10'000u);
  RecordProperty("asked", static_cast<int>(checks));
}

}  // namespace
}  // namespace weir::security
