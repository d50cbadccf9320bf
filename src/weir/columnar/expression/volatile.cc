#include "weir/columnar/expression/volatile.h"

#include <algorithm>
#include <array>
#include <atomic>

#include <fmt/core.h>
#include <openssl/rand.h>

namespace weir::columnar {
namespace {

// Set during substitute_random_calls().
constinit thread_local const std::vector<ExpressionPtr>* substituted_random_calls = nullptr;

// The output function of SplitMix64.
uint64_t split_mix(uint64_t bits) {
  bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
  return bits ^ (bits >> 31);
}

class RandomCall final : public Expression, public std::enable_shared_from_this<RandomCall> {
 public:
  RandomCall(TypeKind kind, uint32_t number, uint64_t seed) : Expression({kind}), number_(number), seed_(split_mix(seed)) {}

  uint64_t seed() const { return seed_; }
  uint32_t depth() const override { return 2; }  // only columns and literals have depth 1
  ColumnPtr evaluate(const Batch& batch, Selection selected, RowErrors& errors) const override {
    for (uint32_t i = 0; i < (selected == nullptr ? batch.rows : selected->size()); ++i) {
      errors.push_back({selected == nullptr ? i : (*selected)[i], SqlState::kFeatureNotSupported,
                        fmt::format("{}() is not supported in this clause", name())});
    }
    return null_column(type(), batch.rows);
  }
  std::string text() const override { return fmt::format("{}#{}()", name(), number_); }
  void collect_columns(std::vector<size_t>& /*columns*/) const override {}
  ExpressionPtr substitute(const std::vector<ExpressionPtr>& by) const override {
    ExpressionPtr self = shared_from_this();
    if (substituted_random_calls == nullptr) return self;
    const auto from_end = substituted_random_calls->end() - std::ranges::find(*substituted_random_calls, self);
    return from_end == 0 ? self : *(by.end() - from_end);
  }

 private:
  std::string_view name() const { return type().kind == TypeKind::kUuid ? "gen_random_uuid" : "random"; }

  uint32_t number_;
  uint64_t seed_;
};

ColumnPtr draw_uuids(uint32_t rows) {
  constexpr uint32_t kUuidBytes = 16;
  constexpr uint32_t kUuidsPerDraw = 64;
  std::array<unsigned char, size_t{kUuidBytes} * kUuidsPerDraw> bytes;
  ColumnBuilder values({TypeKind::kUuid});
  for (uint32_t row = 0; row < rows; ++row) {
    if (row % kUuidsPerDraw == 0) {
      const int status = RAND_bytes(bytes.data(), static_cast<int>(std::min(rows - row, kUuidsPerDraw) * kUuidBytes));
      WEIR_ASSERT(status == 1, status);
    }
    unsigned char* const uuid = bytes.data() + size_t{row % kUuidsPerDraw} * kUuidBytes;
    uuid[6] = static_cast<unsigned char>((uuid[6] & 0x0f) | 0x40);  // version 4
    uuid[8] = static_cast<unsigned char>((uuid[8] & 0x3f) | 0x80);  // the variant of RFC 9562
    values.add_text({reinterpret_cast<const char*>(uuid), kUuidBytes});
  }
  return values.finish();
}

}  // namespace

ExpressionPtr make_random(uint32_t number, uint64_t seed) {
  return std::make_shared<RandomCall>(TypeKind::kFloat8, number, seed);
}
ExpressionPtr make_random_uuid(uint32_t number) { return std::make_shared<RandomCall>(TypeKind::kUuid, number, 0); }

bool is_volatile(const Expression& expression) {
  if (!expression.can_fail()) return false;
  if (expression.operands().empty()) return dynamic_cast<const RandomCall*>(&expression) != nullptr;
  return std::ranges::any_of(expression.operands(), [](const ExpressionPtr& operand) { return is_volatile(*operand); });
}

void collect_random_calls(const ExpressionPtr& expression, std::vector<ExpressionPtr>& calls) {
  if (!expression->can_fail()) return;
  for (const ExpressionPtr& operand : expression->operands()) collect_random_calls(operand, calls);
  if (expression->operands().empty() && is_volatile(*expression) && std::ranges::find(calls, expression) == calls.end())
    calls.push_back(expression);
}

ExpressionPtr substitute_random_calls(const Expression& expression, const std::vector<ExpressionPtr>& calls,
                                      const std::vector<ExpressionPtr>& by) {
  WEIR_ASSERT(calls.size() <= by.size(), calls.size(), by.size());
  substituted_random_calls = &calls;
  ExpressionPtr result = expression.substitute(by);
  substituted_random_calls = nullptr;
  return result;
}

std::string unnumbered_text(const ExpressionPtr& expression) {
  const std::string text = expression->text();
  std::string result;
  for (const char c : text) {
    if (c < '0' || c > '9' || !(result.ends_with("random#") || result.ends_with("gen_random_uuid#"))) result += c;
  }
  return result;
}

ColumnPtr draw_random_values(const Expression& call, uint32_t rows) {
  constexpr uint64_t kIncrement = 0x9e3779b97f4a7c15;
  static constinit std::atomic<uint64_t> drawn = 0;
  const auto* const known = dynamic_cast<const RandomCall*>(&call);
  WEIR_ASSERT(known != nullptr, call.text());
  if (call.type().kind == TypeKind::kUuid) return draw_uuids(rows);
  const uint64_t first = drawn.fetch_add(rows, std::memory_order_relaxed) + 1;
  ColumnBuilder values(call.type());
  for (uint32_t row = 0; row < rows; ++row)
    values.add(static_cast<double>(split_mix(known->seed() + (first + row) * kIncrement) >> 11) * 0x1p-53);
  return values.finish();
}

ColumnPtr evaluate_with_random_values(const ExpressionPtr& expression, const Batch& batch, RowErrors& errors) {
  std::vector<ExpressionPtr> calls;
  collect_random_calls(expression, calls);
  if (calls.empty()) return expression->evaluate(batch, nullptr, errors);
  Batch extended{.columns = batch.columns, .rows = batch.rows};
  for (const ExpressionPtr& call : calls) extended.columns.push_back(draw_random_values(*call, batch.rows));
  std::vector<ExpressionPtr> by;
  for (const ColumnPtr& column : extended.columns)
    by.push_back(make_column(by.size(), column->type, fmt::format("#{}", by.size())));
  return substitute_random_calls(*expression, calls, by)->evaluate(extended, nullptr, errors);
}

}  // namespace weir::columnar
