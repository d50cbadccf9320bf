// Top-N with a small limit over append-only input, which includes deduplication and DISTINCT ON.
//
// Format: a hash table with one row per partition: its latest time if rows have times, then its entries in order. An entry is
// the number of copies, the size of the key of ORDER BY, and that key and the row (rank_row.h) as one sized field.
#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/base/prefetch.h"
#include "weir/streams/operator.h"
#include "weir/streams/ops/aggregate/group_numbers.h"
#include "weir/streams/ops/convertible.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/ops/rank/rank_input.h"
#include "weir/streams/ops/rank/rank_operators.h"
#include "weir/streams/ops/rank/top_n_difference.h"
#include "weir/streams/ops/time/event_time.h"
#include "weir/streams/ops/time/expiry_queue.h"

namespace weir::streams {
namespace {

struct PackedTopNEntry {
  std::string_view bytes;  // the key of ORDER BY, then the row
  size_t order_size = 0;
  int64_t copies = 0;

  std::string_view order() const { return bytes.substr(0, order_size); }
  std::string_view row() const { return bytes.substr(order_size); }
};

// Iterates over the entries of a partition.
class PackedTopNReader {
 public:
  explicit PackedTopNReader(std::string_view entries) : rest_(entries) { next(); }

  bool is_done() const { return entry_.copies == 0; }
  const PackedTopNEntry& entry() const { return entry_; }
  void next() {
    entry_.copies = rest_.empty() ? 0 : static_cast<int64_t>(take_count(rest_));
    if (is_done()) return;
    entry_.order_size = take_count(rest_);
    entry_.bytes = take_sized(rest_);
  }

 private:
  std::string_view rest_;
  PackedTopNEntry entry_;
};

class PackedTopN final : public Operator, public RankingOperator {
 public:
  PackedTopN(const PlanNode& step, const std::string& name, TopNLimit limit, RankClosing closing)
      : last_(limit.last), input_(step, name, closing), difference_(step, limit), table_(name + ".top", Table::Order::kHashed) {
    WEIR_ASSERT(limit.numbering == RankFunction::Kind::kRowNumber && last_ <= kPackedTopNRowsMax, last_);
    if (input_.has_time()) expiry_.emplace(name + ".expiry");
  }

  Step change(size_t, const Batch& delta, Output& out) override {
    const std::span<const uint32_t> rows = input_.read(delta, out);
    if (rows.empty() || last_ == 0) return Step::kDone;
    numbers_.assign(input_.partition_columns(), rows);
    find_partitions();
    select_candidates(rows, out);
    for (size_t i = 0; i < selected_.size(); ++i) {
      if (i + 1 < selected_.size()) prefetch_entries(partitions_[selected_[i + 1]].entries());
      encode_candidates(partitions_[selected_[i]], delta);
      merge_candidates(partitions_[selected_[i]]);
    }
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    RankOutput& output = difference_.output();
    for (; finished_ < partitions_.size(); ++finished_) {
      if (output.is_step_over()) return output.end_step(Step::kMoreOutput, out);
      if (finished_ % kPrefetchedPartitions == 0) prefetch_changed_partitions();
      if (finished_ + kPartitionsAhead < partitions_.size()) prefetch_entries(partitions_[finished_ + kPartitionsAhead]);
      finish_partition(keys_[finished_], partitions_[finished_], out);
    }
    if (partitions_.size() > kRetainedPartitionsMax) {
      partitions_ = std::vector<Partition>();
      keys_ = {};
    }
    partitions_.clear();
    keys_.clear();
    numbers_.clear();
    finished_ = 0;
    pending_bytes_ = 0;
    output.flush(out);
    return output.end_step(!expiry_ || expire(at.watermark, out) ? Step::kDone : Step::kMoreOutput, out);
  }

