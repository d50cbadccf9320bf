#include "weir/engine/access/grant_plan.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <span>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/engine/catalog/object_identity.h"
#include "weir/engine/catalog/owners.h"
#include "weir/engine/query_error.h"
#include "weir/engine/system/sample.h"
#include "weir/sql/function_name.h"
#include "weir/sql/parser/syntax.h"
#include "weir/sql/schema_names.h"

namespace weir::engine {
namespace {

using client::AclBinding;
using AccessAction = sql::AccessChange::Action;
using AccessTarget = sql::AccessChange::Target;

// By Kafka's codes.
constexpr std::string_view kAclResourceNames[] = {"",    "", "topic", "group", "cluster", "transactional_id", "delegation_token",
                                                  "user"};
constexpr std::string_view kAclOperationNames[] = {"",
                                                   "",
                                                   "all",
                                                   "read",
                                                   "write",
                                                   "create",
                                                   "delete",
                                                   "alter",
                                                   "describe",
                                                   "cluster_action",
                                                   "describe_configs",
                                                   "alter_configs",
                                                   "idempotent_write",
                                                   "create_tokens",
                                                   "describe_tokens",
                                                   "two_phase_commit"};

std::string_view acl_code_name(std::span<const std::string_view> names, int8_t code) {
  return code >= 0 && std::cmp_less(code, names.size()) ? names[static_cast<size_t>(code)] : "";
}

// ALL is stored as single operations, so that one of them can be revoked.
std::set<int8_t> operations_of(const sql::AccessChange& change) {
  std::set<int8_t> operations;
  for (const sql::Privilege privilege : change.privileges) {
    switch (privilege) {
      case sql::Privilege::kAll:
        operations.insert({kAclRead, kAclWrite});
        if (change.action == AccessAction::kRevoke) operations.insert(kAclAll);
        if (change.target != AccessTarget::kTablesInSchemas)
          operations.insert({kAclCreate, kAclDelete, kAclAlter, kAclDescribe, kAclDescribeConfigs, kAclAlterConfigs});
        break;
      case sql::Privilege::kSelect:
      case sql::Privilege::kExecute: operations.insert(kAclRead); break;
      case sql::Privilege::kUpdate:
      case sql::Privilege::kDelete:
      case sql::Privilege::kTruncate:
      case sql::Privilege::kInsert: operations.insert(kAclWrite); break;
      case sql::Privilege::kUsage: operations.insert(kAclDescribe); break;
      case sql::Privilege::kCreate: operations.insert(kAclCreate); break;
    }
  }
  return operations;
}

// Whether an ACL for `operation` on the name of the object also needs one on its topic.
bool reaches_topic(const sql::Object& object, int8_t operation) {
  if (object.topic.empty() || object.topic == object.name) return false;
  return object.kind == sql::ObjectKind::kTable ? operation == kAclRead || operation == kAclWrite
                                                : object.kind == sql::ObjectKind::kSource && operation == kAclRead;
}

std::string first_quoted_names(const Names& names) {
  constexpr size_t kShownMax = 10;
  std::string text;
  size_t shown = 0;
  for (const std::string& name : names) {
    if (shown == kShownMax) return fmt::format("{} and {} more", text, names.size() - shown);
    text += fmt::format("{}\"{}\"", shown++ == 0 ? "" : ", ", name);
  }
  return text;
}

// What a resource stands for.
struct Holder {
  const ObjectEntry* entry = nullptr;         // null unless the ACL is a privilege of an existing object
  std::optional<sql::Privilege> change = {};  // one of sql::kRowPrivileges
};
using EntriesByResource = std::map<std::string, Holder>;

EntriesByResource entries_by_resource(const Objects& objects) {
  EntriesByResource entries;
  for (const ObjectEntry& entry : objects.file.objects) {
    entries.emplace(resource_of(entry), Holder{&entry});
    for (const sql::Privilege change : sql::kRowPrivileges) entries.emplace(resource_of(entry, change), Holder{&entry, change});
  }
  return entries;
}

Holder holder_of_acl(const AclBinding& acl, const EntriesByResource& entries) {
  const auto found =
      acl.resource_type == kAclTopic && acl.pattern_type == kAclLiteral ? entries.find(acl.resource) : entries.end();
  return found == entries.end() ? Holder() : found->second;
}

class GrantPlanner {
 public:
  GrantPlanner(const sql::AccessChange& change, const Acls& acls, const Objects& objects)
      : change_(change), acls_(acls), objects_(objects), operations_(operations_of(change)) {}

