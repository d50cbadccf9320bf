#include "weir/backup/restored_catalog.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/auth/principal.h"
#include "weir/auth/roles.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/owners.h"
#include "weir/engine/failover/catalog_change.h"
#include "weir/engine/failover/local_files.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::backup {
namespace {

// Also true for an alert or a sink that cannot be planned.
bool affects_other_systems(const engine::Objects& objects, const engine::ObjectEntry& entry) {
  const engine::DataflowDefinition* const dataflow = objects.dataflow(entry.name);
  if (dataflow == nullptr)
    return engine::has_source_connector(&entry) || entry.kind == sql::ObjectKind::kAlert || entry.kind == sql::ObjectKind::kSink;
  const auto* const alert = std::get_if<alert::Definition>(&dataflow->definition);
  return dataflow->connector() != nullptr || (alert != nullptr && !alert->notifications.empty());
}

void add_object_warnings(const engine::CatalogState& saved, const engine::Objects& objects, const CatalogTarget& target,
                         RestoredCatalog& restored) {
  std::vector<std::string>& warnings = restored.warnings;
  std::set<std::string> owners;
  for (const engine::ObjectEntry& entry : objects.file.objects) {
    const std::string about = fmt::format("{} \"{}\"", name_of(entry.kind), entry.name);
    const std::string member = engine::file_member_of(restored.catalog, entry.name);
    const std::string saved_member = engine::file_member_of(saved, entry.name);
    const engine::DataflowDefinition* const dataflow = objects.dataflow(entry.name);
    const auto owner = target.owners.find(entry.owner);
    if (!entry.owner.empty() && (owner == target.owners.end() || !engine::is_same_user(entry.user, owner->second)))
      owners.insert(entry.owner);
    if (member != saved_member)
      warnings.push_back(
          fmt::format("{} now uses the files of node {}, because there is no node {}", about, member, saved_member));
    if (dataflow != nullptr && dataflow->connector() != nullptr && !dataflow->connector()->stores_progress()) {
      restored.has_connectors = true;
      warnings.push_back(about + " sends nothing until the recovery is finished, and then " +
                         (dataflow->connector()->is_append_only
                              ? "repeats the rows since the backup"
                              : "needs REBUILD to send all rows again, or RESUME KEEP ROWS to leave those of the original"));
    } else if (dataflow != nullptr && dataflow->connector() != nullptr) {
      restored.has_connectors = true;
      warnings.push_back(
          about +
          " stops if the original has written to its target since the backup. Once the recovery is finished, a sink "
          "that appends continues exactly, and any other needs REBUILD to replace the rows of its target, or RESUME KEEP ROWS");
    } else if (engine::has_source_connector(&entry)) {
      restored.has_connectors = restored.has_connectors || saved_member.empty();
      warnings.push_back(about + (saved_member.empty()
                                      ? " reads all of its tables again when it runs. A PostgreSQL source takes the replication "
                                        "slot of the original if it names that slot, or once the recovery is finished"
                                      : " may read the lines again that it read during the backup"));
    }
  }
  for (const std::string& owner : owners) {
    if (const auto other = target.owners.find(owner); other != target.owners.end() && other->second != auth::kExternalUserId) {
      warnings.push_back(fmt::format("the objects of an earlier {}, who was removed before the backup, stay paused", owner));
      continue;
    }
    warnings.push_back(
        fmt::format("objects of {} do not run until they have an owner here, because their owner is not restored\n"
                    "{}",
                    owner,
                    auth::Principal::parse(owner).type == auth::kRole ? "create the role with its privileges"
                                                                      : "create the user with its ACLs, and run REASSIGN OWNED"));
  }
}

}  // namespace

Result<RestoredCatalog> restore_catalog(const engine::CatalogState& saved, const CatalogTarget& target) {
  RestoredCatalog restored{target.existing, {}};
  engine::Objects objects = engine::Objects::of(saved.objects);
  for (engine::ObjectEntry& entry : objects.file.objects) {
    const bool resumes_automatically = !entry.pause || entry.pause->cause == engine::Pause::Cause::kMemory;
    if (!target.pauses_external || !resumes_automatically || !affects_other_systems(objects, entry)) continue;
    restored.paused.push_back(engine::resume_statement(entry));
    entry.pause = {
        engine::Pause::Cause::kUser,
        fmt::format("paused by weir restore, because the original may still run; {} resumes it", restored.paused.back())};
    entry.pause->awaits_choice = true;
  }
  engine::normalize_jobs(objects);

  engine::CatalogState& catalog = restored.catalog;
  ++catalog.revision;
  catalog.objects_revision = std::max(catalog.objects_revision + 1, target.now_ms);
  // Job numbers are never reused. Each part of a job that was split starts from its whole log.
  std::map<uint64_t, uint64_t> numbers;
  uint64_t next_job = catalog.objects.next_job;
  const auto renumber = [&](uint64_t& job, uint64_t saved_job) {
    const auto [number, is_new] = numbers.emplace(job, next_job);
    job = number->second;
    if (!is_new) return;
    const auto record = saved.jobs.find(saved_job);
    catalog.jobs[next_job] = {.revision = catalog.objects_revision,
                              .uses_relay = record != saved.jobs.end() && record->second.uses_relay};
    restored.origins[next_job++] = saved_job;
  };
  for (size_t i = 0; i < objects.file.objects.size(); ++i) {
    engine::ObjectEntry& entry = objects.file.objects[i];
    if (entry.previous) renumber(entry.previous->job, saved.objects.objects[i].previous->job);
    if (entry.job != 0) renumber(entry.job, saved.objects.objects[i].job);
  }
  for (size_t i = 0; i < objects.file.saved.size(); ++i) renumber(objects.file.saved[i].job, saved.objects.saved[i].job);
  objects.file.next_job = next_job;
  for (const engine::TableTopic& topic : catalog.objects.table_topics) {
    if (engine::find_table_topic(objects.file.table_topics, topic) == nullptr) objects.file.table_topics.push_back(topic);
  }
  objects.file.former_sinks.append_range(catalog.objects.former_sinks);
  // Restored topics have the same records, but new IDs.
  std::erase_if(objects.file.table_topics,
                [](const engine::TableTopic& one) { return one.fact == engine::TableTopic::Fact::kTopicId; });
  catalog.objects = objects.file;
  // Of a cluster's properties only the nodes whose files objects use apply here, if those nodes exist.
  for (const auto& [key, value] : saved.properties) {
    if (target.nodes.empty() || (engine::is_file_member_property(key) && std::ranges::contains(target.nodes, value)))
      catalog.properties[key] = value;
  }
  WEIR_CHECK(engine::pin_local_objects(objects, target.nodes.empty() ? "" : target.nodes.front(), catalog));
  add_object_warnings(saved, objects, target, restored);
  return restored;
}

}  // namespace weir::backup
