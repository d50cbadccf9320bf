#include "weir/engine/objects.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::engine {

Result<Objects> Objects::of(ObjectsFile file) {
  Objects objects;
  for (const ObjectEntry& entry : file.objects) {
    const Result<std::vector<sql::Prepared>> prepared = sql::prepare(entry.sql, objects.catalog);
    if (!prepared) return fail(prepared.error().within(fmt::format("{} \"{}\"", entry.kind, entry.name)));
    for (const sql::Prepared& one : *prepared) objects.definitions.add(one);
  }
  objects.file = std::move(file);
  return objects;
}

const ObjectEntry* Objects::entry(std::string_view name) const {
  const auto found = std::ranges::find(file.objects, name, &ObjectEntry::name);
  return found == file.objects.end() ? nullptr : &*found;
}

std::vector<PartDefinition> Objects::parts_of(uint64_t id) const {
  std::vector<PartDefinition> parts;
  std::vector<std::string> beside;
  for (const ObjectEntry& entry : file.objects) {
    if (entry.job != id || id == 0) continue;
    // What a view changes depends on how epochs were cut. What an alert tells must not: it computes the views that it reads.
    const bool is_own = definitions.part(entry.name)->is_alert();
    PartDefinition part = definitions.for_job(entry.name, is_own ? std::vector<std::string>() : beside);
    if (is_own) {
      if (entry.since_us > 0) std::get<alert::Definition>(part.what).sends_from_us = entry.since_us;
    } else {
      beside.push_back(entry.name);
    }
    parts.push_back(std::move(part));
  }
  return parts;
}

}  // namespace weir::engine
