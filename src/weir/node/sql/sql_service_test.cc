#include "weir/node/sql/sql_service.h"

#include <gtest/gtest.h>

namespace weir::node {
namespace {

// Property: people are sent to an address that works for them: SQL that only its own machine reaches is named with that machine.
TEST(SqlService, address_for_others) {
  EXPECT_EQ(sql_address({"localhost", 9195}, "localhost"), "localhost:9195");
  EXPECT_EQ(sql_address({"localhost", 9095}, "n2"), "localhost:9095 on n2");
  EXPECT_EQ(sql_address({"n2", 9095}, "n2"), "n2:9095");
}

}  // namespace
}  // namespace weir::node
