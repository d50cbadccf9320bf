#include "weir/coordinator/share/sessions.h"

#include <gtest/gtest.h>

namespace weir::coordinator::share {
namespace {

// Property: a session accepts requests only in epoch order, and a reopened session keeps the member's records. Fails if a stale
// or duplicate request is accepted, or records are left with an orphaned holder.
TEST(ShareSessions, validate_session_epochs) {
  struct Lost final : Sessions::Owner {
    void on_connection_closed(SessionRef session) override { members.push_back(session->key.member); }
    std::vector<std::string> members;
  };
  Lost lost;
  Sessions sessions(2, lost);
  runtime::StopSource connection;
  const MemberKey a{"g", "a"};
  EXPECT_EQ(sessions.begin(a, 1, connection.token()).error().code(), ErrorCode::kShareSessionNotFound);
  const Result<SessionRef> opened = sessions.begin(a, kInitialSessionEpoch, connection.token());
  ASSERT_TRUE(opened);
  EXPECT_EQ(*sessions.begin(a, 1, connection.token()), *opened);
  EXPECT_EQ(sessions.begin(a, 1, connection.token()).error().code(), ErrorCode::kInvalidShareSessionEpoch);
  EXPECT_EQ(*sessions.begin(a, 2, connection.token()), *opened);
  const Result<SessionRef> again = sessions.begin(a, kInitialSessionEpoch, connection.token());
  ASSERT_TRUE(again);
  EXPECT_EQ((*again)->holder, (*opened)->holder);
  ASSERT_TRUE(sessions.begin({"g", "b"}, kInitialSessionEpoch, connection.token()));
  EXPECT_EQ(sessions.begin({"g", "c"}, kInitialSessionEpoch, connection.token()).error().code(),
            ErrorCode::kShareSessionLimitReached);
  EXPECT_FALSE(sessions.close(**opened));  // closing a replaced session does not affect the new one
  EXPECT_EQ(sessions.size(), 2U);
  connection.request_stop();
  std::ranges::sort(lost.members);
  EXPECT_EQ(lost.members, (std::vector<std::string>{"a", "b"}));
}

}  // namespace
}  // namespace weir::coordinator::share
