#include "weir/connect/sink/former_rows.h"

#include <fmt/format.h>

#include "weir/base/sql_state.h"

namespace weir::connect {

Result<void> check_former_rows(const SinkConnector& connector, streams::FormerRows former, std::string_view loss) {
  using Effect = SinkConnector::DefaultEffect;
  const Effect effect = connector.default_effect();
  if (former == streams::FormerRows::kUnknown && effect == Effect::kReplacesRows) {
    return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format(
            "it would replace the rows of an earlier sink whose records are unknown. Use another table, or accept that with {}",
            connector.existing_rows_choice()));
  }
  if (former != streams::FormerRows::kIrreplaceable || effect == Effect::kNone) return {};
  return fail(SqlState::kObjectNotInPrerequisiteState,
              fmt::format("it would overwrite the rows of an earlier sink, and cannot compute all of them again{}{}. Use another "
                          "table, or accept that with {}",
                          loss.empty() ? "" : ": ", loss, connector.existing_rows_choice()));
}

}  // namespace weir::connect
