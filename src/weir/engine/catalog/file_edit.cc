#include "weir/engine/catalog/file_edit.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"

#include "weir/engine/catalog/saved_versions.h"
#include "weir/engine/request.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/table_alteration.h"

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
  for (ObjectEntry* const entry : all_versions(file)) {
    if (old_owner.only_id && entry->user != *old_owner.only_id) continue;
    if (entry->owner == old_owner.name && !(has_orphans && is_of_current_user(*entry))) set_owner(*entry, new_owner);
  }
}

void change_owners(const sql::ChangeOwner& change, const NewOwner& new_owner, ObjectsFile& file) {
  for (const OldOwner& old_owner : new_owner.old_owners) reassign_owned(old_owner, new_owner.owner, file);
  for (ObjectEntry* const entry : all_versions(file)) {
    if (std::ranges::find(change.names, entry->name) != change.names.end()) set_owner(*entry, new_owner.owner);
  }
}

void drop_entry(const std::string& name, RemainingObjects& rest) {
  const auto found = std::ranges::find(rest.file.objects, name, &ObjectEntry::name);
  if (found == rest.file.objects.end()) return;
  if (static_cast<size_t>(found - rest.file.objects.begin()) < rest.insert_at) --rest.insert_at;
  rest.file.objects.erase(found);
}

// An index is dropped with its view or table, also when a unit no longer defines that.
void drop_orphaned_indexes(RemainingObjects& rest) {
  for (const ObjectEntry& removed : rest.removed) {
    const sql::ObjectPtr now = rest.catalog.find(removed.name);
    if (now != nullptr && (now->kind == sql::ObjectKind::kMaterializedView || (now->has_key && !now->topic.empty()))) continue;
    for (const sql::ObjectPtr& index : rest.catalog.indexes_of(removed.name)) {
      drop_entry(index->name, rest);
      rest.catalog.remove(index->name);
    }
  }
}

// A dataflow keeps the statements that its state belongs to. An object that the text defines has none yet, so the change fails.
void stop_dependents(const sql::DropObjects& drop, const Names& defined, RemainingObjects& rest) {
  const Names stopped(drop.stopped.begin(), drop.stopped.end());
  for (ObjectEntry& entry : rest.file.objects) {
    if (!stopped.contains(entry.name) || defined.contains(entry.name)) continue;
    if (entry.job == 0 || entry.kind == sql::ObjectKind::kSource || entry.kind == sql::ObjectKind::kTable) {
      rest.stopped.insert(entry.name);
      continue;
    }
    // Its owner may not be allowed to know what it reads indirectly.
    const sql::ObjectPtr object = rest.before->catalog.find(entry.name);
    const auto read = std::ranges::find_first_of(object->reads, drop.names);
    const std::string input = read == object->reads.end() ? "an object that it depends on" : fmt::format("\"{}\"", *read);
    entry.recipe.statements = rest.before->statements_of(entry);
    entry.pause =
        Pause{Pause::Cause::kDroppedInput,
              fmt::format("paused: {} was dropped with FORCE; once that exists again, run {}", input, resume_statement(entry))};
  }
}

// The invalid objects and their indexes.
Names invalid_objects(const RemainingObjects& rest) {
  Names names = rest.stopped;
  for (const auto& [name, error] : rest.before->invalid) names.insert(name);
  for (const ObjectEntry& entry : rest.file.objects) {
    if (entry.has_dropped_input()) names.insert(entry.name);
  }
  Names invalid;
  for (const std::string& name : names) {
    if (const sql::ObjectPtr object = rest.catalog.find(name); object == nullptr || !object->is_invalid) continue;
    const std::vector<std::string> readers = rest.catalog.dependents(name);
    if (readers.size() > rest.catalog.indexes_of(name).size()) continue;  // a source whose tables are valid
    invalid.insert(name);
    invalid.insert(readers.begin(), readers.end());
  }
  return invalid;
}

