#include "weir/engine/ddl/ddl_executor.h"

#include <algorithm>
#include <iterator>
#include <map>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/base/sql_state.h"
#include "weir/engine/access/acl_upkeep.h"
#include "weir/engine/access/inlined_definitions.h"
#include "weir/engine/catalog/object_identity.h"
#include "weir/engine/catalog/rename_plan.h"
#include "weir/engine/catalog/topic_notes.h"
#include "weir/engine/connector/connector_sinks.h"
#include "weir/engine/connector/connector_sources.h"
#include "weir/engine/ddl/change_steps.h"
#include "weir/engine/ddl/copy_guard.h"
#include "weir/engine/ddl/table_redefinition.h"
#include "weir/engine/ddl/version_statements.h"
#include "weir/engine/ddl/warning_statements.h"
#include "weir/engine/definition_version.h"
#include "weir/engine/job/resume_statements.h"
#include "weir/engine/status/object_warnings.h"
#include "weir/engine/status/reports.h"
#include "weir/engine/status/served_firings.h"
#include "weir/engine/view_warnings.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/endpoint.h"
#include "weir/sql/parser/source_text.h"
#include "weir/sql/session_time_zone.h"
#include "weir/sql/table_alteration.h"
#include "weir/streams/sink/key_compatibility.h"
#include "weir/streams/sink/key_tracking.h"

