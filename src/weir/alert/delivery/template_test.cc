#include "weir/alert/delivery/template.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/delivery/messages.h"

namespace weir::alert {
namespace {

using columnar::Type;
using columnar::TypeKind;
using columnar::Value;
using testing::ElementsAre;
using testing::Pair;

Value text(std::string value) { return {Type{TypeKind::kText}, std::move(value)}; }
Value number(int64_t value) { return {Type{TypeKind::kBigint}, value}; }

const Row kRow = {
    {"user_id", number(7)}, {"name", text("Ann \"A\"\r\nBcc: x@y")}, {"none", {Type{TypeKind::kText}, std::monostate()}}};

// Property: in an e-mail, exactly the values after the host of a link are percent-encoded. Fails if a whole URL is encoded, or a
// link extends into the text after it.
TEST(Template, values_in_links_are_percent_encoded) {
  const Row row = {{"v", text("a&b")}, {"url", text("https://h/p")}, {"path", text("/p/q")}};
  const auto plain = [&](std::string_view source) { return fill(source, row, EscapeMode::kMailText); };
  const auto html = [&](std::string_view source) { return fill(source, row, EscapeMode::kMailHtml); };
  EXPECT_EQ(plain("and/or?{{v}} https://h/{{v}}#{{v}}\n{{v}}"), "and/or?a&b https://h/a%26b#a%26b\na&b");
  EXPECT_EQ(plain("{{url}}?to={{url}} https://h{{path}}"), "https://h/p?to=https%3A%2F%2Fh%2Fp https://h/p/q");
  EXPECT_EQ(html("<a HREF = '{{url}}?q=x {{v}}' title='{{v}}'>"), "<a HREF = 'https://h/p?q=x a%26b' title='a&#38;b'>");
  EXPECT_EQ(html("<a href=https://h/{{v}}>{{v}}"), "<a href=https://h/a%26b>a&#38;b");
  EXPECT_EQ(html("<img src='data:image/png;base64,{{path}}'>"), "<img src='data:image/png;base64,/p/q'>");
}

// Property: a value is escaped in every context. Fails if a line break reaches a header, a quote ends a JSON string, or a slash
// changes a URL's path.
TEST(Template, values_are_escaped) {
  EXPECT_EQ(fill("Dear {{name}}!", kRow, EscapeMode::kText), "Dear Ann \"A\"\r\nBcc: x@y!");
  EXPECT_EQ(fill("For {{ name }}\n", kRow, EscapeMode::kLine), "For Ann \"A\"  Bcc: x@y ");
  EXPECT_EQ(fill("https://h/{{name}}?u={{user_id}}", kRow, EscapeMode::kUrl), "https://h/Ann%20%22A%22%0D%0ABcc%3A%20x%40y?u=7");
  EXPECT_EQ(fill(R"({"u":{{user_id}},"n":{{name}},"t":"\"{{name}}","x":{{none}}})", kRow, EscapeMode::kJson),
            R"({"u":7,"n":"Ann \"A\"\r\nBcc: x@y","t":"\"Ann \"A\"\r\nBcc: x@y","x":null})");
}

// Property: unknown placeholders and unterminated braces are literal text, and braces in a value are not expanded. Fails if text
// is lost or a value can name a column.
TEST(Template, braces_that_are_text) {
  EXPECT_EQ(fill("{{user}} {{user_id}} {{", kRow, EscapeMode::kText), "{{user}} 7 {{");
  EXPECT_EQ(fill("{{a}}", {{"a", text("{{a}}")}}, EscapeMode::kText), "{{a}}");
  EXPECT_EQ(fill("", kRow, EscapeMode::kText), "");
}

// Property: text is truncated at a character boundary. Fails if the result is invalid UTF-8.
TEST(Template, cuts_between_characters) {
  EXPECT_EQ(truncate_text("aé", 2), "a");
  EXPECT_EQ(truncate_text("aé", 3), "aé");
  EXPECT_EQ(truncate_text("€", 1), "");
}

// Property: each notification has its own message with an ID derived from the firing, and omitted arguments have defaults.
TEST(Template, messages_of_a_firing) {
  using Kind = Notification::Kind;
  const Definition definition{
      .name = "slow",
      .notifications = {{Kind::kEmail, {{"to", "{{user_id}}@x"}, {"subject", "About {{user_id}}"}, {"body", "{{user_id}}!"}}},
                        {Kind::kEmail, {{"to", "a@x"}}},
                        {Kind::kWebhook, {{"url", "http://h/"}, {"header_x_api_key", "k-{{user_id}}"}}}}};
  const Firing firing{.id = 0xabc, .alert = "slow", .row = {{"user_id", number(7)}}, .appeared = 0, .due = 1'000'000};
  std::vector<Message> messages;
  for (const Draft& draft : messages_of(definition, firing)) messages.push_back(draft.message);
  ASSERT_EQ(messages.size(), 3u);
  EXPECT_EQ(messages[0].id, "0000000000000abc");
  EXPECT_EQ(messages[0].to + messages[0].subject + messages[0].body, "7@xAbout 77!");
  EXPECT_EQ(messages[1].id, "0000000000000abc-2");
  EXPECT_EQ(messages[1].subject, "slow");
  EXPECT_EQ(messages[1].body, "user_id: 7\n");
  EXPECT_FALSE(messages[2].is_email);
  EXPECT_EQ(
      messages[2].body,
      R"({"alert":"slow","id":"0000000000000abc-3","appeared":"1970-01-01T00:00:00Z","due":"1970-01-01T00:00:01Z","row":{"user_id":7}})");
  EXPECT_THAT(messages[2].headers, ElementsAre(Pair("x-api-key", "k-7")));
}

}  // namespace
}  // namespace weir::alert
