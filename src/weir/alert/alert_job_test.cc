// Alerts in real jobs, on simulated machines.
#include <memory>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"
#include "weir/alert/delivery/dispatcher.h"
#include "weir/columnar/time/time_text.h"
#include "weir/streams/job/job_fixture_test.h"

namespace weir::alert {
namespace {

using State = Firing::State;

struct ShopWorld {
  ShopWorld(uint64_t seed, size_t partitions) : at(seed) { at.server.create("shop.events", partitions); }
  ~ShopWorld() { stop(); }

  void start(bool requires_relay = false, bool delivers_to_inbox = true) {
    streams::SourceDefinition source = shop_source();
    source.delay_us = 2 * kSecondUs;
    auto made = std::make_unique<AlertDataflow>(hesitant_shopper(), std::vector{source});
    alert = made.get();
    std::vector<std::unique_ptr<streams::Dataflow>> parts;
    parts.push_back(std::move(made));
    at.start({source}, std::move(parts));
    ASSERT_TRUE(at.life->is_open) << at.life->outcome->error().describe();
    environment = std::make_unique<runtime::Environment>(at.machine.environment());
    dispatcher = std::make_unique<Dispatcher>(*environment, SenderOptions{.delivers_to_inbox = delivers_to_inbox});
    dispatcher->add(*alert, at.life->job, requires_relay);
  }
  void stop() {
    dispatcher.reset();
    (void)at.stop();
  }
  void crash() {
    dispatcher.reset();
    at.crash();
  }

  void add(int64_t user, const std::string& kind, size_t partition, Duration age = {}) {
    const std::string time = columnar::iso_text(at.broker.clock().wall_ms() * 1000 - age / 1us);
    at.server.append("shop.events", partition, {fmt::format(R"({{"user_id":{},"kind":"{}","at":"{}"}})", user, kind, time)});
  }

  streams::JobWorld at;
  AlertDataflow* alert = nullptr;
  std::unique_ptr<runtime::Environment> environment;
  std::unique_ptr<Dispatcher> dispatcher;
};

// Property: a shopper who looks and leaves is notified soon after the delay, although no more records arrive. Fails if event time
// stalls without records, or if an idle partition holds it back.
TEST(AlertJob, fires_on_an_idle_source) {
  ShopWorld shop(1, 3);
  shop.start();
  for (size_t i = 0; i < 3; ++i) shop.add(7, "look", i % 2);
  shop.at.world.run_for(20s);
  ASSERT_EQ(shop.alert->firings(10).size(), 1u);
  EXPECT_EQ(shop.alert->firings(10).front().state, State::kWaiting);
  shop.at.world.run_for(6s);
  const Firing firing = shop.alert->firings(10).front();
  EXPECT_EQ(firing.state, State::kSent);
  EXPECT_LT(firing.updated_at - firing.due, 5 * kSecondUs);
  EXPECT_EQ(shop.alert->firing(firing.id)->evidence.size(), 3u);
}

// Property: a delay expires on time for records that were buffered during a long pause. Fails if event time waits until the
// watermark has caught up with it.
TEST(AlertJob, fires_on_buffered_records) {
  ShopWorld shop(1, 1);
  shop.start();
  shop.add(7, "look", 0);
  shop.at.world.run_for(180s);
  for (int i = 0; i < 2; ++i) shop.add(7, "look", 0, 170s);
  shop.at.world.run_for(18s);
  EXPECT_EQ(shop.alert->firings(1).at(0).state, State::kWaiting);
  shop.at.world.run_for(8s);
  EXPECT_EQ(shop.alert->firings(1).at(0).state, State::kSent);
}

// Property: a device that is a day behind, alone in its partition and never idle, delays no firing. Fails if event time stops
// while older records arrive.
TEST(AlertJob, fires_beside_a_slow_clock) {
  ShopWorld shop(1, 2);
  shop.start();
  for (int i = 0; i < 3; ++i) shop.add(7, "look", 0);
  shop.at.world.run_for(5s);
  for (int i = 0; i < 70; ++i) {
    shop.add(8, "buy", 1, 86'400s);
    shop.at.world.run_for(300ms);
  }
  EXPECT_EQ(shop.alert->firings(1).at(0).state, State::kSent);
}

// Property: without a relay, an e-mail stays pending and is reported, unless the inbox was chosen and the job has never had a
// relay. Fails if it counts as sent.
TEST(AlertJob, waits_for_a_relay) {
  for (const bool had_relay : {false, true}) {
    ShopWorld shop(1, 1);
    shop.start(had_relay, had_relay);
    for (int i = 0; i < 3; ++i) shop.add(7, "look", 0);
    EXPECT_FALSE(shop.dispatcher->lacks_mail_server(*shop.alert));
    shop.at.world.run_for(60s);
    const Firing firing = shop.alert->firings(1).at(0);
    EXPECT_EQ(firing.state, State::kPending);
    EXPECT_THAT(firing.last_error, testing::HasSubstr("weir.smtp.url"));
    EXPECT_TRUE(shop.dispatcher->lacks_mail_server(*shop.alert));
    EXPECT_NEAR(static_cast<double>(shop.dispatcher->failing_since_ms(*shop.alert) * 1000 - firing.updated_at), 0, 1'000'000);
  }
}

// Property: across crashes, each hesitant shopper is notified and listed once, and no other shopper is. Fails if a message is
// lost with its epoch, or if a stored acknowledgment is lost.
TEST(AlertJob, notifies_each_key_once_across_crashes) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    SCOPED_TRACE(seed);
    ShopWorld shop(seed, 2);
    Prng random(seed);
    shop.start();
    constexpr int64_t kUsers = 20;
    for (int64_t user = 0; user < kUsers; ++user) {
      for (int i = 0; i < 3; ++i) shop.add(user, "look", random.below(2));
      shop.at.world.run_for(Duration(random.between(0, 3000)) * 1'000'000);
      if (user % 2 == 0) shop.add(user, "buy", random.below(2));
      if (random.chance(30)) {
        shop.crash();
        shop.start();
      }
    }
    shop.at.world.run_for(30s);
    std::map<std::string, int> sent;
    for (const Firing& firing : shop.alert->firings(1000)) {
      if (firing.state != State::kCancelled) ++sent[text_of(firing.row.at(0).second)];
      EXPECT_THAT(firing.state, testing::AnyOf(State::kSent, State::kCancelled));
    }
    EXPECT_EQ(sent.size(), static_cast<size_t>(kUsers / 2));
    for (const auto& [user, count] : sent) {
      EXPECT_EQ(count, 1) << user;
      EXPECT_EQ(std::stoi(user) % 2, 1) << "a buyer was notified";
    }
  }
}

}  // namespace
}  // namespace weir::alert
