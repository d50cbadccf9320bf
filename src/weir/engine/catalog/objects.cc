#include "weir/engine/catalog/objects.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/base/activity.h"
#include "weir/base/sql_state.h"
#include "weir/engine/catalog/late_routes.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/resolution.h"
#include "weir/streams/record_format.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {
namespace {

Result<void> plan_statement(const StoredStatement& statement, sql::Catalog& catalog, Definitions& definitions) {
  WEIR_CHECK(check_planner_version(statement.planner));
  catalog.set_planner_version(statement.planner);
  catalog.set_resolutions(sql::stored_resolutions(statement.sql, statement.resolution));
  catalog.set_plans_stored_text(true);
  const Result<std::vector<sql::Prepared>> prepared = sql::prepare(statement.sql, catalog);
  catalog.set_plans_stored_text(false);
  catalog.set_resolutions(nullptr);
  catalog.set_planner_version(sql::kPlannerVersion);
  if (!prepared) return fail(prepared.error());
  for (const sql::Prepared& one : *prepared) definitions.add(one, {.version = statement.planner});
  return {};
}

// Adds nothing after an error.
Result<void> plan_object(const ObjectEntry& entry, sql::Catalog& catalog, Definitions& definitions) {
  if (entry.pause && entry.pause->cause == Pause::Cause::kCrashOnLoad)
    return fail(SqlState::kObjectNotInPrerequisiteState, entry.pause->reason);
  if (!entry.has_dropped_input()) return plan_statement({entry.sql, entry.planner, entry.resolution}, catalog, definitions);
  sql::Catalog former;
  Definitions unused;
  for (const StoredStatement& statement : entry.recipe.statements) WEIR_CHECK(plan_statement(statement, former, unused));
  if (!unused.has_dataflow(entry.name)) return fail(ErrorCode::kMalformedFile, "the stored definition of the object is missing");
  const std::shared_ptr<sql::Object> object = sql::invalidated(*former.find(entry.name));
  object->text = entry.sql;
  catalog.add(object);
  return {};
}

Error error_of_entry(const ObjectEntry& entry, Error error) {
  // The hint may name an object that the owner cannot see.
  const SqlState state = error.sql_state();
  const bool lacks_input = state == SqlState::kUndefinedTable || state == SqlState::kUndefinedFunction ||
                           state == SqlState::kObjectNotInPrerequisiteState;
  if (const SqlDetail* const detail = error.sql_detail(); detail != nullptr && lacks_input)
    error = Error(state, detail->summary).with(SqlDetail{.summary = detail->summary});
  return error.within(fmt::format("{} \"{}\"", name_of(entry.kind), entry.name));
}

void share_resolution(const sql::ResolutionPtr& old, sql::ResolutionPtr& resolution) {
  if (old != resolution && old != nullptr && resolution != nullptr && *old == *resolution) resolution = old;
}

void share_resolutions(const PlanRecipe& old, PlanRecipe& recipe) {
  for (size_t i = 0; i < std::min(old.statements.size(), recipe.statements.size()); ++i)
    share_resolution(old.statements[i].resolution, recipe.statements[i].resolution);
}

// Entries compare resolutions by their addresses, which differ after the file has been parsed again.
bool is_same_entry(const ObjectEntry& old, ObjectEntry& entry) {
  if (old == entry) return true;
  share_resolution(old.resolution, entry.resolution);
  share_resolutions(old.recipe, entry.recipe);
  if (old.previous && entry.previous) share_resolutions(old.previous->recipe, entry.previous->recipe);
  return old == entry;
}

// Whether both define the same object of the catalog, if what they read is the same.
bool is_same_statement(const ObjectEntry& a, const ObjectEntry& b) {
  const auto is_unplanned = [](const ObjectEntry& one) {
    return one.has_dropped_input() || (one.pause && one.pause->cause == Pause::Cause::kCrashOnLoad);
  };
  return a.kind == b.kind && a.sql == b.sql && a.planner == b.planner && a.resolution == b.resolution &&
         a.comments == b.comments && !is_unplanned(a) && !is_unplanned(b);
}

// Objects that read topics.NAME with the same columns share one source, which the last of them defines. That matters only if they
// have different planner versions.
void add_shared_topics(const Objects& earlier, const ObjectEntry& entry, std::vector<std::string>& changed) {
  if (entry.resolution == nullptr) return;
  for (const sql::ResolvedRelation& relation : entry.resolution->relations) {
    std::string topic = std::string(sql::kTopicsSchema) + relation.name;
    const auto has_other_planner = [&](const std::string& name) { return earlier.entry(name)->planner != entry.planner; };
    if (std::ranges::any_of(earlier.catalog.dependents(topic), has_other_planner)) changed.push_back(std::move(topic));
  }
}

void take_stateless_options(const streams::SourceDefinition& current, streams::SourceDefinition& pinned) {
  pinned.idle_timeout_us = current.idle_timeout_us;
  pinned.on_error = current.on_error;
  if (current.format == nullptr || pinned.format == nullptr || current.format->registry.url != pinned.format->registry.url)
    return;
  auto format = std::make_shared<streams::RecordFormat>(*pinned.format);
  format->registry = current.format->registry;
  pinned.format = std::move(format);
}

Result<DataflowDefinition> plan_dataflow(const Definitions& definitions, const ObjectEntry& entry) {
  if (entry.has_dropped_input()) return plan_recipe(entry.name, entry.recipe);
  WEIR_TRY(DataflowDefinition dataflow,
           entry.frozen ? plan_recipe(entry.name, entry.recipe) : definitions.for_job(entry.name, entry.recipe.not_inlined));
  if (!entry.frozen && !entry.recipe.statements.empty()) {
    WEIR_TRY(DataflowDefinition pinned, plan_recipe(entry.name, entry.recipe));
    // Notifications have no state, so those of the current statement apply.
    if (auto* const alert = std::get_if<alert::Definition>(&pinned.definition); alert != nullptr && dataflow.is_alert()) {
      alert->notifications = std::get<alert::Definition>(dataflow.definition).notifications;
      alert->policy = std::get<alert::Definition>(dataflow.definition).policy;
      alert->text = std::get<alert::Definition>(dataflow.definition).text;
    }
    // The same holds for the options of a connector,
    if (pinned.connector() != nullptr && dataflow.connector() != nullptr) {
      auto connector = std::make_shared<streams::ConnectorSinkDefinition>(*pinned.connector());
      connector->options = dataflow.connector()->options;
      connector->on_rejection = dataflow.connector()->on_rejection;
      connector->dead_letter_topic = dataflow.connector()->dead_letter_topic;
      std::get<streams::SinkDefinition>(pinned.definition).connector = std::move(connector);
    }
    // for a sink's subjects, for the logins of registries, and for the treatment of bad records.
    auto* const sink = std::get_if<streams::SinkDefinition>(&pinned.definition);
    const auto* const current_sink = std::get_if<streams::SinkDefinition>(&dataflow.definition);
    if (sink != nullptr && current_sink != nullptr) sink->encoder = current_sink->encoder;
    for (streams::SourceDefinition& source : pinned.sources) {
      if (const streams::SourceDefinition* const current = definitions.source(source.name))
        take_stateless_options(*current, source);
    }
    dataflow = std::move(pinned);
  }
  if (auto* const alert = std::get_if<alert::Definition>(&dataflow.definition); alert != nullptr) {
    if (entry.since_us > 0) alert->notify_from_us = entry.since_us;
    alert->built_us = entry.history.built_us;
    alert->silences = entry.silences;
    alert->withdrawals = entry.withdrawals;
    alert->message_tag = entry.message_tag;
    alert->resent_us = entry.resent_us;
  }
  if (dataflow.connector() != nullptr && (entry.resent_us != 0 || entry.former_rows != streams::FormerRows::kReplaceable)) {
    auto connector = std::make_shared<streams::ConnectorSinkDefinition>(*dataflow.connector());
    connector->resent_us = entry.resent_us;
    connector->former_rows = entry.former_rows;
    std::get<streams::SinkDefinition>(dataflow.definition).connector = std::move(connector);
  }
  return dataflow;
}

// Keeps only the names that the plan still reads.
void trim_not_inlined(PlanRecipe& recipe, const DataflowDefinition& dataflow) {
  if (!recipe.not_inlined) return;
  recipe.not_inlined->clear();
  for (const streams::ViewLayout& view : dataflow.views) recipe.not_inlined->push_back(view.name);
}

}  // namespace

