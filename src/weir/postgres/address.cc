#include "weir/postgres/address.h"

namespace weir::postgres {
namespace {

constexpr database::UrlDialect kDialect{
    "PostgreSQL", {"postgres", "postgresql"}, "5432", {"application_name", "channel_binding", "target_session_attrs", "options"}};

}  // namespace

Result<ServerAddress> parse_url(std::string_view url) {
  ServerAddress address;
  address.allows_legacy_passwords = address.applies_saslprep = true;
  address.channel_binding = ChannelBinding::kPrefer;
  WEIR_TRY(const database::UrlParameters parameters, database::parse_url(kDialect, url, address));
  if (address.database.empty()) address.database = address.user;
  if (!address.further_hosts.empty()) address.session_target = SessionTarget::kPrimary;
  for (const auto& [name, value] : parameters) {
    if (name == "application_name") {
      address.application_name = value;
    } else if (name == "channel_binding") {
      WEIR_TRY(const uint8_t choice, url_choice(kDialect, name, value, {"disable", "prefer", "require"}));
      address.channel_binding = static_cast<ChannelBinding>(choice);
    } else if (name == "target_session_attrs") {
      WEIR_TRY(const uint8_t choice,
               url_choice(kDialect, name, value, {"any", "read-write", "read-only", "primary", "standby", "prefer-standby"}));
      address.session_target = static_cast<SessionTarget>(choice);
    } else {
      address.settings.emplace_back(name, value);
    }
  }
  return address;
}

void use_canonical_text(ServerAddress& address) {
  address.settings.insert(address.settings.end(), {{"DateStyle", "ISO, YMD"},
                                                   {"TimeZone", "UTC"},
                                                   {"IntervalStyle", "postgres"},
                                                   {"extra_float_digits", "3"},
                                                   {"bytea_output", "hex"}});
}

}  // namespace weir::postgres
