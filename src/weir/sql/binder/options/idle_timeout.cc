#include "weir/sql/binder/options/bind_options.h"

#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/statement_options.h"

namespace weir::sql {

Result<void> bind_idle_timeout(const SourceText& text, const std::vector<Option>& options, streams::SourceDefinition& source) {
  const Option* const option = find_option(options, kIdleTimeoutOption);
  if (option == nullptr) return {};
  const Result<int64_t> timeout_us =
      option->value.text == "never" ? Result<int64_t>(streams::kNeverIdleUs) : bind_duration_text(text, option->value, false);
  if (!timeout_us)
    return invalid_option_value(text, *option, "expected a positive interval without months, such as '5 minutes', or 'never'");
  source.idle_timeout_us = *timeout_us;
  return {};
}

streams::IdleDefault idle_default_of(const Catalog& catalog) {
  return catalog.rules().has_long_idle_timeout ? streams::IdleDefault::kLong : streams::IdleDefault::kShort;
}

}  // namespace weir::sql