  Result<void> create_or_drop_role(const std::string& role) {
    const bool creates = change_.action == AccessAction::kCreateRole;
    const std::string principal = role_principal(role).text();
    if (has_role(acls_, role) == creates) {
      const std::string problem = fmt::format("role \"{}\" {}", role, creates ? "already exists" : "does not exist");
      if (!change_.is_optional) return fail(creates ? SqlState::kDuplicateObject : SqlState::kUndefinedObject, problem);
      append_warning(plan_.notices, problem + ", skipping");
    } else if (creates) {
      plan_.added.insert(membership_acl(principal, role));
    } else {
      for (const AclBinding& acl : acls_) {
        if (acl.principal == principal || role_of_acl(acl) == role) plan_.removed.insert(acl);
      }
    }
    return {};
  }

  Result<void> change_membership(const std::string& role, const auth::Principal& member) {
    if (!has_role(acls_, role)) return fail(SqlState::kUndefinedObject, fmt::format("role \"{}\" does not exist", role));
    if (member.type == auth::kRole || member.name == "*")
      return fail(SqlState::kWrongObjectType, "only users and groups can be members of a role");
    apply(membership_acl(member.text(), role));
    return {};
  }

  Result<void> change_privileges(const std::string& name, const auth::Principal& grantee) {
    if (grantee.type == auth::kGroup) {
      return fail(query_error(SqlState::kWrongObjectType, "a group cannot have privileges",
                              "Grant them to a role, and the role to the group."));
    }
    if (change_.target == AccessTarget::kObjects && name.starts_with(sql::kTopicsSchema)) {
      if (change_.action == AccessAction::kRevoke)
        WEIR_CHECK(check_no_prefix_acl(name.substr(sql::kTopicsSchema.size()), grantee.text()));
      for (const int8_t operation : operations_)
        apply(allowing(grantee.text(), operation, name.substr(sql::kTopicsSchema.size())));
      return {};
    }
    const ObjectEntry* const entry = objects_.entry(change_.target == AccessTarget::kObjects ? name : sql::schema_prefix(name));
    if (entry == nullptr && change_.target == AccessTarget::kSchemas) {
      const std::string prefix = sql::schema_prefix(name);
      const bool is_kept = acls_.contains(allowing(grantee.text(), kAclDescribe, prefix_resource_of(prefix, nullptr)));
      if (!is_kept || change_.action != AccessAction::kRevoke)
        return fail(SqlState::kInvalidSchemaName, fmt::format("schema \"{}\" does not exist", name));
      change_schema(prefix, nullptr, grantee.text());
      return {};
    }
    if (entry == nullptr) return fail(SqlState::kUndefinedObject, fmt::format("\"{}\" no longer exists", name));
    if (change_.target == AccessTarget::kObjects && change_.action == AccessAction::kRevoke)
      WEIR_CHECK(check_no_schema_privilege(*entry, grantee.text()));
    if (change_.target == AccessTarget::kObjects)
      change_object(*entry, grantee.text());
    else
      change_schema(entry->name, entry, grantee.text());
    return {};
  }

