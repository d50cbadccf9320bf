#include "weir/node/sql/sql_service.h"

#include <gtest/gtest.h>

namespace weir::node {
namespace {

// Property: the reported SQL address is usable: a loopback address is qualified with its host.
TEST(SqlService, reports_a_usable_address) {
  EXPECT_EQ(sql_address({"localhost", 9195}, "localhost"), "localhost:9195");
  EXPECT_EQ(sql_address({"localhost", 9095}, "n2"), "localhost:9095 on n2");
  EXPECT_EQ(sql_address({"n2", 9095}, "n2"), "n2:9095");
}

}  // namespace
}  // namespace weir::node
