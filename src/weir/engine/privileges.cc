#include "weir/engine/privileges.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/sql/binder/statements.h"

namespace weir::engine {
namespace {

constexpr Duration kTopicLookMax = 30s;

auth::Caller owner_of(const ObjectEntry& entry) {
  const size_t colon = std::min(entry.owner.find(':'), entry.owner.size() - 1);
  return {.who = {.type = entry.owner.substr(0, colon), .name = entry.owner.substr(colon + 1)}, .host = entry.host};
}

// What one owner needs so that objects may run: `needs[i]` is for `objects[i]`.
struct Duties {
  const ObjectEntry* first = nullptr;  // of his objects
  std::vector<std::string> objects;    // also those that need nothing but him
  std::vector<Need> needs;
};
using DutiesByOwner = std::map<std::tuple<std::string_view, std::string_view, Uuid>, Duties>;

// For the object `id`, which is `entry` or reads it.
void add_duties(const Objects& objects, const ObjectEntry& entry, const std::string& id, Names& done, DutiesByOwner& duties) {
  if (!done.insert(entry.name).second) return;
  const sql::ObjectPtr object = objects.catalog.find(entry.name);
  // What is only a name has no rights of its own.
  if (!entry.owner.empty() && entry.job != 0) {
    Duties& his = duties[{entry.owner, entry.host, entry.user}];
    if (his.first == nullptr) his.first = &entry;
    std::vector<Need> needs = lasting_needs(*object, objects.catalog);
    if (needs.empty()) needs.push_back({auth::Permission::kDescribe, {}});
    his.objects.insert(his.objects.end(), needs.size(), id);
    std::ranges::move(needs, std::back_inserter(his.needs));
  }
  for (const std::string& name : object->reads) {
    if (const ObjectEntry* const read = objects.entry(name)) add_duties(objects, *read, id, done, duties);
  }
}

}  // namespace

Task<Names> Privileges::allowed(const auth::Caller* who, auth::Permission right, std::vector<std::string> names) {
  if (!is_limited(*who) || names.empty()) co_return Names(names.begin(), names.end());
  std::vector<Need> needs;
  for (const std::string& name : names) needs.push_back({right, name});
  const std::vector<bool> may = co_await context_.options.rules->may(*who, std::move(needs));
  Names found;
  for (size_t i = 0; i < names.size(); ++i) {
    if (may[i]) found.insert(std::move(names[i]));
  }
  co_return found;
}

Task<Result<void>> Privileges::require(const auth::Caller* who, std::vector<Need> needs) {
  if (!is_limited(*who) || needs.empty()) co_return Result<void>();
  const std::vector<bool> may = co_await context_.options.rules->may(*who, needs);
  const auto missing = std::ranges::find(may, false);
  if (missing == may.end()) co_return Result<void>();
  co_return fail(refusal(*who, needs[static_cast<size_t>(missing - may.begin())]));
}

Task<Sight> Privileges::sight_of(const auth::Caller* who) {
  Sight sight;
  std::vector<std::string> alerts;
  const std::string name = who->who.text();
  std::optional<Uuid> id;
  if (is_limited(*who) &&
      std::ranges::find(store_.objects().file.objects, name, &ObjectEntry::owner) != store_.objects().file.objects.end())
    id = co_await context_.options.rules->user_id(who->who);
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.owner == name && is_same_user(entry.user, id)) sight.own.insert(entry.name);
    if (entry.kind == "alert") alerts.push_back(entry.name);
  }
  sight.trusted = co_await allowed(who, auth::Permission::kAlter, std::move(alerts));
  sight.known = co_await allowed(who, auth::Permission::kDescribe, names_in(store_.objects().catalog));
  co_return sight;
}

Task<sql::Catalog> Privileges::catalog_for(const auth::Caller* who) {
  sql::Catalog catalog = store_.objects().catalog;
  if (is_limited(*who)) {
    const Sight sight = co_await sight_of(who);
    catalog = sight.part_of(catalog);
  }
  if (!who->who.is_anonymous()) catalog.set_user(who->who.name);
  co_return catalog;
}

Task<Result<Owners>> Privileges::owners_after(const std::vector<sql::Prepared>* prepared, const auth::Caller* who) {
  Owners owners;
  owners.author.host = who->host;
  if (!who->is_owner) owners.author.name = who->who.text();
  if (is_limited(*who)) {
    const std::optional<Uuid> id = co_await context_.options.rules->user_id(who->who);
    owners.author.user = id.value_or(kZeroUuid);  // he was removed a moment ago: nobody has that id
  }
  for (const sql::Prepared& one : *prepared) {
    const auto* const change = std::get_if<sql::ChangeOwner>(&one.what);
    if (change == nullptr) continue;
    WEIR_CO_TRY(NewOwner heir, co_await heir_of(change, who, &owners.author));
    owners.heirs.push_back(std::move(heir));
  }
  co_return owners;
}

