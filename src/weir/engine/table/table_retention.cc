#include "weir/engine/table/table_retention.h"

#include "weir/engine/table/table_topic.h"
#include "weir/streams/dead_letter.h"

namespace weir::engine {
namespace {

constexpr Duration kRetentionRequestMax = 5s;
constexpr Duration kRetentionRetry = 30s;

bool is_worth_retrying(ErrorCode code) {
  return code == ErrorCode::kDeadlineExceeded || code == ErrorCode::kCancelled || client::is_transport_failure(code) ||
         (code != ErrorCode::kUnknownTopicOrPartition && client::reaction_to(code) != client::Reaction::kFail);
}

bool has_old_table_topic(const ObjectEntry& entry) {
  return entry.kind == sql::ObjectKind::kTable && !sql::PlannerRules{.version = entry.planner}.sets_table_retention;
}

// Empty if the object has none.
std::string topic_to_keep(const Objects& objects, const ObjectEntry& entry) {
  if (has_old_table_topic(entry)) {
    const streams::SourceDefinition* const table = objects.definitions.source(entry.name);
    return table == nullptr || !table->key.empty() ? "" : table->topic;
  }
  const sql::ObjectPtr object = objects.catalog.find(entry.name);
  if (object != nullptr && !object->dead_letter_topic.empty()) return object->dead_letter_topic;
  // Release 0.5.0 wrote dead letters by default.
  const DataflowDefinition* const sink = objects.dataflow(entry.name);
  return sink != nullptr && sink->connector() != nullptr ? streams::default_dead_letter_topic(entry.name) : "";
}

}  // namespace

Task<void> TableRetention::check(runtime::StopToken stopping) {
  runtime::Environment& env = context_.env;
  if (env.executor.now() < next_check_) co_return;
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    const std::string topic = topic_to_keep(store_.objects(), entry);
    if (topic.empty() || checked_.contains(topic)) continue;
    const client::Patience patience{Deadline::at(env.executor.now() + kRetentionRequestMax), stopping};
    const bool is_table = has_old_table_topic(entry);
    if (is_table && topic != entry.name) {  // the user chose this topic, and may rely on its retention
      const std::string warning =
          co_await retention_warning(&context_.cluster, {.name = topic, .keeps_all_rows = true}, patience);
      if (!warning.empty()) env.log.warning("table \"{}\": {}", entry.name, warning);
      checked_.insert(topic);
      continue;
    }
    const Result<bool> changed = co_await disable_default_retention(&context_.cluster, topic, patience);
    if (!changed && is_worth_retrying(changed.error().code())) {
      next_check_ = env.executor.now() + kRetentionRetry;
      co_return;
    }
    checked_.insert(topic);
    const char* const kept = is_table ? "rows" : "dead letters";
    const bool may_not_exist = !changed && (changed.error().code() == ErrorCode::kUnknownTopicOrPartition ||
                                            changed.error().code() == ErrorCode::kTopicAuthorizationFailed);
    if (!changed && (is_table || !may_not_exist)) {
      env.log.warning("{} \"{}\" may lose {}: cannot turn off retention of topic \"{}\": {}", name_of(entry.kind), entry.name,
                      kept, topic, changed.error().describe());
    } else if (changed && *changed) {
      env.log.warning("topic \"{}\" now has retention.ms=-1 and retention.bytes=-1, so that {} \"{}\" keeps its {}", topic,
                      name_of(entry.kind), entry.name, kept);
    }
  }
  next_check_ = kFarFuture;
}

}  // namespace weir::engine
