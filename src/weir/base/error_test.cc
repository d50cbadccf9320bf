#include "weir/base/error.h"

#include <gtest/gtest.h>

#include "weir/base/sql_state.h"

namespace weir {
namespace {

// Property: the resources of an error outlast every change of its text. Fails if a copy loses one, or a later name replaces one.
TEST(ErrorResources, outlast_changes_of_the_text) {
  const Error denied = Error(ErrorCode::kTopicAuthorizationFailed).about(ErrorResource::kTopic, "orders");
  EXPECT_EQ(denied.message(), "");
  const Error told = denied.within("offsets").about(ErrorResource::kGroup, "billing").about(ErrorResource::kTopic, "other");
  EXPECT_EQ(told.message(), "offsets");
  for (const Error& error : {told, told.with_message("denied"), told.with(SqlDetail()), told.with(SqlState::kSyntaxError)}) {
    EXPECT_EQ(error.code(), ErrorCode::kTopicAuthorizationFailed);
    EXPECT_EQ(error.resource(ErrorResource::kTopic), "orders");
    EXPECT_EQ(error.resource(ErrorResource::kGroup), "billing");
    EXPECT_EQ(error.resource(ErrorResource::kTransactionalId), "");
  }
}

}  // namespace
}  // namespace weir