Result<DataflowDefinition> plan_recipe(std::string_view name, const PlanRecipe& recipe) {
  sql::Catalog catalog;
  Definitions definitions;
  for (const StoredStatement& statement : recipe.statements) WEIR_CHECK(plan_statement(statement, catalog, definitions));
  if (!definitions.has_dataflow(name)) return fail(ErrorCode::kMalformedFile, "the stored definition of the object is missing");
  return definitions.for_job(name, recipe.not_inlined);
}

sql::Catalog catalog_of(const PlanRecipe& recipe) {
  sql::Catalog catalog;
  Definitions unused;
  for (const StoredStatement& statement : recipe.statements) (void)plan_statement(statement, catalog, unused);
  return catalog;
}

Objects Objects::of(ObjectsFile file, const Objects* earlier) {
  Objects objects = without_dataflows(std::move(file), earlier);
  objects.plan_dataflows();
  return objects;
}

Objects Objects::without_dataflows(ObjectsFile file, const Objects* earlier) {
  const Objects none;
  if (earlier == nullptr) earlier = &none;
  Objects objects;
  objects.file = std::move(file);
  objects.catalog = earlier->catalog;
  objects.definitions = earlier->definitions;
  objects.saved_plans_ = earlier->saved_plans_;
  for (ObjectEntry& saved : objects.file.saved) {
    if (const ObjectEntry* const old = earlier->saved_version(saved.name, saved.frozen->since_us)) is_same_entry(*old, saved);
  }
  const std::set<size_t> positions = objects.remove_plans(objects.compare_entries(*earlier));
  size_t remaining = positions.size();
  for (const size_t position : positions) objects.plan_entry(position, position + remaining-- < objects.plans_.size());
  return objects;
}

