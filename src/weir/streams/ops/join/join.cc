#include "weir/streams/ops/join/join.h"

#include <algorithm>
#include <cstring>

#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/columnar/row.h"
#include "weir/columnar/value_limit.h"
#include "weir/streams/batch_bytes.h"
#include "weir/streams/ops/join/join_pairs.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

using columnar::BatchBuilder;
using columnar::ColumnPtr;
using columnar::RowErrors;

namespace {

constexpr size_t kPairsPerStep = size_t{4} * columnar::kBatchRowsMax;

int64_t weight_of(std::string_view row) {
  WEIR_ASSERT(row.size() == sizeof(int64_t), row.size());
  return read_count(row.data());
}

}  // namespace

class Join::Pairs {
 public:
  Pairs(const Join& join, Output& out)
      : schema_(join.schema_), halves_{BatchBuilder(join.sides_[0].schema), BatchBuilder(join.sides_[1].schema)}, out_(out) {}
  ~Pairs() { flush(); }
  Pairs(const Pairs&) = delete;
  Pairs& operator=(const Pairs&) = delete;

  // Add both halves of a pair, then call end().
  void add(size_t side, const Batch& batch, uint32_t row) { halves_[side].add_row(batch, row, 1); }
  void add(size_t side, std::string_view row) { read_stored_row(row, halves_[side]); }
  void add_nulls(size_t side) {
    for (size_t i = 0; i < halves_[side].schema()->fields.size(); ++i) halves_[side].column(i).add_null();
    halves_[side].end_row();
  }
  // `bytes`: the approximate size of the pair's values.
  void end(int64_t weight, size_t bytes) {
    bytes_ += bytes;
    weights_.push_back(weight);
    ++count_;
    if (halves_[0].is_full() || halves_[1].is_full()) flush();
  }
  bool is_step_full() const { return count_ >= kPairsPerStep || bytes_ >= kStepBytesMax; }

 private:
  void flush() {
    if (weights_.empty()) return;
    Batch left = halves_[0].finish();
    const Batch right = halves_[1].finish();
    left.schema = schema_;
    left.columns.insert(left.columns.end(), right.columns.begin(), right.columns.end());
    const bool is_plain = std::ranges::all_of(weights_, [](int64_t weight) { return weight == 1; });
    left.weights = is_plain ? std::vector<int64_t>() : weights_;
    weights_.clear();
    out_.batches.push_back(std::move(left));
  }

  SchemaPtr schema_;
  std::array<BatchBuilder, 2> halves_;
  std::vector<int64_t> weights_;
  size_t count_ = 0;
  size_t bytes_ = 0;
  Output& out_;
};

Join::Join(const PlanNode& plan, const std::string& name)
    : schema_(plan.schema),
      keys_(plan.join_keys),
      sides_{Side{plan.inputs.at(0)->schema, plan.keeps_left, Table(name + ".left", Table::Order::kSorted)},
             Side{plan.inputs.at(1)->schema, plan.keeps_right, Table(name + ".right", Table::Order::kSorted)}},
      is_outer_(plan.keeps_left || plan.keeps_right) {
  WEIR_ASSERT(plan.kind == PlanNode::Kind::kJoin &&
                  schema_->fields.size() == sides_[0].schema->fields.size() + sides_[1].schema->fields.size(),
              schema_->fields.size());
}

bool Join::key_of(size_t input, const std::vector<ColumnPtr>& keys, uint32_t row, std::string& key) const {
  key.clear();
  for (size_t i = 0; i < keys.size(); ++i) {
    if (keys[i]->is_null(row) && !keys_[i].nulls_equal) return false;
    append_key(key, *keys[i], row);
  }
  return true;
}

bool Join::has_rows(size_t side, std::string_view key) const {
  bool has = false;
  sides_[side].rows.scan(key, [&](std::string_view found, std::string_view row) {
    if (!found.starts_with(key)) return false;
    has = weight_of(row) > 0;
    return !has;
  });
  return has;
}

void Join::touch(const std::string& key, size_t side, std::string_view row, int64_t weight) {
  const auto [found, is_new] = touched_.try_emplace(key);
  Touched& touched = found->second;
  size_t bytes = 0;
  if (is_new) {
    touched.had_rows = {has_rows(0, key), has_rows(1, key)};
    bytes += kMapEntryBytes + sizeof(*found) + key.size();
  }
  if (sides_[side].is_preserved) {
    const auto [change, is_new_row] = touched.changes[side].try_emplace(std::string(row));
    change->second += weight;
    if (is_new_row) bytes += kMapEntryBytes + sizeof(*change) + row.size();
  }
  touched.bytes += bytes;
  touched_bytes_ += bytes;
}

