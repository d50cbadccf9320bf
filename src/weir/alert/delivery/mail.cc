#include "weir/alert/delivery/mail.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/alert/delivery/domain_name.h"
#include "weir/base/loopback.h"
#include "weir/base/text.h"

namespace weir::alert {
namespace {

constexpr size_t kAddressBytesMax = 254;  // RFC 5321
constexpr size_t kLineMax = 76;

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
  while (size < text.size() && size < 4 && (static_cast<uint8_t>(text[size]) & 0xc0) == 0x80) ++size;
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
std::string phrase(std::string name) {
  std::string text = header_text(name, 6);
  if (text != name) return text;
  std::erase_if(name, [](char c) { return c == '"' || c == '\\'; });
  return '"' + name + '"';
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
    std::string_view name = trim(text.substr(0, open), " ");
    if (name.size() >= 2 && name.starts_with('"') && name.ends_with('"')) name = name.substr(1, name.size() - 2);
    address.name = name;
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

std::string mail_text(const Message& message, const Address& from, TimestampUs sent) {
  const std::string sender = from.name.empty() ? from.mail : phrase(from.name) + " <" + from.mail + ">";
  std::string text;
  text += "Date: " + date_header(sent) + "\r\n";
  text += "From: " + sender + "\r\n";
  text += "To: " + parse_mail_address(message.to).value_or(Address{}).mail + "\r\n";
  text += "Subject: " + header_text(message.subject, 9) + "\r\n";
  text += fmt::format("Message-ID: <{}@{}>\r\n", message.id, from.mail.substr(from.mail.find('@') + 1));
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
  request.needs_utf8 = !is_ascii(request.from) || !is_ascii(request.to);
  // A local relay often has no certificate, and its traffic cannot be intercepted. A password always requires TLS.
  request.needs_tls = !url.user.empty() || !is_loopback_address(url.host);
  request.user = std::move(url.user);
  request.password = std::move(password);
  request.ca_file = options.ca_file;
  request.timeout = options.timeout;
  return request;
}

SendOutcome mail_outcome(const TransferResult& result) {
  if (result.is_accepted) return {.reason = result.reply};
  if (result.is_rejected) return {.kind = SendOutcome::Kind::kRejected, .reason = result.reply};
  // A 4yz reply concerns only this message, except 421, which closes the service.
  const bool is_about_message = result.status >= 400 && result.status < 500 && result.status != 421;
  return {.kind = SendOutcome::Kind::kRetry,
          .reason = is_about_message ? result.reply : result.failure + (result.reply.empty() ? "" : ": " + result.reply),
          .is_server_unavailable = !is_about_message};
}

}  // namespace weir::alert
