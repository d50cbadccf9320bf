// Moves the aggregates of each group to their new places.
#include <algorithm>
#include <memory>
#include <utility>

#include "weir/streams/json_key_scope.h"
#include "weir/streams/ops/aggregate/group.h"
#include "weir/streams/takeover/passes.h"

namespace weir::streams {
namespace {

// Implements AggregateOrigin::Kind::kResult.
class AggregateCast {
 public:
  AggregateCast(columnar::Aggregate old, const columnar::Aggregate& next, OldAndNew<size_t> offsets)
      : offsets_(offsets),
        has_count_(old.kind == columnar::AggregateKind::kSum || old.kind == columnar::AggregateKind::kAverage) {
    if (has_count_)
      old = {.kind = columnar::AggregateKind::kSum, .argument = old.argument, .type = {columnar::TypeKind::kNumeric}};
    type_ = old.type;
    cast_ = columnar::make_cast(columnar::make_column(0, type_, "result"), {next.argument->type().kind}).value();
    old_ = make_accumulator(old, {.offset = offsets.old, .is_append_only = true});
    next_ = make_accumulator(next, {.offset = offsets.next, .is_append_only = true});
  }

  Result<void> apply(char* from, char* into) const {
    const std::string_view no_key;
    ColumnBuilder result(type_);
    RowErrors errors;
    old_->finish({{&no_key, 1}, {&from, 1}}, result, errors);
    const ColumnPtr value = cast_->evaluate({.columns = {result.finish()}, .rows = 1}, nullptr, errors);
    if (!errors.empty()) return fail(errors.front().state, errors.front().reason);
    const uint32_t first = 0;
    const int64_t weight = 1;
    if (!value->is_null(0)) next_->add(value, {{&first, 1}, {&weight, 1}, {&first, 1}}, {{&no_key, 1}, {&into, 1}});
    if (has_count_) std::copy_n(from + offsets_.old, sizeof(int64_t), into + offsets_.next);
    return {};
  }

 private:
  OldAndNew<size_t> offsets_;
  bool has_count_;
  columnar::Type type_;
  ExpressionPtr cast_;
  AccumulatorPtr old_;
  AccumulatorPtr next_;
};

class GroupConverter : public std::enable_shared_from_this<GroupConverter> {
 public:
  GroupConverter(const StepTakeover& step, OldAndNew<Operator*> operators)
      : step_(step),
        conversion_(*step.group),
        operators_(operators),
        grouping_(dynamic_cast<GroupingOperator&>(*operators.next)),
        old_(dynamic_cast<GroupingOperator&>(*operators.old).group_layout()),
        next_(grouping_.group_layout()) {}

  void add_passes(PlantedBug planted, ConversionPasses& passes) {
    passes.add(*old_.states, *next_.states, [self = shared_from_this()](std::string_view key, std::string_view row, Table&) {
      return self->convert_state(key, row);
    });
    if (next_.failures != nullptr) add_tables({.tables = {old_.failures}}, {.tables = {next_.failures}}, passes);
    for (size_t i = 0; i < next_.aggregates.size(); ++i) add_aggregate(i, passes);
    if (planted == PlantedBug::kSwappedAccumulators && copies_.size() > 1 && copies_[0].size == copies_[1].size)
      std::swap(copies_[0].from, copies_[1].from);
  }

 private:
  struct CopiedBytes {
    size_t from;
    size_t to;
    size_t size;
  };

