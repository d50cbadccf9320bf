#include "weir/engine/ddl_executor.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/engine/table_topic.h"
#include "weir/sql/statements.h"

namespace weir::engine {
namespace {

constexpr Duration kTopicTimeMax = 30s;  // for a topic to be made
constexpr Duration kAnnounceTimeMax = 5s;
constexpr Duration kOwnerCheck = 1s;
constexpr std::string_view kSilentPause = "paused: its owner lacks a right";  // for users who may not see what it reads

// What a statement writes rows to.
std::optional<RowTopic> topic_of(const sql::Prepared& prepared) {
  if (const auto* const sink = std::get_if<sql::CreateSink>(&prepared.what))
    return RowTopic{.name = sink->sink.topic, .has_key = sink->sink.key.has_value(), .partitions = sink->partitions};
  const auto* const table = std::get_if<sql::CreateSource>(&prepared.what);
  if (table == nullptr || table->object->kind != sql::ObjectKind::kTable) return std::nullopt;
  return RowTopic{.name = table->source.topic,
                  .has_key = !table->source.key.empty(),
                  .keeps_all_rows = true,
                  .partitions = table->partitions};
}

void give(ObjectEntry& entry, const Owner& owner) {
  entry.owner = owner.name;
  entry.host = owner.host;
  entry.user = owner.user;
}

// Of what users of a name made who are gone, if there is any, else of what its user has.
void take_from(const OldOwner& loser, const Owner& heir, ObjectsFile& file) {
  const auto is_of_today = [&](const ObjectEntry& entry) { return is_same_user(entry.user, loser.today); };
  const bool has_orphans = std::ranges::any_of(
      file.objects, [&](const ObjectEntry& entry) { return entry.owner == loser.name && !is_of_today(entry); });
  for (ObjectEntry& entry : file.objects) {
    if (entry.owner == loser.name && !(has_orphans && is_of_today(entry))) give(entry, heir);
  }
}

void give_all(const sql::ChangeOwner& change, const NewOwner& heir, ObjectsFile& file) {
  for (const OldOwner& loser : heir.losers) take_from(loser, heir.owner, file);
  for (ObjectEntry& entry : file.objects) {
    if (std::ranges::find(change.names, entry.name) != change.names.end()) give(entry, heir.owner);
  }
}

// `file` with what the statements do to it, each for its owner. The objects of `unit` have been taken out at `place`. `after` is
// the catalog then.
void apply(const std::vector<sql::Prepared>& prepared, const std::string& unit, const Owners& owners, size_t place,
           const sql::Catalog& after, ObjectsFile& file) {
  bool is_replaced = false;
  auto heir = owners.heirs.begin();
  for (const sql::Prepared& one : prepared) {
    if (const auto* const change = std::get_if<sql::ChangeOwner>(&one.what)) {
      give_all(*change, *heir++, file);
      continue;
    }
    if (one.is_skipped) continue;
    if (const auto* const drop = std::get_if<sql::DropObjects>(&one.what)) {
      for (const std::string& name : drop->names) {
        const auto found = std::ranges::find(file.objects, name, &ObjectEntry::name);
        if (found == file.objects.end()) continue;
        if (static_cast<size_t>(found - file.objects.begin()) < place) --place;
        file.objects.erase(found);
      }
    } else if (const sql::ObjectPtr object = sql::object_of(one)) {
      if (const auto found = std::ranges::find(file.objects, object->name, &ObjectEntry::name); found != file.objects.end()) {
        found->sql = object->text;
        give(*found, owners.author);
        is_replaced = true;
        continue;
      }
      const auto at = file.objects.begin() + static_cast<ptrdiff_t>(place++);
      const auto made = file.objects.insert(
          at, {.unit = unit, .name = object->name, .kind = std::string(sql::name_of(object->kind)), .sql = object->text});
      give(*made, owners.author);
    }
  }
  if (!is_replaced) return;
  // OR REPLACE may let an object read one that came after it.
  const std::vector<std::string> order = after.in_order();
  std::ranges::sort(file.objects, {},
                    [&](const ObjectEntry& entry) { return std::ranges::find(order, entry.name) - order.begin(); });
}

// An error that somebody gets although all was well as far as he can see: it is about what he may not see. That a name is taken
// he may know, since he may make such names.
Error without_names(const Error& error) {
  if (error.message().starts_with("there is a")) return error;
  return {ErrorCode::kTopicAuthorizationFailed, "permission denied: what you may not see depends on what this would change"};
}

}  // namespace

Task<Result<void>> DdlExecutor::make_topics(const std::vector<sql::Prepared>* prepared) {
  for (const sql::Prepared& one : *prepared) {
    std::optional<RowTopic> topic = one.is_skipped ? std::nullopt : topic_of(one);
    if (!topic) continue;
    const client::Patience patience = context_.patience(kTopicTimeMax);
    const Result<void> there = co_await ensure_topic(&context_.cluster, std::move(*topic), patience);
    if (!there) co_return fail(there.error().within(fmt::format("\"{}\"", sql::object_of(one)->name)));
  }
  co_return Result<void>();
}

// What there is without the objects of `unit`: a file that comes again says all that there is of it.
struct DdlExecutor::Rest {
  ObjectsFile file;
  sql::Catalog catalog;
  size_t place;  // in the file, where they were
  std::vector<ObjectEntry> gone;
};

DdlExecutor::Rest DdlExecutor::without(const std::string& unit) const {
  Rest rest{.file = store_.objects().file,
            .catalog = store_.objects().catalog,
            .place = store_.objects().file.objects.size(),
            .gone = {}};
  for (size_t i = unit.empty() ? 0 : rest.file.objects.size(); i-- > 0;) {
    const auto entry = rest.file.objects.begin() + static_cast<ptrdiff_t>(i);
    if (entry->unit != unit) continue;
    rest.catalog.remove(entry->name);
    rest.gone.push_back(std::move(*entry));
    rest.file.objects.erase(entry);
    rest.place = i;
  }
  return rest;
}

// All that can be said against the text, and of it, without telling of what `who` may not see.
Task<Result<std::vector<sql::Prepared>>> DdlExecutor::check_change(const std::string* sql, const Rest* rest,
                                                                   const auth::Caller* who) {
  sql::Catalog known = co_await privileges_.catalog_for(who);
  for (const ObjectEntry& entry : rest->gone) known.remove(entry.name);
  WEIR_CO_TRY(const std::vector<sql::Prepared> prepared, co_await names_.prepare(*sql, &known, who));
  std::vector<Need> needs = needs_of(prepared, rest->catalog);
  for (const ObjectEntry& entry : rest->gone) {
    const sql::ObjectPtr again = known.find(entry.name);
    if (again == nullptr || again->text != entry.sql) needs.push_back({auth::Right::kDelete, entry.name});
  }
  WEIR_CO_CHECK(co_await privileges_.require(who, std::move(needs)));
  WEIR_CO_CHECK(co_await privileges_.check_topics(&prepared, who));
  co_return prepared;
}

Task<Result<std::vector<StatementResult>>> DdlExecutor::execute_locked(std::string sql, std::string unit,
                                                                       const auth::Caller* who) {
  Rest rest = without(unit);
  const bool is_limited = privileges_.is_limited(*who);
  std::vector<sql::Prepared> seen;
  if (is_limited) {
    WEIR_CO_TRY(seen, co_await check_change(&sql, &rest, who));
  }
  const sql::Catalog whole = is_limited ? rest.catalog : sql::Catalog();
  const Result<std::vector<sql::Prepared>> readable = co_await names_.prepare(sql, &rest.catalog, who);
  if (!readable) co_return fail(is_limited ? without_names(readable.error()) : readable.error());
  const std::vector<sql::Prepared>& prepared = *readable;
  // CASCADE may take more than he sees.
  if (is_limited) {
    const Result<void> allowed = co_await privileges_.require(who, needs_of(prepared, whole));
    if (!allowed) co_return fail(without_names(allowed.error()));
  }
  std::vector<StatementResult> results;
  for (const sql::Prepared& one : is_limited ? seen : prepared) {
    StatementResult& result = results.emplace_back(StatementResult{.tag = one.tag, .text = ""});
    if (const auto* const answer = std::get_if<sql::Answer>(&one.what)) result.text = co_await told(answer, who);
    const auto* const change = std::get_if<sql::ChangeOwner>(&one.what);
    if (change != nullptr && !change->from.empty() && names_.has_other_nodes())
      result.warning = "this was done at this node alone: ask the others of the cluster, too";
  }
  const auto only_tells = [](const sql::Prepared& one) { return std::holds_alternative<sql::Answer>(one.what); };
  if (rest.gone.empty() && std::ranges::all_of(prepared, only_tells)) co_return results;
  WEIR_CO_TRY(const Owners owners, co_await privileges_.owners_after(&prepared, who));
  apply(prepared, unit, owners, rest.place, rest.catalog, rest.file);

  Result<Objects> possible = Objects::of(std::move(rest.file));
  if (!possible) co_return fail(is_limited ? without_names(possible.error()) : possible.error());
  Objects next = std::move(*possible);
  const uint64_t new_job = next.file.next_job;
  bool is_job_needed = false;
  for (ObjectEntry& entry : next.file.objects) {
    if (next.definitions.part(entry.name) == nullptr) continue;
    const ObjectEntry* const before = store_.objects().entry(entry.name);
    const bool existed = before != nullptr && store_.objects().definitions.part(entry.name) != nullptr;
    if (existed && store_.objects().definitions.fingerprint(entry.name) == next.definitions.fingerprint(entry.name)) {
      entry.job = before->job;
      entry.since_us = before->since_us;
      continue;
    }
    entry.job = new_job;
    if (existed) entry.since_us = context_.env.clock.wall_ms() * 1000;
    is_job_needed = true;
  }
  if (next.file.objects.empty() && store_.objects().file.objects.empty()) co_return results;
  WEIR_CO_CHECK(co_await names_.claim(&next.file));
  WEIR_CO_CHECK(co_await store_.take_directory());
  WEIR_CO_CHECK(co_await make_topics(&prepared));
  if (is_job_needed) {
    ++next.file.next_job;
    std::vector<PartDefinition> parts = next.parts_of(new_job);
    std::vector<streams::SourceDefinition> sources = next.definitions.sources_of(parts);
    if (const Result<void> started = co_await jobs_.start_job(new_job, std::move(sources), std::move(parts)); !started) {
      co_await jobs_.remove_job(new_job);
      co_return fail(started.error());
    }
  }
  if (const Result<void> kept = co_await store_.commit(std::move(next)); !kept) {
    if (is_job_needed) co_await jobs_.remove_job(new_job);
    co_return fail(kept.error());
  }

  names_.note_change();
  co_await jobs_.follow_objects(new_job);
  context_.news.note();
  co_return results;
}

Task<std::string> DdlExecutor::told(const sql::Answer* answer, const auth::Caller* who) {
  const RunningJob* const job = answer->about.empty() ? nullptr : jobs_.serving(answer->about);
  if (job == nullptr || !job->is_paused()) co_return answer->text;
  std::string why = job->status().failure->message();
  const Sight sight = co_await privileges_.sight_of(who);
  const sql::ObjectPtr object = store_.objects().catalog.find(answer->about);
  const bool may_know = object != nullptr && sight.reaches_below(*object, store_.objects().catalog);
  if (!may_know) why = kSilentPause;
  co_return fmt::format("-- {}\n{}", why, answer->text);
}

Task<Result<std::vector<StatementResult>>> DdlExecutor::execute(std::string sql, std::string unit, const auth::Caller* who) {
  WEIR_CO_CHECK(co_await lock_.acquire(context_.env.executor, 1, Deadline::never(), context_.stop.token()));
  auto results = co_await execute_locked(std::move(sql), std::move(unit), who);
  // Dropped names are released before the response. If the other nodes cannot be told now, maintain() retries.
  (void)co_await names_.announce(kAnnounceTimeMax, context_.stop.token());
  lock_.release();
  co_return results;
}

Task<void> DdlExecutor::maintain(runtime::StopToken stopping) {
  if (!lock_.try_acquire()) co_return;
  co_await jobs_.finish_replacements();
  if (names_.is_announcement_due()) {
    const Result<void> announced = co_await names_.announce(kTopicTimeMax, stopping);
    if (!announced && announced.error().code() != ErrorCode::kCancelled)
      context_.env.log.warning("{}", announced.error().message());
  }
  if (context_.options.rules != nullptr && context_.env.executor.now() >= next_owner_check_) {
    std::map<uint64_t, Error> unauthorized = co_await privileges_.unauthorized_jobs();
    co_await jobs_.pause_only(std::move(unauthorized), stopping);
    next_owner_check_ = context_.env.executor.now() + kOwnerCheck;
  }
  lock_.release();
}

Task<void> DdlExecutor::close() { (void)co_await lock_.acquire(context_.env.executor); }

}  // namespace weir::engine
