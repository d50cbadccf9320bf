#include "weir/alert/delivery/messages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"
#include "weir/alert/delivery/mail.h"
#include "weir/alert/delivery/template.h"
#include "weir/alert/firing/redaction.h"
#include "weir/base/sql_state.h"
#include "weir/codec/json.h"

namespace weir::alert {
namespace {

using testing::ElementsAre;
using Arguments = std::vector<Notification::Argument>;

Definition notifying(const Arguments& arguments) {
  const auto kind = arguments.front().name == "to" ? Notification::Kind::kEmail : Notification::Kind::kWebhook;
  return {.name = "a", .plan = source_plan(), .notifications = {{kind, arguments}}};
}

std::vector<Draft> drafts_for(const Arguments& arguments, const std::string& kind) {
  return messages_of(notifying(arguments), {.id = 1, .row = {{"kind", {{columnar::TypeKind::kText}, kind}}}});
}

std::vector<std::string> recipients_of(const std::string& to, const std::string& kind = "") {
  std::vector<std::string> found;
  for (const Draft& draft : drafts_for({{"to", to}}, kind))
    found.push_back(parse_mail_address(draft.message.to).value_or(Address{.mail = "?"}).mail);
  return found;
}

// Property: commas in the template separate recipients; commas in a value or a display name do not. Domains become ASCII.
TEST(Messages, recipients) {
  EXPECT_THAT(recipients_of("a@x, Bob <b@x>;\n {{kind}},", "c@x"), ElementsAre("a@x", "b@x", "c@x"));
  EXPECT_THAT(recipients_of("{{kind}}, Bob <b@x>", "c@x"), ElementsAre("c@x", "b@x"));
  EXPECT_THAT(recipients_of("{{kind}}, a@x", "c@x, d@x"), ElementsAre("?", "a@x"));
  EXPECT_THAT(recipients_of("Shop, Inc. <a@x>, \"b@x, B\" <b@x>"), ElementsAre("a@x", "b@x"));
  EXPECT_THAT(recipients_of("{{kind}}, {{kind}} <a@x>", "c@x"), ElementsAre("a@x"));
  EXPECT_THAT(recipients_of("a@Bücher.example, b@straße.example, c@x＠é"),
              ElementsAre("a@xn--bcher-kva.example", "b@xn--strae-oqa.example", "?"));
  const std::vector<Draft> two = drafts_for({{"to", "a@x, b@x"}}, "");
  EXPECT_NE(two.at(0).message.id, two.at(1).message.id);
}

// Property: a repeated message has the same ID, which is also in the default body, and other values give another ID. Fails if a
// receiver that deduplicates would drop a new message whose firing has the ID of a lost one.
TEST(Messages, ids_depend_on_the_values) {
  Definition definition = notifying({{"url", "http://h/"}});
  definition.message_tag = 0xabc;
  const auto message = [&](const std::string& kind, uint64_t count) {
    const columnar::Value value{{columnar::TypeKind::kText}, kind};
    return messages_of(definition, {.id = 1, .row = {{"kind", value}}, .count = count}).at(0).message;
  };
  EXPECT_EQ(message("look", 1).id, "0000000000000001_abc_47ed4fd8");
  EXPECT_THAT(message("look", 1).body, testing::HasSubstr("\"id\":\"" + message("look", 1).id + '"'));
  EXPECT_NE(message("buy", 1).id, message("look", 1).id);
  EXPECT_NE(message("look", 2).id, message("look", 1).id);
}

// Property: no value can redirect a request to another endpoint. Fails if a dot segment or an empty segment is sent, or if a URL
// is truncated.
TEST(Messages, values_in_urls) {
  const auto is_sent = [](const std::string& url, const std::string& kind) {
    return !drafts_for({{"url", url}}, kind).at(0).failure;
  };
  for (const char* kind : {"..", ".", ""}) {
    EXPECT_FALSE(is_sent("http://h/users/{{kind}}/suspend", kind)) << kind;
    EXPECT_TRUE(is_sent("http://h/users/a{{kind}}?path=/{{kind}}", kind)) << kind;
  }
  EXPECT_FALSE(is_sent("http://h/users/%2e{{kind}}", "."));
  EXPECT_TRUE(is_sent("http://h/users/{{kind}}", "../%2e"));
  EXPECT_FALSE(is_sent("http://api.example{{kind}}", ".other.example"));
  EXPECT_TRUE(is_sent("http://{{kind}}.example/", "a.b"));
  EXPECT_FALSE(is_sent("http://h/{{kind}}/suspend", std::string(kLineBytesMax, 'a')));
}

// Property: a value is encoded for the body's content type, and a long value is truncated within the body. Fails if a value adds
// a field, or if the end of the body is lost.
TEST(Messages, values_in_bodies) {
  const auto draft = [](const std::string& type, const std::string& body, const std::string& kind) {
    return drafts_for({{"url", "http://h/"}, {"header_content_type", type}, {"body", body}}, kind).at(0);
  };
  EXPECT_EQ(draft("application/x-www-form-urlencoded", "a={{kind}}&b=1", "x&b=2 +").message.body, "a=x%26b%3D2%20%2B&b=1");
  EXPECT_EQ(draft("text/xml", "<a>{{kind}}</a>", "</a>").message.body, "<a>&#60;/a&#62;</a>");
  EXPECT_EQ(draft("text/plain", "is {{kind}}", "\"x\"").message.body, "is \"x\"");
  EXPECT_EQ(draft("text/plain", R"({"a":"{{kind}}"})", "\"").message.body, R"({"a":"\""})");
  EXPECT_TRUE(draft("multipart/form-data; boundary=b", "--b\r\n\r\n{{kind}}\r\n--b--", "\r\n--b").failure);
  EXPECT_FALSE(draft("multipart/form-data; boundary=b", "--b\r\n\r\n{{kind}}\r\n--b--", "b").failure);