std::vector<std::string> Objects::compare_entries(const Objects& earlier) {
  std::vector<std::string> changed;
  for (const auto& [name, error] : earlier.invalid) changed.push_back(name);  // what they read is unknown
  positions_ = earlier.positions_;
  plans_.resize(file.objects.size());
  std::vector<uint8_t> is_kept(earlier.plans_.size());
  for (size_t i = 0, next_old = 0; i < plans_.size(); ++i) {
    ObjectEntry& now = file.objects[i];
    has_connector_sources = has_connector_sources || has_source_connector(&now);
    const ObjectEntry* const old = earlier.entry(now.name, next_old);
    const size_t position = old == nullptr ? SIZE_MAX : earlier.position_of(*old);
    if (position != i) positions_.set(now.name, i);
    if (old != nullptr) {
      next_old = position + 1;
      is_kept[position] = 1;
      const bool is_same = is_same_entry(*old, now);
      if (is_same) plans_[i] = earlier.plans_[position];
      if (is_same || is_same_statement(*old, now)) continue;
      add_shared_topics(earlier, *old, changed);
    }
    changed.push_back(now.name);
    add_shared_topics(earlier, now, changed);
  }
  for (size_t i = 0; i < is_kept.size(); ++i) {
    if (is_kept[i] != 0) continue;
    positions_.erase(changed.emplace_back(earlier.file.objects[i].name));
    add_shared_topics(earlier, earlier.file.objects[i], changed);
  }
  return changed;
}

std::set<size_t> Objects::remove_plans(std::vector<std::string> changed) {
  std::set<size_t> positions;
  std::set<std::string> topics;
  for (std::string& root : changed) {
    std::vector<std::string> names = catalog.dependents(root);
    names.push_back(std::move(root));
    for (const std::string& name : names) {
      if (const size_t* const position = positions_.find(name)) positions.insert(*position);
      if (const sql::ObjectPtr* const object = catalog.all().find(name)) {
        for (const auto& topic : (*object)->topics) topics.insert(topic->name);
      }
      catalog.remove(name);
      definitions.remove(name);
    }
  }
  for (const std::string& topic : topics) {
    if (catalog.find(topic) == nullptr) definitions.remove(topic);
  }
  return positions;
}

