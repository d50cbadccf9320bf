#include "weir/console/login/ticket.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/base/text.h"

namespace weir::console {
namespace {

using auth::Hash;

constexpr size_t kKeyBytes = 18;
constexpr size_t kNameBytes = 12;
constexpr size_t kUserBytes = 6;

// Base64 has no dots, so the parts of a ticket are unambiguous.
std::string in_base64(std::string_view text) { return base64_encode(as_bytes(text)); }

}  // namespace

Bytes password_fingerprint(const auth::Credentials& credentials, std::string_view user) {
  std::string known = "password." + in_base64(user);
  if (const std::optional<auth::Secret> plain = credentials.plain_password(user)) {
    // This is the user's only valid password here, and SCRAM keys derived from it have a different salt on each node.
    known += ".." + base64_encode(auth::digest(Hash::kSha256, as_bytes(plain->reveal())));
    return auth::hmac(Hash::kSha256, credentials.server_secret(), as_bytes(known));
  }
  for (const Hash hash : {Hash::kSha256, Hash::kSha512}) {
    const std::optional<auth::ScramKeys> keys = credentials.scram_keys(hash, user);
    known += "." + (keys ? base64_encode(keys->stored_key) : "");
  }
  return auth::hmac(Hash::kSha256, credentials.server_secret(), as_bytes(known));
}

std::string Tickets::proof(std::string_view user, TimestampMs until, std::string_view key) const {
  const std::string all = fmt::format("ticket.{}.{}.{}.{}", in_base64(user), until, in_base64(key),
                                      base64_encode(password_fingerprint(credentials_, user)));
  return base64_encode(auth::hmac(Hash::kSha256, credentials_.server_secret(), as_bytes(all)));
}

Ticket Tickets::issue(const std::string& user, TimestampMs now, runtime::Random& random) const {
  Bytes bytes(kKeyBytes);
  random.fill(bytes);
  Ticket ticket{.text = {}, .key = base64_encode(bytes), .until = now + kLifetimeMs};
  ticket.text = fmt::format("{}.{}.{}", in_base64(user), ticket.until, proof(user, ticket.until, ticket.key));
  return ticket;
}

std::string Tickets::id_of(std::string_view user, std::string_view ticket) {
  const auto part = [](std::string_view text, size_t bytes) {
    const Bytes digest = auth::digest(Hash::kSha256, as_bytes(text));
    return fmt::format("{:02x}", fmt::join(ByteView(digest).first(bytes), ""));
  };
  return part(user, kUserBytes) + "." + part(ticket, kNameBytes);
}

std::optional<Tickets::Claims> Tickets::verify(std::string_view ticket, std::string_view key, TimestampMs now) const {
  const size_t first = ticket.find('.');
  const size_t second = first == std::string_view::npos ? first : ticket.find('.', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  const std::optional<Bytes> name = base64_decode(ticket.substr(0, first));
  const auto until = parse_integer<TimestampMs>(ticket.substr(first + 1, second - first - 1));
  if (!name || !until || *until <= now || *until > now + kLifetimeMs + kClockSkewMs) return std::nullopt;
  Claims claims{std::string(as_text(*name)), *until};
  const std::string proven = proof(claims.user, *until, key);
  if (!auth::constant_time_equal(as_bytes(proven), as_bytes(ticket.substr(second + 1)))) return std::nullopt;
  return claims;
}

}  // namespace weir::console
