#include "weir/alert/delivery/delivery_queue.h"

#include <vector>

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

// Makes the attempts that are due at `now`, and returns those that began. The server refuses the IDs below `accepted_from`.
std::vector<DeliveryQueue::Attempt> attempt_all(DeliveryQueue& queue, MonoTime now, uint64_t accepted_from) {
  std::vector<DeliveryQueue::Attempt> made;
  while (const auto next = queue.next(now)) {
    if (!queue.try_start("hook", *next, now)) continue;
    made.push_back(*next);
    if (next->ref.firing.id >= accepted_from)
      queue.mark_accepted("hook", *next);
    else
      queue.mark_refused("hook", *next, true, now, kNoJitter);
  }
  return made;
}

// Property: a server that refuses everything gets few attempts, none of which blames a message, and a new message does not wait
// for the backlog. Fails if each message is retried at its own pace, or if the pause keeps growing.
TEST(DeliveryQueue, spaces_the_attempts_of_a_refusing_server) {
  DeliveryQueue queue;
  for (uint64_t id = 0; id < 1000; ++id) queue.add(ref(id));
  size_t attempts = 0;
  for (int64_t second = 0; second < 600; ++second) {
    for (const DeliveryQueue::Attempt& attempt : attempt_all(queue, at(second), 1000)) {
      EXPECT_FALSE(attempt.is_decisive);
      ++attempts;
    }
  }
  EXPECT_LT(attempts, 200U);
  EXPECT_TRUE(attempt_all(queue, at(599), 1000).empty());
  queue.add(ref(1000));
  EXPECT_TRUE(attempt_all(queue, at(599), 1000).empty());
  EXPECT_EQ(attempt_all(queue, at(599) + kRefusalPauseMax, 1000).at(0).ref.firing.id, 1000U);
}

// Property: only a message that was sent and accepted after a refusal can blame the refused one. Fails if the response to an
// earlier attempt counts, as it would at the start of every outage.
TEST(DeliveryQueue, blames_after_a_later_acceptance) {
  DeliveryQueue queue;
  for (const uint64_t id : {1U, 2U}) EXPECT_TRUE(queue.try_start("hook", ref(id), at(0)));
  queue.mark_refused("hook", ref(1), true, at(1), kNoJitter);
  queue.mark_accepted("hook", ref(2));
  EXPECT_FALSE(attempt_all(queue, at(2), 2).at(0).is_decisive);
  queue.add(ref(3));
  EXPECT_EQ(attempt_all(queue, at(3), 2).size(), 1U);
  EXPECT_TRUE(attempt_all(queue, at(4), 2).at(0).is_decisive);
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
  queue.add_delayed("hook", ref(1), at(5));
  queue.add(ref(2));
  EXPECT_EQ(queue.next(at(0))->ref.firing.id, 2u);
  EXPECT_FALSE(queue.next(at(4)));
  EXPECT_EQ(queue.next_at(), at(5));
  EXPECT_EQ(queue.next(at(5))->ref.firing.id, 1u);
}

}  // namespace
}  // namespace weir::alert
