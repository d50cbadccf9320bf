#include "weir/connect/cdc/settings.h"

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/is_among.h"
#include "weir/base/text.h"
#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {
namespace {

constexpr size_t kPostgresNameBytesMax = 63;
constexpr size_t kSourceNameBytesInSlot = 40;
constexpr std::string_view kSlotCharacters = "abcdefghijklmnopqrstuvwxyz0123456789_";

Result<std::vector<postgres::TableName>> read_table_patterns(Options& options, std::string_view option) {
  WEIR_TRY(std::string text, options.required(option));
  bool is_quoted = false;
  for (char& c : text) {
    if (c == '"') is_quoted = !is_quoted;
    if (c == '*' && !is_quoted) c = kWildcard;
  }
  auto names = postgres::parse_table_names(text);
  if (!names) return options.invalid(option, "expected a list such as 'public.orders, sales.*'");
  for (postgres::TableName& name : *names) {
    if (name.schema.empty()) name.schema = "public";
  }
  return names;
}

Result<std::vector<postgres::TableName>> read_column_list(Options& options, std::string_view option) {
  WEIR_TRY(const std::string text, options.text(option));
  if (text.empty()) return {};
  auto columns = postgres::parse_table_names(text).value_or(std::vector<postgres::TableName>(1));
  for (const postgres::TableName& column : columns) {
    if (column.schema.empty()) return options.invalid(option, "expected a list such as 'orders.total, orders.due'");
  }
  return columns;
}

Result<void> read_table_lists(Settings& settings, Options& options) {
  WEIR_TRY(const std::vector<postgres::TableName> names, read_table_patterns(options, "tables"));
  WEIR_TRY(const std::string excluded, options.text("exclude_tables"));
  if (!excluded.empty()) {
    WEIR_TRY(settings.excluded_tables, read_table_patterns(options, "exclude_tables"));
  }
  for (const postgres::TableName& name : names) {
    if (is_among(settings.tables, name)) return options.invalid("tables", fmt::format("table {} is listed twice", name.text()));
    if (is_among(settings.excluded_tables, name))
      return options.invalid("exclude_tables", "an entry is also in the option tables");
    (name.text().contains(kWildcard) ? settings.table_patterns : settings.tables).push_back(name);
  }
  WEIR_TRY(settings.text_columns, read_column_list(options, "text_columns"));
  WEIR_TRY(settings.columns, read_column_list(options, "columns"));
  WEIR_TRY(settings.excluded_columns, read_column_list(options, "exclude_columns"));
  return {};
}

}  // namespace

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
  WEIR_CHECK(read_table_lists(settings, options));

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
  WEIR_TRY(settings.chunk_rows_max, options.integer("snapshot_chunk_rows", 10'000, 1, 1'000'000));
  WEIR_TRY(const std::string on_schema_change, options.choice("on_schema_change", {"snapshot", "warn"}));
  settings.snapshots_on_schema_change = on_schema_change == "snapshot";
  WEIR_TRY(const std::string on_database_change, options.choice("on_database_change", {"fail", "snapshot"}));
  settings.snapshots_on_database_change = on_database_change == "snapshot";
  WEIR_TRY(const bool failover, options.boolean("failover", true));
  if (options.has("failover")) settings.failover = failover;
  WEIR_TRY(settings.timeout, options.duration("timeout", 2min, 1s, 60min));
  // The binder applies these to the tables (sql/binder/options/source_table_options.h).
  for (const std::string_view name : {"watermark_columns", "watermark_delay", "idle_timeout", "late_topic"})
    WEIR_CHECK(options.text(name));
  return settings;
}

}  // namespace weir::connect::cdc
