// The statements that concern only the session: settings, transactions, DEALLOCATE, CLOSE, DISCARD. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "weir/base/error.h"

namespace weir::pgwire {

struct SettingAssignment {
  std::string name;
  std::optional<std::string> value;  // nullopt means DEFAULT
};

// SET and RESET; also SET TRANSACTION and SET SESSION CHARACTERISTICS, whose modes are settings.
struct SetCommand {
  std::vector<SettingAssignment> assignments;
  bool is_local = false;
};
struct ResetAllCommand {};
struct ShowCommand {
  std::string name;  // "all" shows every setting
};
struct BeginCommand {
  std::vector<SettingAssignment> modes;
};
struct EndTransactionCommand {
  bool commits = false;
  bool chains = false;
};
struct SavepointCommand {
  enum class Action : uint8_t { kCreate, kRelease, kRollBack };
  Action action;
  std::string name;
};
struct DeallocateCommand {
  std::optional<std::string> name;  // nullopt means ALL
};
struct CloseCommand {
  std::optional<std::string> name;  // nullopt means ALL
};
struct DiscardAllCommand {};
// Accepted without effect, because Weir lacks the feature: LISTEN, SET CONSTRAINTS, DISCARD TEMP, the lock of a reader.
struct NoOpCommand {};

struct SessionCommand {
  std::string tag;
  std::variant<NoOpCommand, SetCommand, ResetAllCommand, ShowCommand, BeginCommand, EndTransactionCommand, SavepointCommand,
               DeallocateCommand, CloseCommand, DiscardAllCommand>
      what;

  bool is_allowed_after_error() const;
};

// Errors: 42601 (syntax error), 0A000 (unsupported feature).
Result<SessionCommand> parse_command(std::string_view text);

}  // namespace weir::pgwire
