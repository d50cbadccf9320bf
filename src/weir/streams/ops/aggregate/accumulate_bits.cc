// bit_and, bit_or and bit_xor. State: the number of values, and for each bit the number of values that have it.
#include <array>
#include <bit>
#include <memory>

#include "weir/streams/ops/aggregate/accumulate_extended.h"

namespace weir::streams {
namespace {

class BitCounts final : public Accumulator {
 public:
  BitCounts(size_t offset, std::string_view name) : Accumulator(offset), is_and_(name == "bit_and"), is_or_(name == "bit_or") {}

  size_t size() const override { return sizeof(State); }
  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    update_states<State>(rows, groups, [&](State& state, uint32_t row, int64_t weight) {
      state.values += weight;
      for (auto bits = static_cast<uint64_t>(values->get<int64_t>(row)); bits != 0; bits &= bits - 1)
        state.with_bit[static_cast<size_t>(std::countr_zero(bits))] += weight;
    });
  }
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    for (const char* row : groups.rows) {
      const auto state = load<State>(row);
      uint64_t bits = 0;
      for (size_t bit = 0; bit < state.with_bit.size(); ++bit) {
        const int64_t count = state.with_bit[bit];
        if (is_and_ ? count == state.values : is_or_ ? count != 0 : count % 2 != 0) bits |= uint64_t{1} << bit;
      }
      state.values == 0 ? into.add_null() : into.add(static_cast<int64_t>(bits));
    }
  }

 private:
  struct State {
    int64_t values;
    std::array<int64_t, 64> with_bit;
  };
  static_assert(sizeof(State) == 520, "stored format");
  bool is_and_;
  bool is_or_;
};

}  // namespace

AccumulatorPtr make_bit_counts(std::string_view name, const AccumulatorLayout& layout) {
  return std::make_unique<BitCounts>(layout.offset, name);
}

}  // namespace weir::streams
