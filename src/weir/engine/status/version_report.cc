#include "weir/engine/status/reports.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/columnar/time/time_text.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/saved_versions.h"

namespace weir::engine {
namespace {

std::string version_time_text(int64_t us) { return columnar::timestamptz_text(us - us % 1'000'000); }

bool lacks_saved_input(const Objects& objects, const ObjectEntry& reader) {
  return std::ranges::any_of(reader.frozen->inputs,
                             [&](const auto& id) { return objects.saved_version(id.first, id.second) == nullptr; });
}

}  // namespace

void add_waiting_warning(const Objects& objects, const ObjectEntry& entry, WarningSubject& subject) {
  if (entry.frozen) {
    subject.awaited_edit = fmt::format("{}; to move it, run {}",
                                       lacks_saved_input(objects, entry)
                                           ? "receives no changes, because the saved version that it waits on was discarded"
                                           : "stays on its previous version, because an edit has lost history",
                                       alter_statement(entry, "ACCEPT"));
    return;
  }
  if (std::ranges::count(objects.file.saved, entry.name, &ObjectEntry::name) == 0) return;
  const auto awaits_it = [&](const ObjectEntry* output) { return output->frozen->awaited.contains(entry.name); };
  if (std::ranges::none_of(waiting_outputs(objects), awaits_it)) return;
  subject.awaited_edit =
      fmt::format("was rebuilt with loss, and its sinks and alerts stay on the previous version; run {} or REVERT",
                  alter_statement(entry, "ACCEPT"));
}

std::string saved_version_text(const Objects& objects, const ObjectEntry& saved) {
  const int64_t since_us = saved.frozen->since_us;
  const std::string end =
      needed_versions(objects, waiting_outputs(objects)).contains(&saved) ? "while sinks or alerts wait for ACCEPT"
      : saved.frozen->cause == FrozenVersion::Cause::kInput               ? "while another saved version reads it"
                                                            : "until " + version_time_text(since_us + kSavedVersionUs);
  const bool lacks_memory = saved.pause && saved.pause->cause == Pause::Cause::kMemory;
  return fmt::format("saved version from {}, kept {}{}", version_time_text(since_us), end,
                     lacks_memory ? "; paused for lack of memory" : "");
}

Task<std::string> with_versions(const DeploymentStatus* deployment, Privileges* privileges, const sql::TextResult* description,
                                const auth::Caller* caller) {
  const std::string& name = description->described;
  std::vector<streams::EditOffset> offsets = deployment->report(name).value_or(ObjectReport()).edit_offsets;
  std::vector<std::string> topics;
  for (const streams::EditOffset& edit : offsets) topics.push_back(edit.topic);
  const Names visible = co_await privileges->allowed_topics(caller, auth::Permission::kDescribe, std::move(topics));
  std::erase_if(offsets, [&](const streams::EditOffset& edit) { return !visible.contains(edit.topic); });

  const Objects& objects = deployment->objects();
  std::string comments;
  if (const ObjectEntry* const entry = objects.entry(name); entry != nullptr && entry->history.edited_us != 0) {
    comments += fmt::format("-- this definition applies since {}\n", version_time_text(entry->history.edited_us));
    for (const streams::EditOffset& edit : offsets)
      comments += fmt::format("--   topic \"{}\", partition {}: from offset {}\n", edit.topic, edit.partition, edit.offset);
  }
  for (const ObjectEntry& saved : objects.file.saved) {
    if (saved.name == name) comments += fmt::format("-- {} (job {})\n", saved_version_text(objects, saved), saved.job);
  }
  co_return description->text + (comments.empty() || description->text.ends_with('\n') ? "" : "\n") + comments;
}

}  // namespace weir::engine
