#include "weir/console/login/ticket.h"

#include <algorithm>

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

std::string joined_groups(const std::vector<std::string>& groups) {
  std::string text;
  for (const std::string& group : groups) text.append(group).append(1, '\n');
  return text;
}

std::vector<std::string> split_groups(std::string_view text) {
  std::vector<std::string> groups;
  for (size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    groups.emplace_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  return groups;
}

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

bool Tickets::can_hold(const std::vector<std::string>& groups) { return joined_groups(groups).size() <= kGroupsBytesMax; }

std::string Tickets::signed_part(const Claims& claims, std::string_view key) const {
  const std::string groups = claims.groups.empty() ? "" : in_base64(joined_groups(claims.groups)) + ".";
  const std::string all = fmt::format("ticket.{}.{}.{}{}.{}", in_base64(claims.user), claims.until, groups, in_base64(key),
                                      base64_encode(password_fingerprint(credentials_, claims.user)));
  return groups + base64_encode(auth::hmac(Hash::kSha256, credentials_.server_secret(), as_bytes(all)));
}

Ticket Tickets::issue(const std::string& user, TimestampMs now, runtime::Random& random, const std::vector<std::string>& groups,
                      TimestampMs until_max) const {
  Bytes bytes(kKeyBytes);
  random.fill(bytes);
  Ticket ticket{.text = {}, .key = base64_encode(bytes), .until = std::min(now + kLifetimeMs, until_max)};
  ticket.text = fmt::format("{}.{}.{}", in_base64(user), ticket.until, signed_part({user, ticket.until, groups}, ticket.key));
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
  const std::string_view rest = ticket.substr(second + 1);
  if (const size_t third = rest.find('.'); third != std::string_view::npos) {
    const std::optional<Bytes> groups = base64_decode(rest.substr(0, third));
    if (!groups) return std::nullopt;
    claims.groups = split_groups(as_text(*groups));
  }
  const std::string proven = signed_part(claims, key);
  if (!auth::constant_time_equal(as_bytes(proven), as_bytes(rest))) return std::nullopt;
  return claims;
}

}  // namespace weir::console
