// Top-N over a sorted table, for input with retractions, large limits, and limits that include ties.
//
// change() applies rows to the table at once, and records those that do not sort after their partition's cutoff. finish_epoch()
// reads each partition with such changes up to its limit. The previous count of a row is its count minus its change.
//
// Format:
// - Rows: a RankKey -> SortedTopNCount.
// - Partitions: a key -> SortedTopNHead, then the cutoff. A partition without a head has no time and no cutoff.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/streams/operator.h"
#include "weir/streams/ops/convertible.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/ops/rank/rank_changes.h"
#include "weir/streams/ops/rank/rank_input.h"
#include "weir/streams/ops/rank/rank_operators.h"
#include "weir/streams/ops/rank/top_n_difference.h"
#include "weir/streams/ops/time/expiry_queue.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

struct [[gnu::packed]] SortedTopNCount {
  int64_t copies = 0;
  uint32_t order_size = 0;
};
static_assert(sizeof(SortedTopNCount) == 12, "stored format");

struct [[gnu::packed]] SortedTopNHead {
  TimestampUs latest = kNoTime;
  int64_t added = 0;        // append-only input: the rows that were stored since the cutoff was set
  bool has_cutoff = false;  // rows with a greater key of ORDER BY are beyond the limit
};
static_assert(sizeof(SortedTopNHead) == 17, "stored format");

class SortedTopN final : public Operator, public RankingOperator {
 public:
  SortedTopN(const PlanNode& step, const std::string& name, TopNLimit limit, RankClosing closing, bool is_append_only)
      : limit_(limit),
        is_append_only_(is_append_only),
        input_(step, name, closing),
        difference_(step, limit),
        rows_(name + ".top", Table::Order::kSorted),
        heads_(name + ".partitions", Table::Order::kHashed) {
    WEIR_ASSERT(is_append_only || !input_.has_ttl(), name);
    if (input_.has_time()) expiry_.emplace(name + ".expiry");
  }

  Step change(size_t, const Batch& delta, Output& out) override {
    for (const uint32_t row : input_.read(delta, out)) add_row(delta, row, out);
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    RankOutput& output = difference_.output();
    while (walk_ || changes_.peek() != nullptr) {
      if (!walk_) begin_walk(changes_.peek()->key.partition());
      if (!continue_walk(out) || output.is_step_over()) return output.end_step(Step::kMoreOutput, out);
    }
    changes_.clear();
    output.flush(out);
    return output.end_step(!expiry_ || expire(at.watermark, out) ? Step::kDone : Step::kMoreOutput, out);
  }

  void put_recoded(std::string_view key, std::string_view row, Recode recode) override {
    const size_t size = input_.partition_size(key) + load_stored<SortedTopNCount>(row).order_size;
    rows_.put(std::string(key.substr(0, size)) + recode(key.substr(size)), row);
  }

  std::vector<Table*> tables() override {
    std::vector<Table*> all = {&rows_, &heads_};
    if (expiry_) all.push_back(&expiry_->table());
    input_.add_tables(all);
    return all;
  }
  void on_restored() override { input_.on_restored(); }
  std::optional<TimestampUs> next_watermark_timer() const override {
    return input_.has_ttl() ? input_.expiry_of(expiry_->next_time()) : std::nullopt;
  }
  Step flush(const Frontier& at, Output& out) override { return finish_epoch(at, out); }
  size_t pending_bytes() const override { return changes_.bytes(); }

 private:
  // The rows that a partition of append-only input stores beyond its limit before its cutoff is lowered within an epoch.
  static constexpr int64_t kSurplusRows = 256;
  static constexpr size_t kExpiredPerStep = 512;

  // The progress of finish_epoch() in one partition.
  struct Walk {
    std::string partition;
    std::string next;  // the key at which the scan continues
    bool is_scanned = false;
    std::optional<std::string> cutoff;
  };