  // A prefix does not match exactly the topics of a schema's objects.
  Result<void> check_schema(const std::string& schema, const Names& topics) {
    const std::string prefix = sql::schema_prefix(schema);
    Names foreign;
    for (auto topic = topics.lower_bound(prefix); topic != topics.end() && topic->starts_with(prefix); ++topic)
      foreign.insert(*topic);
    Names outside;
    for (const sql::ObjectPtr& object : catalog_.objects_in(schema)) {
      for (const std::string& topic : {object->topic, object->dead_letter_topic, object->late_topic}) foreign.erase(topic);
      if (reaches_topic(*object, kAclRead) && !object->topic.starts_with(prefix)) outside.insert(object->name);
    }
    WEIR_CHECK(check_former_topics(prefix, foreign));
    if (!foreign.empty() && change_.target == AccessTarget::kSchemas)
      append_warning(plan_.notices, fmt::format("the privileges also cover these topics, which begin with \"{}\": {}", prefix,
                                                first_quoted_names(foreign)));
    if (!outside.empty() && operations_.contains(kAclRead))
      append_warning(plan_.notices, fmt::format("these relations need their own GRANT, because their topics do not begin with "
                                                "\"{}\": {}",
                                                prefix, first_quoted_names(outside)));
    return {};
  }

  void explain_object(const std::string& name) {
    const sql::ObjectPtr object = catalog_.find(name);
    if (object == nullptr || object->kind != sql::ObjectKind::kView || object->reads.empty()) return;
    append_warning(plan_.notices, fmt::format("a reader of view \"{}\" also needs SELECT on what it reads; a reader of a "
                                              "materialized view does not",
                                              name));
  }

  // An ACL on a topic applies to the relation and the functions of its name too.
  Result<void> check_namesakes() const {
    for (const ObjectEntry& entry : objects_.file.objects) {
      const std::string topic = fmt::format("{}{}", sql::kTopicsSchema, sql::without_parameter_types(entry.name));
      if (!is_opened_by_name(entry.kind) || !std::ranges::contains(change_.names, topic)) continue;
      if (std::ranges::contains(change_.names, entry.name)) continue;
      return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                              fmt::format("the privileges would also apply to the {} \"{}\", because ACLs refer to names",
                                          name_of(entry.kind), entry.name),
                              fmt::format("Rename or remove one of the two, or grant the privileges on {} too.", entry.name)));
    }
    return {};
  }

  GrantPlan take() {
    keep_shared_topics();
    if (change_.action == AccessAction::kRevoke && plan_.removed.empty())
      append_warning(plan_.warnings, "nothing was revoked; SHOW GRANTS and SHOW ROLES list what is granted");
    return std::move(plan_);
  }

 private:
  // `unused` are the topics with that prefix that no object of the schema has.
  Result<void> check_former_topics(const std::string& prefix, const Names& unused) const {
    Names opened;
    for (const AclBinding& acl : plan_.added) {
      if (acl != allowing(acl.principal, kAclRead, prefix, kAclPrefixed)) continue;
      for (const TableTopic& note : objects_.file.table_topics) {
        if (unused.contains(note.name) && !acls_.contains(allowing(acl.principal, kAclRead, note.name))) opened.insert(note.name);
      }
    }
    if (opened.empty()) return {};
    return fail(
        query_error(SqlState::kObjectNotInPrerequisiteState,
                    fmt::format("the privileges would also open topics with the rows of dropped, truncated or moved objects: {}",
                                first_quoted_names(opened)),
                    "First run GRANT SELECT ON topics.\"NAME\" for each, or delete those that nothing uses."));
  }

  Result<void> check_no_prefix_acl(const std::string& name, const std::string& principal) const {
    for (const AclBinding& acl : acls_) {
      const bool is_revoked = (acl.operation == kAclRead || acl.operation == kAclWrite) && operations_.contains(acl.operation);
      if (!is_revoked || !name.starts_with(acl.resource) || acl != allowing(principal, acl.operation, acl.resource, kAclPrefixed))
        continue;
      return fail(query_error(
          SqlState::kObjectNotInPrerequisiteState,
          fmt::format("the privileges on \"{}\" would remain, because they are granted on the prefix \"{}\"", name, acl.resource),
          "Revoke the grant on that schema or prefix, or add a denial with weir acl deny."));
    }
    return {};
  }

