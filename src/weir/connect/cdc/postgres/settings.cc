#include "weir/connect/cdc/postgres/settings.h"

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/text.h"

namespace weir::connect::cdc {

constexpr size_t kPostgresNameBytesMax = 63;
constexpr size_t kSourceNameBytesInSlot = 40;
constexpr std::string_view kSlotCharacters = "abcdefghijklmnopqrstuvwxyz0123456789_";

std::string default_slot_name(const std::string& owner, const std::string& source) {
  std::string name = ascii_lower(source.substr(0, kSourceNameBytesInSlot));
  for (char& c : name) c = kSlotCharacters.contains(c) ? c : '_';
  return fmt::format("weir_{}_{:08x}", name, crc32c(as_bytes(owner + "/" + source)));
}

std::string owner_comment(const std::string& owner, const std::string& source) {
  return fmt::format("Managed by Weir for source {} of cluster {}", source, owner);
}

std::string ownership_condition(const Settings& settings) {
  const bool is_prefix = settings.adopts_publication;
  return fmt::format("obj_description(p.oid, 'pg_publication') {} {}", is_prefix ? "^@" : "=",
                     postgres::quote_literal(owner_comment(is_prefix ? "" : settings.owner, settings.source)));
}

Result<Settings> read_settings(const SourceIdentity& identity, Options& options) {
  Settings settings;
  settings.source = identity.name;
  settings.trims_padding = identity.trims_captured_chars;
  settings.owner = settings.cluster_id = identity.cluster_id;
  WEIR_TRY(settings.server, read_postgres_server(options));
  settings.database = settings.server.address.database;
  WEIR_CHECK(read_capture_settings(options, "public", settings));

  settings.is_slot_named = options.has("slot");
  WEIR_TRY(settings.slot, options.text("slot", default_slot_name(identity.cluster_id, identity.name)));
  if (settings.slot.empty() || settings.slot.size() > kPostgresNameBytesMax ||
      settings.slot.find_first_not_of(kSlotCharacters) != std::string::npos)
    return options.invalid("slot", "a slot name has up to 63 lowercase letters, digits and underscores");
  settings.is_publication_named = options.has("publication");
  WEIR_TRY(settings.publication, options.text("publication", settings.slot));
  if (settings.publication.empty() || settings.publication.size() > kPostgresNameBytesMax)
    return options.invalid("publication", "a publication name has 1 to 63 bytes");

  WEIR_TRY(settings.retained_wal_bytes_max, options.bytes("max_retained_wal", int64_t{10} << 30, 1 << 20, int64_t{1} << 50));
  WEIR_TRY(const bool failover, options.boolean("failover", true));
  if (options.has("failover")) settings.failover = failover;
  return settings;
}

}  // namespace weir::connect::cdc