void Objects::plan_entry(size_t position, bool has_later_objects) {
  const ObjectEntry& entry = file.objects[position];
  const ActivityScope activity(Activity::Kind::kObject, entry.name);
  set_outdated(entry);
  sql::Catalog known = catalog;
  const Definitions before = definitions;
  Result<void> planned = plan_object(entry, known, definitions);
  const auto is_later = [&](const std::string& name) { return positions_.contains(name) && *positions_.find(name) > position; };
  sql::ObjectPtr object = planned ? known.find(entry.name) : nullptr;
  // At the next start, the statement will see only the objects before it.
  if (has_later_objects && (object == nullptr || std::ranges::any_of(object->reads, is_later))) {
    definitions = before;
    for (size_t i = position; i < file.objects.size(); ++i) known.remove(file.objects[i].name);
    planned = plan_object(entry, known, definitions);
    object = planned ? known.find(entry.name) : nullptr;
  }
  if (object == nullptr) {
    const Error error = planned ? Error(ErrorCode::kMalformedFile, "its statement defines another object") : planned.error();
    invalid.emplace(entry.name, error_of_entry(entry, error));
    object = sql::invalidated({.kind = entry.kind, .name = entry.name, .text = entry.sql, .resolution = entry.resolution});
  } else if (!entry.comments.empty()) {
    auto commented = std::make_shared<sql::Object>(*object);
    commented->comments = entry.comments;
    object = std::move(commented);
  }
  catalog.add(std::move(object));
}

void Objects::plan_dataflows() {
  for (size_t i = 0; i < plans_.size(); ++i) {
    ObjectEntry& entry = file.objects[i];
    if (!plans_[i].is_outdated || (!definitions.has_dataflow(entry.name) && !entry.has_dropped_input())) continue;
    const ActivityScope activity(Activity::Kind::kObject, entry.name);
    Result<DataflowDefinition> planned = plan_dataflow(definitions, entry);
    if (!planned) {
      invalid.emplace(entry.name, error_of_entry(entry, planned.error()));
      continue;
    }
    trim_not_inlined(entry.recipe, *planned);
    set_dataflow(entry, false, std::move(*planned));
    if (!entry.previous) continue;
    Result<DataflowDefinition> previous = plan_recipe(entry.name, entry.previous->recipe);
    if (previous)
      set_dataflow(entry, true, std::move(*previous));
    else
      entry.previous.reset();
  }
  plan_saved_versions();
  plan_late_routes(*this);
  for (EntryPlans& plans : plans_) plans.is_outdated = false;
}

void Objects::plan_saved_versions() {
  auto earlier = std::exchange(saved_plans_, {});
  for (const ObjectEntry& saved : file.saved) {
    const std::pair id(saved.name, saved.frozen->since_us);
    if (saved.pause && saved.pause->cause == Pause::Cause::kCrashOnLoad) continue;
    std::shared_ptr<const SavedPlan>& plan = saved_plans_[id] = earlier[id];
    if (plan != nullptr && plan->recipe == saved.recipe) continue;
    const ActivityScope activity(Activity::Kind::kObject, saved.name);
    SavedPlan made{saved.recipe, std::nullopt};
    if (Result<DataflowDefinition> planned = plan_recipe(saved.name, saved.recipe)) {
      for (streams::SourceDefinition& source : planned->sources) source.late_topic.clear();
      made.dataflow = std::move(*planned);
    }
    plan = std::make_shared<const SavedPlan>(std::move(made));
  }
}

const ObjectEntry* Objects::saved_version(std::string_view name, int64_t since_us) const {
  const auto found = std::ranges::find_if(
      file.saved, [&](const ObjectEntry& saved) { return saved.frozen->since_us == since_us && saved.name == name; });
  return found == file.saved.end() ? nullptr : &*found;
}

const ObjectEntry* Objects::version_in_job(std::string_view name, uint64_t job) const {
  if (const ObjectEntry* const current = entry(name); current != nullptr && current->job == job) return current;
  const auto found =
      std::ranges::find_if(file.saved, [&](const ObjectEntry& saved) { return saved.job == job && saved.name == name; });
  return found == file.saved.end() ? nullptr : &*found;
}

ObjectEntry* Objects::version_in_job(std::string_view name, uint64_t job) {
  return const_cast<ObjectEntry*>(std::as_const(*this).version_in_job(name, job));
}

const ObjectEntry* Objects::input_of(const ObjectEntry& reader, std::string_view view) const {
  if (!reader.frozen) return entry(view);
  const auto saved = reader.frozen->inputs.find(view);
  return saved == reader.frozen->inputs.end() ? entry(view) : saved_version(view, saved->second);
}