// What somebody owns runs with his rights: who could give his own to others could do what they may.
Task<Result<NewOwner>> Privileges::heir_of(const sql::ChangeOwner* change, const auth::Caller* who, const Owner* caller) {
  if (context_.options.rules == nullptr) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState, "nothing has an owner here: this node asks nobody who he is");
  }
  const bool is_his = change->to.empty() || (!who->is_owner && change->to == who->who.name);
  const bool is_about_others = !is_his || !change->from.empty();
  if (is_about_others && is_limited(*who)) {
    const bool may = co_await context_.options.rules->may_alter_cluster(*who);
    if (!may) {
      co_return fail(
          ErrorCode::kTopicAuthorizationFailed,
          fmt::format("permission denied: {} may not alter the cluster, as it takes to decide what others own", who->who.text()));
    }
  }
  NewOwner found{.owner = *caller, .losers = {}};
  for (const std::string& name : change->from) {
    const auth::Principal user{.name = name};
    OldOwner loser{.name = name.empty() ? caller->name : user.text(), .today = caller->user};
    if (!name.empty()) loser.today = co_await context_.options.rules->user_id(user);
    found.losers.push_back(std::move(loser));
  }
  if (is_his) co_return found;
  const auth::Principal heir{.name = change->to};
  const std::optional<Uuid> id = co_await context_.options.rules->user_id(heir);
  if (!id) co_return fail(SqlState::kUndefinedObject, fmt::format("there is no user \"{}\": see weir user list", change->to));
  found.owner = {.name = heir.text(), .host = "", .user = *id};
  co_return found;
}

// Refused in the same words whether the topic is there or not: who may not see it does not learn it here.
Task<Result<void>> Privileges::check_topics(const std::vector<sql::Prepared>* prepared, const auth::Caller* who) {
  for (const sql::Prepared& one : *prepared) {
    const sql::ObjectPtr object = sql::object_of(one);
    const bool has_topic =
        object != nullptr && (object->kind == sql::ObjectKind::kTable || object->kind == sql::ObjectKind::kSink);
    if (!has_topic || one.is_skipped) continue;
    const client::Patience patience = context_.patience(kTopicLookMax);
    WEIR_CO_TRY(const std::vector<client::TopicPtr> there, co_await context_.cluster.refresh({object->topic}, patience));
    const Names may =
        co_await allowed(who, there.empty() ? auth::Permission::kCreate : auth::Permission::kDescribe, {object->topic});
    if (may.empty()) co_return fail(refusal(*who, {auth::Permission::kCreate, object->topic}));
  }
  co_return Result<void>();
}

Task<std::map<std::string, Error, std::less<>>> Privileges::unauthorized_objects() {
  std::map<std::string, Error, std::less<>> found;
  if (context_.options.rules == nullptr) co_return found;
  DutiesByOwner duties;
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    Names done;
    if (entry.job != 0) add_duties(store_.objects(), entry, entry.name, done, duties);
  }
  const auto pause = [&](const std::string& id, std::string_view why) {
    found.emplace(id, Error(ErrorCode::kTopicAuthorizationFailed, fmt::format("paused: {}", why)));
  };
  for (const auto& [owner, his] : duties) {
    const auth::Caller caller = owner_of(*his.first);
    const std::optional<Uuid> today = co_await context_.options.rules->user_id(caller.who);
    const bool is_there = is_same_user(his.first->user, today);
    const std::vector<bool> may = co_await context_.options.rules->may(caller, his.needs);
    for (size_t i = 0; i < may.size(); ++i) {
      if (!is_there) {
        pause(his.objects[i],
              fmt::format(
                  "{}, who made it or a view that it reads, was removed{}: REASSIGN OWNED BY {} TO ... gives it to somebody",
                  caller.who.text(), today ? ", and is not the user of that name today" : "", as_identifier(caller.who.name)));
      } else if (!may[i] && !his.needs[i].name.empty()) {
        pause(his.objects[i], refusal(caller, {his.needs[i].right, his.needs[i].name}).message());
      }
    }
  }
  co_return found;
}

}  // namespace weir::engine
