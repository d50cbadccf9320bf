#include "weir/alert/delivery/delivery_queue.h"

#include <gtest/gtest.h>

namespace weir::alert {
namespace {

DeliveryQueue::Attempt ref(uint64_t id) { return {.ref = {.firing = {.id = id}}}; }
MonoTime at(int64_t seconds) { return MonoTime{} + std::chrono::seconds(seconds); }
constexpr uint64_t kNoJitter = 0;  // gives the longest backoff

// Property: the backoff doubles up to a limit and is never zero. Fails if many failures wait forever, or not at all.
TEST(DeliveryQueue, backoff_grows) {
  EXPECT_EQ(retry_backoff(1, 0), 1s);
  EXPECT_EQ(retry_backoff(4, 0), 8s);
  EXPECT_EQ(retry_backoff(1000, 0), kBackoffMax);
  EXPECT_GE(retry_backoff(1, 999), 800ms);
}

// Property: an unavailable server is probed with one message at a time, and all are released once it responds. Fails if every
// message is tried against a failed server, or if messages still wait after it has recovered.
TEST(DeliveryQueue, one_message_probes_an_unavailable_server) {
  DeliveryQueue queue;
  EXPECT_TRUE(queue.try_start("mail", ref(1), at(0)));
  EXPECT_TRUE(queue.try_start("mail", ref(2), at(0)));
  EXPECT_TRUE(queue.mark_unavailable("mail", at(0), 0s, kNoJitter));
  queue.wait_for("mail", ref(1));
  EXPECT_FALSE(queue.mark_unavailable("mail", at(0), 0s, kNoJitter)) << "both were in flight together";
  queue.wait_for("mail", ref(2));
  EXPECT_FALSE(queue.try_start("mail", ref(3), at(0)));
  EXPECT_TRUE(queue.try_start("other", ref(4), at(0)));
  EXPECT_FALSE(queue.next(at(0)));
  EXPECT_EQ(queue.next_at(), at(1));

  const auto probe = queue.next(at(1));
  ASSERT_TRUE(probe);
  EXPECT_EQ(probe->ref.firing.id, 1u);
  EXPECT_TRUE(queue.try_start("mail", *probe, at(1)));
  EXPECT_FALSE(queue.next(at(10))) << "only one probe at a time";
  EXPECT_FALSE(queue.mark_unavailable("mail", at(1), 0s, kNoJitter));
  queue.wait_for("mail", *probe);
  EXPECT_EQ(queue.next_at(), at(3));

  const auto again = queue.next(at(3));
  ASSERT_TRUE(again);
  EXPECT_TRUE(queue.try_start("mail", *again, at(3)));
  queue.mark_available("mail");
  EXPECT_EQ(queue.next_at(), MonoTime{});
  for (int i = 0; i < 2; ++i) {
    const auto next = queue.next(at(3));
    ASSERT_TRUE(next);
    EXPECT_TRUE(queue.try_start("mail", *next, at(3)));
  }
  EXPECT_FALSE(queue.next(at(3)));
  EXPECT_EQ(queue.next_at(), kFarFuture);
}

// Property: a server that does not respond has a bounded number of messages in flight and delays no other server. Fails if the
// limit is shared, or if a waiting message is never sent.
TEST(DeliveryQueue, a_slow_server_delays_no_other) {
  DeliveryQueue queue;
  for (uint64_t id = 0; id < 40; ++id) EXPECT_EQ(queue.try_start("slow", ref(id), at(0)), id < kServerSendsMax);
  EXPECT_TRUE(queue.try_start("quick", ref(40), at(0)));
  EXPECT_EQ(queue.next_at(), kFarFuture);
  for (uint64_t id = kServerSendsMax; id < 40; ++id) {
    EXPECT_FALSE(queue.next(at(1)));
    queue.mark_available("slow");
    const auto next = queue.next(at(1));
    ASSERT_TRUE(next);
    EXPECT_EQ(next->ref.firing.id, id);
    EXPECT_TRUE(queue.try_start("slow", *next, at(1)));
  }
}

// Property: Retry-After is honored.
TEST(DeliveryQueue, honors_retry_after) {
  DeliveryQueue queue;
  queue.mark_unavailable("hook", at(0), 60s, kNoJitter);
  queue.wait_for("hook", ref(1));
  EXPECT_EQ(queue.next_at(), at(60));
}

// Property: a message that failed individually delays no other.
TEST(DeliveryQueue, a_failed_message_delays_no_other) {
  DeliveryQueue queue;
  queue.add_delayed(ref(1), at(5));
  queue.add(ref(2));
  EXPECT_EQ(queue.next(at(0))->ref.firing.id, 2u);
  EXPECT_FALSE(queue.next(at(4)));
  EXPECT_EQ(queue.next_at(), at(5));
  EXPECT_EQ(queue.next(at(5))->ref.firing.id, 1u);
}

}  // namespace
}  // namespace weir::alert
