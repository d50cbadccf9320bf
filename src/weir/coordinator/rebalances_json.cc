#include "weir/coordinator/rebalances_json.h"

#include <ranges>

#include <fmt/format.h>

#include "weir/codec/json_writer.h"

namespace weir::coordinator {

Result<std::string> rebalances_json(const GroupCoordinator& groups, const std::string& group) {
  WEIR_TRY(const GroupEntry* const entry, groups.find(group));
  if (entry == nullptr) return fail(ErrorCode::kGroupIdNotFound, fmt::format("group \"{}\" does not exist", group));
  const std::string_view state = entry->modern == nullptr ? name_of(entry->state.phase) : entry->modern->state();
  codec::JsonWriter json;
  json.begin_object().field("group", group).field("state", state).key("rebalances").begin_array();
  for (const group::Rebalance& one : std::views::reverse(entry->history.rebalances())) {
    json.begin_object().field("began", one.start_time).field("epoch", one.epoch);
    json.field("what", one.cause.reason).field("who", one.cause.member).field("took_ms", one.duration_ms).end_object();
  }
  json.end_array().end_object();
  return json.take_line();
}

}  // namespace weir::coordinator