namespace weir::engine {
namespace {

constexpr Duration kConflictRetryTimeMax = 30s;
constexpr std::string_view kRedactedPause =
    "paused: its owner lacks a required permission";  // for users who may not see the object's inputs
constexpr std::string_view kMovedColumns = "an endpoint would insert or return other columns; list them in its statement";

// The caller has been authorized to replace the object, so the error reveals nothing.
Result<void> check_replaced_version(const std::string& version, const std::vector<sql::Prepared>& prepared,
                                    const Objects& before) {
  if (version.empty()) return {};
  const sql::ObjectPtr made = prepared.empty() || prepared.back().is_skipped ? nullptr : sql::object_of(prepared.back());
  if (made == nullptr || std::ranges::any_of(prepared, is_rename))
    return fail(SqlState::kInvalidParameterValue,
                "if_version requires a text that ends with CREATE OR REPLACE and renames nothing");
  const ObjectEntry* const old = before.entry(made->name);
  if (old != nullptr && definition_version_of(old->sql) == version) return {};
  const Error conflict(ErrorCode::kAlreadyExists, fmt::format("{} \"{}\" was {} by another session", name_of(made->kind),
                                                              made->name, old == nullptr ? "dropped" : "changed"));
  return fail(conflict.with(SqlState::kObjectNotInPrerequisiteState));
}

// The warning for a statement that replaces a sink whose keys cannot be deleted from the topic. Empty otherwise.
std::string old_keys_warning(const sql::Prepared& prepared, const ChangePlan& plan, const DeploymentStatus& deployment) {
  const auto* const create = std::get_if<sql::CreateSink>(&prepared.what);
  if (create == nullptr) return "";
  const std::string& name = create->sink.name;
  const auto change = std::ranges::find(plan.changes, name, &ObjectChange::name);
  const DataflowDefinition* const dataflow = deployment.objects().dataflow(name);
  if (change == plan.changes.end() || change->action != ObjectChange::Action::kRebuilt || dataflow == nullptr) return "";
  const auto* const old = std::get_if<streams::SinkDefinition>(&dataflow->definition);
  if (old == nullptr || !old->key || old->topic != create->sink.topic) return "";
  // Only its owner knows whether the old sink has written anything.
  const RunningJob* const job = deployment.serving(name);
  const streams::TopicSink* const running = job == nullptr || job->is_follower() ? nullptr : job->sink(name);
  if (running != nullptr ? streams::TopicSink(create->sink).can_inherit(*running)
                         : streams::write_keys_to_one_topic(create->sink, *old) && streams::should_track_keys(*old))
    return "";
  return fmt::format(
      "sink \"{}\" does not delete the keys that only its old query wrote to topic \"{}\": use a new topic if they must not "
      "remain",
      name, create->sink.topic);
}

// Redacts an error that occurs only against the full catalog, because it concerns objects that the caller may not see. A
// duplicate name is still reported: the caller is allowed to create that name.
Error without_names(const Error& error, const std::vector<sql::Prepared>& statements = {}) {
  if (error.sql_state() == SqlState::kDuplicateTable || error.code() == ErrorCode::kCancelled) return error;
  return {ErrorCode::kTopicAuthorizationFailed,
          fmt::format("permission denied: the change affects objects that you are not authorized to describe{}",
                      force_hint(statements))};
}

// The error of a RESUME names only its own object.
Error redacted_plan_error(const Error& error) {
  return error.sql_state() == SqlState::kObjectNotInPrerequisiteState && error.sql_detail() == nullptr ? error
                                                                                                       : without_names(error);
}

}  // namespace

// Prepares and authorizes the text against the catalog that the caller may see, so that no error reveals a hidden object.
Task<Result<std::vector<sql::Prepared>>> DdlExecutor::check_change(const std::string* sql, const RemainingObjects* rest,
                                                                   const auth::Caller* caller, const Request* request,
                                                                   const TopicSwitch* topic) {
  sql::Catalog known = co_await privileges_.catalog_for(caller);
  for (const ObjectEntry& entry : rest->removed) known.remove(entry.name);
  known.set_resolutions(rest->catalog.resolutions());
  WEIR_CO_TRY(const std::vector<sql::Prepared> prepared, co_await resolver_.prepare(*sql, &known, caller, request));
  std::vector<RequiredPrivilege> required = required_privileges(prepared, rest->catalog);
  omit_publishing_privileges(prepared, request->session.load, required);
  add_function_privileges(prepared, rest->removed, store_.objects().catalog, known, required);
  for (const ObjectEntry& entry : rest->removed) {
    const sql::ObjectPtr again = known.find(entry.name);
    if (again == nullptr || again->text != entry.sql) required.push_back(on_object(auth::Permission::kDelete, entry.name));
    const sql::ObjectPtr old = store_.objects().catalog.find(entry.name);
    if (again == nullptr && !old->parent.empty()) required.push_back({auth::Permission::kDelete, old->topic, entry.name});
  }
  WEIR_CO_CHECK(co_await privileges_.require(caller, std::move(required)));
  WEIR_CO_CHECK(co_await privileges_.check_topics(&prepared, topic->generated, caller));
  co_return prepared;
}

Task<Result<DdlExecutor::CheckedText>> DdlExecutor::check_text(const std::string* sql, RemainingObjects* rest,
                                                               const auth::Caller* caller, const Request* request,
                                                               const TopicSwitch* topic) {
  const bool is_restricted = privileges_.is_restricted(*caller);
  rest->catalog.set_resolutions(std::make_shared<sql::Resolutions>());
  rest->catalog.resolutions()->now_us = context_.env.clock.wall_ms() * 1000;
  rest->catalog.resolutions()->former_fields = former_fields_of(store_.objects().file.table_topics);
  topic->configure(rest->catalog, *request);
  std::vector<sql::Prepared> seen;
  if (is_restricted) {
    WEIR_CO_TRY(seen, co_await check_change(sql, rest, caller, request, topic));
  }
  const sql::Catalog whole = is_restricted ? rest->catalog : sql::Catalog();
  Result<std::vector<sql::Prepared>> prepared = co_await resolver_.prepare(*sql, &rest->catalog, caller, request);
  if (!prepared) co_return fail(is_restricted ? without_names(prepared.error(), seen) : prepared.error());
  // CASCADE may drop more than the caller sees.
  if (is_restricted) {
    std::vector<RequiredPrivilege> required = required_privileges(*prepared, whole);
    omit_publishing_privileges(*prepared, request->session.load, required);
    add_function_privileges(*prepared, rest->removed, store_.objects().catalog, rest->catalog, required);
    const Result<void> allowed = co_await privileges_.require(caller, std::move(required));
    if (!allowed) co_return fail(without_names(allowed.error(), seen));
  }
  CheckedText checked{.prepared = *prepared, .results = {}, .with_implicit = std::move(*prepared)};
  for (auto* const all : {&seen, &checked.prepared})
    std::erase_if(*all, [](const sql::Prepared& one) { return one.is_implicit; });
  for (const sql::Prepared& one : is_restricted ? seen : checked.prepared) {
    StatementResult& added = checked.results.emplace_back(StatementResult{.tag = one.tag, .text = ""});
    if (const auto* const result = std::get_if<sql::TextResult>(&one.what)) {
      const ObjectWarnings warnings(context_, store_, privileges_, deployment_);
      added.text = co_await text_result(result, caller);
      added.warnings = co_await warnings.all_for(result, caller);
    }
    append_warning(added.warnings, one.warning);
    append_warning(added.notices, one.notice);
    if (one.depends_on_date_order)
      append_warning(added.warnings, sql::date_order_warning(sql::object_of(one)->name, request->session));
    if (one.depends_on_time_zone)
      append_warning(added.warnings, sql::time_zone_warning(sql::object_of(one)->name, request->session));
    const auto* const change = std::get_if<sql::ChangeOwner>(&one.what);
    if (change != nullptr && !change->from.empty() && deployment_->has_separate_nodes())
      added.warnings = {"only objects on this node were reassigned; run the statement on the other nodes too"};
  }
  WEIR_ASSERT(checked.results.size() == checked.prepared.size(), checked.results.size(), checked.prepared.size());
  report_forced_drops(checked.prepared, is_restricted ? seen : checked.prepared, checked.results);
  co_return checked;
}

Task<Result<std::vector<StatementResult>>> DdlExecutor::execute_locked(std::string sql, ExecuteOptions options,
                                                                       const auth::Caller* caller, TopicSwitch topic) {
  WEIR_ASSERT(lock_.available() == 0);
  const MonoTime deadline = context_.env.executor.now() + kConflictRetryTimeMax;
  for (;;) {
    co_await deployment_->begin();
    auto results = co_await execute_once(sql, options, caller, topic);
    if (results || results.error().code() != ErrorCode::kConcurrentTransactions) co_return results;
    if (context_.env.executor.now() >= deadline) co_return fail(ErrorCode::kUnavailable, results.error().message());
  }
}

Task<Result<std::vector<StatementResult>>> DdlExecutor::execute_once(std::string sql, ExecuteOptions options,
                                                                     const auth::Caller* caller, TopicSwitch topic) {
  if (topic.replaced != nullptr) {
    const ObjectEntry* const now = store_.objects().entry(topic.replaced->name);
    if (now == nullptr || now->sql != topic.replaced->text)
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     fmt::format("table \"{}\" was dropped or replaced by another session", topic.replaced->name));
  }
  if (options.skips_known_version) {
    WEIR_CO_TRY(const bool is_accepted, co_await deployment_->accept_startup_file(&options.unit, sql));
    if (!is_accepted) co_return std::vector<StatementResult>();
  }
  WEIR_CO_TRY(ChangeText input, co_await read_change_text(&context_, &store_, &privileges_, std::move(sql), &options, caller));
  options.unit = input.unit.name;
  options.uses_session_names = false;
  auto results = co_await execute_resolved(&input, std::move(options), caller, std::move(topic));
  if (!results) co_return fail(input.resolved.in_original(input.original, results.error()));
  if (!results->empty()) append_warning(results->back().warnings, input.resolved.warning);
  co_return results;
}