// False if a statement has made an object read an object that was created later.
bool is_in_dependency_order(const sql::Catalog& catalog, const ObjectsFile& file, const Names& defined) {
  Names readers;
  for (const std::string& name : defined) {
    if (!catalog.all().contains(name) || !readers.insert(name).second) continue;
    for (std::string& dependent : catalog.dependents(name)) readers.insert(std::move(dependent));
  }
  Names read;
  for (const ObjectEntry& entry : file.objects) {
    if (read.contains(entry.name)) return false;
    if (!readers.contains(entry.name)) continue;
    const sql::ObjectPtr object = catalog.find(entry.name);
    read.insert(object->reads.begin(), object->reads.end());
  }
  return true;
}

// Invalid objects go last, where they are planned again as soon as everything that they read exists.
void sort_entries(const Names& defined, RemainingObjects& rest) {
  const Names invalid = invalid_objects(rest);
  std::vector<ObjectEntry>& entries = rest.file.objects;
  std::vector<ObjectEntry> last;
  if (!invalid.empty()) {
    const auto is_invalid = [&](const ObjectEntry& entry) { return invalid.contains(entry.name); };
    std::ranges::copy_if(entries, std::back_inserter(last), is_invalid);
    std::erase_if(entries, is_invalid);
  }
  if (!is_in_dependency_order(rest.catalog, rest.file, defined)) {
    std::map<std::string, size_t, std::less<>> places;
    for (const std::string& name : rest.catalog.dependency_order()) places.emplace(name, places.size());
    std::ranges::sort(entries, {}, [&](const ObjectEntry& entry) { return places[entry.name]; });
  }
  for (const bool is_index : {false, true}) {
    for (const ObjectEntry& entry : last) {
      if ((entry.kind == sql::ObjectKind::kIndex) == is_index) entries.push_back(entry);
    }
  }
}

// A schema belongs to no unit, because other files and statements put objects into it.
ObjectEntry new_entry(const sql::Object& object, const ExecuteOptions& options) {
  ObjectEntry entry{.unit = {}, .name = object.name, .kind = object.kind, .sql = {}};
  if (object.kind == sql::ObjectKind::kSchema) return entry;
  entry.unit = options.unit;
  entry.origin = options.origin;
  if (options.request != nullptr) entry.load = options.request->session.load;
  return entry;
}

// The table and its readers keep their owners and planner versions.
void apply_table_alteration(const sql::CreateSource& table, std::vector<ObjectEntry>& entries) {
  for (ObjectEntry& entry : entries) {
    const bool is_table = entry.name == table.object->name;
    entry.sql = is_table ? table.object->text : sql::with_altered_table(entry.sql, table.object->name, *table.alteration);
    if (!is_table) continue;
    entry.resolution = table.object->resolution;
    for (const std::string& column : table.alteration->dropped) entry.comments.erase(column);
    for (const auto& [from, to] : table.alteration->renamed) {
      if (const auto comment = entry.comments.extract(from)) entry.comments[to] = comment.mapped();
    }
  }
}

}  // namespace

std::string resume_statement(const ObjectEntry& entry) { return alter_statement(entry, "RESUME"); }

std::string alter_statement(const ObjectEntry& entry, std::string_view action) {
  const bool is_plain = entry.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
  return fmt::format("ALTER {} {} {}", ascii_upper(name_of(entry.kind)),
                     is_plain ? entry.name : sql::print_quoted_name(entry.name), action);
}

