#include "weir/pgwire/settings.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/sql/pg_catalog/setting_rules.h"
#include "weir/sql/pg_catalog/system_settings.h"

namespace weir::pgwire {
namespace {

using Parameters = std::vector<std::pair<std::string, std::string>>;

constexpr std::string_view kReported[] = {"application_name",
                                          "client_encoding",
                                          "DateStyle",
                                          "default_transaction_read_only",
                                          "integer_datetimes",
                                          "IntervalStyle",
                                          "is_superuser",
                                          "server_encoding",
                                          "server_version",
                                          "session_authorization",
                                          "standard_conforming_strings",
                                          "TimeZone"};
// Each has a setting "default_" + name, and lasts for one transaction.
constexpr std::string_view kTransactionModes[] = {"transaction_read_only", "transaction_isolation", "transaction_deferrable"};

const Settings::Values& server_values() {
  static const Settings::Values values = [] {
    Settings::Values all;
    for (const sql::SystemSetting& setting : sql::system_settings()) all.emplace(ascii_lower(setting.name), setting.value);
    return all;
  }();
  return values;
}

// Splits at whitespace. A backslash escapes the next character.
std::vector<std::string> option_words(std::string_view options) {
  std::vector<std::string> words(1);
  for (size_t i = 0; i < options.size(); ++i) {
    if (std::string_view(" \t\r\n").contains(options[i])) {
      if (!words.back().empty()) words.emplace_back();
      continue;
    }
    if (options[i] == '\\' && i + 1 < options.size()) ++i;
    words.back() += options[i];
  }
  if (words.back().empty()) words.pop_back();
  return words;
}

// "-c name=value", "-cname=value" and "--name=value"; a dash in a name is an underscore.
Result<Parameters> parse_options(std::string_view options) {
  const std::vector<std::string> words = option_words(options);
  Parameters parameters;
  for (size_t i = 0; i < words.size(); ++i) {
    const bool is_setting = words[i].starts_with("-c") || words[i].starts_with("--");
    const std::string setting = !is_setting ? "" : words[i] == "-c" && i + 1 < words.size() ? words[++i] : words[i].substr(2);
    const size_t equals = setting.find('=');
    if (equals == std::string::npos) {
      return fail(SqlState::kSyntaxError,
                  fmt::format("invalid argument in the connection's options: {}; use -c name=value", words[i]));
    }
    std::string name = setting.substr(0, equals);
    std::ranges::replace(name, '-', '_');
    parameters.emplace_back(std::move(name), setting.substr(equals + 1));
  }
  return parameters;
}

Result<Parameters> settings_among(const Parameters& parameters) {
  Parameters settings;
  for (const auto& [name, value] : parameters) {
    if (name == "options") {
      WEIR_TRY(const Parameters options, parse_options(value));
      settings.insert(settings.begin(), options.begin(), options.end());
    } else if (name == "replication") {
      if (value != "false" && value != "off" && value != "no" && value != "0")
        return fail(SqlState::kFeatureNotSupported, "replication connections are not supported");
    } else if (name != "user" && name != "database") {
      settings.emplace_back(name, value);
    }
  }
  return settings;
}

}  // namespace

Result<std::vector<std::string>> Settings::start(const SessionStart& start) {
  if (start.is_authenticated) authenticated_user_ = start.user;
  if (!start.user.empty()) startup_["session_authorization"] = start.user;
  startup_["is_superuser"] = start.is_superuser ? "on" : "off";
  WEIR_TRY(const Parameters settings, settings_among(start.parameters));
  std::vector<std::string> warnings;
  for (const auto& [name, value] : settings) {
    Result<std::string> warning = set(name, value);
    // Clients derive these from their locale, and adopt the value that the server reports back.
    const bool is_unsupported =
        !warning && (warning.error().sql_state() == SqlState::kFeatureNotSupported || display_name(name) == "TimeZone");
    if (is_unsupported && std::ranges::contains(kReported, display_name(name)))
      warning = fmt::format("{} \"{}\" is not supported: the session uses {}", name, value, find(name).value_or(""));
    if (!warning) return fail(warning.error());
    if (!warning->empty()) warnings.push_back(std::move(*warning));
  }
  for (const auto& [name, value] : local_) session_["default_" + name] = value;
  for (const auto& [name, value] : session_) startup_[name] = value;
  session_.clear();
  local_.clear();
  return warnings;
}

Result<std::string> Settings::set(std::string_view name, std::optional<std::string_view> value, Scope scope) {
  const std::string key = ascii_lower(name);
  if (std::ranges::contains(kTransactionModes, key)) scope = Scope::kLocal;
  Values& layer = scope == Scope::kLocal ? local_ : session_;
  if (key.size() + value.value_or("").size() > kValueBytesMax || (layer.size() >= kValuesMax && !layer.contains(key))) {
    return fail(SqlState::kProgramLimitExceeded,
                fmt::format("a session can have at most {} settings of {} bytes each", kValuesMax, kValueBytesMax));
  }
  size_t layer_bytes = key.size() + value.value_or("").size();
  for (const auto& [other, text] : layer) layer_bytes += other == key ? 0 : other.size() + text.size();
  if (layer_bytes > kLayerBytesMax) {
    return fail(SqlState::kProgramLimitExceeded,
                fmt::format("the settings of a session can have at most {} MiB in total", kLayerBytesMax >> 20));
  }
  Settings initial;
  if (!value) initial.startup_ = startup_;
  const std::optional<std::string> wanted = value ? std::string(*value) : initial.find(key);
  Result<sql::CheckedSetting> checked = sql::check_setting(key, wanted.value_or(""), find(key).value_or(""));
  // DEFAULT is valid for every setting that can be changed.
  if (!checked && (wanted || checked.error().sql_state() == SqlState::kUndefinedObject)) return fail(checked.error());
  const bool is_role = key == "role" || key == "session_authorization";
  if (is_role && value && *value != "none" && (authenticated_user_.empty() || *value != authenticated_user_)) {
    if (authenticated_user_.empty())
      checked->warning = "this node does not require authentication: every role has all permissions";
    else if (key != "role")  // the session and the engine check a role
      return fail(SqlState::kInsufficientPrivilege, fmt::format("permission denied to set role \"{}\"", *value));
  }
  local_.erase(key);
  if (!wanted) {
    layer.erase(key);
    return "";
  }
  layer.insert_or_assign(key, std::move(checked->value));
  return value ? std::move(checked->warning) : "";
}

void Settings::reset_all() {
  session_.clear();
  std::erase_if(local_, [](const auto& setting) { return !std::ranges::contains(kTransactionModes, setting.first); });
}

size_t Settings::bytes() const {
  constexpr size_t kEntryBytes = 128;
  size_t total = sizeof(Settings);
  for (const Values* layer : {&startup_, &session_, &local_}) {
    for (const auto& [name, value] : *layer) total += kEntryBytes + name.size() + value.size();
  }
  return total;
}

void Settings::begin_transaction() {
  for (const std::string_view mode : kTransactionModes) {
    if (std::optional<std::string> value = find(mode)) local_.insert_or_assign(std::string(mode), std::move(*value));
  }
}

const std::string* Settings::stored(std::string_view lowercase_name) const {
  for (const Values* const layer : {&local_, &session_, &startup_, &server_values()}) {
    if (const auto found = layer->find(lowercase_name); found != layer->end()) return &found->second;
  }
  return nullptr;
}

std::optional<std::string> Settings::find(std::string_view name) const {
  std::string key = ascii_lower(name);
  if (std::ranges::contains(kTransactionModes, key) && !local_.contains(key)) key.insert(0, "default_");
  const std::string* const value = stored(key);
  return value == nullptr ? std::nullopt : std::optional(*value);
}

Settings::Values Settings::overrides() const {
  Values values = local_;
  values.insert(session_.begin(), session_.end());
  values.insert(startup_.begin(), startup_.end());
  for (const std::string_view mode : kTransactionModes) {
    if (const auto found = values.find(fmt::format("default_{}", mode)); found != values.end())
      values.emplace(mode, found->second);
  }
  return values;
}

Settings::Values Settings::all() const {
  Values values = overrides();
  values.insert(server_values().begin(), server_values().end());
  return values;
}

Duration Settings::timeout(std::string_view name) const {
  const std::string* const text = stored(name);
  const Duration length = text == nullptr ? 0ms : sql::parse_setting_duration(*text).value_or(0ms);
  return length == 0ms ? Duration::max() : length;
}

std::span<const std::string_view> Settings::reported() { return kReported; }
std::span<const std::string_view> Settings::transaction_modes() { return kTransactionModes; }

std::string_view Settings::display_name(std::string_view name) {
  const sql::SystemSetting* const known = sql::system_setting(name);
  return known == nullptr ? name : known->name;
}

}  // namespace weir::pgwire
