#include "weir/engine/access/inlined_definitions.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/engine/catalog/owners.h"
#include "weir/engine/catalog/required_privileges.h"
#include "weir/engine/query_error.h"
#include "weir/sql/function_name.h"

namespace weir::engine {
namespace {

bool is_inlined(const sql::ObjectPtr& object) {
  return object != nullptr && (object->kind == sql::ObjectKind::kFunction || object->kind == sql::ObjectKind::kView);
}

bool is_overload(std::string_view name, std::string_view function) {
  return name != sql::without_parameter_types(name) &&
         sql::without_parameter_types(name) == sql::without_parameter_types(function);
}

// The objects that pass their owners' rows to `function`, or to an overload of it, with the privileges to read those rows.
using Callers = std::map<std::string, std::vector<RequiredPrivilege>>;

// Follows functions, plain views and the computed columns of sources. A materialized view is a caller of its own.
bool calls(const sql::Object& object, const sql::Catalog& catalog, std::string_view function, Names& seen) {
  return std::ranges::any_of(object.reads, [&](const std::string& name) {
    if (is_overload(name, function)) return true;
    const sql::ObjectPtr read = catalog.find(name);
    return read != nullptr && read->kind != sql::ObjectKind::kMaterializedView && seen.insert(name).second &&
           calls(*read, catalog, function, seen);
  });
}

void add_caller(const sql::Object& object, const sql::Catalog& catalog, std::string_view function, Callers& callers) {
  if (Names seen; !calls(object, catalog, function, seen)) return;
  std::vector<RequiredPrivilege> required = job_privileges(object, catalog);
  std::erase_if(required, [&](const RequiredPrivilege& one) {
    return one.permission != auth::Permission::kRead || is_overload(one.object, function);
  });
  callers.emplace(object.name, std::move(required));
}

// One that DROP ... FORCE has stopped calls the function again when it is rebuilt.
Callers callers_of(const Objects& next, const sql::Object& function) {
  Callers callers;
  for (const ObjectEntry& entry : next.file.objects) {
    if (entry.has_dropped_input()) {
      const sql::Catalog former = catalog_of(entry.recipe);
      const sql::ObjectPtr called = former.find(function.name);
      const sql::ObjectPtr stopped = former.find(entry.name);
      if (stopped != nullptr && (called == nullptr || called->text != function.text))
        add_caller(*stopped, former, function.name, callers);
    }
    if (!is_overload(entry.name, function.name)) continue;
    for (const std::string& name : next.catalog.dependents(entry.name)) {
      const sql::ObjectPtr dependent = next.catalog.find(name);
      if (dependent->endpoint != nullptr || next.entry(name)->job != 0)
        add_caller(*dependent, next.catalog, function.name, callers);
    }
  }
  return callers;
}

// A function decides what its callers reveal, so its author must be able to create them.
Task<Result<void>> check_callers(Privileges* privileges, const Objects* next, sql::ObjectPtr function, const Names* defined,
                                 const auth::Caller* caller) {
  if (!privileges->is_restricted(*caller)) co_return Result<void>();
  std::vector<RequiredPrivilege> required;
  for (const auto& [name, inputs] : callers_of(*next, *function)) {
    if (defined->contains(name)) continue;  // its statement has been authorized
    required.push_back(on_object(auth::Permission::kCreate, name));
    required.push_back(on_object(auth::Permission::kDelete, name));
    required.append_range(inputs);
  }
  const Result<void> allowed = co_await privileges->require(caller, std::move(required));
  if (allowed) co_return allowed;
  co_return fail(
      query_error(SqlState::kInsufficientPrivilege,
                  fmt::format("permission denied for function {}: an object that you are not authorized to replace would call it",
                              function->name),
                  "Choose another name, or ask the owner of that object or an administrator to make the change."));
}

// Even a paused view applies the new expressions to its state, and EXPLAIN shows them to its owner.
Task<Result<void>> check_reading_jobs(Privileges* privileges, const Objects* next, std::string edited,
                                      const auth::Caller* caller) {
  for (const std::string& dependent : next->catalog.dependents(edited)) {
    const ObjectEntry* const entry = next->entry(dependent);
    if (entry == nullptr || entry->job == 0 || entry->owner.empty()) continue;
    std::vector<std::string> inlined;
    for (const RequiredPrivilege& one : job_privileges(*next->catalog.find(dependent), next->catalog)) {
      if (is_inlined(next->catalog.find(one.object))) inlined.push_back(one.object);
    }
    if (!std::ranges::contains(inlined, edited)) continue;
    const auth::Caller owner = caller_of({entry->owner, entry->host, entry->user});
    const Names readable = co_await privileges->allowed(&owner, auth::Permission::kRead, inlined);
    if (readable == Names(std::from_range, inlined)) continue;
    const Names visible = co_await privileges->allowed(caller, auth::Permission::kDescribe, std::vector(1, dependent));
    const std::string reader = visible.empty() ? "an object" : fmt::format("\"{}\"", dependent);
    co_return fail(query_error(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("{} would show the new definition of \"{}\" to its owner, who is not authorized to read it", reader, edited),
        "Drop that object, change its owner, or accept that with weir sql load --yes."));
  }
  co_return Result<void>();
}

}  // namespace

Task<Result<void>> check_inlined_definitions(Privileges* privileges, const Objects* before, const Objects* next,
                                             const Names* defined, const auth::Caller* caller, bool accepts) {
  for (const std::string& name : *defined) {
    const sql::ObjectPtr object = next->catalog.find(name);
    const sql::ObjectPtr old = before->catalog.find(name);
    if (!is_inlined(object)) continue;
    if (object->kind == sql::ObjectKind::kFunction && (old == nullptr || old->text != object->text))
      WEIR_CO_CHECK(co_await check_callers(privileges, next, object, defined, caller));
    if (old != nullptr && old->text != object->text && !accepts)
      WEIR_CO_CHECK(co_await check_reading_jobs(privileges, next, name, caller));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
