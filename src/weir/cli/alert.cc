// weir alert list, weir alert show.
#include <algorithm>
#include <cstdio>

#include <fmt/format.h>

#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/cli/any_command.h"
#include "weir/codec/json_members.h"
#include "weir/codec/percent.h"
#include "weir/command/node_client.h"
#include "weir/command/terminal_output.h"

namespace weir::cli {

using command::NodeArgs;
using command::NodeClient;
using command::run_node_command;

namespace {

constexpr std::string_view kAlertPage = R"(weir alert: inspect alert firings

usage: weir alert list [options]      list firings, newest first
       weir alert show ID [options]   show a firing's message, delivery attempts and source records
)";

constexpr std::string_view kListPage = R"(weir alert list: list firings, newest first

usage: weir alert list [NAME] [options]

  NAME                        list only the firings of this alert
  --limit N                   maximum number of firings (default 20)
  --json                      print one JSON object
  --url URL                   the node's HTTP address (default http://localhost:8080)
  {credential options}
)";

constexpr std::string_view kShowPage = R"(weir alert show: show a firing's message, delivery attempts and source records

usage: weir alert show ID [options]

  ID                          firing ID, as shown by weir alert list
  --json                      print one JSON object
  --url URL                   the node's HTTP address (default http://localhost:8080)
  {credential options}
)";

struct AlertArgs {
  NodeArgs node;
  std::optional<std::string> name;
  std::string id;
  uint64_t limit = 20;
};

// Returns a field as display text, or "" if it is missing.
std::string text_of_field(const codec::JsonValue& object, std::string_view name) {
  const codec::JsonValue* const field = object.field(name);
  if (field == nullptr || field->is_null()) return "";
  return field->kind == codec::JsonValue::Kind::kText ? field->text : codec::json_text_of(*field);
}

// Formats a field that holds milliseconds since 1970.
std::string time_of_field(const codec::JsonValue& object, std::string_view name) {
  const std::string text = text_of_field(object, name);
  const auto ms = parse_integer<TimestampMs>(text);
  return ms ? iso_text(*ms) : text;
}

std::string row_text(const codec::JsonValue& firing) {
  std::string text;
  const codec::JsonValue& row = member_or_null(firing, "row");
  for (const codec::JsonField& field : row.fields) {
    text += fmt::format("{}{}={}", text.empty() ? "" : ", ", field.name, text_of_field(row, field.name));
  }
  return text;
}

// "sent", "sent (resolved)" or "sent (summary)".
std::string listed_state(const codec::JsonValue& firing) {
  std::string note = text_of_field(firing, "kind");
  if (note == "firing") note = text_of_field(firing, "resolved_at").empty() ? "" : "resolved";
  return text_of_field(firing, "state") + (note.empty() ? "" : " (" + note + ")");
}

// One line for each entry that waits. The ID of waiting input is the name of its alert.
std::string waiting_reasons(const codec::JsonValue& firings) {
  std::string lines;
  for (const codec::JsonValue& firing : firings.items) {
    const std::string reason = text_of_field(firing, "waiting_reason");
    if (!reason.empty()) lines += fmt::format("{}: {}\n", printable(text_of_field(firing, "id")), printable(reason));
  }
  return lines;
}

bool is_sent_or_pending_email(const codec::JsonValue& firing) {
  const std::string state = text_of_field(firing, "state");
  return (state == "sent" || state == "pending") && !text_of_field(firing, "subject").empty();
}

Task<void> note_missing_mail_server(NodeClient& node) {
  const Result<codec::JsonValue> about = co_await node.get("/api/about");
  // Both fields are null for a user who may not describe the cluster.
  if (!about || text_of_field(*about, "started").empty() || !text_of_field(*about, "smtp_server").empty()) co_return;
  (void)std::fflush(stdout);
  fmt::print(stderr,
             "note: this node has no mail server (weir.smtp.url), so e-mails appear only in the inbox of the web console\n");
}

// Keeps line breaks and escapes all other control characters.
void print_lines(std::string_view text) {
  while (!text.empty()) {
    fmt::print("{}\n", printable(take_part(text, '\n')));
  }
}

