#include "weir/connect/cdc/start_plan.h"

#include <algorithm>

namespace weir::connect::cdc {
namespace {

bool restores_only_topics(const Recovery& recovery) { return recovery.kind == RecoveryKind::kBackup && !recovery.has_sql_state; }

// The restore of a table's topic does not count: the source notices its new ID, and reads only that table again.
bool has_topics_of_source(const Recovery& recovery, const std::string& source) {
  const std::string checkpoints = std::string(streams::kCheckpointTopicPrefix) + source;
  const std::string table_prefix = topic_name_of(source + ".");
  return std::ranges::any_of(recovery.topics, [&](const TopicFork& topic) {
    return topic.name == checkpoints || (!restores_only_topics(recovery) && topic.name.starts_with(table_prefix));
  });
}

}  // namespace

const Recovery* review_recoveries(const Recoveries& recoveries, const std::string& source, const CapturePosition& stored,
                                  RecoveryPlan& plan) {
  const Recovery* latest = nullptr;
  for (const Recovery& one : recoveries) {
    const bool has_tables = has_topics_of_source(one, source);
    if (!has_tables && !one.has_sql_state && one.kind != RecoveryKind::kBucket) continue;
    latest = &one;
    plan.has_tables = has_tables;
    if (one.id == stored.recovery)
      plan.unclean.reset();
    else if (!one.is_clean() || !one.has_sql_state)
      plan.unclean = one.kind;
  }
  if (latest == nullptr) return nullptr;
  plan.recovery = latest->id;
  plan.is_open = latest->is_open;
  plan.is_final = !latest->is_open && !restores_only_topics(*latest);
  plan.is_first_run = stored.recovery != latest->id;
  return latest;
}

std::vector<TableProgress> progress_of_tables(const std::vector<ListedTable>& listed, const CapturePosition& stored,
                                              const SourceStart& start, bool forgets) {
  std::vector<TableProgress> tables;
  for (const ListedTable& table : listed) {
    // The topic can remain from a time when the table was captured, or come from a recovery.
    const bool has_older_rows = !start.position.empty() || !std::ranges::contains(start.empty_tables, tables.size());
    tables.push_back({.name = table.name.quoted(), .has_older_rows = has_older_rows});
    TableProgress& progress = tables.back();
    const auto found = std::ranges::find(stored.tables, progress.name, &TableProgress::name);
    if (found == stored.tables.end()) continue;
    if (!forgets) progress = *found;
    progress.key_format = found->key_format;
    progress.excluded = found->excluded;
    progress.may_be_replaced = found->may_be_replaced;
    progress.renamed_exclusions = found->renamed_exclusions;
    progress.excluded_from = found->excluded_from;
  }
  for (const size_t table : start.lost_tables) {
    tables[table].lacks_rows = true;
    if (std::ranges::contains(start.empty_tables, table)) tables[table].key_format.clear();
  }
  for (const size_t table : start.empty_tables) tables[table].is_first_snapshot |= tables[table].generation == 0;
  return tables;
}

}  // namespace weir::connect::cdc
