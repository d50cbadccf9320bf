// Estimates and reserves the memory that a session holds between statements.
#include "weir/pgwire/session_memory.h"

#include <algorithm>

#include "weir/pgwire/positions.h"
#include "weir/pgwire/session.h"

namespace weir::pgwire {
namespace {

constexpr size_t kSessionEntryBytes = 640;  // of an empty statement or portal
constexpr size_t kTemplateBytesPerTextByte = 3;
constexpr size_t kSettingsCopies = 3;  // the current ones, those to roll back to, and those of a statement

size_t bindable_bytes(const std::string& text, const std::vector<Oid>& parameters) {
  return text.size() + parameters.size() * sizeof(Oid) +
         kTemplateBytesPerTextByte * std::min(text.size(), QueryTemplate::kTextBytesMax);
}

size_t description_bytes(const columnar::Schema& columns) {
  size_t bytes = 0;
  for (const columnar::Field& field : columns.fields) bytes += sizeof(field) + field.name.size();
  return bytes;
}

Result<void> reserve_entry(FairMemory::Reservation& memory, std::string_view name, size_t bytes) {
  return reserve_session_memory(memory, name.empty() ? unless_small(bytes) : kSessionEntryBytes + name.size() + bytes);
}

}  // namespace

size_t unsent_row_bytes(size_t cost) {
  constexpr size_t kFreeRowBytes = 1 << 20;
  constexpr size_t kRowCopies = 2;  // the values, and the message
  const size_t bytes = cost * SessionScheduler::kValueBytesPerTextByte;
  return bytes <= kFreeRowBytes ? 0 : std::min<size_t>(kRowCopies * bytes, kSessionMemoryMin / 2);
}

Result<void> reserve_session_memory(FairMemory::Reservation& memory, size_t bytes) {
  if (memory.resize(bytes)) return {};
  return fail_with_hint(SqlState::kOutOfMemory, "out of memory for the sessions of this user",
                        "Release prepared statements, portals or savepoints, send smaller messages, read pending results, or "
                        "raise weir.sql.memory.budget.");
}

Result<void> Session::reserve(std::string_view name, Prepared& prepared, const DescribedColumns& description) {
  if (prepared.memory == nullptr) prepared.memory = std::make_shared<FairMemory::Reservation>(connection_.new_reservation());
  size_t bytes = prepared.text.size() + prepared.declaration.size() + prepared.parameters.size() * sizeof(Oid);
  if (description) bytes += description_bytes(*description);
  return reserve_entry(*prepared.memory, name, bytes + bindable_bytes(prepared.text, prepared.parameters));
}

Result<void> Session::reserve(std::string_view name, Portal& portal, const DescribedColumns& description) {
  if (portal.memory.bytes() == 0) portal.memory = connection_.new_reservation();
  size_t bytes = portal.formats.size() * sizeof(Format) + (description ? description_bytes(*description) : 0);
  for (const ParameterText& value : portal.values) bytes += sizeof(value) + (value ? value->size() : 0);
  if (const Bindable* const statement = portal.statement.get()) {
    bytes += bindable_bytes(statement->text, statement->parameters);  // it can outlive its prepared statement
    const Outcome* const outcome = portal.outcomes && !portal.outcomes->empty() ? &portal.outcomes->back() : nullptr;
    // The engine accounts for the rows that it returns.
    const bool has_own_rows = outcome != nullptr && (outcome->is_from_cached_plan || statement->kind == StatementKind::kCommand);
    if (has_own_rows && outcome->rows != nullptr) bytes += outcome->rows->fetched_bytes();
  }
  return reserve_entry(portal.memory, name, bytes);
}

size_t Session::settings_bytes(size_t added) const { return unless_small(kSettingsCopies * (settings().bytes() + added)); }

}  // namespace weir::pgwire