Task<Result<void>> list(NodeClient& node, const AlertArgs& args) {
  std::string target = fmt::format("/api/firings?limit={}", args.limit);
  if (args.name) target += "&alert=" + codec::percent_encoded(*args.name);
  WEIR_CO_TRY(const codec::JsonValue response, co_await node.get(target));
  // A node of release 0.3.0 rejects this kind.
  const Result<codec::JsonValue> waiting = co_await node.get(target + "&kind=input");
  const codec::JsonValue* const input = waiting ? waiting->field("firings") : nullptr;
  if (args.node.json) {
    std::string json = codec::json_text_of(response);
    if (input != nullptr && !input->items.empty())
      json.insert(json.size() - 1, ",\"waiting_input\":" + codec::json_text_of(*input));
    fmt::print("{}\n", command::json_for_output(json));
    co_return Result<void>();
  }
  const codec::JsonValue* const firings = response.field("firings");
  if (firings == nullptr)
    co_return fail(ErrorCode::kInvalidArgument, "the response has no firings; check that --url is a Weir node");
  Table table({"ID", "ALERT", "STATE", "APPEARED", "ROW"});
  for (const codec::JsonValue& firing : firings->items) {
    table.add({text_of_field(firing, "id"), text_of_field(firing, "alert"), listed_state(firing),
               time_of_field(firing, "triggered_at"), row_text(firing)});
  }
  table.print();
  const std::string reasons = waiting_reasons(*firings) + (input != nullptr ? waiting_reasons(*input) : "");
  if (!reasons.empty()) fmt::print("\n{}", reasons);
  if (std::ranges::any_of(firings->items, is_sent_or_pending_email)) co_await note_missing_mail_server(node);
  co_return Result<void>();
}

Task<Result<void>> show(NodeClient& node, const AlertArgs& args) {
  WEIR_CO_TRY(const codec::JsonValue firing, co_await node.get("/api/firings/" + args.id));
  if (args.node.json) {
    fmt::print("{}\n", command::json_for_output(codec::json_text_of(firing)));
    co_return Result<void>();
  }
  fmt::print("alert     {}\nstate     {} since {}\nrow       {}\nappeared  {}\ndue       {}\nattempts  {}\n",
             printable(text_of_field(firing, "alert")), text_of_field(firing, "state"), time_of_field(firing, "updated_at"),
             printable(row_text(firing)), time_of_field(firing, "triggered_at"), time_of_field(firing, "due"),
             text_of_field(firing, "attempts"));
  if (const std::string why = text_of_field(firing, "waiting_reason"); !why.empty()) fmt::print("waiting   {}\n", printable(why));
  // These are shown only if they differ from those of a single firing.
  if (const std::string kind = text_of_field(firing, "kind"); !kind.empty() && kind != "firing")
    fmt::print("kind      {}\n", printable(kind));
  if (const std::string count = text_of_field(firing, "count"); !count.empty() && count != "1")
    fmt::print("firings   {}\n", printable(count));
  if (const std::string id = text_of_field(firing, "reported_in"); !id.empty()) fmt::print("reported  in {}\n", printable(id));
  if (const std::string time = time_of_field(firing, "resolved_at"); !time.empty()) fmt::print("resolved  {}\n", printable(time));
  if (const std::string error = text_of_field(firing, "error"); !error.empty()) fmt::print("error     {}\n", printable(error));
  if (is_sent_or_pending_email(firing)) co_await note_missing_mail_server(node);
  for (const codec::JsonValue& message : member_or_null(firing, "messages").items) {
    fmt::print("\nto        {}\nsubject   {}\n\n", printable(text_of_field(message, "to")),
               printable(text_of_field(message, "subject")));
    print_lines(text_of_field(message, "body"));
  }
  const codec::JsonValue* const records = firing.field("records");
  if (records == nullptr) co_return Result<void>();
  fmt::print("\nsource records\n");
  Table table({">PARTITION", ">OFFSET", "TIME", "VALUE"});
  for (const codec::JsonValue& record : records->items) {
    table.add({text_of_field(record, "partition"), text_of_field(record, "offset"), time_of_field(record, "time"),
               text_of_field(record, "value")});
  }
  table.print();
  co_return Result<void>();
}

void declare_list(OptionList& options, AlertArgs& args) {
  options.text("name", args.name);
  options.number("--limit", args.limit, 1, 10'000);
  options.flag("--json", args.node.json);
  command::add_node_options(options, args.node);
}

int start_list(const AlertArgs& args) {
  return run_node_command(args.node, [&args](NodeClient& node) { return list(node, args); });
}

void declare_show(OptionList& options, AlertArgs& args) {
  options.text("id", args.id).required();
  options.flag("--json", args.node.json);
  command::add_node_options(options, args.node);
}

int start_show(const AlertArgs& args) {
  return run_node_command(args.node, [&args](NodeClient& node) { return show(node, args); });
}

}  // namespace

extern constinit const Command kAlertCommand{"alert", kAlertPage, nullptr};
extern constinit const Command kAlertListCommand{"alert list", kListPage, &command::action<declare_list, start_list>};
extern constinit const Command kAlertShowCommand{"alert show", kShowPage, &command::action<declare_show, start_show>};

}  // namespace weir::cli
