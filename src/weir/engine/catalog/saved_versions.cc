#include "weir/engine/catalog/saved_versions.h"

#include <algorithm>
#include <map>

#include "weir/base/assert.h"
#include "weir/engine/catalog/state_reuse.h"

namespace weir::engine {

VersionEdit::VersionEdit(const Objects& objects_before, Objects& next_objects, int64_t now_us)
    : before(objects_before), next(next_objects), id(now_us) {
  for (const auto* const entries : {&before.file.objects, &before.file.saved}) {
    for (const ObjectEntry& entry : *entries)
      id = std::max({id, entry.history.built_us + 1, entry.frozen ? entry.frozen->since_us + 1 : 0});
  }
}

ObjectEntry VersionEdit::frozen(const ObjectEntry& old, FrozenVersion::Cause cause) const {
  ObjectEntry version = old;
  if (old.frozen) return version;
  version.recipe.statements = before.statements_of(old);
  version.previous.reset();
  version.frozen = {.since_us = id, .cause = cause};
  for (const std::string& name : dependencies_of(before.catalog, old.name)) {
    const ObjectEntry* const was = before.entry(name);
    const ObjectEntry* const now = next.entry(name);
    if (was != nullptr && (now == nullptr || now->sql != was->sql)) version.frozen->edited.push_back(name);
  }
  return version;
}

void VersionEdit::save(const ObjectEntry& old, FrozenVersion::Cause cause) const {
  WEIR_ASSERT(old.is_view() || cause == FrozenVersion::Cause::kDropped, old.name);
  if (before.dataflow(old) == nullptr || next.saved_version(old.name, id) != nullptr) return;
  ObjectEntry& saved = next.file.saved.emplace_back(frozen(old, cause));
  if (old.is_view()) return;
  saved.frozen = {.since_us = id, .cause = cause, .inputs = saved.frozen->inputs, .edited = saved.frozen->edited};
  saved.pause = Pause{Pause::Cause::kUser, "paused: its file no longer defines it"};
}

void VersionEdit::save_inputs(FunctionRef<bool(const std::string& view)> is_changed) const {
  for (auto* const entries : {&next.file.objects, &next.file.saved}) {
    for (size_t i = 0; i < entries->size(); ++i) {  // save() appends
      const ObjectEntry* const old =
          (*entries)[i].frozen ? before.version_in_job((*entries)[i].name, (*entries)[i].job) : nullptr;
      const DataflowDefinition* const running = old == nullptr ? nullptr : before.dataflow(*old);
      if (running == nullptr) continue;
      for (const streams::ViewLayout& view : running->views) {
        const ObjectEntry* const input = before.entry(view.name);
        if (input == nullptr || input->kind != sql::ObjectKind::kMaterializedView || !is_changed(view.name)) continue;
        // A dropped sink or alert does not run, so no view is kept running for it.
        const bool is_dropped = (*entries)[i].is_saved() && (*entries)[i].is_output();
        if ((*entries)[i].frozen->inputs.emplace(view.name, id).second && !is_dropped) save(*input, FrozenVersion::Cause::kInput);
      }
    }
  }
}

std::vector<ObjectEntry*> all_versions(ObjectsFile& file) {
  std::vector<ObjectEntry*> all;
  for (auto* const entries : {&file.objects, &file.saved}) {
    for (ObjectEntry& entry : *entries) all.push_back(&entry);
  }
  return all;
}

void remove_restored_versions(const VersionIds& restored, ObjectsFile& file) {
  if (restored.empty()) return;
  const auto is_restored = [&](const VersionIds::value_type& version) { return std::ranges::count(restored, version) > 0; };
  std::erase_if(file.saved, [&](const ObjectEntry& saved) { return is_restored({saved.name, saved.frozen->since_us}); });
  for (ObjectEntry* const entry : all_versions(file)) {
    if (entry->frozen) std::erase_if(entry->frozen->inputs, is_restored);
  }
}

void discard_saved_versions(const Names& names, ObjectsFile& file) {
  if (names.empty()) return;
  std::erase_if(file.saved, [&](const ObjectEntry& saved) {
    return std::ranges::any_of(saved.recipe.statements, [&](const StoredStatement& statement) {
      return std::ranges::any_of(sql::outline_of(statement.sql).creates,
                                 [&](const std::string& name) { return names.contains(name); });
    });
  });
}

std::set<const ObjectEntry*> needed_versions(const Objects& objects, std::vector<const ObjectEntry*> readers) {
  std::set<const ObjectEntry*> needed;
  while (!readers.empty()) {
    const ObjectEntry* const reader = readers.back();
    readers.pop_back();
    if (reader == nullptr || (reader->is_saved() && !needed.insert(reader).second)) continue;
    for (const VersionIds* const ids : {&reader->frozen->inputs, &reader->frozen->awaited}) {
      for (const auto& [name, since_us] : *ids) readers.push_back(objects.saved_version(name, since_us));
    }
  }
  return needed;
}

std::vector<const ObjectEntry*> waiting_outputs(const Objects& objects) {
  std::vector<const ObjectEntry*> waiting;
  for (const ObjectEntry& entry : objects.file.objects) {
    if (entry.frozen) waiting.push_back(&entry);
  }
  return waiting;
}

std::set<const ObjectEntry*> retained_versions(const Objects& objects, int64_t now_us) {
  using Cause = FrozenVersion::Cause;
  if (objects.file.saved.empty()) return {};
  struct Retained {
    std::vector<const ObjectEntry*> newest;
    std::vector<const ObjectEntry*> reverted;
    const ObjectEntry* oldest = nullptr;
    const ObjectEntry* before_loss = nullptr;
  };
  std::map<std::string_view, Retained> views;
  for (const ObjectEntry& saved : objects.file.saved) {
    const Cause cause = saved.frozen->cause;
    if (cause == Cause::kInput || now_us - saved.frozen->since_us >= kSavedVersionUs) continue;
    Retained& view = views[saved.name];
    std::vector<const ObjectEntry*>& newest = cause == Cause::kReverted ? view.reverted : view.newest;
    if (newest.size() == kNewestVersionsMax) newest.erase(newest.begin());
    newest.push_back(&saved);
    if (cause == Cause::kReverted) continue;
    if (view.oldest == nullptr) view.oldest = &saved;
    if (view.before_loss == nullptr && (cause == Cause::kRebuilt || cause == Cause::kDropped)) view.before_loss = &saved;
  }
  std::vector<const ObjectEntry*> readers = waiting_outputs(objects);
  for (const auto& [name, view] : views) {
    readers.insert(readers.end(), view.newest.begin(), view.newest.end());
    readers.insert(readers.end(), view.reverted.begin(), view.reverted.end());
    readers.insert(readers.end(), {view.oldest, view.before_loss});
  }
  return needed_versions(objects, std::move(readers));
}

void expire_saved_versions(Objects& objects, int64_t now_us) {
  std::vector<ObjectEntry> retained;
  for (const ObjectEntry* const saved : retained_versions(objects, now_us)) retained.push_back(*saved);  // in their order
  objects.file.saved = std::move(retained);
}

}  // namespace weir::engine