size_t Objects::position_of(const ObjectEntry& entry) const {
  const auto position = static_cast<size_t>(&entry - file.objects.data());
  WEIR_ASSERT(position < plans_.size(), entry.name);
  return position;
}

const ObjectEntry* Objects::entry(std::string_view name, size_t likely_position) const {
  if (likely_position < file.objects.size() && file.objects[likely_position].name == name) return &file.objects[likely_position];
  const size_t* const position = positions_.find(name);
  return position == nullptr ? nullptr : &file.objects[*position];
}

ObjectEntry* Objects::entry(std::string_view name) {
  const size_t* const position = positions_.find(name);
  return position == nullptr ? nullptr : &file.objects[*position];
}

const DataflowDefinition* Objects::dataflow(const ObjectEntry& entry, bool is_previous) const {
  if (is_previous && !entry.previous) return nullptr;
  if (entry.is_saved()) {
    const auto plan = saved_plans_.find({entry.name, entry.frozen->since_us});
    return plan == saved_plans_.end() || !plan->second->dataflow ? nullptr : &*plan->second->dataflow;
  }
  const EntryPlans& plans = plans_[position_of(entry)];
  return (is_previous ? plans.previous : plans.current).get();
}

void Objects::set_dataflow(const ObjectEntry& entry, bool is_previous, DataflowDefinition dataflow) {
  EntryPlans& plans = plans_[position_of(entry)];
  (is_previous ? plans.previous : plans.current) = std::make_shared<const DataflowDefinition>(std::move(dataflow));
}

const DataflowDefinition* Objects::dataflow(std::string_view name) const {
  const ObjectEntry* const found = entry(name);
  return found == nullptr ? nullptr : dataflow(*found);
}

std::vector<StoredStatement> Objects::statements_of(const ObjectEntry& entry) const {
  return entry.recipe.statements.empty() ? current_statements_of(entry.name) : entry.recipe.statements;
}

std::vector<StoredStatement> Objects::current_statements_of(std::string_view name) const {
  std::set<const ObjectEntry*> needed;  // in the order of the file
  for (std::vector<const ObjectEntry*> open{entry(name)}; !open.empty();) {
    const ObjectEntry* const next = open.back();
    open.pop_back();
    if (next == nullptr || !needed.insert(next).second) continue;
    for (const std::string& read : (*catalog.all().find(next->name))->reads) open.push_back(entry(read));
  }
  std::vector<StoredStatement> statements;
  for (const ObjectEntry* const one : needed) statements.push_back({one->sql, one->planner, one->resolution});
  return statements;
}

bool has_source_connector(const ObjectEntry* entry) {
  return entry != nullptr && entry->resolution != nullptr && entry->resolution->properties.contains("connector");
}

const DataflowDefinition* Objects::serving_dataflow(std::string_view name) const {
  const ObjectEntry* const found = entry(name);
  return found == nullptr ? nullptr : dataflow(*found, found->previous.has_value());
}

JobIds changed_jobs(const Objects& before, const Objects& next) {
  JobIds jobs;
  std::vector<uint8_t> is_same(before.file.objects.size());
  size_t position = 0;
  for (const ObjectEntry& entry : next.file.objects) {
    const ObjectEntry* const old = before.entry(entry.name, position);
    if (old != nullptr) position = static_cast<size_t>(old - before.file.objects.data()) + 1;
    if (old != nullptr && *old == entry && before.dataflow(*old) == next.dataflow(entry) &&
        before.dataflow(*old, true) == next.dataflow(entry, true))
      is_same[position - 1] = 1;
    else
      jobs.insert({entry.job, entry.serving_job()});
  }
  for (size_t i = 0; i < is_same.size(); ++i) {
    if (is_same[i] == 0) jobs.insert({before.file.objects[i].job, before.file.objects[i].serving_job()});
  }
  for (const auto& [one, other] : {std::pair(&before, &next), std::pair(&next, &before)}) {
    for (const ObjectEntry& saved : one->file.saved) {
      const ObjectEntry* const same = other->saved_version(saved.name, saved.frozen->since_us);
      if (same == nullptr || *same != saved) jobs.insert(saved.job);
    }
  }
  jobs.erase(0);
  return jobs;
}

}  // namespace weir::engine
