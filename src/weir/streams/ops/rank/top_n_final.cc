// The rows of an epoch are later than those of all earlier epochs, so they are only sorted and counted.
//
// Format:
// - arrived: empty between epochs. The key is the time, the sized partition, the key of ORDER BY and the row (rank_row.h).
// - partitions: the latest time of each partition, then the three numbers of its last counted row as varints.
// - emitted: only if rows are retracted. The key is the partition and the row number; the value has the numbers and the row.
#include "weir/streams/ops/rank/top_n_final.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/assert.h"
#include "weir/streams/ops/key_list.h"
#include "weir/streams/ops/rank/rank_input.h"
#include "weir/streams/ops/rank/top_n_difference.h"
#include "weir/streams/ops/time/expiry_queue.h"
#include "weir/streams/step_method.h"

namespace weir::streams {
namespace {

void append_rank_position(std::string& bytes, const RankPosition& position) {
  for (const int64_t number : {position.row_number, position.rank, position.dense_rank})
    append_count(bytes, static_cast<uint64_t>(number));
}

RankPosition take_rank_position(std::string_view& bytes) {
  const auto take = [&] { return static_cast<int64_t>(take_count(bytes)); };
  return {take(), take(), take()};
}

PlanNode rank_without_ttl(PlanNode step) {
  step.ttl_time = nullptr;
  return step;
}

class FinalTopN final : public Operator {
 public:
  FinalTopN(const PlanNode& step, const std::string& name, FinalTopNSpec spec)
      : spec_(std::move(spec)),
        ttl_us_(step.ttl_us),
        skipped_(static_cast<int64_t>(std::min<uint64_t>(step.skipped, TopNLimit::kUnlimited))),
        last_(skipped_ + static_cast<int64_t>(std::min<uint64_t>(*step.first, TopNLimit::kUnlimited))),
        functions_(step.ranks),
        input_width_(step.inputs[0]->schema->fields.size()),
        input_(rank_without_ttl(step), name, {}),
        codec_(step.inputs[0]->schema),
        output_(step.schema),
        arrived_(name + ".arrived", Table::Order::kSorted),
        partitions_(name + ".partitions", Table::Order::kHashed),
        emitted_(name + ".emitted", Table::Order::kHashed),
        expiry_(name + ".expiry"),
        expired_until_(name + ".expired") {}

  Step change(size_t, const Batch& delta, Output& out) override {
    const TimestampUs expired_until = expired_until_.get();
    for (const uint32_t row : input_.read(delta, out)) {
      const auto time = delta.columns[spec_.time_column]->get<TimestampUs>(row);
      // Only the idle clock expires a partition before the input has closed that far.
      if (time <= expired_until) {
        spec_.closing.count_late(row, out);
      } else {
        add_arrived(delta, row, time);
      }
    }
    return Step::kDone;
  }

  Step finish_epoch(const Frontier& at, Output& out) override {
    const bool is_done = rank_arrived(out) && expire(at.watermark, out);
    return output_.end_step(is_done ? Step::kDone : Step::kMoreOutput, out);
  }

  std::vector<Table*> tables() override {
    return {&arrived_, &partitions_, &emitted_, &expiry_.table(), &expired_until_.table()};
  }
  size_t pending_bytes() const override { return expiry_.pending_bytes(); }
  std::optional<TimestampUs> next_watermark_timer() const override {
    return spec_.retracts ? spec_.closing.closes_at(expiry_.next_time()) : std::nullopt;
  }

 private:
  static constexpr size_t kExpiredPerStep = 512;

  struct Partition {
    TimestampUs latest = kNoTime;
    RankPosition position;
  };

  // The value is the number of copies, and the size of the key without the row.
  void add_arrived(const Batch& delta, uint32_t row, TimestampUs time) {
    WEIR_ASSERT(delta.weight(row) > 0, arrived_.name());
    key_.clear();
    append_sorted_time(key_, time);
    append_sized_with(key_, [&] { input_.append_partition(key_, row); });
    input_.append_order(key_, row);
    const size_t peer_size = key_.size();
    codec_.append(key_, delta, row);
    std::optional<std::string_view> stored = arrived_.find(key_);
    value_.clear();
    append_count(value_, static_cast<uint64_t>(delta.weight(row)) + (stored ? take_count(*stored) : 0));
    append_count(value_, peer_size);
    arrived_.put(key_, value_);
  }

  // Returns false if rows may remain.
  bool rank_arrived(Output& out) {
    KeyList ranked;
    arrived_.scan({}, [&](std::string_view key, std::string_view value) {
      const uint64_t copies = take_count(value);
      const uint64_t peer_size = take_count(value);
      rank_row(key.substr(0, peer_size), key.substr(peer_size), copies, out);
      ranked.add(key);
      output_.add_work(key.size());
      return !output_.is_step_over();
    });
    for (const std::string_view key : ranked.views()) arrived_.erase(key);
    expiry_.flush();
    return !output_.is_step_over();
  }

