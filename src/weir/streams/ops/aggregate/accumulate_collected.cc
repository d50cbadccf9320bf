// array_agg. State: a sorted table (group, sort key of the value) -> count, value.
#include "weir/base/assert.h"
#include "weir/base/memory_charge.h"
#include "weir/columnar/expression/collection.h"
#include "weir/streams/ops/aggregate/accumulator.h"

namespace weir::streams {
namespace {

class CollectedValues final : public Accumulator {
 public:
  CollectedValues(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout)
      : Accumulator(layout.offset), is_distinct_(aggregate.is_distinct), values_(layout.table, Table::Order::kSorted) {}

  size_t size() const override { return 0; }
  std::vector<Table*> tables() override { return {&values_}; }

  void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) override {
    std::string key;
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      const columnar::CollectedItem one = columnar::unpack_collected(values->text(rows.rows[i]));
      key = groups.keys[rows.groups[i]];
      key += one.sort_key;
      count(key, one.cell, rows.weights[i]);
    }
  }

  // An array without elements is NULL, as in PostgreSQL.
  void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors&) const override {
    std::string array;
    for (const std::string_view group : groups.keys) {
      array.clear();
      values_.scan(group, [&](std::string_view key, std::string_view row) {
        if (!key.starts_with(group)) return false;
        const std::string_view cell = row.substr(sizeof(int64_t));
        int64_t copies = is_distinct_ ? 1 : count_of(row);
        if (copies > 0 && !charge_memory(cell.size(), static_cast<uint64_t>(copies))) return false;
        for (; copies > 0; --copies) array += cell;
        return true;
      });
      array.empty() ? into.add_null() : into.add_text(array);
    }
  }

 private:
  static int64_t count_of(std::string_view row) {
    int64_t count;
    WEIR_ASSERT(row.size() >= sizeof count, row.size());
    std::memcpy(&count, row.data(), sizeof count);
    return count;
  }

  void count(std::string_view key, std::string_view cell, int64_t weight) {
    if (!values_.find(key)) {
      row_.assign(sizeof weight, '\0');
      row_ += cell;
      values_.put(key, row_);
    }
    const std::span<char> place = values_.edit(key, 0).row;
    const int64_t count = count_of({place.data(), place.size()}) + weight;
    std::memcpy(place.data(), &count, sizeof count);
    if (count == 0) values_.erase(key);
  }

  bool is_distinct_;
  Table values_;
  std::string row_;
};

}  // namespace

AccumulatorPtr make_array_agg(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout) {
  return std::make_unique<CollectedValues>(aggregate, layout);
}

}  // namespace weir::streams
