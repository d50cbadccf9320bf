#include "weir/engine/ddl/version_statements.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/output_effects.h"
#include "weir/engine/catalog/saved_versions.h"
#include "weir/engine/catalog/state_reuse.h"
#include "weir/engine/query_error.h"
#include "weir/sql/parser/lexer.h"

namespace weir::engine {
namespace {

std::unexpected<Error> no_saved_version(const Objects& objects, const std::string& name) {
  const ObjectEntry* const entry = objects.entry(name);
  if (entry != nullptr && entry->frozen)
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("{} \"{}\" waits for the edit of a view; revert that view instead", name_of(entry->kind), name));
  return fail(
      SqlState::kObjectNotInPrerequisiteState,
      fmt::format("\"{}\" has no saved version; to undo an edit that lost nothing, run the previous statement again", name));
}

// Repeated REVERTs go back in time, so a version that was itself reverted comes last.
const ObjectEntry* version_to_revert_to(const Objects& objects, const std::string& name) {
  const ObjectEntry* const current = objects.entry(name);
  if (current != nullptr && current->kind != sql::ObjectKind::kMaterializedView)
    return current->frozen && current->frozen->awaited.contains(name) ? current : nullptr;
  const auto is_reverted = [](const ObjectEntry& saved) { return saved.frozen->cause == FrozenVersion::Cause::kReverted; };
  const ObjectEntry* found = nullptr;
  for (const ObjectEntry& saved : objects.file.saved) {
    if (saved.name == name && (current == nullptr || saved.is_view()) &&
        (found == nullptr || is_reverted(*found) || !is_reverted(saved)))
      found = &saved;
  }
  return found;
}

bool reads_version(const ObjectEntry& reader, const ObjectEntry& view) {
  const VersionIds::value_type id(view.name, view.frozen->since_us);
  return std::ranges::count(reader.frozen->inputs, id) + std::ranges::count(reader.frozen->awaited, id) > 0;
}

// The versions of the same edit that are connected with `first`.
std::vector<const ObjectEntry*> connected_versions(const Objects& objects, const ObjectEntry& first) {
  std::vector<const ObjectEntry*> found{&first};
  for (size_t i = 0; i < found.size(); ++i) {
    for (const auto* const entries : {&objects.file.saved, &objects.file.objects}) {
      for (const ObjectEntry& other : *entries) {
        if (!other.frozen || other.frozen->since_us != first.frozen->since_us || std::ranges::count(found, &other) > 0) continue;
        const bool is_reader = reads_version(other, *found[i]) && objects.entry(other.name) != nullptr;
        if (is_reader || reads_version(*found[i], other)) found.push_back(&other);
      }
    }
  }
  return found;
}

// `statement` is a valid CREATE statement.
std::string as_replacement(std::string statement) {
  const std::string original = statement;
  const std::vector<sql::Token> tokens = sql::tokens_of(original);
  if (tokens[1].is_word("or")) return statement;
  const size_t name = tokens[1].is_word("materialized") ? 3 : 2;
  if (tokens[name].is_word("if") && tokens[name + 1].is_word("not"))
    statement.erase(tokens[name].at.begin, tokens[name + 3].at.begin - tokens[name].at.begin);
  return statement.insert(tokens[0].at.end, " OR REPLACE");
}

Result<void> discard_versions(const Objects& before, const sql::ChangeVersion& discard, const EditRequest& request,
                              ObjectsFile& file) {
  if (before.entry(discard.name) == nullptr && !discard.if_exists &&
      std::ranges::count(file.saved, discard.name, &ObjectEntry::name) == 0)
    return fail(SqlState::kUndefinedTable, fmt::format("relation \"{}\" does not exist", discard.name));
  for (const ObjectEntry* const needed : needed_versions(before, waiting_outputs(before))) {
    if (needed->name != discard.name || request.accepted.contains(discard.name)) continue;
    return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format(
            "cannot discard a saved version of \"{}\", because sinks or alerts still read it; accept or revert the edit first",
            discard.name));
  }
  for (ObjectEntry& saved : file.saved) {
    if (saved.name == discard.name) saved.frozen->cause = FrozenVersion::Cause::kInput;
  }
  return {};
}

// A sink or an alert that waits for ACCEPT runs its earlier statement, whose inputs the catalog no longer lists as dependencies.
Result<void> check_no_waiting_reader(const Objects& before, const sql::DropObjects& drop, const EditRequest& request) {
  for (const ObjectEntry* const waiting : waiting_outputs(before)) {
    if (waiting->has_dropped_input() || request.dropped.contains(waiting->name)) continue;
    const Names inputs = inputs_of_running(before, *waiting);
    for (const std::string& name : drop.names) {
      if (!request.discarded.contains(name) || !inputs.contains(name)) continue;
      return fail(
          query_error(SqlState::kDependentObjectsStillExist,
                      fmt::format("cannot drop \"{}\", because a sink or an alert reads it until an edit is accepted", name),
                      "Accept or revert that edit first, or pause the reader with FORCE."));
    }
  }
  return {};
}

}  // namespace

const sql::ChangeVersion* find_revert(const std::vector<sql::Prepared>& prepared) {
  for (const sql::Prepared& one : prepared) {
    const auto* const change = std::get_if<sql::ChangeVersion>(&one.what);
    if (change != nullptr && !one.is_skipped && change->action == sql::VersionAction::kRevert) return change;
  }
  return nullptr;
}

