#include "weir/engine/table/table_retention.h"

#include "weir/engine/table/table_topic.h"

namespace weir::engine {
namespace {

constexpr Duration kRetentionRequestMax = 5s;
constexpr Duration kRetentionRetry = 30s;

bool is_worth_retrying(ErrorCode code) {
  return code == ErrorCode::kDeadlineExceeded || code == ErrorCode::kCancelled || client::is_transport_failure(code) ||
         (code != ErrorCode::kUnknownTopicOrPartition && client::reaction_to(code) != client::Reaction::kFail);
}

}  // namespace

Task<void> TableRetention::check(runtime::StopToken stopping) {
  runtime::Environment& env = context_.env;
  if (env.executor.now() < next_check_) co_return;
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.kind != sql::ObjectKind::kTable || sql::PlannerRules{.version = entry.planner}.sets_table_retention) continue;
    const streams::SourceDefinition* const table = store_.objects().definitions.source(entry.name);
    if (table == nullptr || !table->key.empty() || checked_.contains(table->topic)) continue;
    const client::Patience patience{Deadline::at(env.executor.now() + kRetentionRequestMax), stopping};
    if (table->topic != entry.name) {  // the user chose this topic, and may rely on its retention
      const std::string warning =
          co_await retention_warning(&context_.cluster, {.name = table->topic, .keeps_all_rows = true}, patience);
      if (!warning.empty()) env.log.warning("table \"{}\": {}", entry.name, warning);
      checked_.insert(table->topic);
      continue;
    }
    const Result<bool> changed = co_await disable_default_retention(&context_.cluster, table->topic, patience);
    if (!changed && is_worth_retrying(changed.error().code())) {
      next_check_ = env.executor.now() + kRetentionRetry;
      co_return;
    }
    checked_.insert(table->topic);
    if (!changed) {
      env.log.warning("table \"{}\" may lose rows: cannot turn off retention of topic \"{}\": {}", entry.name, table->topic,
                      changed.error().describe());
    } else if (*changed) {
      env.log.warning("topic \"{}\" now has retention.ms=-1 and retention.bytes=-1, so that table \"{}\" keeps its rows",
                      table->topic, entry.name);
    }
  }
  next_check_ = kFarFuture;
}

}  // namespace weir::engine