  // In PostgreSQL, a grant on all tables is one on each, so this REVOKE would end it.
  Result<void> check_no_schema_privilege(const ObjectEntry& entry, const std::string& principal) const {
    WEIR_CHECK(check_no_prefix_acl(entry.name, principal));
    const std::string_view name = catalog_.schema_of(entry.name);
    if (name.empty() || entry.kind == sql::ObjectKind::kAlert) return {};
    const ObjectEntry& schema = *objects_.entry(sql::schema_prefix(name));
    bool remains = operations_.contains(kAclRead) && acls_.contains(allowing(principal, kAclRead, resource_of(schema)));
    for (const sql::Privilege one : sql::kRowPrivileges)
      remains = remains || (names_privilege(one) && acls_.contains(allowing(principal, kAclWrite, resource_of(schema, one))));
    if (!remains) return {};
    return fail(query_error(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("the privileges on \"{}\" would remain, because they are granted on all tables of its schema", entry.name),
        "Revoke that grant, and grant the privileges on each of the other tables."));
  }

  bool names_privilege(sql::Privilege one) const {
    return std::ranges::contains(change_.privileges, one) || std::ranges::contains(change_.privileges, sql::Privilege::kAll);
  }

  void apply(AclBinding acl) {
    const bool grants = change_.action == AccessAction::kGrant;
    if (acls_.contains(acl) != grants) (grants ? plan_.added : plan_.removed).insert(std::move(acl));
  }

  // Whether the ACL exists after the statement.
  bool results_in(const AclBinding& acl) const {
    return plan_.added.contains(acl) || (acls_.contains(acl) && !plan_.removed.contains(acl));
  }

  // A row privilege comes with Describe on the object, which makes it visible, and ends allow.everyone.if.no.acl.found for it.
  void change_privilege(const ObjectEntry& entry, const std::string& principal, int8_t operation) {
    if (operation != kAclWrite || change_.action == AccessAction::kRevoke)
      apply(allowing(principal, operation, resource_of(entry)));
    if (operation != kAclWrite) return;
    bool keeps_describe = false;
    for (const sql::Privilege one : sql::kRowPrivileges) {
      const AclBinding acl = allowing(principal, kAclWrite, resource_of(entry, one));
      if (names_privilege(one)) apply(acl);
      keeps_describe = keeps_describe || (change_.action == AccessAction::kRevoke && results_in(acl));
    }
    if (!keeps_describe) apply(allowing(principal, kAclDescribe, resource_of(entry)));
  }

  void change_object(const ObjectEntry& entry, const std::string& principal) {
    for (const int8_t operation : operations_) {
      change_privilege(entry, principal, operation);
      if (change_.action == AccessAction::kRevoke) revoke_acl_on_name(*catalog_.find(entry.name), principal, operation);
    }
  }

  // It would confer the privilege too, together with one on the object's topic.
  void revoke_acl_on_name(const sql::Object& object, const std::string& principal, int8_t operation) {
    const AclBinding on_name = allowing(principal, operation, std::string(sql::without_parameter_types(object.name)));
    if (!acls_.contains(on_name)) return;
    apply(on_name);
    if (reaches_topic(object, operation)) apply(*of_topics_.insert(allowing(principal, operation, object.topic)).first);
  }

  // The privileges on the schema itself are those on its prefix, which includes topics. REVOKE removes both kinds.
  // `schema` is null if it has been dropped.
  void change_schema(const std::string& prefix, const ObjectEntry* schema, const std::string& principal) {
    const bool revokes = change_.action == AccessAction::kRevoke;
    const bool is_on_tables = change_.target == AccessTarget::kTablesInSchemas;
    const AclBinding mark = allowing(principal, kAclDescribe, prefix_resource_of(prefix, schema));
    for (const int8_t operation : operations_) {
      const AclBinding on_prefix = allowing(principal, operation, prefix, kAclPrefixed);
      if (schema != nullptr && (is_on_tables || (revokes && operations_.contains(kAclWrite))))
        change_privilege(*schema, principal, operation);
      if (revokes || !is_on_tables) apply(on_prefix);
      if (plan_.added.contains(on_prefix)) apply(mark);
    }
    const auto remains = [&](const AclBinding& acl) {
      return acl.resource_type == kAclTopic && is_on_prefix(acl, prefix, principal) && results_in(acl);
    };
    if (revokes && std::ranges::none_of(acls_, remains)) apply(mark);
    if (revokes && is_on_tables) {
      for (const sql::ObjectPtr& object : catalog_.objects_in(prefix.substr(0, prefix.size() - 1))) {
        if (object->kind != sql::ObjectKind::kFunction) change_object(*objects_.entry(object->name), principal);
      }
    }
    if (!operations_.contains(kAclDelete)) return;
    // The team's Kafka clients need groups and transactions.
    for (const int8_t operation : {kAclRead, kAclDelete}) apply(allowing(principal, operation, prefix, kAclPrefixed, kAclGroup));
    apply(allowing(principal, kAclWrite, prefix, kAclPrefixed, kAclTransactionalId));
  }