  void put_recoded(std::string_view key, std::string_view row, Recode recode) override {
    std::string entries(row.substr(0, expiry_ ? kSortedTimeBytes : 0));
    for (PackedTopNReader old(row.substr(entries.size())); !old.is_done(); old.next()) {
      append_count(entries, static_cast<uint64_t>(old.entry().copies));
      append_count(entries, old.entry().order_size);
      append_sized(entries, std::string(old.entry().order()) + recode(old.entry().row()));
    }
    table_.put(key, entries);
  }

  std::vector<Table*> tables() override {
    std::vector<Table*> all = {&table_};
    if (expiry_) all.push_back(&expiry_->table());
    input_.add_tables(all);
    return all;
  }
  void on_restored() override { input_.on_restored(); }
  std::optional<TimestampUs> next_watermark_timer() const override {
    return input_.has_ttl() ? input_.expiry_of(expiry_->next_time()) : std::nullopt;
  }
  Step flush(const Frontier& at, Output& out) override { return finish_epoch(at, out); }
  bool pins_rows() const override { return !partitions_.empty(); }
  size_t pending_bytes() const override { return pending_bytes_; }

 private:
  static constexpr uint32_t kNoCandidate = UINT32_MAX;
  static constexpr size_t kRetainedPartitionsMax = 100'000;
  static constexpr size_t kPrefetchedPartitions = 64;
  static constexpr size_t kPartitionsAhead = 2;
  static constexpr size_t kExpiredPerStep = 512;
  // The memory of a partition in GroupNumbers, apart from its key.
  static constexpr size_t kNumberBytes = 32;

  // A partition that has received rows in this epoch. The table keeps its previous entries until finish_epoch().
  struct Partition {
    std::string_view stored;  // empty for a new partition
    std::string changed;      // the current entries, if `is_changed`
    TimestampUs latest = kNoTime;
    // If `is_full`: the position in entries() of the last entry's key of ORDER BY.
    size_t cutoff_begin = 0;
    size_t cutoff_size = 0;
    uint32_t last_candidate = kNoCandidate;  // of the current batch
    bool is_full = false;
    bool is_changed = false;
    bool has_new_time = false;

    std::string_view entries() const { return is_changed ? std::string_view(changed) : stored; }
    std::string_view cutoff() const { return entries().substr(cutoff_begin, cutoff_size); }
  };
  // A row of the current batch that may enter its partition. Its key of ORDER BY has the same index in `orders_`.
  struct Candidate {
    uint32_t row;
    uint32_t previous;  // in the same partition
  };

  void find_partitions() {
    table_.prefetch(numbers_.new_keys());
    for (const std::string_view key : numbers_.new_keys()) {
      keys_.add(key);
      pending_bytes_ += sizeof(Partition) + kNumberBytes + 2 * key.size();
      Partition& partition = partitions_.emplace_back();
      const std::optional<std::string_view> stored = table_.find(key);
      if (!stored) continue;
      if (expiry_) partition.latest = read_sorted_time(*stored);
      partition.stored = stored->substr(expiry_ ? kSortedTimeBytes : 0);
      if (last_ > 1) prefetch_entries(partition.stored);
      int64_t rows = 0;
      for (PackedTopNReader reader(partition.stored); !reader.is_done(); reader.next()) {
        rows += reader.entry().copies;
        partition.cutoff_begin = static_cast<size_t>(reader.entry().bytes.data() - partition.stored.data());
        partition.cutoff_size = reader.entry().order_size;
      }
      partition.is_full = rows >= last_;
    }
  }