Task<Result<std::vector<StatementResult>>> DdlExecutor::execute_resolved(ChangeText* input, ExecuteOptions options,
                                                                         const auth::Caller* caller, TopicSwitch topic) {
  const std::string& sql = input->resolved.text;
  RemainingObjects& rest = input->rest;
  DefaultTopics::Choice chosen = co_await default_topics_.choose(sql, &rest.catalog, !options.unit.empty());
  WEIR_CO_TRY(CheckedText text, co_await check_text(&chosen.sql, &rest, caller, options.request.get(), &topic));
  if (input->load) WEIR_CO_CHECK(check_load_statements(store_.objects(), text.prepared, *input->load));
  WEIR_CO_CHECK(check_unit_mode(rest.removed, input->load));
  WEIR_CO_CHECK(check_replaced_version(options.if_version, text.prepared, store_.objects()));
  WEIR_CO_CHECK(topic.follow(text.prepared));
  options.dry_run = options.dry_run || topic.awaits_copy();
  if (std::ranges::any_of(text.prepared, is_rename)) co_return co_await execute_renames(sql, &text, &options, caller);
  const TableRedefinition tables{context_, *deployment_, rest.catalog, text.prepared, options, chosen, topic.replaced != nullptr};
  WEIR_CO_TRY(const bool is_completed, co_await redefine_tables(tables));
  if (is_completed) {
    rest = without_unit(store_.objects(), options.unit, input->author.name, input->creates);
    WEIR_CO_TRY(text, co_await check_text(&chosen.sql, &rest, caller, options.request.get(), &topic));
  }
  topic.add_notes(chosen.topics);
  for (size_t i = 0; i < text.prepared.size(); ++i) {
    const sql::ObjectPtr made = sql::object_of(text.prepared[i]);
    if (made == nullptr) continue;
    text.results[i].notices.append_range(std::exchange(chosen.notices[made->name], {}));
    text.results[i].warnings.append_range(std::exchange(chosen.warnings[made->name], {}));
  }
  EditRequest edit{.accepts_all = options.accepts, .message_tag = new_message_tag(text.prepared, context_.env)};
  if (find_revert(text.prepared) != nullptr) {
    WEIR_CO_TRY(edit.reverted, co_await expand_revert(&sql, &text, &rest, &options, caller));
  }
  const auto is_text_only = [](const sql::Prepared& one) { return std::holds_alternative<sql::TextResult>(one.what); };
  if (rest.removed.empty() && std::ranges::all_of(text.prepared, is_text_only)) co_return std::move(text.results);
  WEIR_CO_CHECK(deployment_->check_changeable());

  WEIR_CO_CHECK(co_await privileges_.check_author(&text.with_implicit, &rest.catalog, caller, &input->author));
  WEIR_CO_TRY(const Owners owners, co_await privileges_.owners_after(&text.prepared, caller, input->author));
  const Names defined = apply_statements(text.with_implicit, options, owners, rest);
  WEIR_CO_CHECK(check_withdrawn_firings(text.prepared, ServedFirings(deployment_)));
  const std::string user = privileges_.is_restricted(*caller) ? caller->principal.text() : "";
  WEIR_CO_CHECK(apply_silences(text.prepared, user, context_.env.clock.wall_ms() * 1000, rest.file));
  apply_resends(text.prepared, context_.env.clock.wall_ms() * 1000, rest.file);
  apply_pauses(text.prepared, rest.file);  // RESUME lets an invalid object be planned again
  if (options.accepts) edit.accepted = defined;
  const WarningChange warnings{
      {context_, store_, privileges_, deployment_}, privileges_, caller, context_.env.clock.wall_ms() * 1000};
  WEIR_CO_CHECK(co_await apply_warning_statements(warnings, &text.prepared, &rest.file, &text.results));
  if (topic.replaced != nullptr) add_table_switch(store_.objects(), *topic.replaced, topic.keeps_rows, edit);
  WEIR_CO_CHECK(add_version_statements(store_.objects(), text.with_implicit, rest.file, edit));
  edit.converts_values = topic.keeps_rows && topic.rewrite->altered->alteration->changes_types;
  if (!defined.empty()) assign_identities(store_.objects(), defined, edit, context_.env.random.word(), rest.file);
  Result<ChangePlan> plan = co_await plan_edit(&context_, &*deployment_, &rest, &defined, edit, options.request.get());
  if (!plan) {
    Names affected = defined;
    affected.insert(edit.dropped.begin(), edit.dropped.end());
    for (const ObjectEntry& entry : rest.removed) affected.insert(entry.name);
    // The saved versions of a REVERT may have other inputs.
    const bool sees_all = co_await privileges_.sees_all_affected(caller, &affected);
    const bool may_know = !privileges_.is_restricted(*caller) || (sees_all && !affected.empty() && edit.reverted.empty());
    co_return fail(may_know ? plan.error() : redacted_plan_error(plan.error()));
  }
  if (input->load) {
    WEIR_CO_CHECK(check_changed_objects(store_.objects(), plan->next, plan->changes, *input->load));
    WEIR_CO_CHECK(co_await check_written_topics(&context_, &store_.objects(), &plan->next, &*input->load));
  }
  WEIR_CO_CHECK(check_endpoint_schemas(store_.objects(), plan->next));
  if (const Result<void> kept = sql::check_endpoint_columns(store_.objects().catalog, plan->next.catalog, defined); !kept)
    co_return fail(privileges_.is_restricted(*caller) ? Error(kept.error().sql_state(), std::string(kMovedColumns))
                                                      : kept.error());
  WEIR_CO_CHECK(
      co_await check_inlined_definitions(&privileges_, &store_.objects(), &plan->next, &defined, caller, options.accepts));
  WEIR_CO_CHECK(check_new_alerts(*plan, store_.objects(), context_.options.sender.console_url));
  if (!defined.empty()) WEIR_CO_CHECK(store_.check_size(plan->next.file));
  apply_pauses(text.prepared, plan->next.file);
  if (plan->next.file.objects.empty() && store_.objects().file.is_empty()) co_return std::move(text.results);

  if (topic.drain != nullptr && !options.dry_run && !options.accepts) {
    *topic.drain = plan_drain(store_.objects(), *plan, edit, text.with_implicit);
    if (topic.drain->is_needed()) co_return std::move(text.results);
  }
  estimate_affected_rows(*deployment_, plan->changes);
  if (options.is_strict) WEIR_CO_CHECK(co_await check_strict(plan->changes, &edit.dropped, caller));
  std::vector<ObjectChange> visible = plan->changes;
  co_await hide_changes(&visible, caller);
  WEIR_CO_CHECK(check_table_switch(store_.objects(), *plan, visible, edit));
  const std::string hidden = hidden_effects_warning(plan->changes, visible);
  plan->changes = std::move(visible);
  if (!options.dry_run) WEIR_CO_CHECK(check_alert_losses(*plan));
  report_change(*plan, text.prepared, options, text.results);
  append_warning(text.results.back().warnings, hidden);
  append_warning(text.results.back().warnings, input->unit.warning);
  WEIR_CO_CHECK(co_await plan_resumes({context_, *deployment_, privileges_, caller}, &text.prepared, &*plan, &text.results));
  for (size_t i = 0; i < text.prepared.size(); ++i)
    append_warning(text.results[i].warnings, old_keys_warning(text.prepared[i], *plan, *deployment_));
  WEIR_CO_CHECK(co_await check_recovered_outputs(&context_, &store_.objects(), &*plan, options.accepts || options.dry_run,
                                                 &text.results.back().warnings));
  WEIR_CO_CHECK(co_await check_connector_sinks(&context_, &*deployment_, chosen.sql, &text.prepared, &*plan,
                                               privileges_.is_restricted(*caller), &text.results));
  const DdlChange change{*plan, text.prepared, text.results, options.unit, input->original};
  WEIR_CO_CHECK(check_table_changes(change));
  WEIR_CO_CHECK(deployment_->check(change));
  WEIR_CO_CHECK(co_await check_connector_sources(&context_, &store_, change));
  co_await report_missing_fields(&context_, &store_, &*plan, &text.prepared, &text.results);
  if (options.new_alerts != nullptr) *options.new_alerts = new_notifying_alerts(*plan);
  WEIR_CO_TRY(AclChanges acls, co_await plan_acl_changes(&context_, &store_.objects(), &plan->next, caller, options.accepts));
  if (options.dry_run) co_return std::move(text.results);
  WEIR_CO_CHECK(co_await add_acls(&context_, std::move(acls.added)));
  WEIR_CO_CHECK(co_await register_sink_schemas(&context_, &*plan, &text.results.back().warnings));
  WEIR_CO_CHECK(co_await deployment_->reserve_names(&plan->next.file));
  WEIR_CO_CHECK(co_await store_.lock_directory());
  WEIR_CO_CHECK(co_await create_topics_of(&context_, &text.with_implicit, &text.results));
  WEIR_CO_CHECK(co_await prepare_connector_sources(&context_, &store_, change));
  if (input->load)
    WEIR_CO_CHECK(co_await note_topics_of_copies(&context_, &store_.objects(), &plan->next, &*input->load, &chosen.topics));
  default_topics_.record(std::move(chosen.topics), plan->next);
  co_await record_first_offsets(&context_, &*plan);
  WEIR_CO_CHECK(co_await offset_groups_.prepare_change(&*plan));
  WEIR_ASSERT(!topic.awaits_copy() && !options.dry_run);
  topic.abandoned = std::move(chosen.abandoned);
  WEIR_CO_CHECK(co_await store_change(&change, std::move(acls), &topic));
  co_return std::move(text.results);
}

