#include "weir/engine/catalog/file_edit.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"

#include "weir/sql/binder/statements.h"

namespace weir::engine {
namespace {

void set_owner(ObjectEntry& entry, const Owner& owner) {
  entry.owner = owner.name;
  entry.host = owner.host;
  entry.user = owner.user;
}

// Reassigns the objects of deleted users of that name if there are any, and otherwise the objects of the current user.
void reassign_owned(const OldOwner& old_owner, const Owner& new_owner, ObjectsFile& file) {
  const auto is_of_current_user = [&](const ObjectEntry& entry) { return is_same_user(entry.user, old_owner.current_id); };
  const bool has_orphans = std::ranges::any_of(
      file.objects, [&](const ObjectEntry& entry) { return entry.owner == old_owner.name && !is_of_current_user(entry); });
  for (ObjectEntry& entry : file.objects) {
    if (entry.owner == old_owner.name && !(has_orphans && is_of_current_user(entry))) set_owner(entry, new_owner);
  }
}

void change_owners(const sql::ChangeOwner& change, const NewOwner& new_owner, ObjectsFile& file) {
  for (const OldOwner& old_owner : new_owner.old_owners) reassign_owned(old_owner, new_owner.owner, file);
  for (ObjectEntry& entry : file.objects) {
    if (std::ranges::find(change.names, entry.name) != change.names.end()) set_owner(entry, new_owner.owner);
  }
}

void drop_entry(const std::string& name, RemainingObjects& rest) {
  const auto found = std::ranges::find(rest.file.objects, name, &ObjectEntry::name);
  if (found == rest.file.objects.end()) return;
  if (static_cast<size_t>(found - rest.file.objects.begin()) < rest.insert_at) --rest.insert_at;
  rest.file.objects.erase(found);
}

// An index is dropped with its view, also when a unit no longer defines the view.
void drop_orphaned_indexes(RemainingObjects& rest) {
  for (const ObjectEntry& removed : rest.removed) {
    const sql::ObjectPtr now = rest.catalog.find(removed.name);
    if (now != nullptr && now->kind == sql::ObjectKind::kMaterializedView) continue;
    for (const sql::ObjectPtr& index : rest.catalog.indexes_of(removed.name)) {
      drop_entry(index->name, rest);
      rest.catalog.remove(index->name);
    }
  }
}

// False if a statement has made an object read an object that was created later.
bool is_in_dependency_order(const sql::Catalog& catalog, const ObjectsFile& file) {
  Names earlier;
  for (const ObjectEntry& entry : file.objects) {
    for (const std::string& read : catalog.find(entry.name)->reads) {
      if (!earlier.contains(read) && catalog.all().contains(read)) return false;
    }
    earlier.insert(entry.name);
  }
  return true;
}

// Invalid objects, whose dependencies are unknown, go last.
void sort_entries(const sql::Catalog& catalog, ObjectsFile& file) {
  std::map<std::string, size_t, std::less<>> places;
  for (const std::string& name : catalog.dependency_order()) {
    const sql::ObjectPtr object = catalog.find(name);
    // Also true for an alert or a sink that reads nothing.
    const bool is_invalid = object->plan == nullptr && object->reads.empty() && object->source_connector == nullptr;
    if (!is_invalid) places.emplace(name, places.size());
  }
  for (const ObjectEntry& entry : file.objects) places.emplace(entry.name, places.size());
  std::ranges::sort(file.objects, {}, [&](const ObjectEntry& entry) { return places.at(entry.name); });
}

}  // namespace

std::string resume_statement(const ObjectEntry& entry) {
  const bool is_plain = entry.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
  return fmt::format("ALTER {} {} RESUME", ascii_upper(name_of(entry.kind)), is_plain ? entry.name : as_identifier(entry.name));
}

RemainingObjects without_unit(const Objects& objects, const std::string& unit, const std::string& owner,
                              const std::vector<std::string>& creates) {
  RemainingObjects rest{
      .file = objects.file, .catalog = objects.catalog, .insert_at = objects.file.objects.size(), .removed = {}};
  for (size_t i = unit.empty() ? 0 : rest.file.objects.size(); i-- > 0;) {
    const auto entry = rest.file.objects.begin() + static_cast<ptrdiff_t>(i);
    if (entry->unit != unit || (entry->owner != owner && std::ranges::find(creates, entry->name) == creates.end())) continue;
    rest.catalog.remove(entry->name);
    rest.removed.push_back(std::move(*entry));
    rest.file.objects.erase(entry);
    rest.insert_at = i;
  }
  return rest;
}

Names apply_statements(const std::vector<sql::Prepared>& prepared, const ExecuteOptions& options, const Owners& owners,
                       RemainingObjects& rest) {
  Names defined;
  std::vector<ObjectEntry>& entries = rest.file.objects;
  auto new_owner = owners.new_owners.begin();
  for (const sql::Prepared& one : prepared) {
    if (const auto* const change = std::get_if<sql::ChangeOwner>(&one.what)) change_owners(*change, *new_owner++, rest.file);
    if (one.is_skipped) continue;
    if (const auto* const drop = std::get_if<sql::DropObjects>(&one.what)) {
      for (const std::string& name : drop->names) drop_entry(name, rest);
    } else if (const auto* const comment = std::get_if<sql::SetComment>(&one.what)) {
      const auto entry = std::ranges::find(entries, comment->name, &ObjectEntry::name);
      if (entry == entries.end()) continue;
      entry->comments[comment->column] = comment->text;
      if (comment->text.empty()) entry->comments.erase(comment->column);
    } else if (const sql::ObjectPtr object = sql::object_of(one)) {
      auto entry = std::ranges::find(entries, object->name, &ObjectEntry::name);
      if (entry == entries.end()) {
        ObjectEntry made{.unit = options.unit, .name = object->name, .kind = object->kind, .sql = {}, .origin = options.origin};
        entry = entries.insert(entries.begin() + static_cast<ptrdiff_t>(rest.insert_at++), std::move(made));
      }
      // A statement that is repeated unchanged keeps its planner version, and therefore its columns.
      const auto removed = std::ranges::find(rest.removed, object->name, &ObjectEntry::name);
      const ObjectEntry& old = removed == rest.removed.end() ? *entry : *removed;
      entry->planner = old.sql == object->text ? old.planner : sql::kPlannerVersion;
      entry->sql = object->text;
      entry->resolution = object->resolution;
      if (old.kind == entry->kind) entry->silences = old.silences;
      const bool stays_paused = object->source_connector != nullptr && old.pause && old.pause->cause == Pause::Cause::kUser;
      entry->pause = stays_paused ? old.pause : std::nullopt;
      // A table is removed with the unit of its source.
      if (const auto source = std::ranges::find(entries, object->parent, &ObjectEntry::name); source != entries.end()) {
        entry->unit = source->unit;
        entry->origin = source->origin;
      }
      set_owner(*entry, owners.author);
      defined.insert(object->name);
    }
  }
  drop_orphaned_indexes(rest);
  if (!is_in_dependency_order(rest.catalog, rest.file)) sort_entries(rest.catalog, rest.file);
  return defined;
}

void apply_pauses(const std::vector<sql::Prepared>& prepared, ObjectsFile& file) {
  for (const sql::Prepared& one : prepared) {
    const auto* const change = std::get_if<sql::SetPaused>(&one.what);
    const auto entry = change == nullptr ? file.objects.end() : std::ranges::find(file.objects, change->name, &ObjectEntry::name);
    if (entry == file.objects.end()) continue;
    if (!change->is_paused) {
      entry->pause.reset();
    } else if (!entry->pause || entry->pause->cause == Pause::Cause::kMemory) {
      entry->pause = Pause{Pause::Cause::kUser, fmt::format("paused by a user; {} resumes it", resume_statement(*entry))};
    }
  }
}

bool apply_crashes(const std::map<std::string, std::string>& crashed, ObjectsFile& file) {
  bool is_changed = false;
  for (ObjectEntry& entry : file.objects) {
    const auto crash = crashed.find(entry.name);
    if (crash == crashed.end()) continue;
    // An object that was not running can only have crashed the process while being loaded.
    const Pause::Cause cause = entry.pause || entry.job == 0 ? Pause::Cause::kCrashOnLoad : Pause::Cause::kCrash;
    const std::string remedy = entry.job == 0 ? "drop or replace it" : "run " + resume_statement(entry) + " to retry";
    entry.pause = Pause{cause, fmt::format("paused: {}; {}", crash->second, remedy)};
    is_changed = true;
  }
  return is_changed;
}

}  // namespace weir::engine
