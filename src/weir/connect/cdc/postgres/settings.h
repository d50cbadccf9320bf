// The options of a PostgreSQL source, validated. Pure.
#pragma once

#include "weir/connect/cdc/settings.h"
#include "weir/connect/postgres_server.h"
#include "weir/connect/source_connector.h"

namespace weir::connect::cdc {

struct Settings : CaptureSettings {
  std::string cluster_id;
  std::string owner;                // in the comment of the publication that this source creates; usually the cluster ID
  bool adopts_publication = false;  // it also owns the one that a source of this name has created in another cluster
  PostgresServer server;
  std::string slot;
  bool is_slot_named = false;  // by the user
  std::string publication;
  bool is_publication_named = false;
  int64_t retained_wal_bytes_max = 0;
  bool trims_padding = false;    // applies only if the source has no position yet
  std::optional<bool> failover;  // by default, if the server has failover slots
};

Result<Settings> read_settings(const SourceIdentity& identity, Options& options);

// It ends in a hash of `owner`, which distinguishes the sources of different clusters that read the same server.
std::string default_slot_name(const std::string& owner, const std::string& source);
// Marks a publication. With an empty `owner`, it is the beginning of all such comments for the source.
std::string owner_comment(const std::string& owner, const std::string& source);
// The SQL condition that the source owns the publication with the alias p.
std::string ownership_condition(const Settings& settings);

}  // namespace weir::connect::cdc
