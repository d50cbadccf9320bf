#include "weir/engine/catalog/privileges.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "weir/engine/catalog/file_edit.h"
#include "weir/engine/catalog/object_identity.h"
#include "weir/engine/query_error.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/parser/print.h"
#include "weir/sql/system_views.h"
#include "weir/sql/table_text.h"
#include "weir/streams/source/table_start.h"

namespace weir::engine {
namespace {

constexpr Duration kTopicLookupTimeout = 30s;
constexpr size_t kDecisionBytesMax = size_t{16} << 20;
constexpr size_t kDecisionOverheadBytes = 80;
constexpr size_t kCachedVisibleObjectsMax = 100'000;  // in the catalogs of all callers

// The privileges that one owner must have for objects to run: `required[i]` is for `uses[i]`.
struct OwnerRequirements {
  struct Use {
    std::string object;
    bool is_of_earlier_definition = false;
  };
  void add(std::vector<RequiredPrivilege> privileges, const Use& use) {
    uses.insert(uses.end(), privileges.size(), use);
    required.append_range(privileges | std::views::as_rvalue);
  }

  const ObjectEntry* first = nullptr;  // the owner's first object
  std::vector<Use> uses;               // including objects that only require the owner to exist
  std::vector<RequiredPrivilege> required;
};
using RequirementsByOwner = std::map<std::tuple<std::string_view, std::string_view, Uuid>, OwnerRequirements>;

// Adds the requirements of `entry` for the object `id`, which is `entry` itself or one of its readers.
void add_requirements(const Objects& objects, const ObjectEntry& entry, const std::string& id, std::set<const ObjectEntry*>& done,
                      RequirementsByOwner& requirements) {
  if (!done.insert(&entry).second) return;
  // A frozen version needs the permissions for what it still reads.
  const sql::Catalog catalog = entry.frozen && objects.dataflow(entry) != nullptr ? catalog_of(entry.recipe) : objects.catalog;
  const sql::ObjectPtr object = catalog.find(entry.name);
  if (object == nullptr) return;
  // Only jobs, connectors and late topics use their owners' permissions. The readers of a paused connector continue.
  if (!entry.owner.empty() &&
      (entry.job != 0 || !object->late_topic.empty() || (object->source_connector != nullptr && id == entry.name))) {
    OwnerRequirements& owned = requirements[{entry.owner, entry.host, entry.user}];
    if (owned.first == nullptr) owned.first = &entry;
    std::vector<RequiredPrivilege> required = job_privileges(*object, catalog);
    if (required.empty()) required.push_back({auth::Permission::kDescribe, {}});
    owned.add(std::move(required), {id});
    if (entry.name == id) owned.add(earlier_definition_privileges(objects, entry), {id, true});
  }
  for (const std::string& name : object->reads) {
    if (const ObjectEntry* const read = objects.input_of(entry, name)) add_requirements(objects, *read, id, done, requirements);
  }
}

// For a user who may not UPDATE the table, and therefore must not replace a row with INSERT.
sql::ObjectPtr rejecting_existing_keys(const sql::Object& table) {
  auto constraints = std::make_shared<sql::TableConstraints>(*table.table);
  constraints->rejects_existing_keys = true;
  auto changed = std::make_shared<sql::Object>(table);
  changed->table = std::move(constraints);
  return changed;
}

// The records before the start of a table are those of a dropped one.
bool moves_table_start(const sql::Object& old, const sql::Object& next) {
  if (old.table == nullptr) return false;
  const std::optional<std::string> start = sql::TableText(old.text).option(streams::kTableStartOption);
  return start && sql::TableText(next.text).option(streams::kTableStartOption).value_or(*start) != *start;
}

}  // namespace

std::optional<uint64_t> Privileges::version(const auth::Caller& caller) const {
  const std::optional<uint64_t> access = is_restricted(caller) ? context_.options.authorizer->version() : 0;
  return access ? std::optional(*access + store_.version()) : std::nullopt;
}

std::optional<uint64_t> Privileges::expire_caches() {
  const std::optional<uint64_t> access = context_.options.authorizer->version();
  const bool has_other_access = std::exchange(access_version_, access) != access || !access;
  const bool has_other_objects = std::exchange(objects_version_, store_.version()) != store_.version();
  if (has_other_access || decision_bytes_ > kDecisionBytesMax) {
    decisions_.clear();
    roles_.clear();
    decision_bytes_ = 0;
  }
  if (has_other_access || has_other_objects ||
      catalogs_.size() * (store_.objects().file.objects.size() + 1) > kCachedVisibleObjectsMax) {
    catalogs_.clear();
    unauthorized_.reset();
  }
  return access;
}

Task<std::vector<bool>> Privileges::are_allowed(const auth::Caller* caller, const std::vector<RequiredPrivilege>* required,
                                                const Objects* objects) {
  const std::optional<uint64_t> access = expire_caches();
  std::vector<bool> may;
  std::vector<AclCheck> unknown;
  std::vector<std::pair<size_t, std::string>> places;  // of `unknown`, in `may` and in the cache
  std::string key = caller->cache_key() + ' ';
  const size_t caller_bytes = key.size();
  for (const RequiredPrivilege& privilege : *required) {
    AclCheck one = acl_check_of(privilege, objects != nullptr ? *objects : store_.objects());
    key.erase(caller_bytes).append({static_cast<char>(one.permission), one.is_on_cluster ? 'c' : 't'}).append(one.name);
    for (const std::string& resource : one.privileges) key.append(1, '\0').append(resource);
    const auto found = decisions_.find(key);
    may.push_back(found != decisions_.end() && found->second);
    if (found != decisions_.end()) continue;
    unknown.push_back(std::move(one));
    places.emplace_back(may.size() - 1, key);
  }
  if (unknown.empty()) co_return may;
  const std::vector<bool> answers = co_await context_.options.authorizer->are_allowed(*caller, std::move(unknown));
  const bool is_current = access && expire_caches() == access;
  for (size_t i = 0; i < places.size(); ++i) {
    may[places[i].first] = answers[i];
    if (!is_current) continue;
    decision_bytes_ += kDecisionOverheadBytes + places[i].second.size();
    decisions_.emplace(std::move(places[i].second), answers[i]);
  }
  co_return may;
}

Task<Names> Privileges::granted(const auth::Caller* caller, std::vector<RequiredPrivilege> required) {
  std::vector<bool> may(required.size(), true);
  if (is_restricted(*caller)) may = co_await are_allowed(caller, &required);
  Names found;
  for (size_t i = 0; i < required.size(); ++i) {
    if (may[i]) found.insert(std::move(required[i].name));
  }
  co_return found;
}

Task<Names> Privileges::allowed(const auth::Caller* caller, auth::Permission permission, std::vector<std::string> names) {
  const auto on_name = [permission](const std::string& name) { return on_object(permission, name); };
  return granted(caller, {std::from_range, names | std::views::transform(on_name)});
}

Task<Names> Privileges::allowed_topics(const auth::Caller* caller, auth::Permission permission, std::vector<std::string> topics) {
  const auto on_topic = [permission](const std::string& topic) { return RequiredPrivilege{permission, topic}; };
  return granted(caller, {std::from_range, topics | std::views::transform(on_topic)});
}

Task<VisibleObjects> Privileges::all_allowed(const auth::Caller* caller, auth::Permission permission) {
  std::vector<RequiredPrivilege> objects;
  std::vector<RequiredPrivilege> topics;
  for (const auto& [name, object] : store_.objects().catalog.all()) {
    objects.push_back(on_object(permission, name));
    for (const auto& source : object->topics) topics.push_back({permission, source->topic});
    const bool is_conferred = permission == auth::Permission::kDescribe && object->kind != sql::ObjectKind::kSink;
    topics.push_back({.permission = permission, .name = object->topic, .object = is_conferred ? name : ""});
    for (const std::string& topic : {object->dead_letter_topic, object->late_topic}) topics.push_back({permission, topic});
  }
  std::erase_if(topics, [](const RequiredPrivilege& one) { return one.name.empty(); });
  VisibleObjects found;
  found.describable = co_await granted(caller, std::move(objects));
  found.topics = co_await granted(caller, std::move(topics));
  co_return found;
}

Task<Names> Privileges::with_visible_inputs(const auth::Caller* caller, Names names) {
  if (!is_restricted(*caller)) co_return names;
  VisibleObjects visible = co_await visible_objects(caller);
  visible.own.clear();  // an object may read a view whose sources its owner cannot see
  const sql::Catalog& catalog = store_.objects().catalog;
  std::erase_if(names, [&](const std::string& name) {
    const sql::ObjectPtr object = catalog.find(name);
    return object == nullptr || !visible.can_see_dependencies(*object, catalog);
  });
  co_return names;
}

Task<bool> Privileges::sees_all_affected(const auth::Caller* caller, const Names* names) {
  if (!is_restricted(*caller)) co_return true;
  const VisibleObjects visible = co_await visible_objects(caller);
  const sql::Catalog& catalog = store_.objects().catalog;
  const auto is_visible = [&](const std::string& name) {
    const sql::ObjectPtr object = catalog.find(name);
    return object == nullptr || (visible.describable.contains(name) && visible.can_see_definition(*object) &&
                                 visible.can_see_dependencies(*object, catalog));
  };
  co_return std::ranges::all_of(*names, [&](const std::string& name) {
    return is_visible(name) && std::ranges::all_of(catalog.dependents(name), is_visible);
  });
}

Task<Result<void>> Privileges::require(const auth::Caller* caller, std::vector<RequiredPrivilege> required) {
  if (!is_restricted(*caller) || required.empty()) co_return Result<void>();
  const std::vector<bool> may = co_await are_allowed(caller, &required);
  const auto missing = std::ranges::find(may, false);
  if (missing == may.end()) co_return co_await check_earlier_readers(caller, &required);
  co_return fail(permission_denied(*caller, required[static_cast<size_t>(missing - may.begin())]));
}

// A permission that was granted after an edit applies only to the new definition.
Task<Result<void>> Privileges::check_earlier_readers(const auth::Caller* caller, const std::vector<RequiredPrivilege>* required) {
  const auto view = std::ranges::find_if(*required, [&](const RequiredPrivilege& one) {
    const ObjectEntry* const entry = one.permission == auth::Permission::kRead ? store_.objects().entry(one.object) : nullptr;
    return entry != nullptr && !may_read_served_rows(*entry, caller->principal);
  });
  if (view == required->end()) co_return Result<void>();
  const bool is_administrator = co_await context_.options.authorizer->may_alter_cluster(*caller);
  if (is_administrator) co_return Result<void>();
  co_return fail(
      query_error(SqlState::kObjectNotInPrerequisiteState,
                  fmt::format("view \"{}\" still has the rows of a previous definition, which {} may not read", view->name,
                              caller->principal.text()),
                  "Try again when the new definition has caught up. If it has stopped, its owner must resume or correct it."));
}

Task<VisibleObjects> Privileges::visible_objects(const auth::Caller* caller) {
  VisibleObjects visible = co_await all_allowed(caller, auth::Permission::kDescribe);
  visible.is_unrestricted = !is_restricted(*caller);
  std::vector<std::string> outputs;
  const std::string name = caller->principal.text();
  const Names identities = co_await identities_of(caller);
  std::optional<Uuid> id;
  if (is_restricted(*caller) &&
      std::ranges::find(store_.objects().file.objects, name, &ObjectEntry::owner) != store_.objects().file.objects.end())
    id = co_await context_.options.authorizer->user_id(caller->principal);
  for (const ObjectEntry& entry : store_.objects().file.objects) {
    if (entry.owner == name ? is_same_user(entry.user, id) : identities.contains(entry.owner)) visible.own.insert(entry.name);
    if (entry.kind == sql::ObjectKind::kAlert || entry.kind == sql::ObjectKind::kSink) outputs.push_back(entry.name);
  }
  visible.alterable = co_await allowed(caller, auth::Permission::kAlter, std::move(outputs));
  // Every user sees the schemas, as in PostgreSQL, and the names and columns of the system views.
  for (const auto& [reader, object] : store_.objects().catalog.all()) {
    if (object->kind == sql::ObjectKind::kSchema) visible.describable.insert(reader);
    for (const std::string& read : object->reads) {
      if (sql::is_system_view(store_.objects().catalog, read)) visible.describable.insert(read);
    }
  }
  co_return visible;
}

Task<sql::Catalog> Privileges::with_denials(const auth::Caller* caller, sql::Catalog visible, sql::Catalog all) {
  std::vector<RequiredPrivilege> required;
  std::vector<sql::ObjectPtr> objects;  // one for each of `required`
  for (const auto& [name, object] : visible.all()) {
    if (object->kind == sql::ObjectKind::kFunction || object->kind == sql::ObjectKind::kView)
      required.append_range(read_privileges(name, all));
    if (object->table != nullptr && object->has_key)
      required.append_range(write_privileges(*all.find(name), sql::Privilege::kUpdate));
    objects.resize(required.size(), object);
  }
  const std::vector<bool> may = co_await are_allowed(caller, &required);
  for (size_t i = 0; i < may.size(); ++i) {
    if (may[i] || visible.find(objects[i]->name)->denial != nullptr) continue;
    visible.add(objects[i]->table != nullptr
                    ? rejecting_existing_keys(*objects[i])
                    : sql::with_denial(objects[i], std::make_shared<const Error>(permission_denied(*caller, required[i]))));
  }
  co_return visible;
}

Task<std::shared_ptr<const sql::RoleFacts>> Privileges::roles_of(const auth::Caller* caller) {
  if (context_.options.authorizer == nullptr) co_return nullptr;
  const std::optional<uint64_t> access = expire_caches();
  std::string key = caller->cache_key();
  if (const auto cached = roles_.find(key); cached != roles_.end()) co_return cached->second;
  auth::RoleDirectory found = co_await context_.options.authorizer->roles_of(*caller);
  auto roles = std::make_shared<const sql::RoleFacts>(sql::RoleFacts{.all = std::move(found.all), .own = std::move(found.own)});
  if (!access || expire_caches() != access) co_return roles;
  decision_bytes_ += key.size() + kDecisionOverheadBytes * (1 + roles->all.size() + roles->own.size());
  roles_.emplace(std::move(key), roles);
  co_return roles;
}

Task<sql::Catalog> Privileges::catalog_for(const auth::Caller* caller) {
  std::shared_ptr<const sql::RoleFacts> roles = co_await roles_of(caller);
  sql::Catalog catalog = store_.objects().catalog;
  if (is_restricted(*caller)) {
    const std::optional<uint64_t> before = version(*caller);
    expire_caches();
    if (const auto cached = catalogs_.find(caller->cache_key()); cached != catalogs_.end()) {
      catalog = cached->second;
    } else {
      const VisibleObjects visible = co_await visible_objects(caller);
      catalog = co_await with_denials(caller, visible.filter(catalog), catalog);
      if (before && before == version(*caller)) catalogs_.emplace(caller->cache_key(), catalog);
    }
  }
  if (!caller->principal.is_anonymous()) catalog.set_user(caller->principal.name);
  catalog.set_roles(std::move(roles));
  co_return catalog;
}

// The error is the same whether or not the topic exists, so that it does not reveal a hidden topic.
Task<Result<void>> Privileges::check_topics(const std::vector<sql::Prepared>* prepared, std::string generated,
                                            const auth::Caller* caller) {
  for (const sql::Prepared& one : *prepared) {
    const sql::ObjectPtr object = sql::object_of(one);
    if (object == nullptr || one.is_skipped) continue;
    const bool creates_topic = object->kind == sql::ObjectKind::kTable || object->kind == sql::ObjectKind::kSink ||
                               object->source_connector != nullptr || !object->parent.empty();
    const sql::ObjectPtr old = store_.objects().catalog.find(object->name);
    const bool is_relation = object->kind != sql::ObjectKind::kSink && !object->topic.empty();
    const bool keeps_topic = old != nullptr && old->kind == object->kind && old->topic == object->topic;
    const bool owns_topic = is_relation && (keeps_topic || object->topic == generated);
    const std::vector<std::string> topics{creates_topic ? object->topic : "", object->dead_letter_topic, object->late_topic};
    bool has_new_topic = false;
    for (const std::string& topic : topics) {
      if (topic.empty()) continue;
      const client::Patience patience = context_.patience(kTopicLookupTimeout);
      WEIR_CO_TRY(const std::vector<client::TopicPtr> existing, co_await context_.cluster.refresh({topic}, patience));
      has_new_topic = has_new_topic || (topic == object->topic && existing.empty());
      std::vector<RequiredPrivilege> required(
          1, {existing.empty() ? auth::Permission::kCreate : auth::Permission::kDescribe, topic});
      if (owns_topic && topic == object->topic) required.front().object = object->name;
      const Names may = co_await granted(caller, std::move(required));
      if (may.empty()) co_return fail(permission_denied(*caller, {auth::Permission::kCreate, topic}));
    }
    if (!is_relation || (owns_topic && !(keeps_topic && moves_table_start(*old, *object)))) continue;
    // The privileges of the relation, or of its schema, extend to the topic from now on.
    std::vector<RequiredPrivilege> required;
    if (old != nullptr || !has_new_topic) required.push_back({auth::Permission::kRead, object->topic});
    if (old != nullptr && object->kind == sql::ObjectKind::kTable) required.push_back({auth::Permission::kWrite, object->topic});
    WEIR_CO_CHECK(co_await require(caller, std::move(required)));
  }
  co_return Result<void>();
}

Task<Unauthorized> Privileges::unauthorized_objects(const Objects* objects) {
  if (context_.options.authorizer == nullptr) co_return Unauthorized();
  if (objects != nullptr) co_return co_await check_owners(objects);
  const std::optional<uint64_t> access = expire_caches();
  if (unauthorized_) co_return *unauthorized_;
  Unauthorized found = co_await check_owners(&store_.objects());
  if (expire_caches() == access) unauthorized_ = found;
  co_return found;
}

Task<Unauthorized> Privileges::check_owners(const Objects* objects) {
  Unauthorized found;
  RequirementsByOwner requirements;
  for (const ObjectEntry& entry : objects->file.objects) {
    std::set<const ObjectEntry*> done;
    if (entry.job != 0 || objects->catalog.find(entry.name)->source_connector != nullptr)
      add_requirements(*objects, entry, entry.name, done, requirements);
  }
  const bool has_replaced_rows =
      std::ranges::any_of(objects->file.objects, [](const ObjectEntry& entry) { return entry.earlier_readers.has_value(); });
  const auto pause = [&](const std::string& id, std::string_view why) {
    found.emplace(id, Error(ErrorCode::kTopicAuthorizationFailed, fmt::format("paused: {}", why)));
  };
  for (const auto& [owner, owned] : requirements) {
    const auth::Caller caller = caller_of({owned.first->owner, owned.first->host, owned.first->user});
    const std::optional<Uuid> current_id = co_await context_.options.authorizer->user_id(caller.principal);
    const bool user_exists = is_same_user(owned.first->user, current_id);
    const std::vector<bool> may = co_await are_allowed(&caller, &owned.required, objects);
    bool is_administrator = false;
    if (has_replaced_rows) is_administrator = co_await context_.options.authorizer->may_alter_cluster(caller);
    for (size_t i = 0; i < may.size(); ++i) {
      if (!user_exists && caller.principal.type == auth::kRole) {
        pause(owned.uses[i].object,
              fmt::format("role {0}, the owner of this object or of a view that it reads, does not exist; create it "
                          "with its privileges, or run REASSIGN OWNED BY {0} TO ...",
                          sql::print_quoted_name(caller.principal.name)));
      } else if (!user_exists) {
        pause(owned.uses[i].object,
              fmt::format("{}, the owner of this object or of a view that it reads, was removed{}; run REASSIGN OWNED BY {} TO "
                          "... to assign a new owner",
                          caller.principal.text(),
                          current_id ? " (the current user of that name is a different user), or is of another cluster" : "",
                          sql::print_quoted_name(caller.principal.name)));
      } else if (!may[i] && owned.uses[i].is_of_earlier_definition) {
        pause(owned.uses[i].object,
              fmt::format("it waits on an earlier definition of its input, which {} is not authorized to read; run {}",
                          caller.principal.text(), alter_statement(*objects->entry(owned.uses[i].object), "ACCEPT")));
      } else if (!may[i] && !owned.required[i].name.empty()) {
        RequiredPrivilege missing = owned.required[i];
        missing.via_object.clear();
        pause(owned.uses[i].object, permission_denied(caller, missing).message());
      } else if (const ObjectEntry* const view = objects->entry(owned.required[i].object);
                 view != nullptr && !is_administrator && !may_read_served_rows(*view, caller.principal)) {
        pause(owned.uses[i].object, "it continues when the new definition of a view that it reads has caught up");
      }
    }
  }
  co_return found;
}

}  // namespace weir::engine
