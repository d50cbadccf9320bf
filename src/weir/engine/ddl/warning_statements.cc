#include "weir/engine/ddl/warning_statements.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"

namespace weir::engine {
namespace {

constexpr size_t kChangedWarningsMax = 1000;  // in one text

// Also discards the acknowledgements of the object that no longer apply, so that it has at most one for each of its warnings.
void remove_acknowledgement(const Warning& warning, const std::vector<Warning>& current, ObjectEntry& entry) {
  std::erase_if(entry.acknowledgements, [&](const WarningAcknowledgement& old) {
    if (old.occurrence == warning.cause.occurrence && old.count == warning.cause.count) return true;
    return old == warning.acknowledgement || std::ranges::none_of(current, [&](const Warning& one) {
             const bool is_same = one.cause.occurrence == old.occurrence && one.cause.count == old.count;
             return one.object == entry.name && (is_same || one.acknowledgement == old);
           });
  });
}

// Returns the warnings of the statement.
Task<Result<Warnings>> change_warning(const WarningChange* change, const std::vector<Warning>* current, std::string id,
                                      bool is_reopen, ObjectsFile* file) {
  std::vector<std::string> objects;
  for (const Warning& warning : *current) {
    if (warning.id != id) continue;
    if (!warning.is_acknowledgeable())
      co_return fail(SqlState::kWrongObjectType,
                     fmt::format("warning \"{}\" cannot be acknowledged; it ends when its cause is removed", id));
    objects.push_back(warning.object);
  }
  if (objects.empty())
    co_return fail(
        SqlState::kUndefinedObject,
        fmt::format("warning \"{}\" does not exist, or has recurred with a new ID; run SHOW WARNINGS", warning_line(id)));
  const auth::Caller* const caller = change->caller;
  const Names alterable = co_await change->privileges.allowed(caller, auth::Permission::kAlter, objects);
  if (alterable.empty()) {
    std::vector<RequiredPrivilege> required{on_object(auth::Permission::kAlter, objects.front())};
    WEIR_CO_CHECK(co_await change->privileges.require(caller, std::move(required)));
  }
  const std::string user = caller->is_owner || caller->principal.is_anonymous() ? "" : caller->principal.name;
  Warnings unchanged;
  for (const Warning& warning : *current) {
    if (warning.id != id) continue;
    const auto entry = std::ranges::find(file->objects, warning.object, &ObjectEntry::name);
    if (entry == file->objects.end()) continue;
    if (alterable.contains(entry->name)) {
      remove_acknowledgement(warning, *current, *entry);
      if (!is_reopen)
        entry->acknowledgements.push_back(
            {warning.cause.occurrence, warning.cause.count, entry->history.built_us, change->now_us, user});
    } else if (!warning.cause.is_inherited && warning.acknowledgement.has_value() == is_reopen) {
      unchanged.push_back(
          warning_line(fmt::format("permission denied to alter \"{}\", so its warning is unchanged", entry->name)));
    }
  }
  co_return unchanged;
}

}  // namespace

Task<Result<void>> apply_warning_statements(WarningChange change, const std::vector<sql::Prepared>* statements, ObjectsFile* file,
                                            std::vector<StatementResult>* results) {
  std::vector<Warning> current;
  size_t changed = 0;
  for (size_t i = 0; i < statements->size(); ++i) {
    const auto* const statement = std::get_if<sql::ChangeWarnings>(&(*statements)[i].what);
    if (statement == nullptr) continue;
    if (changed == 0) current = co_await change.warnings.visible_to(change.caller);
    changed += statement->ids.size();
    if (changed > kChangedWarningsMax)
      co_return fail(SqlState::kProgramLimitExceeded,
                     fmt::format("at most {} warnings can be altered at once", kChangedWarningsMax));
    for (const std::string& id : statement->ids) {
      WEIR_CO_TRY(const Warnings unchanged, co_await change_warning(&change, &current, id, statement->is_reopen, file));
      (*results)[i].warnings.append_range(unchanged);
    }
  }
  co_return Result<void>();
}

}  // namespace weir::engine
