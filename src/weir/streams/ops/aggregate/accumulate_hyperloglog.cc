// approx_count_distinct over append-only input: HyperLogLog with 4,096 registers, whose standard error is 1.6 %. The estimate is
// that of Otmar Ertl's improved estimator, which needs no tables of bias corrections.
//
// Format: a table with one row per group. A small set is the sorted list of its hashes, and its count is the
// length of that list. A larger set has one byte per register. Either form depends only on the set of values.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <memory>
#include <numbers>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/assert.h"
#include "weir/columnar/row.h"
#include "weir/streams/ops/aggregate/accumulate_extended.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {
namespace {

constexpr int kSketchIndexBits = 12;
constexpr size_t kSketchRegisters = size_t{1} << kSketchIndexBits;
// A register is the number of leading zeros of the hash after its index, plus one.
constexpr int kSketchRankMax = 64 - kSketchIndexBits + 1;
constexpr size_t kSketchListMax = 256;

// FNV-1a, followed by the finalizer of SplitMix64. Sketches are stored, so it must never change.
uint64_t sketch_hash(std::string_view key) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : key) hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  hash = (hash ^ hash >> 30) * 0xbf58476d1ce4e5b9;
  hash = (hash ^ hash >> 27) * 0x94d049bb133111eb;
  return hash ^ hash >> 31;
}

size_t sketch_index(uint64_t hash) { return hash >> (64 - kSketchIndexBits); }
char sketch_rank(uint64_t hash) {
  return static_cast<char>(std::min(std::countl_zero(hash << kSketchIndexBits) + 1, kSketchRankMax));
}
uint64_t listed_hash(std::string_view list, size_t index) {
  return load_stored<uint64_t>(list.data() + index * sizeof(uint64_t));
}

// The correction for empty registers, of which there is the share `x`.
double sketch_sigma(double x) {
  double sum = x;
  for (double weight = 1; x > 0x1p-80; weight += weight) {
    x *= x;
    sum += x * weight;
  }
  return sum;
}

// The correction for full registers is omitted: they need about 2^52 values each.
int64_t sketch_estimate(std::string_view registers) {
  std::array<int, kSketchRankMax + 1> counts = {};
  for (const char rank : registers) ++counts.at(static_cast<uint8_t>(rank));
  constexpr auto kCount = static_cast<double>(kSketchRegisters);
  WEIR_ASSERT(counts[0] < kCount, registers.size());
  double sum = 0;
  for (size_t rank = kSketchRankMax; rank > 0; --rank) sum = (sum + counts[rank]) / 2;
  sum += kCount * sketch_sigma(counts[0] / kCount);
  return std::llround(kCount * kCount / (2 * std::numbers::ln2 * sum));
}

class HyperLogLog final : public Accumulator {
 public:
  explicit HyperLogLog(const AccumulatorLayout& layout)
      : Accumulator(layout.offset), sketches_(layout.table, Table::Order::kHashed) {}

  std::vector<Table*> tables() override { return {&sketches_}; }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      key_.clear();
      append_key(key_, *values, rows.rows[i]);
      add_hash(groups.keys[rows.groups[i]], sketch_hash(key_));
    }
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    for (const std::string_view group : groups.keys) {
      const std::string_view sketch = sketches_.find(group).value_or("");
      into.add(has_registers(sketch) ? sketch_estimate(sketch) : static_cast<int64_t>(sketch.size() / sizeof(uint64_t)));
    }
  }
  bool can_merge() const override { return true; }
  void merge(std::string_view from_key, const char*, std::string_view into_key, char*) override {
    const std::string_view from = sketches_.find(from_key).value_or("");
    const std::string_view into = sketches_.find(into_key).value_or("");
    if (from.empty()) return;
    if (has_registers(from) || has_registers(into)) {
      row_.assign(kSketchRegisters, '\0');
      add_to_registers(from);
      add_to_registers(into);
    } else {
      unite_lists(from, into);
    }
    sketches_.put(into_key, row_);
  }

 private:
  static bool has_registers(std::string_view sketch) { return sketch.size() == kSketchRegisters; }

  void add_hash(std::string_view group, uint64_t hash) {
    const std::string_view sketch = sketches_.find(group).value_or("");
    if (has_registers(sketch)) {
      if (sketch[sketch_index(hash)] < sketch_rank(hash)) sketches_.edit(group, 0).row[sketch_index(hash)] = sketch_rank(hash);
      return;
    }
    size_t begin = 0;
    for (size_t end = sketch.size() / sizeof hash; begin < end;) {
      const size_t middle = (begin + end) / 2;
      if (listed_hash(sketch, middle) == hash) return;
      if (listed_hash(sketch, middle) < hash) {
        begin = middle + 1;
      } else {
        end = middle;
      }
    }
    row_.assign(sketch).insert(begin * sizeof hash, reinterpret_cast<const char*>(&hash), sizeof hash);
    limit_list();
    sketches_.put(group, row_);
  }

  // These functions build a sketch in `row_`.
  void unite_lists(std::string_view a, std::string_view b) {
    row_.clear();
    while (!a.empty() && !b.empty()) {
      const uint64_t first = listed_hash(a, 0);
      const uint64_t second = listed_hash(b, 0);
      row_ += (first <= second ? a : b).substr(0, sizeof first);
      if (first <= second) a.remove_prefix(sizeof first);
      if (second <= first) b.remove_prefix(sizeof second);
    }
    row_.append(a).append(b);
    limit_list();
  }
  void limit_list() {
    if (row_.size() <= kSketchListMax * sizeof(uint64_t)) return;
    add_list_to_registers(std::exchange(row_, std::string(kSketchRegisters, '\0')));
  }
  void add_to_registers(std::string_view sketch) {
    if (!has_registers(sketch)) return add_list_to_registers(sketch);
    for (size_t i = 0; i < kSketchRegisters; ++i) row_[i] = std::max(row_[i], sketch[i]);
  }
  void add_list_to_registers(std::string_view list) {
    for (size_t i = 0; i < list.size() / sizeof(uint64_t); ++i) {
      const uint64_t hash = listed_hash(list, i);
      row_[sketch_index(hash)] = std::max(row_[sketch_index(hash)], sketch_rank(hash));
    }
  }

  Table sketches_;
  std::string key_;
  std::string row_;
};

}  // namespace

AccumulatorPtr make_hyperloglog(const AccumulatorLayout& layout) { return std::make_unique<HyperLogLog>(layout); }

}  // namespace weir::streams
