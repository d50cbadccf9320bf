#include "weir/engine/access/inlined_definitions.h"

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "weir/engine/catalog/owners.h"
#include "weir/engine/catalog/required_privileges.h"
#include "weir/engine/query_error.h"

namespace weir::engine {
namespace {

bool is_inlined(const sql::ObjectPtr& object) {
  return object != nullptr && (object->kind == sql::ObjectKind::kFunction || object->kind == sql::ObjectKind::kView);
}

// An endpoint passes its owner's rows to the function, and returns the result to its callers.
Task<Result<void>> check_calling_endpoints(Privileges* privileges, const Objects* next, std::string function,
                                           const auth::Caller* caller) {
  std::vector<RequiredPrivilege> required;
  for (const std::string& dependent : next->catalog.dependents(function)) {
    if (next->catalog.find(dependent)->endpoint == nullptr) continue;
    required.push_back(on_object(auth::Permission::kCreate, dependent));
    required.push_back(on_object(auth::Permission::kDelete, dependent));
  }
  const Result<void> allowed = co_await privileges->require(caller, std::move(required));
  if (allowed) co_return allowed;
  co_return fail(query_error(
      SqlState::kInsufficientPrivilege,
      fmt::format("permission denied for function {}: an endpoint that you are not authorized to replace would call it",
                  function),
      "Choose another name, or ask an administrator to create the function or to drop the endpoint."));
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
    if (old == nullptr && object->kind == sql::ObjectKind::kFunction)
      WEIR_CO_CHECK(co_await check_calling_endpoints(privileges, next, name, caller));
    if (old != nullptr && old->text != object->text && !accepts)
      WEIR_CO_CHECK(co_await check_reading_jobs(privileges, next, name, caller));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
