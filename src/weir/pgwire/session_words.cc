// The words of a session: settings, transactions, what is prepared.
#include <algorithm>

#include <fmt/format.h>

#include "weir/pgwire/session.h"

namespace weir::pgwire {
namespace {

std::string upper(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return out;
}

// SHOW name, SHOW ALL.
Result<std::shared_ptr<RowReader>> rows_of_setting(const Settings& settings, std::string name) {
  if (name == "time") name = "timezone";                      // TIME ZONE
  if (name == "transaction") name = "transaction_isolation";  // TRANSACTION ISOLATION LEVEL
  const columnar::Type text{.kind = columnar::TypeKind::kText};
  const auto text_value = [&](std::string_view value) { return columnar::Value{.type = text, .is = std::string(value)}; };
  columnar::Schema columns{{{std::string(Settings::shown_name(name)), text}}};
  std::vector<std::vector<columnar::Value>> rows;
  if (name == "all") {
    columns = {{{"name", text}, {"setting", text}, {"description", text}}};
    for (const auto& [one, value] : settings.all())
      rows.push_back({text_value(Settings::shown_name(one)), text_value(value), text_value("")});
  } else {
    const std::optional<std::string> value = settings.find(name);
    if (!value) return fail(ErrorCode::kInvalidArgument, fmt::format("unrecognized configuration parameter \"{}\"", name));
    rows.push_back({text_value(*value)});
  }
  return std::make_shared<RowReader>(std::make_shared<const columnar::Schema>(std::move(columns)), rows, "");
}

}  // namespace

// SET [SESSION | LOCAL] name {TO | =} value. What is set about transactions has no name.
Result<std::string> Session::set(const std::vector<std::string>& words) {
  size_t at = 1;
  if (at < words.size() && (words[at] == "session" || words[at] == "local")) ++at;
  if (at >= words.size() || words[at] == "characteristics" || words[at] == "transaction") return "";
  std::string name = words[at++];
  if (name == "time" && at < words.size() && words[at] == "zone") {
    name = "timezone";
    ++at;
  }
  if (name == "authorization") name = "session_authorization";
  while (at + 1 < words.size() && words[at] == ".") {
    name += "." + words[at + 1];
    at += 2;
  }
  if (at < words.size() && (words[at] == "to" || words[at] == "=")) ++at;
  std::string value;
  for (; at < words.size(); ++at) value += words[at] == "," ? ", " : words[at];
  return settings_.set(name, value == "default" ? std::nullopt : std::optional<std::string_view>(value));
}

// Clients keep a copy of what they are told.
void Session::tell_changes(const Settings& before) {
  for (const auto& [name, value] : settings_.all()) {
    if (Settings::is_reported(name) && before.find(name) != value) out_.parameter(Settings::shown_name(name), value);
  }
}

void Session::end_transaction() {
  transaction_ = Transaction::kNone;
  settings_.end_transaction();
  std::erase_if(portals_, [](const auto& portal) { return !portal.second.is_held; });
}

Result<Session::Outcome> Session::run_session_words(const std::vector<std::string>& words) {
  const std::string& first = words.front();
  const auto done = [](std::string tag) { return Outcome{.tag = std::move(tag), .rows = nullptr}; };
  const auto has = [&](std::string_view word) { return std::ranges::find(words, word) != words.end(); };
  if (first == "set" || first == "reset") {
    const Settings before = settings_;
    Result<std::string> warning = "";
    if (first == "set")
      warning = set(words);
    else if (words.back() == "all")
      settings_.reset_all();
    else
      warning = settings_.set(words.back(), std::nullopt);
    if (!warning) return fail(warning.error());
    tell_changes(before);
    return Outcome{.tag = upper(first), .rows = nullptr, .warning = std::move(*warning)};
  }
  if (first == "show") {
    WEIR_TRY(std::shared_ptr<RowReader> rows, rows_of_setting(settings_, words.size() > 1 ? words[1] : ""));
    return Outcome{.tag = "SHOW", .rows = std::move(rows)};
  }
  if (first == "begin" || first == "start") {
    transaction_ = Transaction::kOpen;
    return done(first == "begin" ? "BEGIN" : "START TRANSACTION");
  }
  if ((first == "rollback" || first == "abort") && has("to")) {  // a savepoint
    transaction_ = Transaction::kOpen;
    return done("ROLLBACK");
  }
  if (first == "commit" || first == "end" || first == "rollback" || first == "abort") {
    const bool commits = (first == "commit" || first == "end") && transaction_ != Transaction::kFailed;
    end_transaction();
    return done(commits ? "COMMIT" : "ROLLBACK");
  }
  if (first == "deallocate" || first == "discard") {
    const std::string& name = words.back();
    if (name == "all")
      prepared_.clear();
    else if (prepared_.erase(name) == 0)
      return fail(ErrorCode::kNotFound, fmt::format("prepared statement \"{}\" does not exist", name));
    return done(first == "discard" ? "DISCARD ALL" : name == "all" ? "DEALLOCATE ALL" : "DEALLOCATE");
  }
  if (first == "close") {
    const std::string& name = words.back();
    if (name != "all" && portals_.erase(name) == 0)
      return fail(ErrorCode::kNotFound, fmt::format("cursor \"{}\" does not exist", name));
    if (name == "all") portals_.clear();
    return done("CLOSE CURSOR");
  }
  return done(upper(first));
}

}  // namespace weir::pgwire
