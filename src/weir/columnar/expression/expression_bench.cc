// The cost per row of evaluating expressions over full batches of shop events. One item is one row.
#include <benchmark/benchmark.h>

#include "weir/columnar/expression/column_merger.h"
#include "weir/columnar/expression/expression.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

Batch bench_events() {
  constexpr std::string_view kEvents[] = {"view", "click", "view", "cart", "view", "purchase", "remove", "view"};
  BatchBuilder builder(std::make_shared<const Schema>(
      Schema{{{"event", {kText}}, {"quantity", {kInteger}}, {"price", {kNumeric, 10, 2}}, {"product", {kText}}}}));
  uint32_t random = 1;
  while (!builder.is_full()) {
    random = random * 1664525 + 1013904223;
    builder.column(0).add_text(kEvents[random >> 29]);
    builder.column(1).add(static_cast<int32_t>(1 + (random >> 10) % 5));
    builder.column(2).add(Numeric::of(99 + (random >> 12) % 30000, 2));
    builder.column(3).add_text((random >> 20) % 3 == 0 ? "Heron rain jacket" : "Merino socks, two pairs");
    builder.end_row();
  }
  return builder.finish();
}

const ExpressionPtr kEvent = make_column(0, {kText}, "event");
const ExpressionPtr kQuantity = make_column(1, {kInteger}, "quantity");
const ExpressionPtr kPrice = make_column(2, {kNumeric, 10, 2}, "price");
const ExpressionPtr kProduct = make_column(3, {kText}, "product");

ExpressionPtr text(const char* value) { return make_literal({{kUnknown}, std::string(value)}); }
ExpressionPtr number(int64_t value) { return make_literal({{kInteger}, value}); }

void evaluate(benchmark::State& state, const Result<ExpressionPtr>& expression) {
  const Batch batch = bench_events();
  RowErrors errors;
  for (auto _ : state) benchmark::DoNotOptimize((*expression)->evaluate(batch, nullptr, errors));
  state.SetItemsProcessed(static_cast<int64_t>(state.iterations()) * batch.rows);
}

const auto kIsView = make_call("=", {kEvent, text("view")});
const auto kIsMany = make_call(">", {kQuantity, number(2)});
BENCHMARK_CAPTURE(evaluate, event_is_view, kIsView);
BENCHMARK_CAPTURE(evaluate, product_is_a_long_text, make_call("=", {kProduct, text("Heron rain jacket")}));
BENCHMARK_CAPTURE(evaluate, event_in_two, make_call("in", {kEvent, text("cart"), text("purchase")}));
BENCHMARK_CAPTURE(evaluate, view_and_quantity, make_call("and", {*kIsView, *kIsMany}));
BENCHMARK_CAPTURE(evaluate, quantity_over_two, kIsMany);
BENCHMARK_CAPTURE(evaluate, quantity_plus_one, make_call("+", {kQuantity, number(1)}));
BENCHMARK_CAPTURE(evaluate, quantity_times_price, make_call("*", {kQuantity, kPrice}));
BENCHMARK_CAPTURE(evaluate, case_of_event, make_case({{*kIsView, kQuantity}}, number(0)));
BENCHMARK_CAPTURE(evaluate, product_like, make_call("~~", {kProduct, text("%jacket%")}));
BENCHMARK_CAPTURE(evaluate, upper_product, make_call("upper", {kProduct}));

// count(*) FILTER (WHERE event = 'view')
void count_views(benchmark::State& state) {
  const Batch batch = bench_events();
  RowErrors errors;
  size_t count = 0;
  for (auto _ : state) count += rows_where_true(*(*kIsView)->evaluate(batch, nullptr, errors), nullptr).size();
  benchmark::DoNotOptimize(count);
  state.SetItemsProcessed(static_cast<int64_t>(state.iterations()) * batch.rows);
}
BENCHMARK(count_views);

}  // namespace
}  // namespace weir::columnar
