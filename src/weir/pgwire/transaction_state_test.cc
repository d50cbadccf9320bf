#include "weir/pgwire/transaction_state.h"

#include <gtest/gtest.h>

#include "weir/base/sql_state.h"

namespace weir::pgwire {
namespace {

struct PgTransaction : testing::Test {
  void set(std::string_view value, Settings::Scope scope = Settings::Scope::kSession) {
    ASSERT_TRUE(state.set("my.x", value, scope));
  }
  std::string value() const { return state.settings()->find("my.x").value_or("unset"); }

  TransactionState state;
};

// Property: a commit keeps SET and drops SET LOCAL; a rollback, also to a savepoint or by an error, restores both.
TEST_F(PgTransaction, scopes_settings) {
  state.begin();
  set("kept");
  ASSERT_TRUE(state.create_savepoint("a"));
  set("undone");
  state.record_error();
  EXPECT_EQ(state.roll_back_to("b").error().sql_state(), SqlState::kInvalidSavepointSpecification);
  EXPECT_EQ(state.status(), TransactionStatus::kFailed);
  ASSERT_TRUE(state.roll_back_to("a"));
  set("local", Settings::Scope::kLocal);
  EXPECT_EQ(value(), "local");
  state.end(true);
  EXPECT_EQ(value(), "kept");

  state.begin();
  set("in a failed block");
  state.record_error();
  state.end(true);
  set("in a failed implicit transaction");
  state.record_error();
  EXPECT_EQ(value(), "kept");
}

// Property: a read-only transaction stays read-only once it has run a query, whatever its default becomes.
TEST_F(PgTransaction, stays_read_only) {
  ASSERT_TRUE(state.set("default_transaction_read_only", "on", Settings::Scope::kSession));
  state.begin();
  state.record_query();
  ASSERT_TRUE(state.set("default_transaction_read_only", "off", Settings::Scope::kSession));
  EXPECT_FALSE(state.set("transaction_read_only", "off", Settings::Scope::kLocal));
  EXPECT_FALSE(state.set("transaction_read_only", std::nullopt, Settings::Scope::kSession));
  state.reset_all();
  EXPECT_TRUE(state.settings()->is_read_only());
  state.end(true);
  EXPECT_FALSE(state.settings()->is_read_only());
}

// Property: a rollback warns exactly when it leaves changes in place.
TEST_F(PgTransaction, rollback_warns_of_changes) {
  state.begin();
  state.record_change();
  ASSERT_TRUE(state.create_savepoint("a"));
  EXPECT_EQ(state.roll_back_to("a"), "");
  EXPECT_NE(state.end(false), "");
  state.begin();
  EXPECT_EQ(state.end(false), "");
}

}  // namespace
}  // namespace weir::pgwire