Join::DeltaKeys Join::evaluate_keys(size_t input, const Batch& delta, Output& out) const {
  columnar::HeldValues held;
  RowErrors errors;
  DeltaKeys keys{.columns = {}, .has_failed = std::vector<char>(delta.rows)};
  for (const JoinKey& key : keys_)
    keys.columns.push_back(held.hold((input == 0 ? key.left : key.right)->evaluate(delta, nullptr, errors)));
  for (columnar::RowError& error : errors) {
    keys.has_failed[error.row] = 1;
    out.failed_rows.push_back({std::move(error.reason), delta.weight(error.row), error.state});
  }
  return keys;
}

Step Join::change(size_t input, const Batch& delta, Output& out) {
  Side& own = sides_[input];
  const size_t other = 1 - input;
  if (!delta_keys_) delta_keys_ = evaluate_keys(input, delta, out);
  const auto& [keys, has_failed] = *delta_keys_;
  Pairs pairs(*this, out);
  std::string key;
  std::string place;
  for (; next_row_ < delta.rows; ++next_row_) {
    if (has_failed[next_row_] != 0) continue;
    const int64_t weight = delta.weight(next_row_);
    if (!key_of(input, keys, next_row_, key)) {
      if (!own.is_preserved) continue;
      pairs.add(input, delta, next_row_);
      pairs.add_nulls(other);
      pairs.end(weight, 0);  // no larger than the input
      continue;
    }
    place = key;
    append_row(place, delta, next_row_);
    bool is_full = false;
    sides_[other].rows.scan(next_match_.empty() ? key : next_match_, [&](std::string_view found, std::string_view row) {
      if (!found.starts_with(key)) return false;
      if (pairs.is_step_full()) {
        next_match_ = found;
        is_full = true;
        return false;
      }
      int64_t pair_weight = 0;
      if (__builtin_mul_overflow(weight, weight_of(row), &pair_weight)) {
        out.failed_rows.push_back(join_weight_overflow());
        return false;
      }
      if (pair_weight == 0) return true;
      pairs.add(input, delta, next_row_);
      pairs.add(other, found.substr(key.size()));
      pairs.end(pair_weight, place.size() + found.size());
      return true;
    });
    if (is_full) return Step::kMoreOutput;
    next_match_.clear();
    if (is_outer_) touch(key, input, std::string_view(place).substr(key.size()), weight);
    const std::span<char> count = own.rows.edit(place, sizeof(int64_t)).row;
    int64_t copies = 0;
    if (__builtin_add_overflow(weight_of({count.data(), count.size()}), weight, &copies))
      out.failed_rows.push_back(join_weight_overflow());
    std::memcpy(count.data(), &copies, sizeof copies);
    if (copies == 0) own.rows.erase(place);
  }
  next_row_ = 0;
  delta_keys_.reset();
  return Step::kDone;
}

// Emits the changes to the unmatched rows of one side, comparing the start of the epoch with its end.
void Join::emit_unmatched_changes(size_t side, const std::string& key, const Touched& touched, Pairs& pairs) const {
  const bool had_match = touched.had_rows[1 - side];
  const bool has_match = has_rows(1 - side, key);
  if (had_match && has_match) return;
  std::unordered_map<std::string, int64_t> changes;
  if (had_match == has_match) {
    changes = touched.changes[side];
  } else {
    sides_[side].rows.scan(key, [&](std::string_view found, std::string_view row) {
      // Each row is held here and in the output.
      if (!found.starts_with(key) || !charge_memory(kMapEntryBytes + 2 * found.size())) return false;
      changes[std::string(found.substr(key.size()))] += has_match ? -weight_of(row) : weight_of(row);
      return true;
    });
    // Rows that were inserted in this epoch were never emitted as unmatched.
    if (has_match) {
      for (const auto& [row, weight] : touched.changes[side]) changes[row] += weight;
    }
  }
  for (const auto& [row, weight] : changes) {
    if (weight == 0) continue;
    pairs.add(side, row);
    pairs.add_nulls(1 - side);
    pairs.end(weight, row.size());
  }
}

Step Join::finish_epoch(const Frontier&, Output& out) {
  Pairs pairs(*this, out);
  while (!touched_.empty()) {
    if (pairs.is_step_full()) return Step::kMoreOutput;
    const auto next = touched_.begin();
    for (size_t side = 0; side < sides_.size(); ++side) {
      if (sides_[side].is_preserved) emit_unmatched_changes(side, next->first, next->second, pairs);
    }
    touched_bytes_ -= next->second.bytes;
    touched_.erase(next);
  }
  return Step::kDone;
}

}  // namespace weir::streams
