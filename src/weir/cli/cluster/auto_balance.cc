#include "weir/cli/cluster/auto_balance.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/cli/any_command.h"

namespace weir::cli {

Task<Result<AutoBalanceState>> fetch_auto_balance(command::ClientContext& context) {
  const client::Resource cluster{client::ResourceType::kBroker, ""};
  WEIR_CO_TRY(const auto entries, co_await context.admin.describe_configs(cluster, context.patience()));
  AutoBalanceState state;
  for (const client::ConfigEntry& entry : entries) {
    if (entry.name == balance::kStatusKey) state.status = entry.value;
    if (auto move = balance::Move::decode(entry.name, entry.value.value_or(""))) state.moves.push_back(std::move(*move));
  }
  co_return state;
}

void print_auto_balance(const AutoBalanceState& state) {
  constexpr size_t kShownMax = 20;
  if (!state.status) return;
  fmt::print("\nautomatic balancing: {}\n", printable(*state.status));
  if (state.moves.empty()) return;
  command::Table table({"TOPIC", ">PARTITION", "FROM", "TO", "REASON"});
  for (size_t i = 0; i < std::min(state.moves.size(), kShownMax); ++i) {
    const auto& [target, source, reason] = state.moves[i];
    table.add({printable(target.topic), fmt::to_string(target.partition), fmt::to_string(fmt::join(source, ",")),
               fmt::to_string(fmt::join(target.replicas, ",")), std::string(balance::reason_name(reason))});
  }
  table.print();
  if (state.moves.size() > kShownMax) fmt::print("and {} more\n", state.moves.size() - kShownMax);
}

void write_auto_balance(const AutoBalanceState& state, codec::JsonWriter& json) {
  json.field("balance_status", state.status).key("balance_moves").begin_array();
  for (const auto& [target, source, reason] : state.moves) {
    json.begin_object().field("topic", target.topic).field("partition", target.partition);
    json.key("from").array(source).key("to").array(target.replicas).field("reason", balance::reason_name(reason)).end_object();
  }
  json.end_array();
}

Task<Result<void>> mark_as_removing(command::ClientContext& context, BrokerId node, bool is_removing) {
  const client::Resource cluster{client::ResourceType::kBroker, ""};
  std::vector<client::ConfigChange> changes(1, {fmt::format("{}{}", balance::kRemovingPrefix, node), std::nullopt});
  if (is_removing) changes.front().value = "true";
  co_return co_await context.admin.alter_configs(cluster, std::move(changes), {context.patience().deadline, {}});
}

}  // namespace weir::cli