  // Several relations can have one topic.
  void keep_shared_topics() {
    for (const AclBinding& acl : of_topics_) {
      if (!plan_.removed.contains(acl)) continue;
      for (const auto& [name, object] : catalog_.all()) {
        if (object->topic != acl.resource || !reaches_topic(*object, acl.operation)) continue;
        const AclBinding of_name = allowing(acl.principal, acl.operation, name);
        if (acls_.contains(of_name) && !plan_.removed.contains(of_name)) plan_.removed.erase(acl);
      }
    }
  }

  const sql::AccessChange& change_;
  const Acls& acls_;
  const Objects& objects_;
  const sql::Catalog& catalog_ = objects_.catalog;
  const std::set<int8_t> operations_;
  Acls of_topics_;  // those that concern the topic of a named relation
  GrantPlan plan_;
};

std::vector<SampledRow> role_rows(const Acls& acls) {
  std::map<std::string, std::vector<auth::Principal>> members;
  for (const AclBinding& acl : acls) {
    const std::string role = role_of_acl(acl);
    if (role.empty() || !has_role(acls, role)) continue;
    std::vector<auth::Principal>& of_role = members[role];
    auth::Principal member = auth::Principal::parse(acl.principal);
    if ((member.type == auth::kUser || member.type == auth::kGroup) && member.name != "*") of_role.push_back(std::move(member));
  }
  std::vector<SampledRow> rows;
  for (const auto& [role, of_role] : members) {
    if (of_role.empty()) rows.emplace_back().text(role).text("").text("");
    for (const auth::Principal& member : of_role) rows.emplace_back().text(role).text(ascii_lower(member.type)).text(member.name);
  }
  return rows;
}

std::vector<SampledRow> grant_rows(const Acls& acls, const Objects& objects) {
  const EntriesByResource entries = entries_by_resource(objects);
  std::vector<std::reference_wrapper<const AclBinding>> grants;
  Acls implied;
  for (const AclBinding& acl : acls) {
    const Holder holder = holder_of_acl(acl, entries);
    if (holder.change) implied.insert(allowing(acl.principal, kAclDescribe, resource_of(*holder.entry)));
    if (acl.pattern_type == kAclPrefixed)
      implied.insert(allowing(acl.principal, kAclDescribe, prefix_resource_of(acl.resource, objects.entry(acl.resource))));
  }
  for (const AclBinding& acl : acls) {
    if (role_of_acl(acl).empty() && !implied.contains(acl)) grants.emplace_back(acl);
  }
  std::ranges::sort(grants, {}, [](const AclBinding& acl) { return std::tie(acl.principal, acl); });
  std::vector<SampledRow> rows;
  for (const AclBinding& acl : grants) {
    const auth::Principal grantee = auth::Principal::parse(acl.principal);
    SampledRow& row = rows.emplace_back().text(ascii_lower(grantee.type)).text(grantee.name);
    const auto [entry, change] = holder_of_acl(acl, entries);
    if (entry != nullptr)
      row.text(name_of(entry->kind)).text(entry->name).boolean(entry->kind == sql::ObjectKind::kSchema);
    else
      row.text(acl_code_name(kAclResourceNames, acl.resource_type)).text(acl.resource).boolean(acl.pattern_type == kAclPrefixed);
    row.text(change && acl.operation == kAclWrite ? name_of(*change) : acl_code_name(kAclOperationNames, acl.operation))
        .text(acl.permission == kAclAllow ? "allow" : "deny")
        .text(acl.host);
  }
  return rows;
}

}  // namespace

