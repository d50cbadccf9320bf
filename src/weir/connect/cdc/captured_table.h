// The definition of a captured table, as catalog.h reads it from PostgreSQL.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/connect/cdc/events.h"
#include "weir/postgres/quote.h"

namespace weir::connect::cdc {

// What the catalog has about a column besides its name and type.
struct ColumnVersion {
  int64_t number = 0;           // attnum
  int64_t xmin = 0;             // of its row in pg_attribute
  bool is_text_column = false;  // listed in the option text_columns
};

struct CapturedTable {
  postgres::TableName name;
  uint32_t oid = 0;
  bool is_partitioned = false;
  std::string partitions = {};  // the OIDs of the leaves: ",16390,16395,"
  bool is_owned = false;        // the source's user has the privileges of the owner
  RowFormat format = {};        // without generated columns
  std::vector<std::string> generated_columns = {};
  std::string key_format = {};  // changes with the JSON text of the keys
  // Changes when rows may have changed without events: with the columns, the key, the partitions or the publication.
  int64_t fingerprint = 0;
  std::string source_fields = {};                    // for append_event()
  std::vector<ColumnVersion> columns = {};           // for each field of `format`
  int64_t file = 0;                                  // relfilenode, which changes with a rewrite
  std::string relations = {};                        // the OIDs of the table and its partitions at all levels: "16385,16390"
  std::string publication_version = {};              // changes with the table's OID, the publication or its entry for the table
  std::vector<std::string> partition_versions = {};  // "OID:...", sorted; changes when a leaf is attached or rewritten

  // For FROM, LOCK and publications. The children of an ordinary table are not captured with it.
  std::string target() const { return (is_partitioned ? "" : "ONLY ") + name.quoted(); }
};

}  // namespace weir::connect::cdc
