// Executes the statements of session_command.h.
#include <fmt/format.h>

#include "weir/pgwire/session.h"

namespace weir::pgwire {
namespace {

// SHOW name, SHOW ALL.
Result<std::shared_ptr<RowReader>> rows_of_setting(const Settings& settings, const std::string& name) {
  const columnar::Type text{.kind = columnar::TypeKind::kText};
  const auto text_value = [&](std::string_view value) { return columnar::Value{.type = text, .datum = std::string(value)}; };
  columnar::Schema columns{{{std::string(Settings::display_name(name)), text}}};
  std::vector<std::vector<columnar::Value>> rows;
  if (name == "all") {
    columns = {{{"name", text}, {"setting", text}, {"description", text}}};
    for (const auto& [one, value] : settings.all())
      rows.push_back({text_value(Settings::display_name(one)), text_value(value), text_value("")});
  } else {
    const std::optional<std::string> value = settings.find(name);
    if (!value && name == "topics")
      return fail(SqlState::kUndefinedObject, "SHOW TOPICS is not supported; use SELECT * FROM weir.topics");
    if (!value) return fail(SqlState::kUndefinedObject, fmt::format("unrecognized configuration parameter \"{}\"", name));
    rows.push_back({text_value(*value)});
  }
  return std::make_shared<RowReader>(std::make_shared<const columnar::Schema>(std::move(columns)), rows, engine::Warnings());
}

// Without a `name`, erases all entries except the unnamed one, which belongs to the extended protocol.
Result<void> erase_named(auto& entries, const std::optional<std::string>& name, SqlState missing, std::string_view kind) {
  if (!name) std::erase_if(entries, [](const auto& entry) { return !entry.first.empty(); });
  if (name && entries.erase(*name) == 0) return fail(missing, fmt::format("{} \"{}\" does not exist", kind, *name));
  return {};
}

}  // namespace

Result<void> Session::assign(const std::vector<SettingAssignment>& assignments, bool is_local) {
  for (const auto& [name, value] : assignments) {
    const size_t bytes = value ? settings_bytes(name.size() + value->size()) : 0;
    if (bytes > settings_memory_.bytes()) WEIR_CHECK(reserve_session_memory(settings_memory_, bytes));
    WEIR_TRY(const std::string warning,
             transaction_.set(name, value, is_local ? Settings::Scope::kLocal : Settings::Scope::kSession));
    warn(warning);
  }
  return {};
}

Result<void> Session::end_transaction_block(const EndTransactionCommand& end) {
  if (transaction_.status() == TransactionStatus::kNone) {
    if (end.chains) return fail(SqlState::kNoActiveSqlTransaction, "AND CHAIN can only be used in transaction blocks");
    warn("there is no transaction in progress", SqlState::kNoActiveSqlTransaction);
  }
  std::vector<SettingAssignment> modes;
  for (const std::string_view mode : Settings::transaction_modes()) modes.push_back({std::string(mode), settings().find(mode)});
  warn(transaction_.end(end.commits));
  std::erase_if(portals_, [](const auto& portal) { return !portal.second.is_holdable; });
  if (!end.chains) return {};
  transaction_.begin();
  return assign(modes, true);
}

Result<void> Session::run_savepoint_command(const SavepointCommand& savepoint, std::string_view tag) {
  if (transaction_.status() == TransactionStatus::kNone) {
    const bool rolls_back = savepoint.action == SavepointCommand::Action::kRollBack;
    const std::string message =
        fmt::format("{}{} can only be used in transaction blocks", tag, rolls_back ? " TO SAVEPOINT" : "");
    if (rolls_back) return fail(SqlState::kNoActiveSqlTransaction, message);
    warn(message, SqlState::kNoActiveSqlTransaction);
    return {};
  }
  if (savepoint.action == SavepointCommand::Action::kCreate)
    return transaction_.create_savepoint(savepoint.name, connection_.new_reservation());
  if (savepoint.action == SavepointCommand::Action::kRelease) return transaction_.release_savepoint(savepoint.name);
  WEIR_TRY(const std::string warning, transaction_.roll_back_to(savepoint.name));
  warn(warning);
  return {};
}

Result<Session::Outcome> Session::run_command(const SessionCommand& command) {
  Outcome outcome{.tag = command.tag};
  const TransactionStatus status = transaction_.status();
  if (const auto* const set = std::get_if<SetCommand>(&command.what)) {
    if (set->is_local && status == TransactionStatus::kNone && !is_multi_statement_)
      warn("SET LOCAL and SET TRANSACTION can only be used in transaction blocks", SqlState::kNoActiveSqlTransaction);
    WEIR_CHECK(assign(set->assignments, set->is_local));
  } else if (std::holds_alternative<ResetAllCommand>(command.what)) {
    transaction_.reset_all();
  } else if (const auto* const show = std::get_if<ShowCommand>(&command.what)) {
    WEIR_TRY(outcome.rows, rows_of_setting(settings(), show->name));
  } else if (const auto* const begin = std::get_if<BeginCommand>(&command.what)) {
    if (status != TransactionStatus::kNone) warn("there is already a transaction in progress", SqlState::kActiveSqlTransaction);
    transaction_.begin();
    WEIR_CHECK(assign(begin->modes, true));
  } else if (const auto* const end = std::get_if<EndTransactionCommand>(&command.what)) {
    if (status == TransactionStatus::kFailed) outcome.tag = "ROLLBACK";
    WEIR_CHECK(end_transaction_block(*end));
  } else if (const auto* const savepoint = std::get_if<SavepointCommand>(&command.what)) {
    WEIR_CHECK(run_savepoint_command(*savepoint, command.tag));
  } else if (const auto* const deallocate = std::get_if<DeallocateCommand>(&command.what)) {
    WEIR_CHECK(erase_named(prepared_, deallocate->name, SqlState::kInvalidSqlStatementName, "prepared statement"));
  } else if (const auto* const close = std::get_if<CloseCommand>(&command.what)) {
    WEIR_CHECK(erase_named(portals_, close->name, SqlState::kInvalidCursorName, "cursor"));
  } else if (std::holds_alternative<DiscardAllCommand>(command.what)) {
    transaction_.reset_all();
    std::erase_if(prepared_, [](const auto& prepared) { return !prepared.first.empty(); });
    portals_.clear();
  }
  return outcome;
}

}  // namespace weir::pgwire
