#include "weir/alert/messages.h"

#include <algorithm>
#include <ranges>

#include <fmt/core.h>

#include "weir/alert/mail.h"
#include "weir/alert/template.h"
#include "weir/alert/webhook.h"
#include "weir/base/sql_state.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"
#include "weir/columnar/time/time_text.h"
#include "weir/http/text.h"

namespace weir::alert {
namespace {

constexpr std::string_view kHeaderPrefix = "header_";

std::string default_webhook_body(const Firing& firing, std::string_view message_id) {
  codec::JsonWriter json;
  json.begin_object().field("alert", firing.alert).field("id", message_id);
  json.field("appeared", columnar::iso_text(firing.appeared)).field("due", columnar::iso_text(firing.due));
  json.key("row").begin_object();
  for (const auto& [name, value] : firing.row) json.key(name).raw(json_of(value));
  return json.end_object().end_object().take();
}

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

std::string message_id(const Firing& firing, size_t notification, size_t recipient) {
  std::string id = fmt::format("{:016x}", firing.id);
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

void add_emails(const Notification& notification, size_t number, const Firing& firing, std::vector<Draft>& drafts) {
  Message mail;
  mail.subject =
      truncate_text(fill(argument_of(notification, "subject").value_or(""), firing.row, EscapeMode::kLine), kSubjectBytesMax);
  if (mail.subject.empty()) mail.subject = firing.alert;
  const std::optional<std::string_view> body = argument_of(notification, "body");
  mail.body = body ? fill(*body, firing.row, EscapeMode::kText, kBodyBytesMax) : row_as_lines(firing.row);
  const std::vector<std::string_view> recipients = split_recipients(argument_of(notification, "to").value_or(""));
  for (size_t i = 0; i < recipients.size(); ++i) {
    Draft& draft = drafts.emplace_back(Draft{.message = mail});
    draft.message.id = message_id(firing, number, i);
    draft.message.to = fill(recipients[i], firing.row, EscapeMode::kLine);
    limit_line(draft.message.to, "the address", draft);
  }
}

// Fills everything but the body. header_x_api_key becomes the header x-api-key, because SQL identifiers have no hyphens.
Draft webhook_head(const Notification& notification, const Row& row) {
  Draft draft{.message = {.is_email = false}};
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

Draft webhook_draft(const Notification& notification, size_t number, const Firing& firing) {
  Draft draft = webhook_head(notification, firing.row);
  Message& message = draft.message;
  message.id = message_id(firing, number, 0);
  const std::optional<std::string_view> body = argument_of(notification, "body");
  if (!body) {
    message.has_default_body = true;
    message.body = default_webhook_body(firing, message.id);
    return draft;
  }
  const std::string_view type = content_type_of(message);
  message.body = fill(*body, firing.row, looks_like_json(*body) ? EscapeMode::kJson : escape_mode_for(type), kBodyBytesMax);
  if (adds_a_part(type, *body, message.body)) draft.failure = "a value contains the boundary of the multipart body";
  return draft;
}

Row sample_row(const columnar::Schema& schema, const columnar::Value& value) {
  Row row;
  for (const columnar::Field& field : schema.fields) row.emplace_back(field.name, value);
  return row;
}

Row sample_row(const columnar::Schema& schema, std::string_view text) {
  return sample_row(schema, columnar::Value{{columnar::TypeKind::kText}, std::string(text)});
}

std::unexpected<Error> invalid_argument(std::string message) {
  return fail(SqlState::kInvalidParameterValue, std::move(message));
}

Result<void> check_email(const Notification& notification, const columnar::Schema& schema) {
  const std::vector<std::string_view> recipients = split_recipients(argument_of(notification, "to").value_or(""));
  if (recipients.size() > kRecipientsMax)
    return invalid_argument(fmt::format("an e-mail can have at most {} recipients", kRecipientsMax));
  for (const std::string_view recipient : recipients) {
    const auto is_address = [&](const Row& row) {
      return parse_mail_address(fill(recipient, row, EscapeMode::kLine)).has_value();
    };
    // A value may be part of an address or a whole one.
    Row row = sample_row(schema, "a");
    bool is_possible = is_address(row);
    for (size_t i = 0; i < row.size() && !is_possible; ++i) {
      row[i].second.datum = std::string("a@a");
      is_possible = is_address(row);
      row[i].second.datum = std::string("a");
    }
    if (!is_possible) {
      return invalid_argument(
          fmt::format("\"{}\" is not a valid e-mail address; use a list such as to => 'ops@shop.example, Ann <ann@shop.example>'",
                      recipient));
    }
  }
  return {};
}

// One JSON value, or one on each line.
Result<void> check_json_body(std::string_view body) {
  const Result<codec::JsonValue> whole = codec::parse_json(body);
  const auto is_json = [](const auto& line) { return line.empty() || codec::parse_json(std::string_view(line)).has_value(); };
  if (whole || std::ranges::all_of(std::views::split(body, '\n'), is_json)) return {};
  return invalid_argument(
      fmt::format("webhook body is not valid JSON: {}; for another format, set header_content_type", whole.error().message()));
}

Result<void> check_webhook(const Notification& notification, const columnar::Schema& schema) {
  const Row texts = sample_row(schema, "1");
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
  const std::string_view body = argument_of(notification, "body").value_or("");
  if (escape_mode_for(content_type_of(draft.message)) != EscapeMode::kJson || !looks_like_json(body)) return {};
  Row typed = texts;
  for (size_t i = 0; i < typed.size(); ++i) {
    if (columnar::is_number(schema.fields[i].type.kind)) typed[i].second = {{columnar::TypeKind::kBigint}, int64_t{1}};
  }
  return check_json_body(fill(body, typed, EscapeMode::kJson));
}

}  // namespace

bool is_content_type(std::string_view header_name) { return equals_ignore_case(header_name, "content-type"); }

std::vector<Draft> messages_of(const Definition& definition, const Firing& firing) {
  std::vector<Draft> drafts;
  for (size_t i = 0; i < definition.notifications.size(); ++i) {
    const Notification& notification = definition.notifications[i];
    if (notification.kind == Notification::Kind::kEmail) {
      add_emails(notification, i, firing, drafts);
    } else {
      drafts.push_back(webhook_draft(notification, i, firing));
    }
  }
  return drafts;
}

std::vector<Message> webhooks_of(const Definition& definition, const Firing& firing) {
  const auto is_known = [&](const Notification::Argument& argument) {
    return argument.name == "body" || can_fill(argument.text, firing.row);
  };
  std::vector<Message> messages;
  for (size_t i = 0; i < definition.notifications.size(); ++i) {
    const Notification& notification = definition.notifications[i];
    if (notification.kind == Notification::Kind::kEmail || !std::ranges::all_of(notification.arguments, is_known)) continue;
    messages.push_back(webhook_head(notification, firing.row).message);
    messages.back().id = message_id(firing, i, 0);
  }
  return messages;
}

Result<void> check_notifications(const Definition& definition) {
  for (const Notification& notification : definition.notifications) {
    const columnar::Schema& schema = *definition.plan->schema;
    WEIR_CHECK(notification.kind == Notification::Kind::kEmail ? check_email(notification, schema)
                                                               : check_webhook(notification, schema));
  }
  return {};
}

}  // namespace weir::alert
