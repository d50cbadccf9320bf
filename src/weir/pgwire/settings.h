// The settings of one session, in four layers: server defaults, the startup message (to which RESET returns), SET and SET LOCAL.
// A value type: a transaction keeps a copy to roll back to. Names are case-insensitive. No I/O.
//
// Invariants: every stored value has passed sql::check_setting.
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
  static constexpr size_t kLayerBytesMax = 4u << 20;  // each statement copies the settings

  // Applies the user, the `options` parameter and then the other parameters. Returns warnings. Errors: the same as set(), and
  // 42601 (syntax error).
  Result<std::vector<std::string>> start(const SessionStart& start);
  // Sets a value; nullopt means DEFAULT. Returns a warning or an empty string. Errors: 42501 (switching to another role), 54000
  // (limit exceeded). Also propagates errors from sql::check_setting().
  Result<std::string> set(std::string_view name, std::optional<std::string_view> value, Scope scope = Scope::kSession);
  void reset_all();
  // Pins the transaction modes to the current values of their defaults.
  void begin_transaction();
  // Discards the values of SET LOCAL.
  void end_transaction() { local_.clear(); }

  // Nullopt if the setting does not exist.
  std::optional<std::string> find(std::string_view name) const;
  Values all() const;
  // The settings that may differ from the server defaults.
  Values overrides() const;
  // The value of statement_timeout or another timeout; Duration::max() if it is disabled.
  Duration timeout(std::string_view name) const;
  // An estimate of the memory of this copy.
  size_t bytes() const;
  bool is_read_only() const { return find("transaction_read_only") == "on"; }

  // The settings sent in ParameterStatus at startup and after each change, in PostgreSQL's spelling.
  static std::span<const std::string_view> reported();
  static std::span<const std::string_view> transaction_modes();
  // PostgreSQL's spelling of `name`, such as "TimeZone".
  static std::string_view display_name(std::string_view name);

 private:
  const std::string* stored(std::string_view lowercase_name) const;

  std::string authenticated_user_;  // empty: authentication is not required
  Values startup_;
  Values session_;
  Values local_;
};

}  // namespace weir::pgwire