Task<Result<std::vector<StatementResult>>> DdlExecutor::execute_renames(std::string sql, CheckedText* text,
                                                                        const ExecuteOptions* options,
                                                                        const auth::Caller* caller) {
  if (!options->unit.empty()) {
    co_return fail(SqlState::kFeatureNotSupported,
                   "a file of objects cannot contain ALTER ... RENAME TO; run that statement alone, then change the file");
  }
  if (!std::ranges::all_of(text->prepared, is_rename)) {
    // The whole text is valid, so only a failure of the disk or of the cluster can stop it between two runs.
    if (options->dry_run) co_return std::move(text->results);
    std::vector<StatementResult> results;
    for (const std::string_view run : split_at_renames(sql)) {
      Result<std::vector<StatementResult>> some = co_await execute_locked(std::string(run), *options, caller);
      if (!some && results.empty()) co_return some;
      if (!some) co_return fail(some.error().within(fmt::format("the first {} statements have taken effect", results.size())));
      std::ranges::move(*some, std::back_inserter(results));
    }
    co_return results;
  }
  WEIR_CO_CHECK(deployment_->check_changeable());
  Result<RenamePlan> plan = plan_renames(store_.objects(), text->prepared, context_.env.clock.wall_ms() * 1000);
  if (!plan && privileges_.is_restricted(*caller))
    co_return fail(plan.error().sql_state(), "cannot rename, because an object could not continue from its state");
  if (!plan) co_return fail(plan.error());
  if (const auto& load = options->request->session.load)
    WEIR_CO_CHECK(check_changed_objects(store_.objects(), plan->next, {}, *load));
  WEIR_CO_CHECK(check_endpoint_schemas(store_.objects(), plan->next));
  WEIR_CO_CHECK(co_await privileges_.require(caller, publishing_privileges(store_.objects(), plan->next)));
  for (size_t i = 0; i < text->prepared.size(); ++i) {
    text->results[i].warnings = rename_warnings(store_.objects(), plan->next, std::get<sql::RenameObject>(text->prepared[i].what),
                                                context_.options.authorizer != nullptr);
  }
  WEIR_CO_TRY(AclChanges acls, co_await plan_acl_changes(&context_, &store_.objects(), &plan->next, caller, options->accepts));
  if (options->dry_run || plan->renames.names.empty()) co_return std::move(text->results);
  WEIR_CO_CHECK(co_await add_acls(&context_, std::move(acls.added)));
  WEIR_CO_CHECK(co_await deployment_->reserve_names(&plan->next.file));
  WEIR_CO_CHECK(co_await offset_groups_.prepare_renames(&*plan));
  WEIR_CO_CHECK(co_await deployment_->rename(&*plan));
  indexes_.update(deployment_->jobs());
  co_return std::move(text->results);
}

