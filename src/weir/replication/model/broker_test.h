// One broker of the replication model. It drives IsrState, Followers and FetchPlan over a ModelLog, as Partition does over a real
// log. The planted bugs that the model must find are in this driver.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "weir/replication/fetch_plan.h"
#include "weir/replication/isr_state.h"
#include "weir/replication/model/controller_test.h"
#include "weir/replication/model/events_test.h"
#include "weir/replication/model/history_test.h"
#include "weir/replication/model/log_test.h"

namespace weir::replication::model {

enum class PlantedBug : uint8_t {
  kNone,
  kHwBeforeTruncate,     // uses the high watermark of a response that reports a divergence
  kIsrCountsProposal,    // commits by an ISR that is only proposed
  kKeepEpochsAtEnd,      // keeps empty epochs when a truncation removes no record
  kIsrFromResponse,      // takes the ISR from the controller's response, however late
  kFlushByReplicaCount,  // decides on fsync by the replication factor instead of the ISR size
};

struct FetchReply {
  ErrorCode error = ErrorCode::kNone;
  std::optional<storage::EpochEnd> diverging;
  std::vector<Record> records;
  Offset log_start = kNoOffset;
  Offset log_end = kNoOffset;
  Offset high_watermark = kNoOffset;
};

// A broker's connection to the others. Responses can be late or lost.
class ModelNetwork {
 public:
  using OnFetched = std::function<void(const FetchReply&)>;
  using OnAltered = std::function<void(ErrorCode)>;
  virtual void fetch(BrokerId leader, const FetchPosition& position, const FollowerFetch& fetch, OnFetched done) = 0;
  virtual void alter_partition(BrokerId from, const IsrProposal& proposal, OnAltered done) = 0;

 protected:
  ~ModelNetwork() = default;
};

class ModelBroker {
 public:
  static constexpr Duration kTick = 10ms;
  static constexpr Duration kRequestTimeout = 1s;
  static constexpr Duration kLagMax = 1s;
  static constexpr size_t kRecordsPerFetch = 10;

  ModelBroker(BrokerId id, Events& events, History& history, ModelNetwork& network, PlantedBug bug, int min_insync_replicas)
      : id_(id), events_(events), history_(history), network_(network), bug_(bug), min_insync_replicas_(min_insync_replicas) {}

  const ModelLog& log() const { return log_; }
  Offset high_watermark() const { return high_watermark_; }
  bool is_running() const { return running_; }
  bool is_leader() const { return running_ && leading_.has_value(); }

  void start(BrokerEpoch epoch) {
    running_ = true;
    broker_epoch_ = epoch;
    tick();
  }
  void crash(bool loses_disk) {
    running_ = busy_ = syncing_ = false;
    ++life_;
    pending_request_ = 0;
    image_ = {};
    waiting_image_.reset();
    leading_.reset();
    following_.reset();
    if (loses_disk) {
      log_ = {};
    } else {
      log_.lose_power(events_.prng);
    }
    high_watermark_ = std::clamp(high_watermark_, log_.start(), log_.end());
  }

  void apply(const ModelImage& image) {
    if (!running_ || image.offset <= image_.offset) return;
    if (busy_) {
      if (!waiting_image_ || waiting_image_->offset < image.offset) waiting_image_ = image;
      return;
    }
    const bool new_epoch = image_.offset == 0 || image.partition.leader_epoch > image_.partition.leader_epoch;
    image_ = image;
    eligible_ = image.eligible();
    if (new_epoch) {
      take_role();
    } else if (leading_) {
      leading_->followers.apply(image.partition);
      leading_->isr_state.apply(image.partition);
      leading_->proposed.reset();
    }
    advance();
  }

  void produce(int64_t value) {
    if (!is_leader() || !leading_->isr_state.meets_min_isr(min_insync_replicas_)) return;
    leading_->unacknowledged.push_back(log_.end());
    log_.append({image_.partition.leader_epoch, value});
  }
  void delete_records() {
    if (is_leader()) log_.move_start(Offset(events_.prng.between(log_.start().value(), high_watermark_.value())));
  }

