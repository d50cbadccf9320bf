#include "weir/coordinator/rebalances_json.h"

#include <ranges>

#include <fmt/format.h>

#include "weir/codec/json.h"

namespace weir::coordinator {

Result<std::string> rebalances_json(const GroupCoordinator& groups, const std::string& group) {
  WEIR_TRY(const GroupEntry* const entry, groups.find(group));
  if (entry == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("group \"{}\" does not exist", group));
  std::string rows;
  for (const group::Rebalance& one : std::views::reverse(entry->history.rebalances())) {
    rows += fmt::format("{}{{\"began\":{},\"epoch\":{},\"what\":{},\"who\":{},\"took_ms\":{}}}", rows.empty() ? "" : ",",
                        one.began, one.epoch, codec::json_string(one.cause.reason), codec::json_string(one.cause.member),
                        one.took_ms ? fmt::to_string(*one.took_ms) : "null");
  }
  const std::string_view state = entry->modern == nullptr ? name_of(entry->state.phase) : entry->modern->state();
  return fmt::format("{{\"group\":{},\"state\":{},\"rebalances\":[{}]}}\n", codec::json_string(group), codec::json_string(state),
                     rows);
}

}  // namespace weir::coordinator