Task<Result<VersionIds>> DdlExecutor::expand_revert(const std::string* sql, CheckedText* text, RemainingObjects* rest,
                                                    const ExecuteOptions* options, const auth::Caller* caller) {
  if (text->prepared.size() > 1 || !options->unit.empty())
    co_return fail(SqlState::kFeatureNotSupported, "ALTER ... REVERT must be sent alone, and outside a file");
  WEIR_CO_TRY(Reversion reversion, plan_reversion(store_.objects(), *find_revert(text->prepared)));
  // The caller executes the earlier statements, and could read them afterwards.
  const Names identities = co_await privileges_.identities_of(caller);
  const auto is_own = [&](const ObjectEntry* origin) { return identities.contains(origin->owner); };
  if (privileges_.is_restricted(*caller) && !std::ranges::all_of(reversion.origins, is_own))
    co_return fail(ErrorCode::kTopicAuthorizationFailed, "permission denied: the saved statements belong to another user");
  reversion.sql += *sql;
  const TopicSwitch none;
  Result<CheckedText> expanded = co_await check_text(&reversion.sql, rest, caller, options->request.get(), &none);
  if (!expanded) co_return fail(sql::without_position(expanded.error()).within("cannot revert; load the previous file instead"));
  text->with_implicit = std::move(expanded->with_implicit);
  for (sql::Prepared& one : text->with_implicit) one.is_implicit = &one != &text->with_implicit.back();
  co_return std::move(reversion.versions);
}

