#include "weir/alert/delivery/mail.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/alert/delivery/domain_name.h"
#include "weir/base/loopback.h"
#include "weir/base/text.h"
#include "weir/base/utf8.h"
#include "weir/codec/percent.h"

namespace weir::alert {
namespace {

constexpr size_t kAddressBytesMax = 254;  // RFC 5321
constexpr size_t kLineMax = 76;
constexpr size_t kUnsubscribeUrlBytesMax = 978;  // a URL cannot be folded, and a line has at most 998 bytes

bool is_printable(char c) { return c >= 0x20 && c < 0x7f; }

bool is_mailbox(std::string_view mail) {
  const size_t at = mail.find('@');
  if (mail.size() > kAddressBytesMax || at == 0 || at == std::string_view::npos || at + 1 == mail.size()) return false;
  return mail.find('@', at + 1) == std::string_view::npos && std::none_of(mail.begin(), mail.end(), [](char c) {
           return c == 0x7f || (static_cast<uint8_t>(c) <= 0x20) ||
                  std::string_view("()<>[],;:\\\"").find(c) != std::string_view::npos;
         });
}

size_t character_bytes(std::string_view text) {
  size_t size = 1;
  while (size < text.size() && size < 4 && is_utf8_continuation(text[size])) ++size;
  return size;
}

std::string hex(std::string_view bytes) {
  std::string result;
  for (const char c : bytes) result += fmt::format("={:02X}", static_cast<uint8_t>(c));
  return result;
}

std::string encoded_words(std::string_view text, size_t used) {
  constexpr std::string_view kBegin = "=?utf-8?Q?";
  constexpr std::string_view kEnd = "?=";
  std::string result(kBegin);
  size_t line = used + kBegin.size();
  while (!text.empty()) {
    const std::string_view character = text.substr(0, character_bytes(text));
    text.remove_prefix(character.size());
    const char c = character.front();
    const bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    const std::string shown = is_plain ? std::string(character) : c == ' ' ? "_" : hex(character);
    if (line + shown.size() + kEnd.size() > kLineMax) {
      result.append(kEnd).append("\r\n ").append(kBegin);
      line = 1 + kBegin.size();
    }
    result += shown;
    line += shown.size();
  }
  return result.append(kEnd);
}

// The display name before an address.
std::string phrase(const std::string& name, size_t used) {
  std::string quoted = "\"";
  for (const char c : name) quoted.append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
  quoted += '"';
  return header_text(quoted, used) == quoted ? quoted : encoded_words(name, used);
}

std::string unquoted_name(std::string_view name) {
  if (name.size() < 2 || !name.starts_with('"') || !name.ends_with('"')) return std::string(name);
  std::string result;
  for (size_t i = 1; i + 1 < name.size(); ++i) {
    if (name[i] == '\\' && i + 2 < name.size()) ++i;
    result += name[i];
  }
  return result;
}

// The value of the header `header`.
std::string mailbox_text(std::string_view header, const Address& address) {
  if (address.name.empty()) return address.mail;
  const size_t used = header.size() + 2;
  const std::string name = phrase(address.name, used);
  const std::string mail = " <" + address.mail + ">";
  return name + (used + name.size() + mail.size() > kLineMax ? "\r\n" : "") + mail;
}

// Left to itself, libcurl prefers GSSAPI, which ignores the password.
std::string login_options_of(SmtpMechanism mechanism) {
  switch (mechanism) {
    case SmtpMechanism::kPlain: return "AUTH=PLAIN";
    case SmtpMechanism::kLogin: return "AUTH=LOGIN";
    case SmtpMechanism::kXoauth2: return "AUTH=XOAUTH2";
    case SmtpMechanism::kAuto: break;
  }
  return "AUTH=PLAIN;AUTH=LOGIN;AUTH=CRAM-MD5;AUTH=DIGEST-MD5;AUTH=NTLM";
}

std::string date_header(TimestampUs sent) {
  using namespace std::chrono;
  constexpr std::string_view kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  constexpr std::string_view kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const sys_seconds moment(floor<seconds>(microseconds(sent)));
  const sys_days day = floor<days>(moment);
  const year_month_day date(day);
  const hh_mm_ss time(moment - day);
  return fmt::format("{}, {} {} {} {:02}:{:02}:{:02} +0000", kDays[weekday(day).c_encoding()], static_cast<unsigned>(date.day()),
                     kMonths[static_cast<unsigned>(date.month()) - 1], static_cast<int>(date.year()), time.hours().count(),
                     time.minutes().count(), time.seconds().count());
}

std::string mail_part(std::string_view subtype, std::string_view body) {
  return fmt::format("Content-Type: text/{}; charset=utf-8\r\nContent-Transfer-Encoding: quoted-printable\r\n\r\n{}", subtype,
                     quoted_printable(body));
}

}  // namespace

std::optional<Address> parse_mail_address(std::string_view text) {
  text = trim(text, " ");
  Address address;
  if (const size_t open = text.rfind('<'); open != std::string_view::npos && text.ends_with('>')) {
    address.name = unquoted_name(trim(text.substr(0, open), " "));
    text = trim(text.substr(open + 1, text.size() - open - 2), " ");
  }
  if (!is_mailbox(text)) return std::nullopt;
  const size_t at = text.find('@');
  const std::optional<std::string> domain = ascii_domain(text.substr(at + 1));
  if (!domain) return std::nullopt;
  address.mail = std::string(text.substr(0, at + 1)) + *domain;
  return address;
}

std::string header_text(std::string_view text, size_t used) {
  const bool is_plain = std::all_of(text.begin(), text.end(), is_printable) && text.find("=?") == std::string_view::npos;
  return is_plain && used + text.size() <= kLineMax ? std::string(text) : encoded_words(text, used);
}

std::string quoted_printable(std::string_view text) {
  std::string result;
  size_t line = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const size_t rest = text.size() - i - 1;
    if (c == '\r' && rest > 0 && text[i + 1] == '\n') continue;
    if (c == '\n') {
      result += "\r\n";
      line = 0;
      continue;
    }
    const bool ends_line = rest == 0 || text[i + 1] == '\n' || text[i + 1] == '\r';
    const bool is_plain = (is_printable(c) && c != '=' && c != ' ') || (c == ' ' && !ends_line);
    const std::string shown = is_plain ? std::string(1, c) : hex({&c, 1});
    if (line + shown.size() >= kLineMax) {
      result += "=\r\n";
      line = 0;
    }
    result += shown;
    line += shown.size();
  }
  return line == 0 ? result : result + "\r\n";
}

