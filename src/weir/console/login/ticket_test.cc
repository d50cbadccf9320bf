#include "weir/console/login/ticket.h"

#include <gtest/gtest.h>

#include "weir/console/fake_access_control_test.h"
#include "weir/runtime/sim/world.h"

namespace weir::console {
namespace {

// Property: a ticket is valid only with its key, until it expires, and while the password is unchanged. Fails if any of these, or
// any byte of the ticket, is not checked.
TEST(Ticket, is_bound_to_its_user_key_and_password) {
  runtime::SimWorld world{1};
  runtime::Random& random = world.add_node("n").environment().random;
  FakeAccessControl access_control;
  access_control.passwords = {{"alice", "secret"}, {"bob", "secret"}};
  const Tickets tickets(access_control.credentials());
  constexpr TimestampMs kNow = 1'700'000'000'000;
  const Ticket ticket = tickets.issue("alice", kNow, random);
  const auto holder = tickets.verify(ticket.text, ticket.key, kNow + 1);
  ASSERT_TRUE(holder);
  EXPECT_EQ(holder->user, "alice");
  EXPECT_EQ(holder->until, ticket.until);

  EXPECT_FALSE(tickets.verify(ticket.text, "", kNow));
  EXPECT_FALSE(tickets.verify(ticket.text, tickets.issue("alice", kNow, random).key, kNow));
  EXPECT_FALSE(tickets.verify(ticket.text, ticket.key, ticket.until));
  EXPECT_FALSE(tickets.verify(ticket.text, ticket.key, kNow - Tickets::kClockSkewMs - 1));
  for (size_t i = 0; i < ticket.text.size(); ++i) {
    std::string changed = ticket.text;
    changed[i] = changed[i] == '1' ? '2' : '1';
    EXPECT_FALSE(tickets.verify(changed, ticket.key, kNow)) << changed;
    EXPECT_FALSE(tickets.verify(ticket.text.substr(0, i), ticket.key, kNow));
  }
  access_control.passwords["alice"] = "changed";
  EXPECT_FALSE(tickets.verify(ticket.text, ticket.key, kNow));
  access_control.passwords.erase("alice");
  EXPECT_FALSE(tickets.verify(ticket.text, ticket.key, kNow));
  access_control.passwords["alice"] = "secret";
  EXPECT_TRUE(tickets.verify(ticket.text, ticket.key, kNow));
  access_control.secret = "of another cluster";
  EXPECT_FALSE(tickets.verify(ticket.text, ticket.key, kNow));
}

}  // namespace
}  // namespace weir::console