Task<Result<void>> DdlExecutor::check_strict(std::vector<ObjectChange> changes, const Names* dropped,
                                             const auth::Caller* caller) {
  std::erase_if(changes, [&](const ObjectChange& change) { return !is_rejected_if_strict(store_.objects(), change, *dropped); });
  if (changes.empty()) co_return Result<void>();
  co_await hide_changes(&changes, caller);
  co_return fail(strict_error(changes));
}

Task<void> DdlExecutor::hide_changes(std::vector<ObjectChange>* changes, const auth::Caller* caller) {
  std::vector<std::string> names;
  for (const ObjectChange& change : *changes) names.push_back(change.name);
  const Names known = co_await privileges_.allowed(caller, auth::Permission::kDescribe, std::move(names));
  std::erase_if(*changes, [&](const ObjectChange& change) { return !known.contains(change.name); });
  if (!privileges_.is_restricted(*caller)) co_return;
  const Names with_inputs = co_await privileges_.with_visible_inputs(caller, known);
  const VisibleObjects visible = co_await privileges_.visible_objects(caller);
  const sql::Catalog& catalog = store_.objects().catalog;
  for (ObjectChange& change : *changes) {
    const sql::ObjectPtr object = catalog.find(change.name);
    if (object == nullptr) continue;
    if (!visible.can_see_definition(*object)) change.target.clear();
    if (!visible.can_see_dependencies(*object, catalog)) change.rows_max = -1;
    if (!with_inputs.contains(change.name)) change.loss.clear();
  }
}

