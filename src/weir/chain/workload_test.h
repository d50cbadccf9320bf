// Clients that race to append to one log and follow it, and the checks of what they see. The model test runs them against fake
// brokers, and the simulator against a cluster.
//
// Each frame has the next sequence number and a random tag. All clients must see the same tag for a number, with no gap, from the
// beginning of a complete cycle on.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/prng.h"
#include "weir/base/reader.h"
#include "weir/base/writer.h"
#include "weir/chain/log_options.h"
#include "weir/chain/topic_log.h"
#include "weir/client/admin.h"

namespace weir::chain {

// What all clients have seen. It outlives their crashes.
struct LogHistory {
  LogHistory(LogTopic topic, std::string_view planted) : topic(std::move(topic)) {
    options.piece_bytes = 600;
    options.trim_delay = 300ms;
    options.planted = {.counts_every_link = planted == "count_every_link",
                       .trusts_acknowledgement = planted == "trust_acknowledgement",
                       .returns_partial_frame = planted == "apply_partial_frame",
                       .starts_at_log_start = planted == "trust_log_start",
                       .trims_unnamed_base = planted == "trim_before_naming"};
  }
  void violate(std::string what) {
    if (!violation) violation = std::move(what);
  }

  LogTopic topic;
  LogOptions options;
  std::map<uint64_t, uint64_t> counted;  // tags by sequence number
  std::set<uint64_t> fenced;             // tags that must never count
  std::optional<std::string> violation;
  std::map<std::string_view, uint64_t> points;  // situations that occurred
  uint64_t acknowledged = 0;
  bool is_ending = false;
};

class LogClient {
 public:
  LogClient(client::Cluster& cluster, LogHistory& history)
      : cluster_(cluster),
        history_(history),
        random_(cluster.environment().random.word()),
        log_(cluster, history.topic, history.options) {}

  // Opens the log again and again, until the history ends.
  static Task<void> run(runtime::Environment env, client::ClientOptions options, LogHistory* history) {
    client::Cluster cluster(env, std::move(options));
    while (!history->is_ending && !history->violation) {
      LogClient client(cluster, *history);
      co_await client.use_log();
      co_await client.log_.close();
      (void)co_await runtime::sleep_until(env.executor, env.executor.now() + client.random_.between(1, 500) * 1ms);
    }
    co_await cluster.shut_down();
  }

  // Reads the log from its base, and returns whether it reached the end.
  static Task<bool> audit(runtime::Environment env, client::ClientOptions options, LogHistory* history) {
    client::Cluster cluster(env, std::move(options));
    LogClient client(cluster, *history);
    const Result<void> done = co_await client.catch_up(120s);
    if (!done) (void)client.may_continue(done.error());
    co_await client.log_.close();
    co_await cluster.shut_down();
    co_return done.has_value();
  }

 private:
  struct Entry {
    uint64_t sequence = 0;
    uint64_t tag = 0;
    bool begins_cycle = false;
    bool completes_cycle = false;
  };

  // The tag determines the size of the frame, and whether it compresses.
  static Bytes body_of(const Entry& entry) {
    Writer out;
    out.integer(entry.sequence);
    out.integer(entry.tag);
    out.i8(entry.completes_cycle ? 1 : 0);
    Prng padding(entry.tag);
    const bool is_random = padding.chance(50);
    for (uint64_t left = padding.below(padding.chance(25) ? 300 : 10); left > 0; --left)
      out.integer(is_random ? padding.next() : 0);
    return std::move(out).take();
  }

  client::Patience within(Duration time) const { return {Deadline::at(cluster_.environment().executor.now() + time), {}}; }

  void apply(const Entry& entry, FrameKind kind) {
    if (!next_ && entry.sequence != 0 && !entry.begins_cycle) history_.violate("a reader starts in the middle of a cycle");
    if (next_ && entry.sequence != *next_) history_.violate(fmt::format("frame {} follows frame {}", entry.sequence, *next_ - 1));
    if (history_.counted.try_emplace(entry.sequence, entry.tag).first->second != entry.tag) {
      history_.violate(fmt::format("two clients disagree about frame {}", entry.sequence));
    }
    if (history_.fenced.contains(entry.tag))
      history_.violate(fmt::format("frame {} counts although it was fenced", entry.sequence));
    next_ = entry.sequence + 1;
    is_in_cycle_ = ((is_in_cycle_ && kind != FrameKind::kReset) || entry.begins_cycle) && !entry.completes_cycle;
    has_cycle_ = has_cycle_ || entry.completes_cycle;
  }

  void apply(const Frame& frame) {
    Reader in(frame.body);
    const Entry entry{in.integer<uint64_t>(), in.integer<uint64_t>(), frame.begins_cycle, in.i8() != 0};
    if (!equal(body_of(entry), frame.body)) return history_.violate("a reader got an incomplete or altered frame");
    if (!next_ && entry.sequence > 0) ++history_.points["log: a reader started at a later base"];
    apply(entry, frame.kind);
  }

