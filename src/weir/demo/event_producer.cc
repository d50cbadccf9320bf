#include "weir/demo/event_producer.h"

#include <fmt/format.h>

namespace weir::demo {
namespace {

// Long enough that no event is lost while the broker is killed and restarted.
constexpr Duration kDeliveryTimeout = std::chrono::minutes(10);

}  // namespace

EventProducer::EventProducer(client::Cluster& cluster, std::string topic, Scenario scenario)
    : env_(cluster.environment()),
      producer_(cluster, {.batch_bytes = 64 << 10, .delivery_timeout = kDeliveryTimeout}),
      topic_(std::move(topic)),
      scenario_(std::move(scenario)) {}

Task<Result<void>> EventProducer::send_one(const ScenarioEvent& event, std::optional<PartitionIndex> partition,
                                           client::Patience patience) {
  value_.clear();
  append_json(value_, event);
  const std::string key = fmt::format("shopper-{}", event.user);
  const client::OutRecord record{.topic = topic_, .partition = partition, .key = as_bytes(key), .value = as_bytes(value_)};
  WEIR_CO_CHECK(co_await producer_.send(record, patience));
  expected_.apply(event);
  if (collects_purchases_ && event.action == ScenarioAction::kPurchase) purchases_.push_back(event);
  time_us_ = event.at_us;
  ++sent_;
  co_return Result<void>();
}

Task<Result<void>> EventProducer::send(uint64_t count, client::Patience patience) {
  for (uint64_t i = 0; i < count; ++i) WEIR_CO_CHECK(co_await send_one(scenario_.next(), std::nullopt, patience));
  co_return Result<void>();
}

Task<Result<void>> EventProducer::advance_time(int32_t partitions, int64_t later_us, client::Patience patience) {
  const ScenarioEvent last{.action = ScenarioAction::kClick, .user = 0, .at_us = time_us_ + later_us};
  for (int32_t i = 0; i < partitions; ++i) WEIR_CO_CHECK(co_await send_one(last, PartitionIndex(i), patience));
  co_return Result<void>();
}

Task<Result<void>> EventProducer::flush(client::Patience patience) {
  WEIR_CO_CHECK(co_await producer_.flush(patience));
  if (producer_.records_stored() == sent_) co_return Result<void>();
  co_return fail(ErrorCode::kUnavailable, fmt::format("{} of {} events were not stored{}", sent_ - producer_.records_stored(),
                                                      sent_, producer_.failure() ? ": " + producer_.failure()->describe() : ""));
}

Task<void> EventProducer::close() { co_await producer_.close(); }

}  // namespace weir::demo
