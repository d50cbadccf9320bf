#include "weir/alert/delivery_queue.h"

#include <gtest/gtest.h>

namespace weir::alert {
namespace {

DeliveryQueue::Try parcel(uint64_t id) { return {.parcel = {.firing = {.id = id}}}; }
MonoTime at(int64_t seconds) { return MonoTime{} + std::chrono::seconds(seconds); }
constexpr uint64_t kNoLuck = 0;  // pauses are as long as they can be

// Property: pauses double, up to a bound, and never come to nothing. Fails when many failures wait for ever, or not at all.
TEST(DeliveryQueue, pauses_grow) {
  EXPECT_EQ(pause_after(1, 0), 1s);
  EXPECT_EQ(pause_after(4, 0), 8s);
  EXPECT_EQ(pause_after(1000, 0), kPauseMax);
  EXPECT_GE(pause_after(1, 999), 800ms);
}

// Property: a server that is away is asked by one at a time, and once it answers all go. Fails when a thousand mails knock at a
// server that has just gone, or wait although it is back.
TEST(DeliveryQueue, one_asks_for_all) {
  DeliveryQueue queue;
  EXPECT_TRUE(queue.may_go("mail", parcel(1), at(0)));
  EXPECT_TRUE(queue.may_go("mail", parcel(2), at(0)));
  EXPECT_TRUE(queue.away("mail", at(0), 0s, kNoLuck));
  queue.wait_for("mail", parcel(1));
  EXPECT_FALSE(queue.away("mail", at(0), 0s, kNoLuck)) << "they were on their way together";
  queue.wait_for("mail", parcel(2));
  EXPECT_FALSE(queue.may_go("mail", parcel(3), at(0)));
  EXPECT_TRUE(queue.may_go("other", parcel(4), at(0)));
  EXPECT_FALSE(queue.next(at(0)));
  EXPECT_EQ(queue.next_at(), at(1));

  const auto asks = queue.next(at(1));
  ASSERT_TRUE(asks);
  EXPECT_EQ(asks->parcel.firing.id, 1u);
  EXPECT_TRUE(queue.may_go("mail", *asks, at(1)));
  EXPECT_FALSE(queue.next(at(10))) << "one asks";
  EXPECT_FALSE(queue.away("mail", at(1), 0s, kNoLuck));
  queue.wait_for("mail", *asks);
  EXPECT_EQ(queue.next_at(), at(3));

  const auto again = queue.next(at(3));
  ASSERT_TRUE(again);
  EXPECT_TRUE(queue.may_go("mail", *again, at(3)));
  queue.answered("mail");
  EXPECT_EQ(queue.next_at(), MonoTime{});
  for (int i = 0; i < 2; ++i) {
    const auto next = queue.next(at(3));
    ASSERT_TRUE(next);
    EXPECT_TRUE(queue.may_go("mail", *next, at(3)));
  }
  EXPECT_FALSE(queue.next(at(3)));
  EXPECT_EQ(queue.next_at(), kFarFuture);
}

// Property: a server that does not respond holds a bounded number of parcels and delays none for another server. Fails when
// the bound is shared, or a parcel that waits is never sent.
TEST(DeliveryQueue, a_slow_server_delays_no_other) {
  DeliveryQueue queue;
  for (uint64_t id = 0; id < 40; ++id) EXPECT_EQ(queue.may_go("slow", parcel(id), at(0)), id < kServerSendsMax);
  EXPECT_TRUE(queue.may_go("quick", parcel(40), at(0)));
  EXPECT_EQ(queue.next_at(), kFarFuture);
  for (uint64_t id = kServerSendsMax; id < 40; ++id) {
    EXPECT_FALSE(queue.next(at(1)));
    queue.answered("slow");
    const auto next = queue.next(at(1));
    ASSERT_TRUE(next);
    EXPECT_EQ(next->parcel.firing.id, id);
    EXPECT_TRUE(queue.may_go("slow", *next, at(1)));
  }
}

// Property: a server that asks for time gets it.
TEST(DeliveryQueue, keeps_to_retry_after) {
  DeliveryQueue queue;
  queue.away("hook", at(0), 60s, kNoLuck);
  queue.wait_for("hook", parcel(1));
  EXPECT_EQ(queue.next_at(), at(60));
}

// Property: a message that failed alone holds up no other.
TEST(DeliveryQueue, one_waits_alone) {
  DeliveryQueue queue;
  queue.add_later(parcel(1), at(5));
  queue.add(parcel(2));
  EXPECT_EQ(queue.next(at(0))->parcel.firing.id, 2u);
  EXPECT_FALSE(queue.next(at(4)));
  EXPECT_EQ(queue.next_at(), at(5));
  EXPECT_EQ(queue.next(at(5))->parcel.firing.id, 1u);
}

}  // namespace
}  // namespace weir::alert