  bool may_continue(const Error& error) {
    if (error.code() == ErrorCode::kDeadlineExceeded) return true;
    if (error.code() == ErrorCode::kOffsetOutOfRange) {
      ++history_.points["log: a client fell behind the trim"];
    } else {
      history_.violate(error.describe());
    }
    return false;
  }

  Task<Result<void>> catch_up(Duration time) {
    const uint64_t known = history_.counted.empty() ? 0 : history_.counted.rbegin()->first + 1;
    const client::Patience patience = within(time);
    WEIR_CO_TRY(const Offset end, co_await log_.end_offset(patience));
    for (;;) {
      WEIR_CO_TRY(const std::optional<Frame> frame, co_await log_.read_until(end, patience));
      if (!frame) break;
      apply(*frame);
    }
    if (next_.value_or(0) < known) history_.violate(fmt::format("the log ends before frame {}, which counted", known - 1));
    if (has_cycle_ != log_.base().has_value()) history_.violate("the base does not match the cycles that were read");
    co_return Result<void>();
  }

  Task<Result<void>> follow() {
    const client::Patience patience = within(random_.between(0, 1500) * 1ms);
    for (;;) {
      WEIR_CO_TRY(const std::optional<Frame> frame, co_await log_.read(patience));
      if (!frame) co_return Result<void>();
      apply(*frame);
    }
  }

  Task<Result<void>> append(size_t count, bool resets) {
    std::vector<Entry> entries;
    std::vector<Bytes> bodies(count);
    std::vector<NewFrame> frames;
    bool is_in_cycle = is_in_cycle_;
    for (size_t i = 0; i < count; ++i) {
      Entry entry{next_.value_or(0) + i, random_.next()};
      const bool is_reset = resets && i == 0;
      entry.begins_cycle = !is_reset && random_.chance(is_in_cycle ? 3 : 40);
      is_in_cycle = !is_reset && (is_in_cycle || entry.begins_cycle);
      entry.completes_cycle = is_in_cycle && random_.chance(20);
      is_in_cycle = is_in_cycle && !entry.completes_cycle;
      entries.push_back(entry);
      bodies[i] = body_of(entry);
      const ByteView body = bodies[i];
      const size_t cut = random_.below(body.size() + 1);
      frames.push_back({is_reset ? FrameKind::kReset : FrameKind::kData,
                        {body.first(cut), body.subspan(cut)},
                        entry.begins_cycle,
                        entry.completes_cycle});
    }
    const Result<void> done = co_await log_.append(frames, within(random_.chance(10) ? random_.between(0, 3000) * 1us : 5s));
    if (done) {
      for (size_t i = 0; i < count; ++i) apply(entries[i], frames[i].kind);
      ++history_.acknowledged;
    } else if (done.error().code() == ErrorCode::kProducerFenced) {
      ++history_.points["log: a writer was fenced"];
      if (count == 1) history_.fenced.insert(entries.front().tag);
      if (count == 1 &&
          std::ranges::any_of(history_.counted, [&](const auto& one) { return one.second == entries.front().tag; })) {
        history_.violate("a frame that counts was reported as fenced");
      }
      is_usable_ = count <= 1;  // read() does not return a prefix that counts
    } else if (done.error().code() == ErrorCode::kDeadlineExceeded) {
      ++history_.points["log: an append timed out"];
    }
    co_return done;
  }

  Task<Result<void>> own() {
    runtime::Executor& executor = cluster_.environment().executor;
    WEIR_CO_CHECK(co_await catch_up(5s));
    if (!has_cycle_) WEIR_CO_CHECK(co_await append(1, true));
    for (uint64_t left = random_.below(20); left > 0; --left) {
      WEIR_CO_CHECK(co_await append(random_.below(4), false));
      if (log_.base() && random_.chance(5)) {
        // Where a broker that has lost its log start offset would put it: at any record before a base.
        std::map<PartitionIndex, Offset> before{{PartitionIndex(0), std::max(Offset(0), *log_.base() + -random_.between(1, 5))}};
        client::Admin admin(cluster_);
        (void)co_await admin.delete_records(history_.topic.name, std::move(before), within(200ms));
      }
      (void)co_await runtime::sleep_until(executor, executor.now() + random_.between(0, random_.chance(10) ? 1000 : 50) * 1ms);
    }
    co_return Result<void>();
  }

  Task<void> use_log() {
    for (uint64_t left = 1 + random_.below(8); left > 0 && is_usable_ && !history_.is_ending && !history_.violation; --left) {
      Task<Result<void>> step = random_.chance(50) ? own() : follow();
      const Result<void> done = co_await std::move(step);
      if (!done && done.error().code() != ErrorCode::kProducerFenced && !may_continue(done.error())) co_return;
    }
  }

  client::Cluster& cluster_;
  LogHistory& history_;
  Prng random_;
  TopicLog log_;
  std::optional<uint64_t> next_;  // the sequence number after the last frame
  bool is_in_cycle_ = false;
  bool has_cycle_ = false;
  bool is_usable_ = true;
};

}  // namespace weir::chain
