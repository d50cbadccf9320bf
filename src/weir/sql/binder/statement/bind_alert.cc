// Binds CREATE ALERT: its query, key, delay, cooldown and notifications.
#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"
#include "weir/columnar/time/session_zone.h"
#include "weir/columnar/time/time_zone.h"
#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/binder/statement/statements.h"
#include "weir/sql/planner/query_planner.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/plan_properties.h"

namespace weir::sql {

namespace {

using Notification = CreateAlert::Notification;

constexpr std::string_view kEmailArguments[] = {
    "to",       "subject",  "body",           "html", "resolved_subject", "resolved_body", "resolved_html",
    "on_doubt", "reply_to", "unsubscribe_url"};
constexpr std::string_view kWebhookArguments[] = {"url", "body", "resolved_body", "escape", "on_doubt"};
// alert/delivery/report.cc provides their values.
constexpr std::string_view kBuiltinPlaceholders[] = {
    "alert.name",  "alert.status",  "alert.id",           "alert.dedup_key", "alert.title",       "alert.text", "alert.rows",
    "alert.count", "alert.is_test", "alert.triggered_at", "alert.fired_at",  "alert.resolved_at", "alert.url"};
constexpr int64_t kHourlyLimitMax = 1'000'000;

std::vector<std::string_view> names_of(const columnar::Schema& schema) {
  std::vector<std::string_view> names;
  for (const columnar::Field& field : schema.fields) names.push_back(field.name);
  return names;
}

// Checks that every {{column}} in a template names a column of the alert's query.
Result<void> check_template(const SourceText& text, const Identifier& value, const columnar::Schema& schema) {
  for (size_t at = value.text.find("{{"); at != std::string::npos; at = value.text.find("{{", at + 2)) {
    const size_t end = value.text.find("}}", at);
    if (end == std::string::npos)
      return text.error_at(value.at, SqlState::kSyntaxError, "unterminated placeholder in template",
                           "write a placeholder as {{column}}");
    const std::string_view name = trim(std::string_view(value.text).substr(at + 2, end - at - 2), " ");
    if (schema.find(name) || std::ranges::find(kBuiltinPlaceholders, name) != std::end(kBuiltinPlaceholders)) continue;
    const bool means_builtin = name.starts_with("alert.");
    // Point at the placeholder if it appears verbatim in the literal, that is, without escapes.
    Span place = value.at;
    if (const size_t typed = text.at(value.at).find(value.text.substr(at, end - at)); typed != std::string_view::npos) {
      place = {value.at.begin + static_cast<uint32_t>(typed), value.at.end};
    }
    return text.error_at(
        place, SqlState::kUndefinedColumn,
        fmt::format("placeholder {{{{{}}}}} does not name {}", name,
                    means_builtin ? "a built-in value" : "a column of the query"),
        suggest_names(name, means_builtin ? std::vector(std::begin(kBuiltinPlaceholders), std::end(kBuiltinPlaceholders))
                                          : names_of(schema)));
  }
  return {};
}

Result<Notification> bind_notification(const SourceText& text, const NotificationCall& call, const columnar::Schema& schema) {
  Notification result;
  result.is_email = call.channel.text == "email";
  if (!result.is_email && call.channel.text != "webhook") {
    return text.error_at(call.channel.at, SqlState::kUndefinedFunction,
                         fmt::format("unrecognized notification channel \"{}\"", call.channel.text),
                         suggest_names(call.channel.text, {"email", "webhook"}));
  }
  std::vector<std::string_view> known(std::begin(kEmailArguments), std::end(kEmailArguments));
  if (!result.is_email) known.assign(std::begin(kWebhookArguments), std::end(kWebhookArguments));
  constexpr size_t kArgumentsMax = 100;
  if (call.arguments.size() > kArgumentsMax)
    return text.error_at(call.channel.at, SqlState::kTooManyArguments,
                         fmt::format("cannot pass more than {} arguments to a notification channel", kArgumentsMax));
  for (const Option& argument : call.arguments) {
    const std::string& name = argument.name.text;
    const bool is_header = !result.is_email && name.starts_with("header_") && name.size() > std::string_view("header_").size();
    if (!is_header && std::ranges::find(known, name) == known.end()) {
      if (!result.is_email) known.push_back("header_NAME");
      return text.error_at(argument.name.at, SqlState::kUndefinedFunction,
                           fmt::format("notification channel {} has no argument \"{}\"", call.channel.text, name),
                           suggest_names(name, known));
    }
    if (std::ranges::find(result.arguments, name, &std::pair<std::string, std::string>::first) != result.arguments.end()) {
      return text.error_at(argument.name.at, SqlState::kSyntaxError,
                           fmt::format("argument name \"{}\" used more than once", name));
    }
    if (name == "escape" && argument.value.text != "slack")
      return text.error_at(argument.value.at, SqlState::kInvalidParameterValue, "invalid value for argument \"escape\"",
                           "the only value is 'slack'");
    if (name == "on_doubt" && argument.value.text != "resend" && argument.value.text != "skip")
      return text.error_at(argument.value.at, SqlState::kInvalidParameterValue, "invalid value for argument \"on_doubt\"",
                           "supported values: 'resend', 'skip'");
    WEIR_CHECK(check_template(text, argument.value, schema));
    result.arguments.emplace_back(name, argument.value.text);
  }
  const std::string_view needed = result.is_email ? "to" : "url";
  if (std::ranges::find(result.arguments, needed, &std::pair<std::string, std::string>::first) == result.arguments.end()) {
    return text.error_at(call.channel.at, SqlState::kUndefinedFunction,
                         fmt::format("notification channel {} requires argument \"{}\"", call.channel.text, needed),
                         result.is_email ? "add to => 'user@example.com'" : "add url => 'https://...'");
  }
  return result;
}

Result<int64_t> bind_time(const SourceText& text, const std::optional<Identifier>& written) {
  if (!written) return 0;
  return bind_duration_text(text, *written, true);
}

Result<std::vector<size_t>> bind_key(const SourceText& text, const CreateAlertStatement& statement, const Query& query) {
  const columnar::Schema& schema = *query.plan->schema;
  if (!statement.key) {
    if (query.is_keyed) return query.key;
    if (statement.query.group_by.empty()) return first_columns(query.visible);
    return text.error_at(statement.name.at, SqlState::kInvalidObjectDefinition,
                         "alert has no key: the select list omits a GROUP BY column",
                         "select all GROUP BY columns, or add KEY (column, ...)");
  }
  std::vector<size_t> key;
  for (const Identifier& name : *statement.key) {
    const std::optional<size_t> column = schema.find(name.text);
    if (!column) {
      return text.error_at(name.at, SqlState::kUndefinedColumn,
                           fmt::format("column \"{}\" named in key does not exist", name.text),
                           suggest_names(name.text, names_of(schema)));
    }
    if (std::ranges::find(key, *column) != key.end())
      return text.error_at(name.at, SqlState::kDuplicateColumn, fmt::format("column \"{}\" specified more than once", name.text));
    key.push_back(*column);
  }
  return key;
}

std::optional<std::vector<size_t>> alert_row_key(const CreateAlert& alert, const Query& query) {
  const auto beyond_key = [&](std::vector<size_t> columns) {
    std::erase_if(columns, [&](size_t column) { return std::ranges::count(alert.key, column) > 0; });
    return columns;
  };
  const streams::PlanProperties properties = streams::properties_of(*alert.plan);
  if (properties.is_unique(alert.key) || beyond_key(query.is_keyed ? query.key : first_columns(query.visible)).empty())
    return std::nullopt;
  // Events never disappear, so they would queue without end behind a cooldown.
  if (streams::is_append_only(*alert.plan)) return alert.cooldown_us > 0 ? std::nullopt : std::optional(std::vector<size_t>());
  if (query.is_keyed) return beyond_key(query.key);
  return properties.unique_keys.empty() ? std::vector<size_t>() : beyond_key(properties.unique_keys.front());
}

Result<void> bind_notification_policy(const SourceText& text, const CreateAlertStatement& statement, const Object& object,
                                      CreateAlert& alert) {
  alert.sends_resolved = statement.send_resolved.has_value();
  if ((alert.sends_resolved || alert.withdraws_on_resolve || alert.reminder_us > 0) && object.is_append_only) {
    const std::string_view option = alert.withdraws_on_resolve ? "on_resolve" : "remind_every";
    return text.error_at(
        statement.send_resolved.value_or(statement.name.at), SqlState::kInvalidObjectDefinition,
        fmt::format("{} requires a query whose rows can disappear", alert.sends_resolved ? "SEND RESOLVED" : option),
        "query the current state, for example with GROUP BY and HAVING, or from a table with a primary key");
  }
  for (const NotificationCall& call : statement.notifications) {
    for (const Option& argument : call.arguments) {
      if (alert.sends_resolved || !argument.name.text.starts_with("resolved_")) continue;
      return text.error_at(argument.name.at, SqlState::kInvalidObjectDefinition,
                           fmt::format("argument \"{}\" requires SEND RESOLVED", argument.name.text),
                           "add SEND RESOLVED after the notifications");
    }
  }
  for (const Identifier& name : statement.group_by) {
    WEIR_TRY(const size_t column, bind_alert_column(text, name, *alert.plan->schema));
    alert.group_by.push_back(column);
  }
  if (statement.group_wait) {
    WEIR_TRY(alert.group_wait_us, bind_duration_text(text, *statement.group_wait, false));
  }
  if (!statement.hourly_limit) return {};
  if (const auto limit = parse_integer<int64_t>(statement.hourly_limit->text, {.min = 1, .max = kHourlyLimitMax})) {
    alert.hourly_limit = *limit;
    return {};
  }
  return text.error_at(statement.hourly_limit->at, SqlState::kInvalidParameterValue,
                       fmt::format("the hourly limit must be an integer between 1 and {}", kHourlyLimitMax));
}

// For an option with two values. Returns whether it has the second.
Result<bool> bind_alert_choice(const SourceText& text, const Option& option, std::string_view first, std::string_view second) {
  if (option.value.text == first || option.value.text == second) return option.value.text == second;
  return text.error_at(option.value.at, SqlState::kInvalidParameterValue,
                       fmt::format("invalid value for parameter \"{}\"", option.name.text),
                       fmt::format("supported values: '{}', '{}'", first, second));
}

Result<columnar::TimeZone> bind_alert_time_zone(const SourceText& text, const Identifier& value) {
  // A POSIX offset is rejected, because 'UTC+2' would be two hours behind UTC.
  const std::optional<columnar::TimeZone> zone = columnar::TimeZone::find_setting(value.text);
  if (zone && (zone->is_utc() || std::ranges::count(columnar::TimeZone::names(), zone->name()) > 0)) return *zone;
  return text.error_at(value.at, SqlState::kInvalidParameterValue, fmt::format("time zone \"{}\" not recognized", value.text),
                       "use a name such as 'Europe/Berlin' or 'UTC'");
}

// Applies the options that only alerts have, and returns the others.
Result<std::vector<Option>> bind_alert_options(const SourceText& text, const std::vector<Option>& options, CreateAlert& alert,
                                               columnar::TimeZone& query_zone) {
  std::vector<Option> others;
  for (const Option& option : options) {
    const std::string& name = option.name.text;
    WEIR_CHECK(reject_repeated_option(text, options, option));
    if (name == "panel") continue;  // the choices of the console's form, which do not affect the alert
    if (is_state_option(option)) {
      others.push_back(option);
    } else if (name == "kind") {
      WEIR_TRY(const bool is_notification, bind_alert_choice(text, option, "incident", "notification"));
      alert.kind = is_notification ? AlertKind::kNotification : AlertKind::kIncident;
    } else if (name == "on_resolve") {
      WEIR_TRY(alert.withdraws_on_resolve, bind_alert_choice(text, option, "send", "withdraw"));
    } else if (name == "remind_every") {
      WEIR_TRY(alert.reminder_us, bind_duration_text(text, option.value, false));
    } else if (name == "time_zone") {
      WEIR_TRY(const columnar::TimeZone zone, bind_alert_time_zone(text, option.value));
      alert.time_zone = zone.name();
    } else if (name == "query_time_zone") {
      WEIR_TRY(query_zone, bind_alert_time_zone(text, option.value));
    } else if (name == "notify_existing") {
      alert.notifies_existing = option.value.text == "true";
      if (!alert.notifies_existing && option.value.text != "false")
        return text.error_at(option.value.at, SqlState::kInvalidParameterValue, "invalid value for parameter \"notify_existing\"",
                             "supported values: true, false");
    } else if (name == "history") {
      WEIR_TRY(alert.skips_history, bind_alert_choice(text, option, "fire", "skip"));
      alert.fires_history = !alert.skips_history;
    } else {
      return unrecognized_option(text, option,
                                 suggest_names(name, {"ttl", "allowed_lateness", "time_zone", "query_time_zone", "history",
                                                      "notify_existing", "on_resolve", "remind_every", "kind"}));
    }
  }
  return others;
}

}  // namespace

Result<size_t> bind_alert_column(const SourceText& text, const Identifier& name, const columnar::Schema& schema) {
  if (const std::optional<size_t> column = schema.find(name.text)) return *column;
  return text.error_at(name.at, SqlState::kUndefinedColumn, fmt::format("column \"{}\" of the alert does not exist", name.text),
                       suggest_names(name.text, names_of(schema)));
}

Result<Prepared> bind_statement(const StatementContext& context, const CreateAlertStatement& statement) {
  const SourceText& text = context.text;
  WEIR_TRY(const bool exists, check_name_conflict(context, statement.name, ObjectKind::kAlert, statement.creation));
  CreateAlert alert;
  if (exists) {
    alert.object = context.catalog.find(statement.name.text);
    return Prepared{"CREATE ALERT", std::move(alert), true};
  }
  columnar::ZoneContext zone = columnar::TimeZoneScope::current();
  WEIR_TRY(const std::vector<Option> state_options, bind_alert_options(text, statement.options, alert, zone.zone));
  std::optional<columnar::TimeZoneScope> zone_scope;
  if (!zone.zone.is_utc()) zone_scope.emplace(zone);
  QueryPlanner planner(text, context.catalog);
  WEIR_TRY(Query query, planner.plan(statement.query));
  WEIR_TRY(alert.key, bind_key(text, statement, query));
  WEIR_TRY(alert.delay_us, bind_time(text, statement.delay));
  WEIR_TRY(alert.cooldown_us, bind_time(text, statement.cooldown));
  constexpr size_t kNotificationsMax = 100;
  if (statement.notifications.size() > kNotificationsMax) {
    return text.error_at(statement.notifications[0].channel.at, SqlState::kProgramLimitExceeded,
                         fmt::format("alerts can have at most {} notifications", kNotificationsMax));
  }
  for (const NotificationCall& call : statement.notifications) {
    WEIR_TRY(Notification notification, bind_notification(text, call, *query.plan->schema));
    alert.notifications.push_back(std::move(notification));
  }
  WEIR_TRY(const StateOptions options, bind_state_options(text, state_options, statement.emit_on_window_close.has_value()));
  auto object = new_object(context, ObjectKind::kAlert, statement.name.text);
  object->alert_kind = alert.kind;
  WEIR_TRY(object->on_change, bind_on_change(context.text, statement.options));
  object->reads = planner.reads();
  WEIR_CHECK(set_dataflow_plan(context, statement.query.at, query.plan, options, *object));
  alert.plan = object->physical_plan;
  if (statement.key && context.catalog.rules().tracks_alert_rows) alert.row_key = alert_row_key(alert, query);
  alert.backdates_table_loads = context.catalog.rules().backdates_table_loads;
  if (find_option(statement.options, "on_resolve") == nullptr)
    alert.withdraws_on_resolve = alert.kind == AlertKind::kNotification && !object->is_append_only;
  WEIR_CHECK(bind_notification_policy(text, statement, *object, alert));
  alert.object = std::move(object);
  return Prepared{.tag = "CREATE ALERT", .what = std::move(alert)};
}

}  // namespace weir::sql