  // Drops the rows that sort after the last entry of a full partition, and links the others to their partitions.
  void select_candidates(std::span<const uint32_t> rows, Output& out) {
    orders_.clear();
    candidates_.clear();
    selected_.clear();
    const std::span<const uint32_t> numbers = numbers_.row_groups();
    for (size_t i = 0; i < rows.size(); ++i) {
      Partition& partition = partitions_[numbers[i]];
      const bool is_selected = partition.last_candidate != kNoCandidate;
      if (expiry_) {
        input_.count_if_late(keys_[numbers[i]], rows[i], partition.latest, out);
        add_time(partition, input_.time(rows[i]));
      }
      input_.append_order(orders_.next(), rows[i]);
      if (partition.is_full && orders_.pending() > partition.cutoff()) {
        orders_.drop();
        continue;
      }
      orders_.keep();
      if (!is_selected) selected_.push_back(numbers[i]);
      candidates_.push_back({rows[i], partition.last_candidate});
      partition.last_candidate = static_cast<uint32_t>(candidates_.size() - 1);
    }
  }

  void add_time(Partition& partition, TimestampUs time) {
    if (time <= partition.latest) return;
    if (input_.has_expired(partition.latest, time)) {
      pending_bytes_ -= partition.changed.size();
      partition.changed.clear();
      partition.is_changed = true;
      partition.is_full = false;
      partition.last_candidate = kNoCandidate;
    }
    partition.latest = time;
    partition.has_new_time = true;
  }

  // Fills `added_`, in order, with those candidates that are not displaced by other candidates.
  void encode_candidates(Partition& partition, const Batch& delta) {
    best_.clear();
    for (uint32_t i = std::exchange(partition.last_candidate, kNoCandidate); i != kNoCandidate; i = candidates_[i].previous)
      best_.push_back(i);
    if (std::cmp_greater(best_.size(), last_)) {
      const auto is_before = [&](uint32_t a, uint32_t b) { return orders_[a] < orders_[b]; };
      if (last_ == 1) {
        std::swap(best_.front(), *std::ranges::min_element(best_, is_before));
      } else {
        std::ranges::nth_element(best_, best_.begin() + (last_ - 1), is_before);
      }
      const std::string_view cutoff = orders_[best_[static_cast<size_t>(last_ - 1)]];
      std::erase_if(best_, [&](uint32_t i) { return orders_[i] > cutoff; });
    }
    encoded_.clear();
    for (const uint32_t i : best_) {
      encoded_.next() += orders_[i];
      difference_.codec().append(encoded_.next(), delta, candidates_[i].row);
      encoded_.keep();
    }
    added_.clear();
    for (size_t i = 0; i < best_.size(); ++i) {
      const int64_t weight = delta.weight(candidates_[best_[i]].row);
      WEIR_ASSERT(weight > 0, weight, table_.name());
      added_.push_back({encoded_[i], orders_[best_[i]].size(), std::min(weight, last_)});
    }
    if (added_.size() > 1) std::ranges::sort(added_, {}, &PackedTopNEntry::bytes);
  }

  void merge_candidates(Partition& partition) {
    merged_.clear();
    PackedTopNReader kept(partition.entries());
    size_t next = 0;
    int64_t rows = 0;
    while (rows < last_ && (!kept.is_done() || next < added_.size())) {
      const bool is_kept = !kept.is_done() && (next == added_.size() || kept.entry().bytes <= added_[next].bytes);
      PackedTopNEntry entry = is_kept ? kept.entry() : added_[next++];
      if (is_kept) kept.next();
      for (; next < added_.size() && added_[next].bytes == entry.bytes; ++next) entry.copies += added_[next].copies;
      entry.copies = std::min(entry.copies, last_ - rows);
      rows += entry.copies;
      append_count(merged_, static_cast<uint64_t>(entry.copies));
      append_count(merged_, entry.order_size);
      append_sized(merged_, entry.bytes);
      partition.cutoff_begin = merged_.size() - entry.bytes.size();
      partition.cutoff_size = entry.order_size;
    }
    partition.is_full = rows == last_;
    if (merged_ == partition.entries()) return;
    pending_bytes_ += merged_.size() - partition.changed.size();
    partition.changed = merged_;
    partition.is_changed = true;
  }