  FetchReply handle_fetch(const FetchPosition& position, const FollowerFetch& fetch) {
    if (!is_leader()) return {.error = ErrorCode::kNotLeaderOrFollower};
    if (position.leader_epoch < image_.partition.leader_epoch) return {.error = ErrorCode::kFencedLeaderEpoch};
    if (position.leader_epoch > image_.partition.leader_epoch) return {.error = ErrorCode::kUnknownLeaderEpoch};
    FetchReply reply{.log_start = log_.start(), .log_end = log_.end()};
    if (position.kind == RequestKind::kOffsetRange) return reply;
    const auto known = log_.end_offset_for_epoch(fetch.last_fetched_epoch);
    const auto diverging = leading_->followers.on_fetch(fetch, known, {log_.start(), log_.end()}, events_.now());
    if (!diverging) return {.error = diverging.error().code()};
    advance();
    reply.diverging = *diverging;
    reply.high_watermark = high_watermark_;
    if (reply.diverging) return reply;
    for (Offset at = fetch.offset; at < log_.end() && reply.records.size() < kRecordsPerFetch; at = at.next()) {
      reply.records.push_back(log_.at(at));
    }
    return reply;
  }

 private:
  struct LeaderState {
    Followers followers;
    IsrState isr_state;
    Offset epoch_start;
    std::vector<Offset> unacknowledged;
    std::optional<IsrState> proposed;  // kIsrCountsProposal
  };

  // Wraps `what` so that it is skipped if the broker has stopped by then.
  std::function<void()> in_this_life(std::function<void()> what) {
    return [this, life = life_, what = std::move(what)] {
      if (running_ && life == life_) what();
    };
  }

  void take_role() {
    leading_.reset();
    following_.reset();
    const metadata::Partition& state = image_.partition;
    if (state.leader == id_) {
      log_.begin_epoch(state.leader_epoch);
      leading_.emplace(LeaderState{{state, id_, events_.now()}, {state, {id_, broker_epoch_}}, log_.end(), {}, {}});
      history_.check_leader(log_);
    } else if (state.leader != kNoBroker) {
      following_.emplace(state.leader_epoch);
      change(following_->begin(follower_log()), {});
    }
  }

  void tick() {
    if (syncs_at_once() || events_.prng.chance(1)) sync();
    if (leading_) {
      advance();
      propose();
    } else if (following_) {
      send_request();
    }
    events_.after(kTick, in_this_life([this] { tick(); }));
  }

  metadata::FlushOnAck flush() const {
    return bug_ == PlantedBug::kFlushByReplicaCount ? metadata::FlushOnAck::kNever : metadata::FlushOnAck::kAuto;
  }
  bool syncs_at_once() const {
    return leading_ ? leading_->isr_state.requires_sync(flush()) : requires_sync(flush(), image_.partition.isr.size());
  }
  void sync() {
    if (syncing_ || busy_ || log_.durable_end() == log_.end()) return;
    syncing_ = true;
    events_.soon(10ms, in_this_life([this, end = log_.end(), truncations = truncations_] {
                   syncing_ = false;
                   if (truncations == truncations_) log_.synced_to(end);
                   advance();
                 }));
  }

  // Leader role.
  LeaderView view() const {
    return {leading_->followers, eligible_, leading_->epoch_start, log_.end(), log_.durable_end(),
            high_watermark_,     flush(),   events_.now(),         kLagMax};
  }
  void advance() {
    if (!leading_) return;
    const IsrState& counted = leading_->proposed ? *leading_->proposed : leading_->isr_state;
    raise_high_watermark(counted.high_watermark(view(), min_insync_replicas_));
    std::erase_if(leading_->unacknowledged, [&](Offset offset) {
      if (offset >= high_watermark_) return false;
      if (offset >= log_.start()) history_.acknowledged(offset, log_.at(offset));
      return true;
    });
  }
  void propose() {
    const std::optional<IsrProposal> proposal = leading_->isr_state.propose(view());
    if (!proposal) return;
    if (bug_ == PlantedBug::kIsrCountsProposal) leading_->proposed = in_sync_as(*proposal);
    const auto on_response = [this, proposal = *proposal](ErrorCode error) {
      if (!leading_ || proposal.leader_epoch != image_.partition.leader_epoch) return;
      if (bug_ == PlantedBug::kIsrFromResponse && error == ErrorCode::kNone) leading_->isr_state = in_sync_as(proposal);
      leading_->isr_state.on_response(proposal, error);
    };
    network_.alter_partition(id_, *proposal, [this, on_response, life = life_](ErrorCode error) {
      if (running_ && life == life_) on_response(error);
    });
    events_.after(kRequestTimeout, in_this_life([on_response] { on_response(ErrorCode::kRequestTimedOut); }));
  }
  // The ISR as if the image already contained the proposal.
  IsrState in_sync_as(const IsrProposal& proposal) const {
    metadata::Partition state = image_.partition;
    state.partition_epoch = proposal.partition_epoch + 1;
    state.isr.clear();
    for (const IsrMember& member : proposal.isr) state.isr.push_back(member.id);
    return {state, {id_, broker_epoch_}};
  }

