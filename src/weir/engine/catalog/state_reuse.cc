#include "weir/engine/catalog/state_reuse.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/engine/catalog/continuation.h"
#include "weir/engine/catalog/planner_differences.h"
#include "weir/sql/parser/query_syntax.h"
#include "weir/sql/resolution.h"
#include "weir/sql/statement_rewrite.h"
#include "weir/sql/table_text.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/source/source_columns.h"

namespace weir::engine {
namespace {

// The maximum size of an alert's plan with the views of its job inlined. A larger alert subscribes to those views instead.
constexpr size_t kInlinedStepsMax = 100'000;

void use_logical_plan(sql::Prepared& prepared) {
  if (auto* const view = std::get_if<sql::CreateMaterializedView>(&prepared.what)) view->view.plan = view->object->logical_plan;
  if (auto* const sink = std::get_if<sql::CreateSink>(&prepared.what)) sink->sink.plan = sink->object->logical_plan;
  if (auto* const alert = std::get_if<sql::CreateAlert>(&prepared.what)) alert->plan = alert->object->logical_plan;
}

// The options of the materialized views that the dataflow `name` recomputes.
std::string inlined_options_text(const sql::Catalog& catalog, const std::string& name,
                                 const std::vector<std::string>& not_inlined) {
  std::set<std::string> seen(not_inlined.begin(), not_inlined.end());
  std::string text;
  for (std::vector<std::string> open = catalog.find(name)->reads; !open.empty();) {
    const sql::ObjectPtr read = catalog.find(open.back());
    open.pop_back();
    if (read == nullptr || !seen.insert(read->name).second) continue;
    open.insert(open.end(), read->reads.begin(), read->reads.end());
    const sql::StateOptions& options = read->state_options;
    if (options == sql::StateOptions()) continue;
    text +=
        fmt::format("\n{} {} {} {}", read->name, options.ttl_us.value_or(0), options.lateness_us, options.emits_on_window_close);
  }
  return text;
}

// The result signature that the current planner gives these statements, or that of `dataflow` if the planner rejects them. It is
// taken from the logical plans, because the text of a method depends on the positions of columns that it does not read.
std::string current_signature(const DataflowDefinition& dataflow, const PlanRecipe& recipe) {
  sql::Catalog catalog;
  catalog.set_plans_stored_text(true);
  Definitions definitions;
  std::vector<std::string_view> texts;
  for (const StoredStatement& statement : recipe.statements) texts.emplace_back(statement.sql);
  for (size_t i = 0; i < texts.size(); ++i) {
    // An added column would change the names that a join generates, and the records that an ErrorPolicy rejects.
    const std::string text = sql::without_unseen_columns(texts[i], std::span(texts).subspan(i + 1));
    catalog.set_resolutions(sql::stored_resolutions(text, recipe.statements[i].resolution));
    Result<std::vector<sql::Prepared>> prepared = sql::prepare(text, catalog);
    if (!prepared) return result_signature(dataflow);
    for (sql::Prepared& one : *prepared) {
      use_logical_plan(one);
      definitions.add(one);
    }
  }
  if (!definitions.has_dataflow(dataflow.name)) return result_signature(dataflow);
  return result_signature(definitions.for_job(dataflow.name, recipe.not_inlined)) +
         (recipe.not_inlined ? inlined_options_text(catalog, dataflow.name, *recipe.not_inlined) : "");
}

std::set<std::string> table_fields_read(const DataflowDefinition& dataflow, const streams::SourceDefinition& table) {
  std::set<std::string> fields;
  for (const size_t column : streams::columns_read(*dataflow.plan(), table.name))
    fields.insert(table.schema->fields[column].name);
  return fields;
}

// Returns the recipe of `running` without the columns that the tables of `wanted` no longer have. Even an unread column affects
// the names that a join generates, and with them the signature of the plan.
PlanRecipe without_dropped_columns(PlanRecipe recipe, const DataflowDefinition& running, const DataflowDefinition& wanted) {
  for (StoredStatement& statement : recipe.statements) {
    sql::TableText table(statement.sql);
    const auto old = std::ranges::find(running.sources, table.syntax().name.text, &streams::SourceDefinition::name);
    const auto now = std::ranges::find(wanted.sources, table.syntax().name.text, &streams::SourceDefinition::name);
    if (old == running.sources.end() || now == wanted.sources.end()) continue;
    // With an ErrorPolicy, every column decides which records are rows.
    if (old->on_error != nullptr || table_fields_read(running, *old) != table_fields_read(wanted, *now)) continue;
    for (const columnar::Field& field : old->schema->fields) {
      const sql::ColumnDeclaration* const column = now->schema->find(field.name) ? nullptr : table.column_of_field(field.name);
      if (column != nullptr && !table.is_key(column->name.text)) table.drop_column(*column);
    }
    statement.sql = table.text();
  }
  return recipe;
}

// Whether the last statement of `recipe` defines `name` with these columns under planner version `planner`.
bool has_columns_under(int planner, std::string_view name, PlanRecipe recipe, const columnar::Schema& columns) {
  recipe.statements.back().planner = planner;
  const Result<DataflowDefinition> planned = plan_recipe(name, recipe);
  return planned && *planned->plan()->schema == columns;
}

// Whether the object reads a plain view, directly or through others, that a later planner version has planned.
bool reads_newer_plain_view(const Objects& objects, const ObjectEntry& entry) {
  std::set<std::string> seen;
  for (std::vector<std::string> open = objects.catalog.find(entry.name)->reads; !open.empty();) {
    const sql::ObjectPtr read = objects.catalog.find(open.back());
    open.pop_back();
    if (read == nullptr || read->kind != sql::ObjectKind::kView || !seen.insert(read->name).second) continue;
    if (objects.entry(read->name)->planner > entry.planner) return true;
    open.insert(open.end(), read->reads.begin(), read->reads.end());
  }
  return false;
}

// Whether `plan` relies on a key that the view `rebuilt` no longer has.
bool relies_on_old_key(const streams::PlanNode& plan, const streams::ViewDefinition& rebuilt) {
  const streams::PlanProperties* const old = assumed_properties(plan, rebuilt.name);
  if (old == nullptr) return false;
  const streams::PlanProperties now = streams::properties_of(*rebuilt.plan);
  return std::ranges::any_of(old->unique_keys, [&](const std::vector<size_t>& key) {
    return !now.is_unique(key) && (key.empty() || !std::ranges::is_permutation(key, rebuilt.key));
  });
}

bool have_same_options(const Objects& before, const ObjectEntry& old, const Objects& next) {
  const sql::ObjectPtr running = (old.frozen ? catalog_of(old.recipe) : before.catalog).find(old.name);
  return running->state_options == next.catalog.find(old.name)->state_options;
}

int planner_of_state(const ObjectEntry& old) { return old.frozen ? old.recipe.statements.back().planner : old.planner; }

bool needs_planner_of(const Objects& before, const ObjectEntry& old, const Objects& next, bool may_continue) {
  const DataflowDefinition& running = *before.dataflow(old);
  const DataflowDefinition wanted = next.definitions.for_job(old.name, std::nullopt);
  PlanRecipe current{next.current_statements_of(old.name), old.recipe.not_inlined};
  current.statements.back().planner = planner_of_state(old);
  const Result<DataflowDefinition> planned = plan_recipe(old.name, current);
  if (!planned || *planned->plan()->schema != *wanted.plan()->schema) return false;
  if (may_continue && !old.frozen && plan_continuation(running, *planned, {})) {
    // SQL that is typed today must not get the faults of that version.
    PlanRecipe unedited{before.statements_of(old), old.recipe.not_inlined};
    unedited.statements.back().planner = sql::kPlannerVersion;
    const Result<DataflowDefinition> replanned = plan_recipe(old.name, unedited);
    const Result<DataflowDefinition> edited =
        plan_recipe(old.name, {next.current_statements_of(old.name), old.recipe.not_inlined});
    return !replanned || !edited ||
           add_same_computations({*running.plan(), *planned->plan()}, {*replanned->plan(), *edited->plan()});
  }
  return have_same_options(before, old, next) && *wanted.plan()->schema == *running.plan()->schema &&
         current_signature(running, {before.statements_of(old), old.recipe.not_inlined}) == current_signature(wanted, current);
}

// The follower of a replaced view receives the difference, in any order and with retractions.
bool can_follow_view(const DataflowDefinition& running, const streams::ViewLayout& view, const Objects& next, bool is_replaced) {
  if (!next.definitions.has_dataflow(view.name)) return !is_replaced;
  // A step that needs appended or ordered rows cannot apply the difference.
  if (is_replaced && relies_on_history(*running.plan(), view.name)) return false;
  const DataflowDefinition now = next.definitions.for_job(view.name, std::nullopt);
  // Its state was computed with the columns and the keys of the old view.
  return now.is_view() && layout_of_view(now) == view &&
         !relies_on_old_key(*running.plan(), std::get<streams::ViewDefinition>(now.definition));
}

}  // namespace

std::optional<PlanRecipe> recipe_that_keeps_state(const Objects& before, const ObjectEntry& old, const Objects& next,
                                                  const ObjectEntry& entry,
                                                  FunctionRef<bool(const std::string& view)> is_replaced) {
  const DataflowDefinition* const running = before.dataflow(old);
  // An invalid dataflow that can be planned again continues from its state, unless its statement changes.
  if (running == nullptr) return old.sql == entry.sql && !old.frozen ? std::optional(old.recipe) : std::nullopt;
  if (old.pause && old.pause->needs_rebuild) return std::nullopt;
  // Other options would have kept or emitted other rows.
  if (!have_same_options(before, old, next)) return std::nullopt;
  // The inlined views have grown too large to plan; a rebuilt dataflow subscribes to them instead.
  if (old.recipe.not_inlined && is_too_large_to_inline(next, entry.name, *old.recipe.not_inlined)) return std::nullopt;
  const PlanRecipe unpinned{.not_inlined = old.recipe.not_inlined};
  const DataflowDefinition wanted = next.definitions.for_job(entry.name, unpinned.not_inlined);
  // The stored rows of a view, and its followers, have the old layout.
  if (running->is_view() && layout_of_view(wanted) != layout_of_view(*running)) return std::nullopt;
  for (const streams::ViewLayout& view : running->views) {
    // While a dataflow was stopped, any of its views may have been recreated.
    const bool may_differ = is_replaced(view.name) || old.has_dropped_input();
    if (may_differ && !can_follow_view(*running, view, next, is_replaced(view.name))) return std::nullopt;
  }
  if (state_signature(wanted) == state_signature(*running)) return unpinned;
  if (planner_of_state(old) != entry.planner) return std::nullopt;  // see keep_planner_versions()
  // Queries are planned against the current statement's columns.
  if (*wanted.plan()->schema != *running->plan()->schema) return std::nullopt;
  const PlanRecipe pinned{before.statements_of(old), unpinned.not_inlined};
  const PlanRecipe current{next.current_statements_of(entry.name), unpinned.not_inlined};
  const std::string signature = current_signature(wanted, current);
  if (current_signature(*running, pinned) == signature) return pinned;
  const PlanRecipe reduced = without_dropped_columns(pinned, *running, wanted);
  if (reduced != pinned && current_signature(*running, reduced) == signature) return pinned;
  return std::nullopt;
}

bool is_too_large_to_inline(const Objects& objects, const std::string& name, const std::vector<std::string>& not_inlined) {
  return objects.definitions.inlined_steps(name, not_inlined, kInlinedStepsMax) == kInlinedStepsMax;
}

streams::ViewLayout layout_of_view(const DataflowDefinition& view) {
  return streams::layout_of(std::get<streams::ViewDefinition>(view.definition));
}

Names dependencies_of(const sql::Catalog& catalog, std::string_view name, const std::vector<std::string>& excluded) {
  Names found;
  for (std::vector<std::string> open{std::string(name)}; !open.empty();) {
    const sql::ObjectPtr object = catalog.find(open.back());
    open.pop_back();
    if (object == nullptr) continue;
    for (const std::string& read : object->reads) {
      if (std::ranges::count(excluded, read) == 0 && found.insert(read).second) open.push_back(read);
    }
  }
  return found;
}

Names inputs_of_running(const Objects& objects, const ObjectEntry& entry) {
  return dependencies_of(entry.frozen ? catalog_of(entry.recipe) : objects.catalog, entry.name);
}

Names input_topics_of(const sql::Catalog& catalog, std::string_view name) {
  Names topics;
  for (const std::string& input : dependencies_of(catalog, name)) {
    const sql::ObjectPtr object = catalog.find(input);
    if (object != nullptr && !object->topic.empty())
      topics.insert(object->topic);
    else if (input.starts_with(sql::kTopicsSchema))
      topics.insert(input.substr(sql::kTopicsSchema.size()));
  }
  return topics;
}

void keep_planner_versions(const Objects& before, const Names& defined, bool may_continue, ObjectsFile& file) {
  std::optional<Objects> next;
  const auto compare = [&](const ObjectEntry& old, ObjectEntry& entry) {
    if (old.name != entry.name || old.kind != entry.kind || planner_of_state(old) >= entry.planner ||
        before.dataflow(old) == nullptr)
      return;
    if (!next) next = Objects::without_dataflows(file, &before);
    if (next->definitions.has_dataflow(entry.name) && needs_planner_of(before, old, *next, may_continue))
      entry.planner = planner_of_state(old);
  };
  for (ObjectEntry& entry : file.objects) {
    if (!defined.contains(entry.name)) continue;
    const ObjectEntry* const old = before.entry(entry.name);
    if (old != nullptr) compare(*old, entry);
    if (old != nullptr && old->sql == entry.sql) continue;
    for (const ObjectEntry& saved : before.file.saved) compare(saved, entry);
  }
}

bool upgrade_planner_versions(const Objects& next, const Names& new_dataflows, ObjectsFile& file) {
  bool is_changed = false;
  for (ObjectEntry& entry : file.objects) {
    if (entry.planner == sql::kPlannerVersion || !new_dataflows.contains(entry.name)) continue;
    const DataflowDefinition planned = next.definitions.for_job(entry.name, std::nullopt);
    const PlanRecipe recipe{next.current_statements_of(entry.name)};
    if (!reads_newer_plain_view(next, entry) &&
        !has_columns_under(sql::kPlannerVersion, entry.name, recipe, *planned.plan()->schema))
      continue;
    entry.planner = sql::kPlannerVersion;
    is_changed = true;
  }
  return is_changed;
}

}  // namespace weir::engine
