// Maintains the saved versions of views, and the sinks and alerts that wait on them. Pure.
//
// Invariants:
// - A frozen dataflow never reads a view whose results an edit has changed since it was frozen: that view is saved for it.
// - A saved version does not expire while a frozen dataflow reads it.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/engine/catalog/objects.h"
#include "weir/engine/catalog/visible_objects.h"

namespace weir::engine {

inline constexpr int64_t kSavedVersionDays = 30;
inline constexpr size_t kNewestVersionsMax = 3;  // a mistake and two attempts to correct it can be undone
inline constexpr int64_t kSavedVersionUs = kSavedVersionDays * 24 * 3600 * 1'000'000;

// One edit. `next` has the statements after it.
struct VersionEdit {
  VersionEdit(const Objects& objects_before, Objects& next_objects, int64_t now_us);

  // Returns `old` as it keeps running after this edit.
  ObjectEntry frozen(const ObjectEntry& old, FrozenVersion::Cause cause) const;
  // Does nothing if the dataflow is invalid, or if this edit has saved it already. A saved sink or alert is paused.
  void save(const ObjectEntry& old, FrozenVersion::Cause cause) const;
  // Saves the changed views that frozen dataflows read, and makes these read the saved versions.
  void save_inputs(FunctionRef<bool(const std::string& view)> is_changed) const;

  const Objects& before;
  Objects& next;
  int64_t id;  // FrozenVersion::since_us
};

// The objects, then the saved versions.
std::vector<ObjectEntry*> all_versions(ObjectsFile& file);
// Removes saved versions that have become current again. Their readers follow them.
void remove_restored_versions(const VersionIds& restored, ObjectsFile& file);
// Removes the saved versions of these views, and those that depend on one of these relations.
void discard_saved_versions(const Names& names, ObjectsFile& file);
// The saved versions that `readers` need, directly or through others, and those among `readers`.
std::set<const ObjectEntry*> needed_versions(const Objects& objects, std::vector<const ObjectEntry*> readers);
std::vector<const ObjectEntry*> waiting_outputs(const Objects& objects);
// The saved versions that have not expired. Of each view, they are the kNewestVersionsMax newest, the oldest, the oldest before a
// loss, and the kNewestVersionsMax newest that were reverted.
std::set<const ObjectEntry*> retained_versions(const Objects& objects, int64_t now_us);
void expire_saved_versions(Objects& objects, int64_t now_us);

}  // namespace weir::engine