  void add_row(const Batch& delta, uint32_t row, Output& out) {
    key_.clear();
    input_.append_partition(key_, row);
    const auto partition_size = static_cast<uint32_t>(key_.size());
    if (expiry_) add_time(key_, row, out);
    const std::optional<std::string_view> stored = heads_.find(key_);
    input_.append_order(key_, row);
    const auto order_size = static_cast<uint32_t>(key_.size() - partition_size);
    const bool is_beyond = stored && load_stored<SortedTopNHead>(*stored).has_cutoff &&
                           std::string_view(key_).substr(partition_size) > stored->substr(sizeof(SortedTopNHead));
    if (is_beyond && is_append_only_) return;
    difference_.codec().append(key_, delta, row);
    const RankKey key{key_, partition_size, order_size};
    if (!is_beyond) changes_.add({.key = key, .payload = {}, .weight = delta.weight(row)});
    add_to_counted_row(rows_, key_, delta.weight(row), {reinterpret_cast<const char*>(&order_size), sizeof order_size});
    if (is_append_only_ && limit_.last != TopNLimit::kUnlimited) count_added_row(key.partition());
  }

  SortedTopNHead head_of(std::string_view partition) const {
    const std::optional<std::string_view> stored = heads_.find(partition);
    return stored ? load_stored<SortedTopNHead>(*stored) : SortedTopNHead{};
  }
  // Keeps the cutoff.
  void store_head(std::string_view partition, const SortedTopNHead& head) {
    store_at(heads_.edit(partition, sizeof head).row.data(), head);
  }
  void store_cutoff(std::string_view partition, const std::optional<std::string>& cutoff, int64_t added) {
    const SortedTopNHead head{head_of(partition).latest, added, cutoff.has_value()};
    if (!expiry_ && !cutoff && added == 0) {
      heads_.erase(partition);
      return;
    }
    head_.assign(reinterpret_cast<const char*>(&head), sizeof head);
    if (cutoff) head_ += *cutoff;
    if (heads_.find(partition) != std::optional<std::string_view>(head_)) heads_.put(partition, head_);
  }

  void add_time(std::string_view partition, uint32_t row, Output& out) {
    const TimestampUs time = input_.time(row);
    SortedTopNHead head = head_of(partition);
    input_.count_if_late(partition, row, head.latest, out);
    if (time <= head.latest) return;
    if (head.latest == kNoTime && time != RankInput::kNeverClosed) expiry_->add(time, partition);
    if (input_.has_expired(head.latest, time)) {
      erase_rows(partition, [&](const RankKey& key, int64_t copies) {
        changes_.add({key, {}, -copies});
        return true;
      });
      head = {};
    }
    head.latest = time;
    store_head(partition, head);
  }

  // An ad hoc query is a single epoch, so the cutoff must also follow the rows within an epoch.
  void count_added_row(std::string_view partition) {
    SortedTopNHead head = head_of(partition);
    head.added += 1;
    if (head.added < limit_.last + kSurplusRows) return store_head(partition, head);
    RankPosition position;
    std::string_view order;
    int64_t scanned = 0;
    scan(partition, partition, [&](const RankKey& key, int64_t copies) {
      position.add(key.order() == order, copies);
      order = key.order();
      ++scanned;
      return !position.has_reached(limit_);
    });
    // Ties can make the scan longer than the limit. The next one waits for as many more rows.
    store_cutoff(partition, position.has_reached(limit_) ? std::optional<std::string>(order) : std::nullopt, -scanned);
  }

  // Calls visit(key, copies) for the rows of `partition`, starting at the key `from`, until it returns false.
  template <typename Visit>
  void scan(std::string_view partition, std::string_view from, Visit visit) const {
    rows_.scan(from, [&](std::string_view key, std::string_view row) {
      if (!key.starts_with(partition)) return false;
      const auto count = load_stored<SortedTopNCount>(row);
      return visit(RankKey{key, static_cast<uint32_t>(partition.size()), count.order_size}, int64_t{count.copies});
    });
  }

  void erase_noted() {
    for (size_t i = 0; i < erased_.size(); ++i) rows_.erase(erased_[i]);
    erased_.clear();
  }
  // Erases the rows that it visits.
  template <typename Visit>
  void erase_rows(std::string_view partition, Visit visit) {
    scan(partition, partition, [&](const RankKey& key, int64_t copies) {
      erased_.add(key.bytes);
      return visit(key, copies);
    });
    erase_noted();
  }