bool has_role(const Acls& acls, const std::string& role) {
  return acls.contains(membership_acl(role_principal(role).text(), role));
}

Result<GrantPlan> plan_access_change(const sql::AccessChange& change, const std::vector<auth::Principal>& grantees,
                                     const Acls& acls, const Objects& objects, const Names& topics) {
  GrantPlanner planner(change, acls, objects);
  const bool is_about_roles = change.target == AccessTarget::kRoles;
  for (const std::string& name : change.names) {
    if (grantees.empty()) WEIR_CHECK(planner.create_or_drop_role(name));
    for (const auth::Principal& grantee : grantees)
      WEIR_CHECK(is_about_roles ? planner.change_membership(name, grantee) : planner.change_privileges(name, grantee));
    if (is_about_roles || change.action != AccessAction::kGrant) continue;
    if (change.target == AccessTarget::kObjects)
      planner.explain_object(name);
    else
      WEIR_CHECK(planner.check_schema(name, topics));
  }
  if (change.target == AccessTarget::kObjects && change.action == AccessAction::kGrant) WEIR_CHECK(planner.check_namesakes());
  return planner.take();
}

std::vector<sql::RoleFacts::Grant> relation_grants_of(const Acls& acls, const Objects& objects) {
  const EntriesByResource entries = entries_by_resource(objects);
  std::set<std::tuple<std::string, std::string, sql::Privilege>> found;
  for (const AclBinding& acl : acls) {
    const bool reads = acl.operation == kAclRead;
    if (acl != allowing(acl.principal, reads ? kAclRead : kAclWrite, acl.resource)) continue;
    const auto [entry, change] = holder_of_acl(acl, entries);
    const sql::ObjectPtr object = objects.catalog.find(entry != nullptr ? entry->name : acl.resource);
    if (object == nullptr) continue;
    const bool needs_topic = entry == nullptr && reaches_topic(*object, acl.operation);
    if (needs_topic && !acls.contains(allowing(acl.principal, acl.operation, object->topic))) continue;
    const std::string grantee = acl.principal == "User:*" ? "PUBLIC" : auth::Principal::parse(acl.principal).name;
    if (reads && !change) found.emplace(grantee, object->name, sql::Privilege::kSelect);
    for (const sql::Privilege one : sql::kRowPrivileges) {
      const bool applies = object->kind == sql::ObjectKind::kTable || one == sql::Privilege::kInsert;
      if (!reads && applies && change.value_or(one) == one) found.emplace(grantee, object->name, one);
    }
  }
  std::vector<sql::RoleFacts::Grant> grants;
  for (const auto& [grantee, object, privilege] : found) grants.push_back({grantee, object, privilege});
  return grants;
}

columnar::Schema access_columns(const sql::AccessChange& show) {
  using enum columnar::TypeKind;
  if (show.action == AccessAction::kShowRoles) return {{{"role", {kText}}, {"member_type", {kText}}, {"member", {kText}}}};
  return {{{"grantee_type", {kText}},
           {"grantee", {kText}},
           {"resource_type", {kText}},
           {"resource", {kText}},
           {"is_prefix", {kBoolean}},
           {"operation", {kText}},
           {"permission", {kText}},
           {"host", {kText}}}};
}

ViewRows access_rows(const sql::AccessChange& show, const Acls& acls, const Objects& objects) {
  ViewRows rows{.schema = access_columns(show), .key = {}, .rows = {}, .frontier = {}};
  for (SampledRow& row : show.action == AccessAction::kShowRoles ? role_rows(acls) : grant_rows(acls, objects))
    add_listed_row(std::move(row), rows);
  return rows;
}

}  // namespace weir::engine