Task<std::string> DdlExecutor::text_result(const sql::TextResult* result, const auth::Caller* caller) {
  if (!result->described.empty()) co_return co_await with_versions(&*deployment_, &privileges_, result, caller);
  const RunningJob* const job = result->object_name.empty() ? nullptr : deployment_->serving(result->object_name);
  const ObjectReport* const remote = deployment_->remote_report(result->object_name);
  const bool is_running =
      remote != nullptr ? !remote->is_paused && remote->is_open : job == nullptr || (!job->is_paused() && job->is_open());
  if (is_running) co_return result->text;
  const Error failure = deployment_->status(result->object_name).failure.value_or(Error(ErrorCode::kUnavailable));
  const bool is_unauthorized = failure.code() == ErrorCode::kTopicAuthorizationFailed;
  std::string why = failure.message().substr(0, failure.message().find_first_of("\r\n"));
  const VisibleObjects visible = co_await privileges_.visible_objects(caller);
  const sql::ObjectPtr object = store_.objects().catalog.find(result->object_name);
  const bool may_know = object != nullptr && visible.can_see_dependencies(*object, store_.objects().catalog);
  if (!may_know) why = is_unauthorized ? kRedactedPause : "paused: the reason is visible to its owner";
  co_return fmt::format("-- {}\n{}", why, result->text);
}

Task<Result<std::vector<StatementResult>>> DdlExecutor::execute(std::string sql, ExecuteOptions options,
                                                                const auth::Caller* caller, TopicSwitch topic) {
  // Each user has one statement in the queue of the lock.
  const std::string user = caller->principal.text();
  const runtime::StopToken stop = options.request != nullptr ? options.request->stop.token() : context_.stop.token();
  WEIR_CO_TRY(auto turn, co_await context_.query_pool.ddl_turns().acquire(&context_.env.executor, user, stop));
  WEIR_CO_CHECK(co_await lock_.acquire(context_.env.executor, 1, Deadline::never(), context_.stop.token()));
  co_await selector_.before_change();
  co_await owners_.check_after_acl_change();
  auto results = co_await execute_locked(std::move(sql), std::move(options), caller, std::move(topic));
  if (results) co_await owners_.check_after_edit(&store_.objects());
  turn.reset();
  const bool has_changed_readers = offset_groups_.end_change();
  WEIR_CO_CHECK(co_await deployment_->end(results && !results->empty() ? &results->back() : nullptr));
  if (results && has_changed_readers) co_await offset_groups_.remove_dropped();
  co_return results;
}

Task<void> DdlExecutor::maintain(runtime::StopToken stopping) {
  if (!lock_.try_acquire()) co_return;
  const uint64_t version = store_.version();
  co_await selector_.maintain(stopping);
  co_await deployment_->update_hold();
  const bool is_changeable = deployment_->check_changeable().has_value();
  co_await owners_.check();
  if (is_changeable) co_await supervisor_.check();
  if (store_.version() != version) co_await owners_.check_after_edit(&store_.objects());
  if (is_changeable) offset_groups_.check();
  indexes_.update(deployment_->jobs());
  if (is_changeable) co_await table_retention_.check(stopping);
  if (is_changeable) co_await default_topics_.delete_unused(stopping);
  co_await deployment_->maintain(stopping);
  lock_.release();
}

Task<void> DdlExecutor::close() {
  (void)co_await lock_.acquire(context_.env.executor);
  co_await offset_groups_.close();
}

}  // namespace weir::engine
