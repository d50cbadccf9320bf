#include "weir/alert/delivery/messages.h"

#include <algorithm>
#include <initializer_list>
#include <ranges>
#include <span>

#include <fmt/core.h>

#include "weir/alert/delivery/mail.h"
#include "weir/alert/delivery/template.h"
#include "weir/alert/delivery/webhook.h"
#include "weir/alert/firing/firing_record.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/row.h"
#include "weir/columnar/time/time_text.h"
#include "weir/http/text.h"

namespace weir::alert {
namespace {

constexpr std::string_view kHeaderPrefix = "header_";

// The messages of such a firing need no built-in values, unless a template names one.
bool is_plain_firing(const Definition& definition, const Firing& firing) {
  const NotificationPolicy& policy = definition.policy;
  return firing.kind == Firing::Kind::kFiring && firing.count == 1 && !policy.sends_resolved && policy.group_wait_us == 0 &&
         policy.hourly_limit == 0;
}

std::string default_webhook_body(const Firing& firing, std::string_view message_id, const Row& builtins, bool is_plain) {
  codec::JsonWriter json;
  json.begin_object().field("alert", firing.alert).field("id", message_id);
  json.field("appeared", columnar::iso_text(firing.appeared)).field("due", columnar::iso_text(firing.due));
  json.key("row").begin_object();
  for (const auto& [name, value] : firing.row) json.key(name).raw(json_of(value));
  json.end_object();
  if (is_plain) return json.end_object().take();
  for (const char* const name : {"status", "dedup_key", "count", "rows", "resolved_at"})
    json.key(name).raw(json_of(*find_value(builtins, std::string("alert.") + name)));
  if (firing.kind == Firing::Kind::kReminder) json.field("reminder", true);
  return json.field("test", firing.kind == Firing::Kind::kTest).end_object().take();
}

// Whether the template has one of these built-in values.
bool shows(std::string_view text, std::initializer_list<const char*> names) {
  return std::ranges::any_of(names, [&](const char* name) { return has_placeholder(text, std::string("alert.") + name); });
}

bool is_address_argument(const Notification::Argument& argument) {
  return argument.name == "to" || argument.name == "url" || argument.name == "reply_to" || argument.name == "unsubscribe_url" ||
         argument.name.starts_with(kHeaderPrefix);
}

bool can_fill_address(const Notification& notification, const Row& row) {
  return std::ranges::all_of(notification.arguments, [&](const Notification::Argument& argument) {
    return !is_address_argument(argument) || can_fill(argument.text, row);
  });
}

// The values of a notification's templates.
struct TemplateValues {
  Row builtins;
  Row all;  // the columns, which take precedence, then `builtins`
  columnar::ZoneContext zone = {};
  std::string id_prefix = {};
};

std::string row_as_lines(const Row& row) {
  std::string lines;
  for (const auto& [name, value] : row) lines += fmt::format("{}: {}\n", name, text_of(value));
  return lines;
}

std::optional<std::string_view> argument_of(const Notification& notification, std::string_view name) {
  const auto found = std::ranges::find(notification.arguments, name, &Notification::Argument::name);
  if (found == notification.arguments.end()) return std::nullopt;
  return found->text;
}

bool skips_on_doubt(const Notification& notification) { return argument_of(notification, "on_doubt") == "skip"; }

// The part of their IDs that the messages of a firing share. Firing IDs are equal in all clusters that run the same alert, and
// after a recovery other records can give a firing the ID of a lost one. The tag and a hash of the values tell those apart.
std::string message_id_prefix(const Definition& definition, const Firing& firing, const Report& report) {
  if (definition.message_tag == 0) return fmt::format("{:016x}", firing.id);
  std::string values = fmt::format("{} {} ", firing.count, firing.resolved_at);
  for (const Row& row : report.rows.empty() ? std::span(&firing.row, 1) : std::span(report.rows)) {
    for (const auto& [name, value] : row) columnar::append_key(values, value);
  }
  const auto hash = static_cast<uint32_t>(firing_id({}, 0, values, firing.due));
  return fmt::format("{:016x}_{:x}_{:08x}", firing.id, definition.message_tag, hash);
}

std::string message_id(std::string id, size_t notification, size_t recipient) {
  if (notification > 0) id += fmt::format("-{}", notification + 1);
  if (recipient > 0) id += fmt::format(".{}", recipient + 1);
  return id;
}

// A truncated address, URL or header would mean something else, so the message fails.
void limit_line(std::string& line, std::string_view what, Draft& draft) {
  if (line.size() <= kLineBytesMax) return;
  draft.failure = fmt::format("{} is longer than {} bytes", what, kLineBytesMax);
  line.resize(truncate_text(line, kLineBytesMax).size());
}

std::string mail_subject(const Notification& notification, const Firing& firing, const Row& row) {
  const bool is_resolved = firing.resolved_at != 0;
  const std::optional<std::string_view> own = is_resolved ? argument_of(notification, "resolved_subject") : std::nullopt;
  const std::string_view text =
      firing.kind == Firing::Kind::kSummary ? "{{alert.title}}" : own.value_or(argument_of(notification, "subject").value_or(""));
  std::string subject = fill(text, row, EscapeMode::kLine);
  if (subject.empty()) subject = firing.alert;
  if (is_resolved && !own && !shows(text, {"title", "status"})) subject.insert(0, "[RESOLVED] ");
  if (firing.kind == Firing::Kind::kReminder && !shows(text, {"title"})) subject.insert(0, "[REMINDER] ");
  if (firing.kind == Firing::Kind::kTest && !subject.starts_with("[TEST] ")) subject.insert(0, "[TEST] ");
  const std::string more =
      firing.count > 1 && !shows(text, {"title", "count"}) ? fmt::format(" (and {} more)", firing.count - 1) : "";
  return std::string(truncate_text(subject, kSubjectBytesMax - more.size())) + more;
}

Message mail_content(const Notification& notification, const Firing& firing, const TemplateValues& values) {
  const columnar::TimeZoneScope scope(values.zone);
  const Row& row = values.all;
  Message mail{.subject = mail_subject(notification, firing, row), .skips_on_doubt = skips_on_doubt(notification)};
  const bool is_resolved = firing.resolved_at != 0;
  const bool is_summary = firing.kind == Firing::Kind::kSummary;
  const auto filled = [&](std::string_view text, EscapeMode mode, std::string_view list) {
    const bool lacks_list = firing.count > 1 && !is_resolved && !shows(text, {"text", "rows"});
    return fill(std::string(text).append(lacks_list ? list : ""), row, mode, kBodyBytesMax);
  };
  std::optional<std::string_view> body =
      is_summary ? std::nullopt : argument_of(notification, is_resolved ? "resolved_body" : "body");
  if (!body && (is_summary || is_resolved || firing.count > 1)) body = "{{alert.text}}\n";
  mail.body = body ? filled(*body, EscapeMode::kMailText, "\n\n{{alert.text}}\n") : row_as_lines(firing.row);
  const std::optional<std::string_view> html = argument_of(notification, is_resolved ? "resolved_html" : "html");
  if (html && !is_summary) mail.html = filled(*html, EscapeMode::kMailHtml, "\n<pre>{{alert.text}}</pre>\n");
  return mail;
}

// Omits a header that needs a column which `row` lacks.
Result<void> add_mail_headers(const Notification& notification, const Row& row, Message& mail) {
  if (const auto text = argument_of(notification, "reply_to"); text && can_fill(*text, row)) {
    const std::string address = fill(*text, row, EscapeMode::kLine);
    if (address.size() > kLineBytesMax)
      return fail(ErrorCode::kInvalidArgument, fmt::format("reply_to is longer than {} bytes", kLineBytesMax));
    if (!address.empty()) WEIR_CHECK(add_reply_to(address, mail));
  }
  const std::optional<std::string_view> url = argument_of(notification, "unsubscribe_url");
  if (!url || !can_fill(*url, row)) return {};
  return add_unsubscribe_url(fill(*url, row, EscapeMode::kMailText), mail);
}

void add_emails(const Notification& notification, size_t number, const Firing& firing, const TemplateValues& values,
                std::vector<Draft>& drafts) {
  Message mail = mail_content(notification, firing, values);
  const Result<void> added =
      add_mail_headers(notification, firing.kind == Firing::Kind::kSummary ? values.builtins : values.all, mail);
  const std::vector<std::string_view> recipients = split_recipients(argument_of(notification, "to").value_or(""));
  for (size_t i = 0; i < recipients.size(); ++i) {
    if (firing.kind == Firing::Kind::kSummary && !can_fill(recipients[i], values.builtins)) continue;
    Draft& draft = drafts.emplace_back(Draft{.message = mail});
    if (!added) draft.failure = added.error().message();
    draft.message.id = message_id(values.id_prefix, number, i);
    draft.message.to = fill(recipients[i], values.all, EscapeMode::kLine);
    limit_line(draft.message.to, "the address", draft);
  }
}

// Fills everything but the body. header_x_api_key becomes the header x-api-key, because SQL identifiers have no hyphens.
Draft webhook_head(const Notification& notification, const Row& row) {
  Draft draft{.message = {.is_email = false, .skips_on_doubt = skips_on_doubt(notification)}};
  const std::string_view url = argument_of(notification, "url").value_or("");
  Result<std::string> filled = fill_url(url, row);
  if (!filled) draft.failure = filled.error().message();
  draft.message.to = filled ? std::move(*filled) : fill(url, row, EscapeMode::kUrl);
  limit_line(draft.message.to, "the URL", draft);
  for (const Notification::Argument& argument : notification.arguments) {
    if (!argument.name.starts_with(kHeaderPrefix)) continue;
    auto& [name, value] = draft.message.headers.emplace_back(argument.name.substr(kHeaderPrefix.size()),
                                                             fill(argument.text, row, EscapeMode::kLine));
    std::ranges::replace(name, '_', '-');
    limit_line(value, "header " + name, draft);
  }
  return draft;
}

std::string_view content_type_of(const Message& message) {
  for (const auto& [name, value] : message.headers) {
    if (is_content_type(name)) return value;
  }
  return "application/json";
}

EscapeMode escape_mode_for(std::string_view content_type) {
  const std::string type = ascii_lower(content_type.substr(0, content_type.find(';')));
  if (type.contains("json")) return EscapeMode::kJson;
  if (type.contains("x-www-form-urlencoded")) return EscapeMode::kUrl;
  return type.contains("xml") || type.contains("html") ? EscapeMode::kMarkup : EscapeMode::kText;
}

// Some receivers accept JSON under another content type.
bool looks_like_json(std::string_view body) {
  std::string head;
  for (const char c : body) {
    if (head.size() == 2) break;
    if (static_cast<uint8_t>(c) > ' ') head += c;
  }
  return head == "{\"" || head == "[{" || head == "[\"" || head == "{'";
}

size_t occurrences(std::string_view text, std::string_view part) {
  size_t count = 0;
  for (size_t at = text.find(part); at != std::string_view::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

// Parts of a multipart body cannot be escaped.
bool adds_a_part(std::string_view content_type, std::string_view text, std::string_view filled) {
  constexpr std::string_view kParameter = "boundary=";
  const size_t at = content_type.find(kParameter);
  if (at == std::string_view::npos) return false;
  std::string boundary(content_type.substr(at + kParameter.size()));
  boundary = "--" + boundary.substr(0, boundary.find(';'));
  std::erase(boundary, '"');
  return occurrences(filled, boundary) > occurrences(text, boundary);
}

Draft webhook_draft(const Notification& notification, size_t number, const Firing& firing, const TemplateValues& values,
                    bool is_plain) {
  Draft draft = webhook_head(notification, values.all);
  Message& message = draft.message;
  message.id = message_id(values.id_prefix, number, 0);
  if (firing.kind == Firing::Kind::kTest) message.headers.emplace_back("Weir-Test", "true");
  std::optional<std::string_view> body = firing.resolved_at != 0 ? argument_of(notification, "resolved_body") : std::nullopt;
  if (!body) body = argument_of(notification, "body");
  if (!body) {
    message.has_default_body = true;
    message.body = default_webhook_body(firing, message.id, values.builtins, is_plain);
    return draft;
  }
  const std::string_view type = content_type_of(message);
  const bool is_chat = argument_of(notification, "escape").has_value();
  const columnar::ZoneContext zone = is_chat ? values.zone : columnar::ZoneContext();
  const columnar::TimeZoneScope scope(zone);
  message.body = fill(*body, is_chat ? slack_escaped(values.all) : values.all,
                      looks_like_json(*body) ? EscapeMode::kJson : escape_mode_for(type), kBodyBytesMax);
  if (adds_a_part(type, *body, message.body)) draft.failure = "a value contains the boundary of the multipart body";
  return draft;
}

// Each column and each built-in value that is a string has the value `text`.
TemplateValues sample_values(const Definition& definition, std::string_view text) {
  const columnar::Value sample{{columnar::TypeKind::kText}, std::string(text)};
  Firing firing;
  for (const columnar::Field& field : definition.plan->schema->fields) firing.row.emplace_back(field.name, sample);
  TemplateValues values{builtin_values(definition, firing, {}, kWebhookTextBytesMax), firing.row};
  for (const auto& [name, value] : values.builtins)
    values.all.emplace_back(name, value.type.kind == columnar::TypeKind::kBigint ? value : sample);
  return values;
}

std::unexpected<Error> invalid_argument(std::string message) {
  return fail(SqlState::kInvalidParameterValue, std::move(message));
}

// A value may be part of an address or a whole one.
bool can_be_address(std::string_view text, const Definition& definition) {
  Row row = sample_values(definition, "a").all;
  const auto is_address = [&] { return parse_mail_address(fill(text, row, EscapeMode::kLine)).has_value(); };
  for (size_t i = 0; i < definition.plan->schema->fields.size(); ++i) {
    row[i].second.datum = std::string("a@a");
    if (is_address()) return true;
    row[i].second.datum = std::string("a");
  }
  return is_address();
}

Result<void> check_mail_headers(const Notification& notification, const Definition& definition) {
  if (const auto text = argument_of(notification, "reply_to"); text && !can_be_address(*text, definition))
    return invalid_argument(fmt::format("reply_to \"{}\" is not one valid e-mail address", *text));
  const std::optional<std::string_view> url = argument_of(notification, "unsubscribe_url");
  if (!url) return {};
  const std::string sample =
      (url->starts_with("{{") ? "https://host/" : "") + fill(*url, sample_values(definition, "1").all, EscapeMode::kText);
  if (sample.find_first_of(" \t\r\n<>\"") != std::string::npos)
    return invalid_argument("invalid unsubscribe_url: spaces, quotes and angle brackets must be percent-encoded");
  Message mail;
  if (const Result<void> added = add_unsubscribe_url(sample, mail); !added) return invalid_argument(added.error().message());
  return {};
}

Result<void> check_email(const Notification& notification, const Definition& definition) {
  const std::vector<std::string_view> recipients = split_recipients(argument_of(notification, "to").value_or(""));
  if (recipients.size() > kRecipientsMax)
    return invalid_argument(fmt::format("an e-mail can have at most {} recipients", kRecipientsMax));
  for (const std::string_view recipient : recipients) {
    if (!can_be_address(recipient, definition)) {
      return invalid_argument(
          fmt::format("\"{}\" is not a valid e-mail address; use a list such as to => 'ops@shop.example, Ann <ann@shop.example>'",
                      recipient));
    }
  }
  return check_mail_headers(notification, definition);
}

// One JSON value, or one on each line.
Result<void> check_json_body(std::string_view body) {
  const Result<codec::JsonValue> whole = codec::parse_json(body);
  const auto is_json = [](const auto& line) { return line.empty() || codec::parse_json(std::string_view(line)).has_value(); };
  if (whole || std::ranges::all_of(std::views::split(body, '\n'), is_json)) return {};
  return invalid_argument(
      fmt::format("webhook body is not valid JSON: {}; for another format, set header_content_type", whole.error().message()));
}

Result<void> check_webhook(const Notification& notification, const Definition& definition) {
  const columnar::Schema& schema = *definition.plan->schema;
  const Row texts = sample_values(definition, "1").all;
  Draft draft = webhook_head(notification, texts);
  if (draft.failure) return invalid_argument(*draft.failure);
  const std::string_view url = argument_of(notification, "url").value_or("");
  if (const size_t end = url.find("://"); end != std::string_view::npos && url.substr(0, end).contains("{{"))
    draft.message.to = "http" + fill(url.substr(end), texts, EscapeMode::kUrl);
  if (const Result<TransferRequest> request = webhook_request(draft.message, {}); !request)
    return invalid_argument(request.error().message());
  for (const auto& [name, value] : draft.message.headers) {
    if (equals_ignore_case(name, "content-length"))
      return invalid_argument("header_content_length cannot be set: it depends on the row");
  }
  if (escape_mode_for(content_type_of(draft.message)) != EscapeMode::kJson) return {};
  Row typed = texts;
  for (size_t i = 0; i < schema.fields.size(); ++i) {
    if (columnar::is_number(schema.fields[i].type.kind)) typed[i].second = {{columnar::TypeKind::kBigint}, int64_t{1}};
  }
  for (const std::string_view name : {"body", "resolved_body"}) {
    const std::string_view body = argument_of(notification, name).value_or("");
    if (looks_like_json(body)) WEIR_CHECK(check_json_body(fill(body, typed, EscapeMode::kJson)));
  }
  return {};
}

// A message must not reach the receiver of another row, and must show what it is about.
Result<void> check_policy(const Notification& notification, const Definition& definition) {
  const NotificationPolicy& policy = definition.policy;
  TemplateValues values = sample_values(definition, "1");
  const bool gets_summary = policy.hourly_limit > 0 && can_fill_address(notification, values.builtins);
  for (const size_t column : policy.group_by) values.builtins.push_back(values.all[column]);
  if (policy.group_wait_us > 0 && !can_fill_address(notification, values.builtins))
    return invalid_argument("an address, URL or header uses a column that is not in GROUP BY (...) WAIT; add the column there");
  const std::optional<std::string_view> body = argument_of(notification, "body");
  if (notification.kind == Notification::Kind::kEmail || !body || shows(*body, {"text", "title"})) return {};
  const auto lacks = [](std::string_view what, std::string_view alternative) {
    return invalid_argument(
        fmt::format("the webhook body cannot show {}; add {{{{alert.text}}}}, {{{{alert.title}}}} or {}", what, alternative));
  };
  if (policy.group_wait_us > 0 && !shows(*body, {"rows", "count"})) return lacks("the rows of a group", "{{alert.rows}}");
  if (shows(*body, {"status"})) return {};
  if (gets_summary) return lacks("the summary of LIMIT ... PER HOUR", "{{alert.status}}");
  if (policy.sends_resolved && !argument_of(notification, "resolved_body"))
    return lacks("that a firing has resolved", "{{alert.status}}, or give a resolved_body");
  return {};
}

}  // namespace

bool is_content_type(std::string_view header_name) { return equals_ignore_case(header_name, "content-type"); }

std::vector<Draft> messages_of(const Definition& definition, const Firing& firing, const Report& report) {
  std::vector<Draft> drafts;
  const bool is_plain = is_plain_firing(definition, firing);
  const std::string id_prefix = message_id_prefix(definition, firing, report);
  const auto may_use_builtins = [](const Notification::Argument& argument) { return argument.text.contains("alert."); };
  for (size_t i = 0; i < definition.notifications.size(); ++i) {
    const Notification& notification = definition.notifications[i];
    const bool is_email = notification.kind == Notification::Kind::kEmail;
    TemplateValues values{{}, firing.row, message_zone(definition), id_prefix};
    if (!is_plain || std::ranges::any_of(notification.arguments, may_use_builtins))
      values.builtins = builtin_values(definition, firing, report, is_email ? kMailTextBytesMax : kWebhookTextBytesMax);
    values.all.insert(values.all.end(), values.builtins.begin(), values.builtins.end());
    if (is_email) {
      add_emails(notification, i, firing, values, drafts);
    } else if (firing.kind != Firing::Kind::kSummary || can_fill_address(notification, values.builtins)) {
      drafts.push_back(webhook_draft(notification, i, firing, values, is_plain));
    }
  }
  return drafts;
}

std::string_view receiver_of(const Message& message) {
  return std::string_view(message.id).substr(std::min(message.id.find_first_of("-."), message.id.size()));
}

bool is_address_column(const Definition& definition, std::string_view column) {
  for (const Notification& notification : definition.notifications) {
    for (const Notification::Argument& argument : notification.arguments) {
      if (is_address_argument(argument) && has_placeholder(argument.text, column)) return true;
    }
  }
  return false;
}

std::vector<Message> webhooks_of(const Definition& definition, const Firing& firing) {
  std::vector<Message> messages;
  for (size_t i = 0; i < definition.notifications.size(); ++i) {
    const Notification& notification = definition.notifications[i];
    if (notification.kind == Notification::Kind::kEmail || !can_fill_address(notification, firing.row)) continue;
    messages.push_back(webhook_head(notification, firing.row).message);
    messages.back().id = message_id({}, i, 0);
  }
  return messages;
}

Result<void> check_notifications(const Definition& definition) {
  for (const Notification& notification : definition.notifications) {
    WEIR_CHECK(notification.kind == Notification::Kind::kEmail ? check_email(notification, definition)
                                                               : check_webhook(notification, definition));
    WEIR_CHECK(check_policy(notification, definition));
  }
  return {};
}

Result<void> check_console_url(const Definition& definition, std::string_view console_url) {
  for (const Notification& notification : definition.notifications) {
    for (const Notification::Argument& argument : notification.arguments) {
      if (console_url.empty() && shows(argument.text, {"url"}) && !definition.plan->schema->find("alert.url"))
        return invalid_argument(
            "{{alert.url}} requires the address of the web console; set weir.http.public.url, or a host and port in "
            "weir.http.listener");
    }
  }
  return {};
}

}  // namespace weir::alert