  void add_aggregate(size_t aggregate, ConversionPasses& passes) {
    using enum AggregateOrigin::Kind;
    const auto [kind, origin] = conversion_.aggregates[aggregate];
    const AggregateSlot& to = next_.aggregates[aggregate];
    for (const Table* const table : to.tables) passes.claim(*table);
    if (kind == kNone) return;
    const AggregateSlot& from = old_.aggregates[origin];
    const bool has_same_tables = from.tables.size() == to.tables.size() && (from.distinct_bit == 0) == (to.distinct_bit == 0);
    if (!has_same_tables || (kind == kState ? from.size != to.size : !to.tables.empty()))
      return passes.fail("an aggregate is stored in another way");
    if (kind == kResult) {
      casts_.emplace_back(conversion_.steps.old->aggregates[origin], conversion_.steps.next->aggregates[aggregate],
                          OldAndNew<size_t>{from.offset, to.offset});
      return;
    }
    copies_.push_back({from.offset, to.offset, to.size});
    add_tables(from, to, passes);
  }

  void add_tables(const AggregateSlot& from, const AggregateSlot& to, ConversionPasses& passes) {
    const OldAndNew<uint8_t> bits{from.distinct_bit, to.distinct_bit};
    const auto convert = [self = shared_from_this(), bits, key_table = to.key_table](std::string_view old_key,
                                                                                     std::string_view row, Table& into) {
      const std::optional<std::string> key = self->new_value_key(old_key);
      if (key && bits.old == 0) into.put(*key, &into == key_table ? *self->new_value_key(row) : row);
      if (key && bits.old != 0 && (row.front() & bits.old) != 0) into.edit(*key, 1).row.front() |= static_cast<char>(bits.next);
      return Result<void>();
    };
    for (size_t i = 0; i < to.tables.size(); ++i) passes.add(*from.tables[i], *to.tables[i], convert);
  }

  // Appends to `state` what follows it in the new row. Returns nullopt if the group is removed.
  std::optional<std::string> new_key(std::string_view key, const std::string& row, std::string& state) const {
    if (!conversion_.keys) {
      state.append(row, old_.state_size);
      return std::string(key);
    }
    Output keys;
    conversion_.keys->apply(dynamic_cast<Group&>(*operators_.old).read_keys({&key, 1}, {&row, 1}), keys);
    if (keys.batches.empty()) return std::nullopt;
    const JsonKeyScope scope(step_.compares_json_by_value);
    return dynamic_cast<Group&>(*operators_.next).write_keys(keys.batches.front(), state);
  }

  // For a key that begins with that of a group, which may have been swept.
  std::optional<std::string> new_value_key(std::string_view key) const {
    if (!conversion_.keys) return std::string(key);
    const size_t size = dynamic_cast<Group&>(*operators_.old).key_size(key);
    std::string buffer;
    const std::optional<std::string_view> row = old_.states->peek(key.substr(0, size), buffer);
    std::optional<std::string> moved = row ? new_key(key.substr(0, size), std::string(*row), buffer) : std::nullopt;
    if (moved) *moved += key.substr(size);
    return moved;
  }

  Result<void> convert_state(std::string_view old_key, std::string_view stored) const {
    std::string old(stored);
    std::string row = old.substr(0, old_.header_size);
    row.resize(next_.state_size);
    for (const CopiedBytes& bytes : copies_) old.copy(row.data() + bytes.to, bytes.size, bytes.from);
    for (const AggregateCast& cast : casts_) WEIR_CHECK(cast.apply(old.data(), row.data()));
    const std::optional<std::string> key = new_key(old_key, old, row);
    if (!key) return {};
    grouping_.extend_ttl(row.data(), step_.longer_ttl_us);
    next_.states->put(*key, row);
    return {};
  }

  const StepTakeover& step_;
  const GroupConversion& conversion_;
  const OldAndNew<Operator*> operators_;
  GroupingOperator& grouping_;
  const GroupLayout old_;
  const GroupLayout next_;
  std::vector<CopiedBytes> copies_;
  std::vector<AggregateCast> casts_;
};

}  // namespace

void add_group_passes(const StepTakeover& step, OldAndNew<Operator*> operators, PlantedBug planted, ConversionPasses& passes) {
  std::make_shared<GroupConverter>(step, operators)->add_passes(planted, passes);
}

}  // namespace weir::streams
