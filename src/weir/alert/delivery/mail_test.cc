#include "weir/alert/delivery/mail.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/alert/delivery/webhook.h"

namespace weir::alert {
namespace {

using testing::HasSubstr;
using testing::Not;
using Kind = SendOutcome::Kind;

const Message kMail{.id = "abc", .to = "ann@shop.example", .subject = "Still thinking?", .body = "Hello\nAnn = you"};
SenderOptions mail_options() {
  return {.smtp_url = "smtp://weir%40x@mail.example:587", .smtp_from = "Shop, Inc. <shop@shop.example>"};
}

std::vector<std::string> lines_of(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const size_t end = text.find("\r\n");
    EXPECT_NE(end, std::string_view::npos) << "a line without CRLF";
    if (end == std::string_view::npos) break;
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(end + 2);
  }
  return lines;
}

// Property: the e-mail conforms to RFC 5322, byte for byte. Fails if a header or the empty line before the body is missing.
TEST(Mail, text) {
  EXPECT_EQ(mail_text(kMail, {"Shop, Inc.", "shop@shop.example"}, 1'774'748'645'000'000),
            "Date: Sun, 29 Mar 2026 01:44:05 +0000\r\n"
            "From: \"Shop, Inc.\" <shop@shop.example>\r\n"
            "To: ann@shop.example\r\n"
            "Subject: Still thinking?\r\n"
            "Message-ID: <abc@shop.example>\r\n"
            "Auto-Submitted: auto-generated\r\n"
            "MIME-Version: 1.0\r\n"
            "Content-Type: text/plain; charset=utf-8\r\n"
            "Content-Transfer-Encoding: quoted-printable\r\n"
            "\r\n"
            "Hello\r\n"
            "Ann =3D you\r\n");
}

// Property: any subject and body become short ASCII lines, with whole characters in each encoded word. Fails if a long value
// produces a line that servers truncate, or if a character is split.
TEST(Mail, lines_are_short_and_ascii) {
  std::string text;
  for (int i = 0; i < 200; ++i) text += i % 7 == 0 ? " " : i % 3 == 0 ? "é" : i % 5 == 0 ? "€=\t" : "😀x";
  Message message = kMail;
  message.subject = text;
  message.body = text + "\n" + text + "\r\n.\r\n" + std::string(300, 'a') + " ";
  for (const std::string& line : lines_of(mail_text(message, {"Jürgen", "shop@shop.example"}, 0))) {
    EXPECT_LE(line.size(), 76u) << line;
    for (const char c : line) EXPECT_TRUE(c >= 0x20 && c < 0x7f) << line;
    if (line.ends_with("?=")) {
      EXPECT_THAT(line, Not(testing::ContainsRegex("Q\\?=(A9|82|98|9F)"))) << "begins inside a character";
    }
  }
  EXPECT_EQ(header_text("=?utf-8?Q?x?=", 0), "=?utf-8?Q?=3D=3Futf=2D8=3FQ=3Fx=3F=3D?=") << "a text that looks encoded is encoded";
}

// Property: a value can add neither a recipient nor an SMTP command. Fails if an address with a comma, a bracket or a line break
// is accepted.
TEST(Mail, accepts_exactly_one_address) {
  EXPECT_EQ(parse_mail_address(" Ann <ann@x.example> ")->mail, "ann@x.example");
  EXPECT_EQ(parse_mail_address("ann@x.example")->name, "");
  for (const char* text :
       {"", "ann", "@x", "ann@", "a@x,b@y", "a@x b@y", "a@x>\r\nRCPT TO:<b@y", "<a@x", "a@x\r\nBcc: b@y", "a@b@c", "a;b@x"}) {
    EXPECT_FALSE(parse_mail_address(text)) << text;
  }
  EXPECT_FALSE(parse_mail_address(std::string(250, 'a') + "@x.example"));
  Message message = kMail;
  message.to = "ann@x, bob@x";
  const auto request = mail_request(message, mail_options(), "", 0);
  ASSERT_FALSE(request);
  EXPECT_EQ(request.error().code(), ErrorCode::kInvalidArgument);
}

// Property: a password is sent only over TLS, and by default only a local relay is contacted without TLS.
TEST(Mail, where_tls_is_needed) {
  SenderOptions options = mail_options();
  const auto with_login = mail_request(kMail, options, "secret", 0);
  ASSERT_TRUE(with_login);
  EXPECT_EQ(with_login->user, "weir@x");
  EXPECT_THAT(with_login->url, Not(HasSubstr("weir%40x")));
  EXPECT_TRUE(with_login->needs_tls);
  const auto needs_tls = [&](std::string url) {
    options.smtp_url = std::move(url);
    return mail_request(kMail, options, "", 0).value().needs_tls;
  };
  EXPECT_TRUE(needs_tls("smtp://mail.example"));
  EXPECT_TRUE(needs_tls("smtp://weir@localhost"));
  EXPECT_FALSE(needs_tls("smtp://localhost:1025"));
  EXPECT_FALSE(needs_tls("smtp://[::1]:1025"));
  options.smtp_starttls = StartTls::kRequired;
  EXPECT_TRUE(needs_tls("smtp://localhost"));
  options.smtp_starttls = StartTls::kDisabled;
  EXPECT_FALSE(needs_tls("smtp://mail.example"));
  EXPECT_TRUE(needs_tls("smtp://weir@mail.example"));
  options.smtp_url = "mail.example:25";
  EXPECT_EQ(mail_request(kMail, options, "", 0).error().code(), ErrorCode::kInvalidConfig);
}

// Property: the response status decides the outcome. Fails if a 2xx with a truncated body is sent again, or a 404 is final.
TEST(Webhook, classifies_responses) {
  EXPECT_EQ(webhook_outcome({.status = 204}).kind, Kind::kSent);
  EXPECT_EQ(webhook_outcome({.status = 200, .failure = "timeout"}).kind, Kind::kSent);
  EXPECT_EQ(webhook_outcome({.status = 410}).kind, Kind::kRejected);
  for (const int status : {304, 400, 401, 403, 404, 408, 409, 422, 429, 500, 503}) {
    const SendOutcome outcome = webhook_outcome({.status = status});
    EXPECT_TRUE(outcome.kind == Kind::kRetry && outcome.scope == FailureScope::kMessage) << status;
    EXPECT_EQ(outcome.is_suspect, status == 400 || status == 422) << status;
  }
  EXPECT_EQ(webhook_outcome({.status = 302, .failure = "too many", .is_rejected = true}).kind, Kind::kRejected);
  const SendOutcome away = webhook_outcome({.failure = "connection refused"});
  EXPECT_TRUE(away.kind == Kind::kRetry && away.scope == FailureScope::kServer && !away.retry_after);
  EXPECT_EQ(webhook_outcome({.status = 429, .retry_after_s = 7}).retry_after, Duration(7s));
}

// Property: a request has its ID and a default content type, and invalid URLs and header names are rejected.
TEST(Webhook, request) {
  const Message message{
      .id = "abc", .is_email = false, .to = "https://h/x", .body = "{}", .headers = {{"x-key", "k"}, {"empty", ""}}};
  const auto request = webhook_request(message, {});
  ASSERT_TRUE(request);
  EXPECT_THAT(request->headers,
              testing::ElementsAre("User-Agent: weir", "Weir-Id: abc", "x-key: k", "Content-Type: application/json"));
  for (const char* url : {"ftp://h/", "file:///etc/passwd", "h/x", "", "http://"}) {
    EXPECT_FALSE(webhook_request({.is_email = false, .to = url}, {})) << url;
  }
  EXPECT_FALSE(webhook_request({.is_email = false, .to = "http://h/", .headers = {{"a b", "c"}}}, {}));
  EXPECT_FALSE(webhook_request({.is_email = false, .to = "http://h/", .headers = {{"a:\r\nb", "c"}}}, {}));
}

}  // namespace
}  // namespace weir::alert
