// Three replicas of one partition, a controller, and injected faults. One broker at a time loses power or its connection to the
// controller, and links between brokers fail at any time.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/replication/model/broker_test.h"

namespace weir::replication::model {

class ModelCluster final : ModelNetwork {
 public:
  ModelCluster(uint64_t seed, PlantedBug bug) : events_(seed), controller_(ids()) {
    const int min_insync_replicas = static_cast<int>(events_.prng.between(1, 2));
    for (const BrokerId id : ids()) {
      brokers_[id] =
          std::make_unique<ModelBroker>(id, events_, history_, static_cast<ModelNetwork&>(*this), bug, min_insync_replicas);
      brokers_[id]->start(BrokerEpoch(0));
    }
    publish();
  }

  // Returns the first violation, or an empty string.
  std::string run() {
    produce();
    disturb();
    events_.run_until(MonoTime{} + kTroubled);
    calm_ = true;
    events_.lost_percent = events_.late_percent = 0;
    cut_links_.clear();
    events_.run_until(events_.now() + kCalm);
    // A replica learns the last epoch only from a record of that epoch.
    write();
    events_.run_until(events_.now() + 2s);
    check_equal();
    return history_.violation();
  }
  size_t acknowledged_count() const { return history_.acknowledged_count(); }

 private:
  static constexpr Duration kTroubled = 25s;
  static constexpr Duration kCalm = 10s;
  static constexpr Duration kSession = 1s;
  static constexpr Duration kImageDelay = 300ms;
  // The pause after a broker returns, in which the others notice it and fsync the records that only they had.
  static constexpr Duration kRecovered = 2s;

  using Link = std::pair<BrokerId, BrokerId>;
  static Link link_between(BrokerId a, BrokerId b) { return {std::min(a, b), std::max(a, b)}; }
  static std::vector<BrokerId> ids() { return {BrokerId(1), BrokerId(2), BrokerId(3)}; }
  BrokerId any() { return BrokerId(static_cast<int32_t>(events_.prng.between(1, 3))); }

  void publish() {
    for (const auto& [id, broker] : brokers_) {
      events_.soon(kImageDelay, [this, id, image = controller_.image()] {
        // A restarted broker begins with an image that contains its registration.
        if (id != isolated_ && image.offset >= registered_[id]) brokers_[id]->apply(image);
      });
    }
  }

  void write() {
    for (const auto& [id, broker] : brokers_) broker->produce(++value_);
  }
  void produce() {
    if (calm_) return;
    write();
    events_.soon(events_.prng.chance(3) ? 4s : 40ms, [this] { produce(); });
  }

  void disturb() {
    if (calm_) return;
    switch (events_.prng.below(6)) {
      case 0: crash(any()); break;
      case 1: crash(controller_.image().partition.leader); break;
      case 2: isolate(any()); break;
      case 3: {
        const BrokerId one = any();
        cut_link(one, any());
        break;
      }
      case 4:
        controller_.elect(any());
        publish();
        break;
      default: brokers_[any()]->delete_records(); break;
    }
    events_.soon(1500ms, [this] { disturb(); });
  }
  bool may_fail(BrokerId broker) const { return !calm_ && !failing_ && broker != kNoBroker && events_.now() >= recovered_; }

  void crash(BrokerId id) {
    if (!may_fail(id)) return;
    failing_ = true;
    const bool others_have_all = controller_.image().partition.isr.size() > 1 || !controller_.is_in_isr(id);
    brokers_[id]->crash(others_have_all && events_.prng.chance(30));
    const uint64_t failure = ++failures_;
    events_.after(kSession, [this, id, failure] { expire(id, failure); });
    events_.soon(3s, [this, id] {
      const BrokerEpoch epoch = controller_.register_broker(id);
      registered_[id] = controller_.image().offset;
      brokers_[id]->start(epoch);
      publish();
      events_.soon(200ms, [this, id] { recover(id); });
    });
  }
  void isolate(BrokerId id) {
    if (!may_fail(id)) return;
    failing_ = true;
    isolated_ = id;
    const uint64_t failure = ++failures_;
    events_.after(kSession, [this, id, failure] { expire(id, failure); });
    events_.soon(4s, [this, id] {
      isolated_ = kNoBroker;
      recover(id);
    });
  }
  void expire(BrokerId id, uint64_t failure) {
    if (!failing_ || failure != failures_) return;
    controller_.fence(id);
    publish();
  }
  void recover(BrokerId id) {
    failing_ = false;
    recovered_ = events_.now() + kRecovered;
    controller_.unfence(id);
    publish();
  }

  void cut_link(BrokerId a, BrokerId b) {
    const Link link = link_between(a, b);
    if (a == b || !cut_links_.insert(link).second) return;
    events_.soon(4s, [this, link] { cut_links_.erase(link); });
  }

  void fetch(BrokerId leader, const FetchPosition& position, const FollowerFetch& fetch, OnFetched done) override {
    const Link link = link_between(leader, fetch.broker);
    if (cut_links_.contains(link)) return;
    events_.send([this, leader, link, position, fetch, done = std::move(done)] {
      if (!brokers_[leader]->is_running() || cut_links_.contains(link)) return;
      events_.send([reply = brokers_[leader]->handle_fetch(position, fetch), done] { done(reply); });
    });
  }

  // A request arrives before its sender times out, or never. Faults are more likely at that moment.
  void alter_partition(BrokerId from, const IsrProposal& proposal, OnAltered done) override {
    if (events_.prng.chance(20)) events_.soon(500ms, [this, from] { crash(from); });
    if (events_.prng.chance(calm_ ? 0 : 15)) return;
    events_.soon(events_.prng.chance(30) ? ModelBroker::kRequestTimeout - 1ms : 5ms,
                 [this, from, proposal, done = std::move(done)] {
                   if (from == isolated_ || !brokers_[from]->is_running()) return;
                   const ErrorCode error = controller_.alter(from, proposal);
                   if (error == ErrorCode::kNone) publish();
                   events_.soon(events_.prng.chance(30) ? 4s : 5ms, [done, error] { done(error); });
                 });
  }

  void check_equal() {
    const ModelImage& image = controller_.image();
    if (image.partition.leader == kNoBroker || image.partition.isr.size() != brokers_.size()) {
      return history_.broken("the final ISR is incomplete", kNoOffset);
    }
    const ModelBroker& leader = *brokers_[image.partition.leader];
    history_.check_leader(leader.log());
    for (const auto& [id, broker] : brokers_) {
      const ModelLog& log = broker->log();
      if (log.end() != leader.log().end()) return history_.broken("log end offsets differ", log.end());
      if (broker->high_watermark() != log.end()) return history_.broken("not committed", broker->high_watermark());
      if (log.latest_epoch() != leader.log().latest_epoch()) return history_.broken("latest epochs differ", log.end());
      for (Offset at = std::max(log.start(), leader.log().start()); at < log.end(); at = at.next()) {
        if (log.at(at) != leader.log().at(at)) return history_.broken("replicas differ", at);
      }
    }
  }

  Events events_;
  History history_;
  ModelController controller_;
  std::map<BrokerId, std::unique_ptr<ModelBroker>> brokers_;
  std::map<BrokerId, int64_t> registered_;  // the image offset of each broker's last registration
  std::set<Link> cut_links_;
  BrokerId isolated_ = kNoBroker;  // from the controller
  bool failing_ = false;
  uint64_t failures_ = 0;
  MonoTime recovered_;
  bool calm_ = false;
  int64_t value_ = 0;
};

}  // namespace weir::replication::model
