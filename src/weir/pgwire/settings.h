// The settings of one session, in four layers: the server's, the startup message's (to which RESET returns), SET and SET LOCAL.
// A value: a transaction keeps a copy to roll back to. Names are case-insensitive. Pure.
//
// Holds    every stored value has passed sql::check_setting
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/pgwire/session_start.h"

namespace weir::pgwire {

class Settings {
 public:
  using Values = std::map<std::string, std::string, std::less<>>;  // by lowercase name
  enum class Scope : uint8_t { kSession, kLocal };
  static constexpr size_t kValuesMax = 1000;  // in each layer
  static constexpr size_t kValueBytesMax = 64u << 10;

  // Applies the user, the `options` parameter and then the other parameters. Returns warnings. Errors: as set(); 42601.
  Result<std::vector<std::string>> start(const SessionStart& start);
  // No `value`: DEFAULT. Returns a warning, or "". Errors: those of sql::check_setting; 42501 (another role); 54000.
  Result<std::string> set(std::string_view name, std::optional<std::string_view> value, Scope scope = Scope::kSession);
  void reset_all();
  // Fixes transaction_read_only and transaction_isolation at their defaults' present values.
  void begin_transaction();
  // Forgets SET LOCAL.
  void end_transaction() { local_.clear(); }

  // None: there is no such setting.
  std::optional<std::string> find(std::string_view name) const;
  Values all() const;
  // Only those that may differ from the server's.
  Values overrides() const;
  // Of statement_timeout or another timeout; max: disabled.
  Duration timeout(std::string_view name) const;
  bool is_read_only() const { return find("transaction_read_only") == "on"; }

  // The settings that a client is told at the beginning and at each change, as PostgreSQL writes them.
  static std::span<const std::string_view> reported();
  static std::span<const std::string_view> transaction_modes();
  // As PostgreSQL writes it: "TimeZone".
  static std::string_view display_name(std::string_view name);

 private:
  const std::string* stored(std::string_view lowercase_name) const;

  std::string authenticated_user_;  // empty: authentication is not required
  Values startup_;
  Values session_;
  Values local_;
};

}  // namespace weir::pgwire