  void begin_walk(std::string_view partition) {
    walk_ = Walk{.partition = std::string(partition), .next = std::string(partition), .is_scanned = false, .cutoff = {}};
    difference_.begin_partition();
  }

  // Returns false if the step ends before the partition does.
  bool continue_walk(Output& out) {
    Walk& walk = *walk_;
    if (!walk.is_scanned) {
      std::optional<std::string> next;
      scan(walk.partition, walk.next, [&](const RankKey& key, int64_t copies) {
        if (difference_.includes_all()) return false;
        if (take_changes_before(key.bytes, out)) return visit_row(key, copies, out);
        next = key.bytes;
        return false;
      });
      erase_noted();
      if (next) {
        walk.next = std::move(*next);
        return false;
      }
      walk.is_scanned = true;
    }
    if (!take_changes_before(std::nullopt, out)) return false;
    store_cutoff(walk.partition, walk.cutoff, 0);
    walk_.reset();
    return true;
  }

  // Takes the partition's changes to rows that the scan does not visit. Returns false if the step is over.
  bool take_changes_before(std::optional<std::string_view> end, Output& out) {
    for (; !difference_.output().is_step_over(); changes_.pop()) {
      const RankChanges::Change* const change = changes_.peek();
      if (change == nullptr || (end ? change->key.bytes >= *end : change->key.partition() != walk_->partition)) return true;
      difference_.output().add_work(0);
      if (difference_.can_include(change->key.order()))
        difference_.add(change->key.order(), change->key.row(), -change->weight, change->weight, out);
    }
    return false;
  }

  // Returns whether the scan continues.
  bool visit_row(const RankKey& key, int64_t copies, Output& out) {
    const bool can_include = difference_.can_include(key.order());
    if (!can_include && !is_append_only_) return false;
    int64_t before = copies;
    if (const RankChanges::Change* const change = changes_.peek(); change != nullptr && change->key.bytes == key.bytes) {
      before -= change->weight;
      changes_.pop();
    }
    difference_.output().add_work(0);
    const bool is_needed = can_include && difference_.add(key.order(), key.row(), before, copies, out);
    if (!is_needed && is_append_only_) erased_.add(key.bytes);
    if (!walk_->cutoff && difference_.is_full()) walk_->cutoff = key.order();
    return true;
  }

  // Deletes rows of the partitions that have expired or closed. Returns false if there may be more.
  bool expire(TimestampUs watermark, Output& out) {
    RankOutput& output = difference_.output();
    const TimestampUs until = input_.advance(watermark, expiry_->next_time());
    if (expired_.empty()) {
      const bool is_done = expiry_->take(until, kExpiredPerStep, [&](TimestampUs, std::string_view partition) {
        if (const TimestampUs latest = head_of(partition).latest; latest > until) return expiry_->add(latest, partition);
        expired_.emplace_back(partition);
      });
      if (expired_.empty()) return is_done;
      difference_.begin_partition();
    }
    for (; !expired_.empty(); expired_.pop_back()) {
      erase_rows(expired_.back(), [&](const RankKey& key, int64_t copies) {
        if (input_.has_ttl()) difference_.add(key.order(), key.row(), copies, 0, out);
        output.add_work(0);
        return !output.is_step_over();
      });
      if (output.is_step_over()) break;
      input_.on_expired(expired_.back(), head_of(expired_.back()).latest);
      heads_.erase(expired_.back());
      difference_.begin_partition();
    }
    return false;
  }

  TopNLimit limit_;
  bool is_append_only_;
  RankInput input_;
  TopNDifference difference_;
  Table rows_;
  Table heads_;
  std::optional<ExpiryQueue> expiry_;

  RankChanges changes_;
  std::optional<Walk> walk_;
  std::vector<std::string> expired_;  // the partitions that expire() is deleting
  KeyList erased_;                    // the table must not change during a scan
  std::string key_;
  std::string head_;
};

}  // namespace

std::unique_ptr<Operator> make_sorted_top_n(const PlanNode& step, const std::string& name, TopNLimit limit, RankClosing closing,
                                            bool is_append_only) {
  return std::make_unique<SortedTopN>(step, name, limit, closing, is_append_only);
}

}  // namespace weir::streams