  void rank_row(std::string_view peer_key, std::string_view row, uint64_t copies, Output& out) {
    const TimestampUs time = read_sorted_time(peer_key);
    std::string_view after_time = peer_key.substr(kSortedTimeBytes);
    const std::string_view key = take_sized(after_time);
    Partition partition = find_partition(key);
    if (partition.latest == kNoTime) {
      expiry_.add(shifted_time(time, ttl_us_), key);
    } else if (time > shifted_time(partition.latest, ttl_us_)) {
      retract(key, std::exchange(partition.position, {}), out);
    }
    for (; copies > 0 && partition.position.row_number < last_; --copies) {
      partition.position.add(peer_key == last_peer_key_, 1);
      last_peer_key_ = peer_key;
      if (partition.position.row_number > skipped_) insert(key, row, partition.position, out);
    }
    value_.clear();
    append_sorted_time(value_, time);
    append_rank_position(value_, partition.position);
    partitions_.put(key, value_);
  }

  Partition find_partition(std::string_view key) const {
    const std::optional<std::string_view> stored = partitions_.find(key);
    if (!stored) return {};
    std::string_view position = stored->substr(kSortedTimeBytes);
    return {read_sorted_time(*stored), take_rank_position(position)};
  }

  std::string_view emitted_key(std::string_view partition, int64_t row_number) {
    key_ = partition;
    append_count(key_, static_cast<uint64_t>(row_number));
    return key_;
  }

  void insert(std::string_view partition, std::string_view row, const RankPosition& position, Output& out) {
    emit(row, position, 1, out);
    if (!spec_.retracts) return;
    value_.clear();
    append_rank_position(value_, position);
    value_ += row;
    emitted_.put(emitted_key(partition, position.row_number), value_);
  }

  void retract(std::string_view partition, const RankPosition& last, Output& out) {
    if (!spec_.retracts) return;
    if (output_.rows(1).rows() > 0) output_.flush(out);
    for (int64_t number = skipped_ + 1; number <= last.row_number; ++number) {
      const std::string_view key = emitted_key(partition, number);
      std::optional<std::string_view> stored = emitted_.find(key);
      WEIR_ASSERT(stored.has_value(), emitted_.name());
      const RankPosition position = take_rank_position(*stored);
      emit(*stored, position, -1, out);
      emitted_.erase(key);
    }
  }

  void emit(std::string_view row, const RankPosition& position, int64_t weight, Output& out) {
    columnar::BatchBuilder& into = output_.rows(weight);
    codec_.read(row, into);
    for (size_t i = 0; i < functions_.size(); ++i) into.column(input_width_ + i).add(position.number(functions_[i].kind));
    output_.end_row(weight, row.size(), out);
  }

  // Deletes some of the partitions that no further row can continue. Returns false if there may be more.
  bool expire(TimestampUs watermark, Output& out) {
    const TimestampUs closed = spec_.closing.closed_at(watermark);
    return expiry_.take(closed, kExpiredPerStep, [&](TimestampUs, std::string_view key) {
      const Partition partition = find_partition(key);
      const TimestampUs end = shifted_time(partition.latest, ttl_us_);
      if (end > closed) return expiry_.add(end, key);
      retract(key, partition.position, out);
      partitions_.erase(key);
      expired_until_.advance(end);
    });
  }

  FinalTopNSpec spec_;
  int64_t ttl_us_;
  int64_t skipped_;
  int64_t last_;
  std::vector<RankFunction> functions_;
  size_t input_width_;
  RankInput input_;
  RankRowCodec codec_;
  RankOutput output_;
  Table arrived_;
  Table partitions_;
  Table emitted_;
  ExpiryQueue expiry_;        // by the last time that continues the partition
  StoredTime expired_until_;  // the greatest such time of a deleted partition

  std::string last_peer_key_;  // peers have the same time, so they arrive in the same epoch
  std::string key_;
  std::string value_;
};

}  // namespace

bool has_final_top_n(const PlanNode& plan) {
  if (method_as<FinalTopNMethod>(plan) != nullptr) return true;
  return std::ranges::any_of(plan.inputs, [](const PlanPtr& input) { return has_final_top_n(*input); });
}

std::string FinalTopNMethod::stored_text(const PlanNode& /*step*/) const {
  return fmt::format("final top 1 retracts {:d} column {} {}", spec.retracts, spec.time_column, spec.closing.stored_text());
}

std::string FinalTopNMethod::describe(const PlanNode& step) const {
  std::string keys;
  for (const ExpressionPtr& key : step.columns) keys += (keys.empty() ? "" : ", ") + key->text();
  return fmt::format("first {} by {} for each {}", *step.first, step.schema->fields[spec.time_column].name, keys);
}

StepState FinalTopNMethod::state(const PlanNode& step) const {
  return {StepState::Growth::kBounded, spec.retracts ? "the first rows of each partition" : "one entry per partition",
          fmt::format("{} after the partition's latest row", span_text(step.ttl_us))};
}

void FinalTopNMethod::refine(const PlanNode& /*step*/, const std::vector<PlanProperties>& inputs,
                             PlanProperties& properties) const {
  if (spec.retracts) return;
  properties.is_append_only = true;
  properties.unique_keys = inputs[0].unique_keys;
}

std::unique_ptr<Operator> FinalTopNMethod::make_operator(const PlanNode& step, const std::string& name) const {
  return std::make_unique<FinalTopN>(step, name, spec);
}

}  // namespace weir::streams