RemainingObjects without_unit(const Objects& objects, const std::string& unit, const std::string& owner,
                              const std::vector<std::string>& creates) {
  RemainingObjects rest{.catalog = objects.catalog, .insert_at = objects.file.objects.size(), .before = &objects};
  rest.file.objects.reserve(objects.file.objects.size() + 1);  // most statements add one
  rest.file = objects.file;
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
      stop_dependents(*drop, defined, rest);
    } else if (const auto* const comment = std::get_if<sql::SetComment>(&one.what)) {
      const auto entry = std::ranges::find(entries, comment->name, &ObjectEntry::name);
      if (entry == entries.end()) continue;
      entry->comments[comment->column] = comment->text;
      if (comment->text.empty()) entry->comments.erase(comment->column);
    } else if (const auto* const table = std::get_if<sql::CreateSource>(&one.what);
               table != nullptr && table->alteration != nullptr) {
      apply_table_alteration(*table, entries);
      defined.insert(table->object->name);
    } else if (const sql::ObjectPtr object = sql::object_of(one)) {
      auto entry = std::ranges::find(entries, object->name, &ObjectEntry::name);
      if (entry == entries.end()) {
        entry = entries.insert(entries.begin() + static_cast<ptrdiff_t>(rest.insert_at++), new_entry(*object, options));
      }
      // A statement that is repeated unchanged keeps its planner version, and therefore its columns.
      const auto removed = std::ranges::find(rest.removed, object->name, &ObjectEntry::name);
      const ObjectEntry& old = removed == rest.removed.end() ? *entry : *removed;
      entry->planner = old.sql == object->text ? old.planner : sql::kPlannerVersion;
      if (old.kind == entry->kind) entry->acknowledgements = old.acknowledgements;
      entry->sql = object->text;
      entry->resolution = object->resolution;
      if (old.kind == entry->kind) entry->withdrawals = old.withdrawals;
      if (old.kind == entry->kind) entry->silences = old.silences;
      const bool stays_paused = object->source_connector != nullptr && old.pause && old.pause->cause == Pause::Cause::kUser;
      entry->pause = stays_paused ? old.pause : std::nullopt;
      // A table is removed with the unit of its source.
      if (const auto source = std::ranges::find(entries, object->parent, &ObjectEntry::name); source != entries.end()) {
        entry->unit = source->unit;
        entry->origin = source->origin;
        entry->load = source->load;
      }
      set_owner(*entry, owners.author);
      defined.insert(object->name);
    }
  }
  drop_orphaned_indexes(rest);
  sort_entries(defined, rest);
  return defined;
}

void apply_pauses(const std::vector<sql::Prepared>& prepared, ObjectsFile& file) {
  for (const sql::Prepared& one : prepared) {
    const auto* const change = std::get_if<sql::SetPaused>(&one.what);
    const auto entry = change == nullptr ? file.objects.end() : std::ranges::find(file.objects, change->name, &ObjectEntry::name);
    if (entry == file.objects.end()) continue;
    if (!change->is_paused) {
      entry->pause.reset();
    } else if (!entry->pause || entry->pause->cause == Pause::Cause::kMemory || entry->pause->awaits_choice) {
      entry->pause = Pause{Pause::Cause::kUser, fmt::format("paused by a user; {} resumes it", resume_statement(*entry))};
    }
    for (ObjectEntry& saved : file.saved) {
      if (saved.name == entry->name && saved.is_view() && !saved.has_dropped_input() && !entry->has_dropped_input())
        saved.pause = entry->pause;
    }
  }
}

void apply_resends(const std::vector<sql::Prepared>& prepared, int64_t now_us, ObjectsFile& file) {
  for (const sql::Prepared& one : prepared) {
    const auto* const resend = one.is_skipped ? nullptr : std::get_if<sql::Resend>(&one.what);
    const auto entry = resend == nullptr ? file.objects.end() : std::ranges::find(file.objects, resend->name, &ObjectEntry::name);
    if (entry != file.objects.end()) entry->resent_us = std::max(now_us, entry->resent_us + 1);
  }
}

bool apply_crashes(const std::map<std::string, std::string>& crashed, ObjectsFile& file) {
  bool is_changed = false;
  for (ObjectEntry* const version : all_versions(file)) {
    ObjectEntry& entry = *version;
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