  std::string trace;
  while (trace.size() < kBodyBytesMax) trace += "é\"\n";
  const std::string body = draft("application/json", R"({"a":"{{kind}}","b":{{kind}},"end":1})", trace).message.body;
  EXPECT_LE(body.size(), kBodyBytesMax);
  const Result<codec::JsonValue> json = codec::parse_json(body);
  ASSERT_TRUE(json) << json.error().message();
  EXPECT_TRUE(json->field("a")->text.ends_with("…"));
  EXPECT_NE(json->field("end"), nullptr);
}

// Property: CREATE rejects exactly the notifications that can never be sent.
TEST(Messages, rejects_invalid_constants) {
  const Notification::Argument url{"url", "https://h/"};
  for (const Arguments& wrong : std::vector<Arguments>{{{"to", ""}},
                                                       {{"to", "ops"}},
                                                       {{"to", "a@x b@x"}},
                                                       {{"to", "a@x, b"}},
                                                       {{"to", "{{kind}} @x"}},
                                                       {{"url", "h:80/page"}},
                                                       {{"url", "ftp://h/"}},
                                                       {{"url", "{{kind}}"}},
                                                       {{"url", "http://h/a b"}},
                                                       {url, {"header_a b", "c"}},
                                                       {url, {"header_content_length", "1"}},
                                                       {url, {"body", R"({"a": {{kind}},})"}}}) {
    const Result<void> checked = check_notifications(notifying(wrong));
    ASSERT_FALSE(checked) << wrong.back().text;
    EXPECT_EQ(sql_state_of(checked.error()), SqlState::kInvalidParameterValue);
  }
  for (const Arguments& right : std::vector<Arguments>{{{"to", "{{kind}}"}},
                                                       {{"to", "{{user_id}} <{{kind}}>, u{{user_id}}@bücher.example"}},
                                                       {{"url", "http://{{kind}}:{{user_id}}/{{kind}}"}},
                                                       {{"url", "{{kind}}://bücher.example"}},
                                                       {url, {"body", "[ALERT] {{kind}}"}},
                                                       {url, {"body", "{\"a\":{{user_id}}.5}\n{\"b\":\"{{at}}\"}\n"}}}) {
    const Result<void> checked = check_notifications(notifying(right));
    EXPECT_TRUE(checked) << right.back().text << ": " << checked.error().message();
  }
}

// Property: a reader sees the HTTP status, but nothing that a webhook's author wrote or its receiver returned.
TEST(Messages, readers_get_no_keys) {
  Firing firing{.last_error = "HTTP/1.1 403 KEY: unknown KEY",
                .messages = {{.is_email = false, .to = "http://h/KEY", .body = "KEY", .headers = {{"a", "KEY"}}}}};
  redact_secrets(firing);
  EXPECT_EQ(firing.last_error + firing.messages[0].to + firing.messages[0].body, "HTTP 403(hidden)(hidden)");
  EXPECT_TRUE(firing.messages[0].headers.empty());
  firing.last_error = "Could not resolve host: KEY.example";
  redact_secrets(firing);
  EXPECT_EQ(firing.last_error, "(hidden)");
}

}  // namespace
}  // namespace weir::alert
