// The options of a PostgreSQL source, validated. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/error.h"
#include "weir/base/time.h"
#include "weir/connect/postgres_server.h"
#include "weir/postgres/quote.h"

namespace weir::connect {
struct SourceIdentity;
}  // namespace weir::connect

namespace weir::connect::cdc {

// Stands for an unquoted * in a table pattern.
inline constexpr char kWildcard = '\1';

struct Settings {
  std::string source;
  std::string cluster_id;
  std::string owner;                // in the comment of the publication that this source creates; usually the cluster ID
  bool adopts_publication = false;  // it also owns the one that a source of this name has created in another cluster
  PostgresServer server;
  std::vector<postgres::TableName> tables;  // these three with their schemas
  std::vector<postgres::TableName> table_patterns;
  std::vector<postgres::TableName> excluded_tables;
  std::vector<postgres::TableName> text_columns;  // these three as relation and column
  std::vector<postgres::TableName> columns;
  std::vector<postgres::TableName> excluded_columns;
  std::string slot;
  bool is_slot_named = false;  // by the user
  std::string publication;
  bool is_publication_named = false;
  int64_t retained_wal_bytes_max = 0;
  int64_t chunk_rows_max = 0;
  bool snapshots_on_schema_change = true;
  bool snapshots_on_database_change = false;
  bool trims_padding = false;    // applies only if the source has no position yet
  std::optional<bool> failover;  // by default, if the server has failover slots
  Duration timeout = {};
};

Result<Settings> read_settings(const SourceIdentity& identity, Options& options);

// It ends in a hash of `owner`, which distinguishes the sources of different clusters that read the same server.
std::string default_slot_name(const std::string& owner, const std::string& source);
// Marks a publication. With an empty `owner`, it is the beginning of all such comments for the source.
std::string owner_comment(const std::string& owner, const std::string& source);
// The SQL condition that the source owns the publication with the alias p.
std::string ownership_condition(const Settings& settings);

}  // namespace weir::connect::cdc
