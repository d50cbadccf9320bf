#include "weir/demo/shop_state.h"

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/client/consumer.h"

namespace weir::demo {

namespace {
constexpr std::string_view kStateMark = "state ";
}  // namespace

void declare_group(OptionList& options, ShopGroup& into) {
  options.text("--group", into.name);
  options.text("--topic", into.topic);
  options.text("--state-topic", into.state_topic);
}

std::string state_reference(Offset state) { return fmt::format("{}{}", kStateMark, state); }

Result<Offset> parse_state_reference(std::string_view metadata) {
  const auto offset = metadata.starts_with(kStateMark) ? parse_integer<int64_t>(metadata.substr(kStateMark.size()), {.min = 0}) : std::nullopt;
  if (!offset) return fail(ErrorCode::kCorruptMessage, fmt::format("a committed offset of the group has no state reference in its metadata: \"{}\"", metadata));
  return Offset(*offset);
}

Task<Result<ShopTally>> read_state(client::Cluster& cluster, std::string state_topic, PartitionIndex partition, client::Committed committed,
                                   client::Patience patience) {
  WEIR_CO_TRY(const Offset at, parse_state_reference(committed.metadata));
  client::Consumer consumer(cluster, {.wait_max = 50ms});
  consumer.assign(state_topic, partition, {client::Start::Kind::kOffset, at.value()});
  auto batch = co_await consumer.poll(patience);
  co_await consumer.close();
  if (!batch) co_return fail(batch.error());
  if (!*batch) co_return fail(ErrorCode::kDeadlineExceeded, fmt::format("{}-{}: timed out reading offset {}", state_topic, partition, at));
  const record::Record& first = (*batch)->records.front();
  if (first.offset != at || !first.value) co_return fail(ErrorCode::kNotFound, fmt::format("{}-{} has no state at offset {}", state_topic, partition, at));
  co_return ShopTally::parse(as_text(*first.value));
}

}  // namespace weir::demo