Result<Reversion> plan_reversion(const Objects& objects, const sql::ChangeVersion& revert) {
  Reversion reversion;
  const ObjectEntry* const wanted = version_to_revert_to(objects, revert.name);
  if (wanted == nullptr && revert.if_exists && objects.entry(revert.name) == nullptr) return reversion;
  if (wanted == nullptr) return no_saved_version(objects, revert.name);
  if (wanted->is_saved()) reversion.versions[wanted->name] = wanted->frozen->since_us;
  Names stated;
  for (const ObjectEntry* const version : connected_versions(objects, *wanted)) {
    if (version->is_saved() && needed_versions(objects, {wanted}).contains(version))
      reversion.versions[version->name] = version->frozen->since_us;
    const sql::Catalog earlier = catalog_of(version->recipe);
    for (const std::string& name : earlier.dependency_order()) {
      const sql::ObjectPtr object = earlier.find(name);
      const ObjectEntry* const now = objects.entry(name);
      const bool was_edited = name == version->name || std::ranges::count(version->frozen->edited, name) > 0;
      // These hold records of their own, which an earlier statement could lose.
      const bool holds_records =
          object->kind == sql::ObjectKind::kTable || object->source_connector != nullptr || !object->parent.empty();
      if (!was_edited || holds_records || (now != nullptr && now->sql == object->text) || !stated.insert(name).second) continue;
      reversion.sql += (now == nullptr ? object->text : as_replacement(object->text)) + "\n;\n";
      reversion.origins.push_back(version);
      const auto saved = std::ranges::find(objects.file.saved, name, &ObjectEntry::name);
      const ObjectEntry* const input = now != nullptr || saved == objects.file.saved.end() ? now : &*saved;
      if (name != version->name && input != nullptr) reversion.origins.push_back(input);
    }
  }
  return reversion;
}

Result<void> add_version_statements(const Objects& before, const std::vector<sql::Prepared>& prepared, ObjectsFile& file,
                                    EditRequest& request) {
  for (const sql::Prepared& one : prepared) {
    if (one.is_skipped) continue;
    if (const auto* const drop = std::get_if<sql::DropObjects>(&one.what)) {
      for (const std::string& name : drop->names) {
        request.dropped.insert(name);
        // A saved version has its own copies of plain views and functions.
        const sql::ObjectPtr object = before.catalog.find(name);
        if (object != nullptr && object->plan != nullptr && object->kind != sql::ObjectKind::kView)
          request.discarded.insert(name);
      }
    }
    const auto* const change = std::get_if<sql::ChangeVersion>(&one.what);
    if (change == nullptr) continue;
    if (change->action == sql::VersionAction::kAccept) request.accepted.insert(change->name);
    if (change->action == sql::VersionAction::kRebuild) request.rebuilt.insert(change->name);
    if (change->action == sql::VersionAction::kDiscard) WEIR_CHECK(discard_versions(before, *change, request, file));
  }
  for (const sql::Prepared& one : prepared) {
    const auto* const drop = std::get_if<sql::DropObjects>(&one.what);
    if (drop != nullptr && !one.is_skipped && !drop->is_forced) WEIR_CHECK(check_no_waiting_reader(before, *drop, request));
  }
  return {};
}

void add_table_switch(const Objects& before, const sql::Object& table, bool keeps_rows, EditRequest& request) {
  (keeps_rows ? request.copied_table : request.truncated_table) = table.name;
  request.discarded.insert(table.name);
  // No history is left to protect for an output that reads only this table.
  for (const ObjectEntry* const waiting : waiting_outputs(before)) {
    const Names inputs = dependencies_of(before.catalog, waiting->name);
    const auto is_other_topic = [&](const std::string& name) {
      const sql::ObjectPtr input = before.catalog.find(name);
      return name != table.name && (input == nullptr || !input->topic.empty());
    };
    if (inputs.contains(table.name) && (request.accepts_all || std::ranges::none_of(inputs, is_other_topic)))
      request.accepted.insert(waiting->name);
  }
}

Result<void> check_table_switch(const Objects& before, const ChangePlan& plan, const std::vector<ObjectChange>& visible,
                                const EditRequest& request) {
  if (!request.switches_table() || request.accepts_all) return {};
  const bool is_copy = !request.copied_table.empty();
  const auto reject = [&](const std::string& reason) {
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("cannot {} table \"{}\", because {}, and that could not be reverted; {}, or accept the loss with "
                            "weir sql load --yes -e STATEMENT",
                            is_copy ? "rewrite" : "truncate", is_copy ? request.copied_table : request.truncated_table, reason,
                            is_copy ? "add a column instead" : "use a table with a primary key"));
  };
  const auto loses_results = [](const ObjectChange& change) {
    return change.loses_records && change.kind != sql::ObjectKind::kAlert;
  };
  if (const auto lossy = std::ranges::find_if(visible, loses_results); lossy != visible.end()) {
    return reject(fmt::format("{} \"{}\" would be rebuilt with loss{}", name_of(lossy->kind), lossy->name,
                              lossy->loss.empty() ? "" : " (" + lossy->loss + ")"));
  }
  if (std::ranges::any_of(plan.changes, loses_results)) return reject("an object that reads it would be rebuilt with loss");
  // An alert recognizes the rows that have fired by their values.
  const auto may_fire_again = [&](const std::string& name) {
    const DataflowDefinition* const rebuilt = plan.next.dataflow(name);
    return rebuilt != nullptr && notifies_old_rows(*rebuilt);
  };
  if (request.converts_values && std::ranges::any_of(plan.new_dataflows, may_fire_again))
    return reject("an alert that reads it could notify about the converted rows again");
  if (is_copy && plan.next.file.saved.size() < before.file.saved.size())
    return reject("saved versions that read it would be discarded");
  return {};
}

}  // namespace weir::engine
