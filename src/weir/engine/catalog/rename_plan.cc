#include "weir/engine/catalog/rename_plan.h"

#include <algorithm>
#include <optional>
#include <string>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/saved_versions.h"
#include "weir/sql/parser/parser.h"
#include "weir/sql/statement_rewrite.h"

namespace weir::engine {
namespace {

void rename_in_recipe(PlanRecipe& recipe, const std::string& from, const std::string& to, std::string_view schema) {
  for (StoredStatement& statement : recipe.statements) statement.sql = sql::with_renamed_object(statement.sql, from, to, schema);
  if (recipe.not_inlined) std::ranges::replace(*recipe.not_inlined, from, to);
}

void rename_in_frozen(FrozenVersion& frozen, const std::string& from, const std::string& to) {
  std::ranges::replace(frozen.edited, from, to);
  for (VersionIds* const ids : {&frozen.inputs, &frozen.awaited}) {
    if (const auto renamed = ids->extract(from)) ids->emplace(to, renamed.mapped());
  }
}

void rename_in_file(ObjectsFile& file, const std::string& from, const std::string& to, std::string_view schema, int64_t now_us) {
  // A statement that names a dropped object is to read the next object of that name.
  const bool exists = std::ranges::find(file.objects, from, &ObjectEntry::name) != file.objects.end();
  for (ObjectEntry* const version : all_versions(file)) {
    ObjectEntry& entry = *version;
    if (entry.frozen) rename_in_frozen(*entry.frozen, from, to);
    if (exists || entry.is_saved()) entry.sql = sql::with_renamed_object(entry.sql, from, to, schema);
    rename_in_recipe(entry.recipe, from, to, schema);
    if (entry.previous) rename_in_recipe(entry.previous->recipe, from, to, schema);
    if (entry.name != from) continue;
    entry.identity = entry.identity_or_name();
    entry.name = to;
    // The file could no longer define it, and would drop it.
    if (const std::string prefix = entry.load ? sql::schema_prefix(entry.load->schema) : "";
        from.starts_with(prefix) && !to.starts_with(prefix)) {
      entry.unit.clear();
      entry.origin.clear();
      entry.load.reset();
    }
    // A subscription to the new name must notice that it now means another view.
    if (entry.kind == sql::ObjectKind::kMaterializedView) entry.since_us = now_us;
    if (!entry.pause || entry.pause->cause != Pause::Cause::kUser || entry.is_saved()) continue;
    entry.pause.reset();  // its reason contains the name
    apply_pauses({{"", sql::SetPaused{to}}}, file);
  }
}

// The part of Dataflow::plan_text() that contains names.
std::string named_plan_text(const DataflowDefinition& dataflow, const streams::PlanNode& plan) {
  return dataflow.is_alert() ? streams::text_of(plan) : streams::state_text_of(plan);
}

std::unexpected<Error> rename_would_lose_state(const ObjectEntry& entry) {
  return fail(SqlState::kObjectNotInPrerequisiteState,
              fmt::format("cannot rename, because {} \"{}\" could not continue from its state; drop or replace it first",
                          name_of(entry.kind), entry.name));
}

// Verifies that one version of a dataflow has the same plan apart from names, and records how its job's log changes.
Result<void> rename_version(const Objects& before, const ObjectEntry& old, const ObjectEntry& entry, bool is_previous,
                            RenamePlan& plan) {
  const DataflowDefinition* const was = before.dataflow(old, is_previous);
  if (was == nullptr) return {};
  const std::string& name = entry.name;
  const DataflowDefinition* const now = plan.next.dataflow(entry, is_previous);
  if (now == nullptr) return rename_would_lose_state(old);
  streams::PlanPtr expected = was->plan();
  for (const auto& [from, to] : plan.renames.names) expected = sql::with_renamed_leaves(expected, from, to);
  streams::LogRenames::Replacement texts{named_plan_text(*was, *was->plan()), named_plan_text(*now, *now->plan())};
  if (texts.second != named_plan_text(*was, *expected)) return rename_would_lose_state(old);
  if (name == old.name && texts.first == texts.second) return {};
  const uint64_t origin = is_previous ? old.previous->job : old.job;
  auto job = std::ranges::find_if(plan.jobs, [&](const auto& one) { return one.second.origin == origin; });
  if (job == plan.jobs.end()) job = plan.jobs.emplace(plan.next.file.next_job++, RenamePlan::Job{origin, plan.renames}).first;
  job->second.renames.plans.emplace(name, std::move(texts));
  return {};
}

}  // namespace

bool is_rename(const sql::Prepared& prepared) { return std::holds_alternative<sql::RenameObject>(prepared.what); }

Result<RenamePlan> plan_renames(const Objects& before, const std::vector<sql::Prepared>& prepared, int64_t now_us) {
  RenamePlan plan;
  for (const sql::Prepared& one : prepared) {
    if (one.is_skipped) continue;
    const auto& rename = std::get<sql::RenameObject>(one.what);
    auto names = rename.indexes;
    names.emplace(names.begin(), rename.from, rename.to);
    for (const auto& [from, to] : names) {
      // Recipes and logs may still have a dropped object with the new name.
      plan.renames.names.emplace_back(to, fmt::format("{} (dropped {}-{})", to, now_us, plan.renames.names.size()));
      plan.renames.names.emplace_back(from, to);
    }
  }
  ObjectsFile file = before.file;
  for (const auto& [from, to] : plan.renames.names) rename_in_file(file, from, to, before.catalog.schema_of(to), now_us);
  plan.next = Objects::of(std::move(file), &before);
  for (size_t i = 0; i < before.file.objects.size(); ++i) {
    const ObjectEntry& old = before.file.objects[i];
    const ObjectEntry& entry = plan.next.file.objects[i];
    if (before.invalid.contains(old.name) ? entry.job != 0 && entry.sql != old.sql : plan.next.invalid.contains(entry.name))
      return rename_would_lose_state(old);
    WEIR_CHECK(rename_version(before, old, entry, false, plan));
    if (old.previous) WEIR_CHECK(rename_version(before, old, entry, true, plan));
    // The table keeps its topic, so a new table with the old name needs another one.
    std::vector<TableTopic>& topics = plan.next.file.table_topics;
    const bool leaves_topic =
        entry.kind == sql::ObjectKind::kTable && entry.name != old.name && before.catalog.find(old.name)->topic == old.name;
    if (leaves_topic && find_table_topic(topics, {old.name}) == nullptr) topics.push_back({old.name});
  }
  for (size_t i = 0; i < before.file.saved.size(); ++i)
    WEIR_CHECK(rename_version(before, before.file.saved[i], plan.next.file.saved[i], false, plan));
  for (const auto& [id, job] : plan.jobs) {
    for (ObjectEntry* const entry : all_versions(plan.next.file)) {
      if (entry->job == job.origin) entry->job = id;
      if (entry->previous && entry->previous->job == job.origin) entry->previous->job = id;
    }
  }
  return plan;
}

Warnings rename_warnings(const Objects& before, const Objects& next, const sql::RenameObject& rename, bool has_acls) {
  const ObjectEntry* const old = before.entry(rename.from);
  const ObjectEntry* const now = next.entry(rename.to);
  Warnings warnings;
  if (old == nullptr) return warnings;
  if (!old->unit.empty() && (now == nullptr || !now->unit.empty())) {
    append_warning(warnings, fmt::format("\"{}\" is defined in \"{}\"; change its name there too, or the next load drops it",
                                         old->name, old->unit));
  }
  const auto is_copy = [](const ObjectEntry* entry) { return entry != nullptr && entry->load && !entry->load->is_live; };
  if (is_copy(old) && now != nullptr && !is_copy(now)) {
    for (const std::string& input : next.catalog.find(now->name)->reads) {
      if (is_copy(next.entry(input)))
        append_warning(warnings, fmt::format("\"{}\" still reads \"{}\", which is part of a copy", now->name, input));
    }
  }
  const std::string& topic = before.catalog.find(old->name)->topic;
  const std::string_view of_topic = before.catalog.schema_of(topic);
  if (has_acls && !topic.empty() && before.catalog.schema_of(rename.from) != before.catalog.schema_of(rename.to) &&
      of_topic != before.catalog.schema_of(rename.to)) {
    append_warning(warnings,
                   fmt::format("\"{}\" keeps its topic \"{}\": whoever may use that topic still can, and the privileges on "
                               "the new schema do not cover it",
                               rename.to, topic));
  }
  return warnings;
}

std::vector<std::string_view> split_at_renames(std::string_view text) {
  const sql::SourceText source(text);
  sql::TokenStream in(source);
  std::vector<std::string_view> runs;
  std::optional<bool> renames;
  size_t begin = 0;
  for (auto next = sql::parse_statement(in); next && *next; next = sql::parse_statement(in)) {
    const bool is_renaming = std::holds_alternative<sql::RenameStatement>((*next)->what);
    if (renames && *renames != is_renaming) {
      runs.push_back(text.substr(begin, (*next)->at.begin - begin));
      begin = (*next)->at.begin;
    }
    renames = is_renaming;
  }
  runs.push_back(text.substr(begin));
  return runs;
}

}  // namespace weir::engine