  void prefetch_changed_partitions() {
    std::array<std::string_view, kPrefetchedPartitions> keys;
    size_t count = 0;
    for (size_t i = finished_; i < std::min(finished_ + keys.size(), partitions_.size()); ++i) {
      if (partitions_[i].is_changed) keys[count++] = keys_[i];
    }
    table_.prefetch(std::span(keys).first(count));
  }

  // Each entry's size leads to the next one, so reading them would miss the cache one after the other.
  static void prefetch_entries(std::string_view entries) {
    constexpr size_t kBytesMax = 4096;
    if (!entries.empty()) prefetch_bytes(entries.data(), std::min(entries.size(), kBytesMax));
  }
  static void prefetch_entries(const Partition& partition) {
    if (!partition.is_changed) return;
    prefetch_entries(partition.stored);
    prefetch_entries(partition.changed);
  }

  void finish_partition(std::string_view key, Partition& partition, Output& out) {
    if (!partition.is_changed && !partition.has_new_time) return;
    if (partition.is_changed) emit_difference(partition.stored, partition.changed, out);
    if (expiry_) {
      if (partition.stored.empty() && partition.latest != RankInput::kNeverClosed) expiry_->add(partition.latest, key);
      merged_.clear();
      append_sorted_time(merged_, partition.latest);
      merged_ += partition.entries();
    }
    table_.put(key, expiry_ ? merged_ : partition.changed);
    difference_.output().add_work(0);
    pending_bytes_ -= partition.changed.size();
    std::string().swap(partition.changed);
  }

  void emit_difference(std::string_view old_entries, std::string_view new_entries, Output& out) {
    difference_.begin_partition();
    PackedTopNReader before(old_entries);
    PackedTopNReader after(new_entries);
    while (!before.is_done() || !after.is_done()) {
      const int order = before.is_done() ? 1 : after.is_done() ? -1 : before.entry().bytes.compare(after.entry().bytes);
      const PackedTopNEntry& entry = order <= 0 ? before.entry() : after.entry();
      difference_.add(entry.order(), entry.row(), order <= 0 ? before.entry().copies : 0, order >= 0 ? after.entry().copies : 0,
                      out);
      if (order <= 0) before.next();
      if (order >= 0) after.next();
    }
  }

  // Deletes some of the partitions that have expired or closed. Returns false if there may be more.
  bool expire(TimestampUs watermark, Output& out) {
    const TimestampUs until = input_.advance(watermark, expiry_->next_time());
    return expiry_->take(until, kExpiredPerStep, [&](TimestampUs, std::string_view key) {
      const std::optional<std::string_view> stored = table_.find(key);
      WEIR_ASSERT(stored.has_value(), table_.name());
      if (const TimestampUs latest = read_sorted_time(*stored); latest > until) return expiry_->add(latest, key);
      if (input_.has_ttl()) emit_difference(stored->substr(kSortedTimeBytes), {}, out);
      input_.on_expired(key, read_sorted_time(*stored));
      table_.erase(key);
    });
  }

  int64_t last_;
  RankInput input_;
  TopNDifference difference_;
  Table table_;
  std::optional<ExpiryQueue> expiry_;

  // Per-epoch state, indexed by the number of the partition.
  GroupNumbers numbers_;
  KeyList keys_;
  std::vector<Partition> partitions_;
  size_t finished_ = 0;
  size_t pending_bytes_ = 0;
  // Per-batch state.
  KeyList orders_;
  std::vector<Candidate> candidates_;
  std::vector<uint32_t> selected_;  // the partitions that have candidates
  // Per-partition state.
  std::vector<uint32_t> best_;
  KeyList encoded_;
  std::vector<PackedTopNEntry> added_;
  std::string merged_;
};

}  // namespace

std::unique_ptr<Operator> make_packed_top_n(const PlanNode& step, const std::string& name, TopNLimit limit, RankClosing closing) {
  return std::make_unique<PackedTopN>(step, name, limit, closing);
}

}  // namespace weir::streams
