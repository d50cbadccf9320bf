#include "weir/engine/failover/catalog_merge.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/failover/catalog_change.h"
#include "weir/engine/failover/local_files.h"
#include "weir/sql/parser/lexer.h"
#include "weir/sql/resolution.h"

namespace weir::engine {
namespace {

// Its value has the fingerprints of the imported names.
std::string imported_directory_property(const DirectoryObjects& directory) {
  return "imported directory " + directory.directory_id;
}

// Recognizes a directory that has moved to another host or path.
std::string imported_objects_property(const DirectoryObjects& directory) {
  std::string text;
  for (const ObjectEntry& entry : directory.objects.file.objects) text += fmt::format("{} {}\n", entry.job, entry.sql);
  return "imported objects " + fingerprint(text);
}

const ObjectEntry* entry_named(const ObjectsFile& file, const std::string& name) {
  const auto found = std::ranges::find(file.objects, name, &ObjectEntry::name);
  return found == file.objects.end() ? nullptr : &*found;
}

// White space, comments and the case of keywords are ignored.
bool is_same_declaration(const ObjectEntry& a, const ObjectEntry& b) {
  if (a.kind != b.kind || (a.resolution == nullptr) != (b.resolution == nullptr)) return false;
  if (a.resolution != nullptr && *a.resolution != *b.resolution) return false;
  const auto is_same = [](const sql::Token& x, const sql::Token& y) {
    return x.kind == y.kind && x.text == y.text && x.kind != sql::TokenKind::kError;
  };
  return a.sql == b.sql || std::ranges::equal(sql::tokens_of(a.sql), sql::tokens_of(b.sql), is_same);
}

std::unexpected<Error> import_conflict(const ObjectEntry& entry, std::string_view reason) {
  return fail(SqlState::kDuplicateTable,
              fmt::format("{} \"{}\" {}; drop or rename it here", name_of(entry.kind), entry.name, reason));
}

// Nodes may have different files of the same name. In one unit, the next load of either would drop the objects of the other.
std::string merged_unit(const DirectoryObjects& directory, const ObjectEntry& entry, const ObjectsFile& catalog) {
  const bool is_other_file = std::ranges::any_of(catalog.objects, [&](const ObjectEntry& other) {
    return other.unit == entry.unit && other.owner == entry.owner && directory.objects.entry(other.name) == nullptr;
  });
  if (entry.unit.empty() || !directory.is_node || !is_other_file) return entry.unit;
  return fmt::format("node-{}/{}", directory.member, entry.unit);
}

// A duplicate in the catalog may have been planned by another release, and has the state of another job.
Result<void> check_merged_plans(const Objects& before, const Objects& merged, const ObjectsFile& catalog) {
  for (const ObjectEntry& entry : before.file.objects) {
    if (entry_named(catalog, entry.name) != nullptr || before.invalid.contains(entry.name)) continue;
    const DataflowDefinition* const old = before.dataflow(entry.name);
    const DataflowDefinition* const now = merged.dataflow(entry.name);
    if (merged.invalid.contains(entry.name) || (old == nullptr) != (now == nullptr) ||
        (old != nullptr && state_signature(*old) != state_signature(*now)))
      return import_conflict(entry, "cannot keep its plan with the objects of the shared catalog");
    if (old == nullptr) continue;
    for (const streams::ViewLayout& view : old->views) {
      if (entry_named(catalog, view.name) != nullptr && relies_on_history(*old->plan(), view.name))
        return import_conflict(*before.entry(view.name),
                               fmt::format("also exists in the shared catalog, and \"{}\" depends on the "
                                           "order of its rows",
                                           entry.name));
    }
  }
  return {};
}

}  // namespace

bool is_imported(const DirectoryObjects& directory, const CatalogState& catalog) {
  if (catalog.properties.contains(imported_objects_property(directory))) return true;
  const auto names = catalog.properties.find(imported_directory_property(directory));
  // Without a name in common, the directory was emptied and used again.
  return names != catalog.properties.end() && std::ranges::any_of(directory.objects.file.objects, [&](const ObjectEntry& entry) {
           return names->second.contains(fingerprint(entry.name));
         });
}

Result<void> merge_directory(const DirectoryObjects& directory, CatalogState& catalog) {
  const ObjectsFile& stored = directory.objects.file;
  for (const ObjectEntry& entry : stored.objects) {
    const ObjectEntry* const other = entry_named(catalog.objects, entry.name);
    if (other != nullptr && !is_same_declaration(entry, *other))
      return import_conflict(entry, "has another definition in the shared catalog");
  }
  // Objects may have been paused, or become invalid, since their jobs were stored. Each part of a job starts from its whole log.
  Objects split = directory.objects;
  normalize_jobs(split);
  CatalogState next = catalog;
  ++next.objects_revision;
  std::map<uint64_t, uint64_t> numbers;  // by the job in `split`
  const auto renumber = [&](uint64_t& job, uint64_t stored_job) {
    const auto [number, is_new] = numbers.emplace(job, next.objects.next_job);
    job = number->second;
    if (!is_new) return;
    next.jobs[next.objects.next_job++] = {.revision = next.objects_revision,
                                          .seed = {.directory_member = directory.member, .directory_job = stored_job}};
  };
  std::string& names = next.properties[imported_directory_property(directory)];
  for (size_t i = 0; i < stored.objects.size(); ++i) {
    ObjectEntry entry = split.file.objects[i];
    names += fingerprint(entry.name) + " ";
    if (entry_named(catalog.objects, entry.name) != nullptr) continue;
    if (entry.previous) renumber(entry.previous->job, stored.objects[i].previous->job);
    if (entry.job != 0) renumber(entry.job, stored.objects[i].job);
    entry.unit = merged_unit(directory, entry, catalog.objects);
    next.objects.objects.push_back(std::move(entry));
  }
  for (size_t i = 0; i < stored.saved.size(); ++i)
    renumber(next.objects.saved.emplace_back(split.file.saved[i]).job, stored.saved[i].job);
  for (const TableTopic& topic : stored.table_topics) {
    if (find_table_topic(catalog.objects.table_topics, topic) == nullptr) next.objects.table_topics.push_back(topic);
  }
  next.objects.former_sinks.append_range(stored.former_sinks);
  const Objects merged = Objects::of(next.objects);
  WEIR_CHECK(check_merged_plans(directory.objects, merged, catalog.objects));
  const Result<void> pinned = pin_local_objects(merged, directory.member, next);
  if (!pinned) return fail(SqlState::kDuplicateTable, pinned.error().message());
  next.properties[imported_objects_property(directory)] = directory.member;
  catalog = std::move(next);
  return {};
}

std::vector<std::string> duplicated_outputs(const DirectoryObjects& directory, const CatalogState& catalog) {
  const Objects shared = Objects::of(catalog.objects);
  std::vector<std::string> names;
  for (const ObjectEntry& entry : directory.objects.file.objects) {
    const ObjectEntry* const other = shared.entry(entry.name);
    if (other == nullptr || other->kind != entry.kind) continue;
    if (entry.kind != sql::ObjectKind::kSink && entry.kind != sql::ObjectKind::kAlert && !has_source_connector(&entry)) continue;
    // Names are unique among the nodes, so the other object was created to replace this one, after its node was removed.
    const bool is_replaced =
        directory.is_node && written_topic(directory.objects.dataflow(entry.name)) == written_topic(shared.dataflow(entry.name));
    if (is_replaced || is_same_declaration(entry, *other)) names.push_back(entry.name);
  }
  return names;
}

}  // namespace weir::engine