Result<void> add_reply_to(std::string_view address, Message& message) {
  const std::optional<Address> parsed = parse_mail_address(address);
  if (!parsed) return fail(ErrorCode::kInvalidArgument, fmt::format("reply_to \"{}\" is not one valid e-mail address", address));
  message.headers.emplace_back("Reply-To", mailbox_text("Reply-To", *parsed));
  return {};
}

Result<void> add_unsubscribe_url(std::string_view url, Message& message) {
  constexpr std::string_view kKept = "!#$%&'()*+,-./:;=?@[\\]^_`{|}~";  // all punctuation except <, > and "
  const std::string encoded = codec::percent_encoded(trim(url, " "), kKept);
  if (encoded.size() > kUnsubscribeUrlBytesMax)
    return fail(ErrorCode::kInvalidArgument, fmt::format("unsubscribe_url is longer than {} bytes", kUnsubscribeUrlBytesMax));
  if (!encoded.starts_with("https://") || encoded.starts_with("https:///") || parts_of(encoded).host.empty())
    return fail(ErrorCode::kInvalidArgument, "invalid unsubscribe_url: it must start with https:// and include a host");
  message.headers.emplace_back("List-Unsubscribe", "<" + encoded + ">");
  message.headers.emplace_back("List-Unsubscribe-Post", "List-Unsubscribe=One-Click");
  return {};
}

std::string mail_text(const Message& message, const Address& from, TimestampUs sent) {
  std::string text;
  text += "Date: " + date_header(sent) + "\r\n";
  text += "From: " + mailbox_text("From", from) + "\r\n";
  text += "To: " + mailbox_text("To", parse_mail_address(message.to).value_or(Address{})) + "\r\n";
  text += "Subject: " + header_text(message.subject, 9) + "\r\n";
  text += fmt::format("Message-ID: <{}@{}>\r\n", message.id, from.mail.substr(from.mail.find('@') + 1));
  for (const auto& [name, value] : message.headers) text += fmt::format("{}: {}\r\n", name, value);
  text += "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\n";
  if (message.html.empty()) return text + mail_part("plain", message.body);
  // "=_" cannot occur in quoted-printable text.
  return text +
         fmt::format("Content-Type: multipart/alternative; boundary=\"{0}\"\r\n\r\n--{0}\r\n{1}\r\n--{0}\r\n{2}\r\n--{0}--\r\n",
                     "=_weir", mail_part("plain", message.body), mail_part("html", message.html));
}

Result<TransferRequest> mail_request(const Message& message, const SenderOptions& options, std::string password,
                                     TimestampUs now) {
  const auto to = parse_mail_address(message.to);
  if (!to) return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not a valid e-mail address", message.to));
  const auto from = parse_mail_address(options.smtp_from);
  if (!from)
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("invalid value \"{}\" for weir.smtp.from: expected an e-mail address", options.smtp_from));
  UrlParts url = parts_of(options.smtp_url);
  if (url.scheme != "smtp" && url.scheme != "smtps") {
    return fail(ErrorCode::kInvalidConfig, "invalid value for weir.smtp.url: expected smtp://host:port or smtps://host:port");
  }
  TransferRequest request{.kind = TransferRequest::Kind::kMail, .url = std::move(url.url)};
  request.body = mail_text(message, *from, now);
  request.from = from->mail;
  request.to = to->mail;
  request.needs_utf8 = !is_ascii(request.body);
  // A local relay often has no certificate, and its traffic cannot be intercepted. A password always requires TLS.
  request.needs_tls = !url.user.empty() || options.smtp_starttls == StartTls::kRequired ||
                      (options.smtp_starttls == StartTls::kAuto && !is_loopback_address(url.host));
  request.user = std::move(url.user);
  request.login_options = login_options_of(options.smtp_mechanism);
  (options.smtp_mechanism == SmtpMechanism::kXoauth2 ? request.bearer_token : request.password) = std::move(password);
  request.timeout = options.timeout;
  return request;
}

}  // namespace weir::alert