  // Follower role.
  FollowerLog follower_log() const {
    return {log_.start(), log_.end(), log_.durable_end(), high_watermark_, log_.latest_epoch()};
  }
  void send_request() {
    if (busy_ || pending_request_ != 0) return;
    const auto position = following_->next(follower_log(), syncs_at_once(), events_.now());
    if (!position) return;
    const uint64_t number = pending_request_ = ++questions_;
    const auto on_response = [this, number, position = *position, life = life_](const FetchReply& reply) {
      if (!running_ || life != life_) return;
      if (pending_request_ == number) pending_request_ = 0;
      take(position, reply);
    };
    network_.fetch(image_.partition.leader, *position, {id_, broker_epoch_, position->offset, position->last_fetched_epoch},
                   on_response);
    events_.after(kRequestTimeout, [this, number, on_response] {
      if (pending_request_ == number) on_response({.error = ErrorCode::kRequestTimedOut});
    });
  }
  void take(const FetchPosition& position, const FetchReply& reply) {
    if (!following_ || busy_) return;
    FetchOutcome outcome{
        .error = reply.error, .log_start = reply.log_start, .log_end = reply.log_end, .high_watermark = reply.high_watermark};
    if (reply.diverging) outcome.diverging = {*reply.diverging, log_.end_offset_for_epoch(reply.diverging->leader_epoch)};
    Offset at = position.offset;
    for (const Record& record : reply.records) {
      outcome.batches.push_back({at, at.next(), record.epoch});
      at = at.next();
    }
    if (bug_ == PlantedBug::kHwBeforeTruncate && position.leader_epoch == image_.partition.leader_epoch) {
      raise_high_watermark(std::min(reply.high_watermark, log_.end()));
    }
    change(following_->handle_response(position, outcome, follower_log(), events_.now()), reply.records);
  }
  void change(const LogChange& change, const std::vector<Record>& records) {
    if (change.truncate_to) {
      busy_ = true;
      events_.soon(20ms, in_this_life([this, to = *change.truncate_to] { truncate(to); }));
      return;
    }
    if (change.restart_at) {
      ++truncations_;
      log_.restart_at(*change.restart_at);
    }
    for (size_t i = 0; i < change.append; ++i) log_.append(records[i]);
    if (change.log_start) log_.move_start(*change.log_start);
    if (change.high_watermark) raise_high_watermark(*change.high_watermark);
  }
  void truncate(Offset to) {
    ++truncations_;
    log_.truncate_to(to, bug_ == PlantedBug::kKeepEpochsAtEnd);
    high_watermark_ = std::clamp(high_watermark_, log_.start(), log_.end());
    busy_ = false;
    if (waiting_image_) apply(*std::exchange(waiting_image_, std::nullopt));
  }

  // Consumers read from every replica, up to its high watermark.
  void raise_high_watermark(Offset offset) {
    if (offset <= high_watermark_) return;
    history_.read(log_, high_watermark_, offset);
    high_watermark_ = offset;
  }

  BrokerId id_;
  Events& events_;
  History& history_;
  ModelNetwork& network_;
  PlantedBug bug_;
  int min_insync_replicas_;

  ModelLog log_;
  Offset high_watermark_{0};
  bool running_ = false;
  uint64_t life_ = 0;
  BrokerEpoch broker_epoch_;
  ModelImage image_;
  std::optional<ModelImage> waiting_image_;
  EligibleBrokers eligible_;
  std::optional<LeaderState> leading_;
  std::optional<FetchPlan> following_;
  bool busy_ = false;  // a truncation is in progress
  bool syncing_ = false;
  uint64_t truncations_ = 0;
  uint64_t questions_ = 0;
  uint64_t pending_request_ = 0;  // the number of the request in flight
};

}  // namespace weir::replication::model
