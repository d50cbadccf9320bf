#include "weir/connect/cdc/postgres/catalog.h"

#include <algorithm>
#include <map>
#include <ranges>

#include <fmt/format.h>

#include "weir/base/crc32c.h"
#include "weir/base/parse_prefix.h"
#include "weir/base/split.h"
#include "weir/base/sql_state.h"
#include "weir/connect/cdc/column_lists.h"
#include "weir/connect/cdc/relations.h"
#include "weir/connect/cdc/row_counts.h"

namespace weir::connect::cdc {
namespace {

using postgres::QueryResult;
using postgres::quote_identifier;
using postgres::quote_literal;

// One row for each listed table. The arguments are the list as VALUES, the publication, and the relation that lists
// published schemas. pg_partition_tree() and pg_publication_tables would take locks.
// The xmin of a catalog row also reveals a change that has been undone since the last query.
constexpr std::string_view kTablesQuery = R"(
WITH RECURSIVE listed AS (
  SELECT n, c.oid FROM (VALUES {0}) v(n, schema_name, table_name)
  LEFT JOIN pg_namespace s ON s.nspname = schema_name LEFT JOIN pg_class c ON c.relnamespace = s.oid AND c.relname = table_name
), tree(root, oid, attachments, attached_age) AS (
  SELECT oid, oid, '', NULL::bigint FROM listed JOIN pg_class USING (oid) WHERE relkind = 'p'
  UNION ALL SELECT root, inhrelid, attachments || ':' || pg_inherits.xmin::text, least(attached_age, age(pg_inherits.xmin) & 4294967295)
  FROM tree JOIN pg_inherits ON inhparent = tree.oid
), leaves AS (
  SELECT root, string_agg(oid || ':' || relfilenode || attachments, ',' ORDER BY oid) AS files,
    string_agg(oid || ':' || relfilenode || attachments, ',' ORDER BY attached_age DESC) AS files_by_age,
    ',' || string_agg(oid::text, ',') || ',' AS partitions,
    min(oid::regclass::text) FILTER (WHERE relkind <> 'r' OR relpersistence <> 'p' OR relreplident NOT IN ('d', 'f')) AS unsupported
  FROM tree JOIN pg_class USING (oid) WHERE relkind <> 'p' GROUP BY root
), generated AS (
  SELECT root, bool_or(attgenerated = 's') AS has_stored, min(oid::regclass::text) FILTER (WHERE attgenerated = 'v') AS with_virtual
  FROM (SELECT root, oid FROM tree UNION SELECT oid, oid FROM listed) a JOIN pg_class USING (oid) JOIN pg_attribute ON attrelid = oid
  WHERE relkind = 'r' AND relreplident = 'f' AND NOT attisdropped AND current_setting('server_version_num')::int >= 180000
  GROUP BY root
)
SELECT c.oid, relkind, relpersistence, relreplident, pg_has_role(relowner, 'USAGE'),
  has_table_privilege(c.oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE'), row_security_active(c.oid), unsupported,
  concat_ws(' ', c.oid, files, p.oid, p.xmin, r.oid), scale(0::money::numeric), partitions,
  concat_ws(' ', c.oid, p.oid, p.xmin, r.oid, s.oid), files_by_age,
  coalesce((SELECT string_agg(tree.oid::text, ',') FROM tree WHERE tree.root = c.oid), c.oid::text),
  r.oid IS NOT NULL, r.oid IS NOT NULL OR puballtables OR s.oid IS NOT NULL OR parent IS NOT NULL AND NOT pubviaroot,
  coalesce(to_jsonb(r) ->> 'prqual', to_jsonb(r) ->> 'prattrs') IS NOT NULL AND s.oid IS NULL,
  NOT (pubinsert AND pubupdate AND pubdelete AND pubtruncate AND (pubviaroot OR relkind <> 'p')),
  has_stored AND to_jsonb(p) ->> 'pubgencols' <> 's', with_virtual, CASE WHEN pubviaroot THEN parent END,
  (SELECT oid FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'), reltuples::bigint
FROM listed LEFT JOIN pg_class c USING (oid) LEFT JOIN leaves ON leaves.root = c.oid LEFT JOIN generated g ON g.root = c.oid
LEFT JOIN pg_publication p ON pubname = {1} LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = c.oid
LEFT JOIN {2} s ON pnpubid = p.oid AND pnnspid = relnamespace
CROSS JOIN LATERAL (
  SELECT min(relid::text) AS parent FROM pg_partition_ancestors(c.oid) JOIN pg_class a ON a.oid = relid
  WHERE a.oid <> c.oid AND (puballtables OR EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = a.oid)
    OR EXISTS (SELECT FROM {2} t WHERE pnpubid = p.oid AND pnnspid = a.relnamespace))) ancestors
ORDER BY n)";
constexpr int64_t kPublishedSchemasVersion = 15;
constexpr std::string_view kNoPublishedSchemas = "(SELECT 0::oid AS oid, 0::oid AS pnpubid, 0::oid AS pnnspid)";
enum TablesQueryColumn : uint8_t {
  kTableOid,
  kRelkind,
  kPersistence,
  kIdentity,
  kIsOwned,
  kIsReadable,
  kHasRowSecurity,
  kUnsupportedPartition,
  kTableVersion,
  kMoneyScale,
  kPartitions,
  kPublicationVersion,
  kPartitionVersions,
  kRelationOids,
  kIsMember,
  kIsIncluded,
  kIsFiltered,
  kLacksOptions,
  kLacksGeneratedColumns,
  kTableWithVirtualIdentity,
  kPublishedParent,
  kKeyConstraint,
  kEstimatedRows
};

// One row for each column, with domains and arrays resolved to their base type. The argument is the list of OIDs. The key is the
// index of the replica identity, or else the primary key. A deferrable one is not unique within a transaction.
constexpr std::string_view kColumnsQuery = R"(
WITH RECURSIVE resolved(attrelid, attnum, base, modifier, dimensions) AS (
  SELECT attrelid, attnum, atttypid, atttypmod, 0 FROM pg_attribute WHERE attrelid IN ({}) AND attnum > 0 AND NOT attisdropped
  UNION ALL
  SELECT attrelid, attnum, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END,
    CASE typtype WHEN 'd' THEN typtypmod ELSE modifier END, dimensions + (typtype <> 'd')::int
  FROM resolved JOIN pg_type t ON t.oid = base WHERE typtype = 'd' OR typinput = 'array_in'::regproc
)
SELECT attrelid, attnum, attname, atttypid, atttypmod, base, modifier, CASE WHEN typdelim = ',' THEN dimensions ELSE 2 END,
  attgenerated <> '', array_position(indkey[0:indnkeyatts - 1], attnum), pg_attribute.xmin, relfilenode
FROM resolved JOIN pg_attribute USING (attrelid, attnum) JOIN pg_type t ON t.oid = base JOIN pg_class c ON c.oid = attrelid
LEFT JOIN pg_index ON indrelid = attrelid AND indimmediate AND indisvalid AND CASE relreplident WHEN 'i' THEN indisreplident ELSE indisprimary END
WHERE typtype <> 'd' AND typinput <> 'array_in'::regproc
ORDER BY attrelid, attnum)";
enum ColumnsQueryColumn : uint8_t {
  kOwningTable,
  kColumnNumber,
  kColumnName,
  kDeclaredType,
  kDeclaredModifier,
  kBaseType,
  kBaseModifier,
  kDimensions,
  kIsGenerated,
  kKeyPosition,
  kColumnVersion,
  kTableFile  // from the same snapshot as the columns, or a rewrite could be taken for a new constraint
};

// One row for each TypeMember of each column. The argument is the list of OIDs.
constexpr std::string_view kTypeMembersQuery = R"(
WITH RECURSIVE used(relation, number, type) AS (
  SELECT attrelid, attnum, atttypid FROM pg_attribute WHERE attrelid IN ({}) AND attnum > 0 AND atttypid >= 16384
  UNION SELECT relation, number, part FROM used JOIN pg_type t ON t.oid = type CROSS JOIN LATERAL (
    SELECT typbasetype UNION ALL SELECT typelem UNION ALL SELECT rngsubtype FROM pg_range WHERE type IN (rngtypid, rngmultitypid)
    UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid) parts(part) WHERE part >= 16384
)
SELECT relation, number, type, e.oid, concat_ws(' ', e.oid, e.xmin, enumlabel) FROM used JOIN pg_enum e ON enumtypid = type
UNION ALL SELECT relation, number, type, 0, concat_ws(' ', type, attnum, atttypid)
FROM used JOIN pg_type t ON t.oid = type JOIN pg_attribute ON attrelid = typrelid AND attnum > 0
ORDER BY 1)";
enum TypeMembersQueryColumn : uint8_t { kMemberColumn = kColumnNumber, kMemberType, kMemberLabel, kMemberVersion };

// The arguments are the OIDs of the tables and of their member_types. A row that a transaction is replacing has its ID as xmax.
constexpr std::string_view kStorageQuery = R"(
SELECT pg_current_snapshot(), count(*) || ' ' || sum(xmin::text::bigint), string_agg(DISTINCT nullif(xmax::text, '0'), ',')
FROM (SELECT xmin, xmax FROM pg_class WHERE oid = ANY ('{{{0}}}')
  UNION ALL SELECT xmin, xmax FROM pg_index WHERE indrelid = ANY ('{{{0}}}') AND indisunique
  UNION ALL SELECT xmin, xmax FROM pg_publication_rel WHERE prrelid = ANY ('{{{0}}}')
  UNION ALL SELECT xmin, xmax FROM pg_enum WHERE enumtypid = ANY ('{{{1}}}')
  UNION ALL SELECT a.xmin, a.xmax FROM pg_type t JOIN pg_attribute a ON attrelid = typrelid WHERE t.oid = ANY ('{{{1}}}')
  UNION ALL SELECT xmin, xmax FROM pg_inherits WHERE inhparent = ANY ('{{{0}}}')) versions)";

// A row of kTablesQuery.
struct CatalogRow {
  const QueryResult& result;
  size_t row;

  std::string text(TablesQueryColumn column) const { return std::string(result.text(row, column)); }
  bool flag(TablesQueryColumn column) const { return result.text(row, column) == "t"; }
  int64_t number(TablesQueryColumn column) const { return integer_of(result.text(row, column)); }
};

std::unexpected<Error> needs_alter_table(std::string_view reason, const std::string& table, std::string_view action) {
  return fail(SqlState::kObjectNotInPrerequisiteState,
              fmt::format("{}; run in PostgreSQL: ALTER TABLE {} {}", reason, table, action));
}

Result<void> check_table_kind(const CatalogRow& row, const CapturedTable& table, const ListedTable& listed,
                              const Settings& settings) {
  const std::string kind = row.text(kRelkind);
  if (kind.empty()) {
    return fail(SqlState::kUndefinedTable,
                fmt::format("it does not exist in database {}{}", settings.server.address.database,
                            listed.declared == nullptr ? "" : "; create it again, or remove it from the source"));
  }
  if (kind != "r" && kind != "p")
    return fail(SqlState::kWrongObjectType, "PostgreSQL does not replicate views or foreign tables; remove it from the source");
  if (row.text(kPersistence) != "p") {
    return fail(SqlState::kWrongObjectType,
                fmt::format("PostgreSQL does not replicate unlogged tables; run in PostgreSQL: ALTER TABLE {} SET LOGGED",
                            table.name.quoted()));
  }
  if (const std::string partition = row.text(kUnsupportedPartition); !partition.empty()) {
    return fail(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("partition {} must be a logged table with REPLICA IDENTITY DEFAULT or FULL; alter or detach it", partition));
  }
  if (const std::string parent = row.text(kPublishedParent); !parent.empty() && listed.is_running) {
    return fail(SqlState::kFeatureNotSupported,
                fmt::format("the publication sends its changes as those of {}; capture that table instead", parent));
  }
  return {};
}

Result<void> check_replica_identity(const CatalogRow& row, const CapturedTable& table, const std::vector<std::string>& key) {
  const std::string identity = row.text(kIdentity);
  const std::string name = table.name.quoted();
  if (identity == "n" || (identity == "i" && (table.is_partitioned || key.empty())))
    return needs_alter_table("its replica identity is not supported", name, "REPLICA IDENTITY DEFAULT");
  // A new partition does not inherit REPLICA IDENTITY FULL.
  if (key.empty() && (!table.has_full_identity || table.is_partitioned)) {
    return needs_alter_table(fmt::format("it has no primary key, or a deferrable one, and {}, so its UPDATE and DELETE "
                                         "statements can fail while it is published",
                                         table.is_partitioned ? "is partitioned" : "no REPLICA IDENTITY FULL"),
                             name, "ADD PRIMARY KEY (...)");
  }
  if (const std::string leaf = row.text(kTableWithVirtualIdentity); !leaf.empty()) {
    return needs_alter_table(
        "it has REPLICA IDENTITY FULL and a virtual generated column, so its UPDATE and DELETE statements fail while it is "
        "published",
        leaf, key.empty() ? "ADD PRIMARY KEY (...), REPLICA IDENTITY DEFAULT" : "REPLICA IDENTITY DEFAULT");
  }
  for (const std::string& column : key) {
    if (!std::ranges::contains(table.generated_columns, column)) continue;
    return fail(SqlState::kFeatureNotSupported,
                fmt::format("its key has the generated column {}, which is not captured; give it another key", column));
  }
  return {};
}

Result<void> check_table_access(const CatalogRow& row, const postgres::TableName& name, const Settings& settings) {
  const std::string user = quote_identifier(settings.server.address.user);
  if (!row.flag(kIsReadable)) {
    return fail(SqlState::kInsufficientPrivilege,
                fmt::format("permission denied; run in PostgreSQL: GRANT USAGE ON SCHEMA {0} TO {2}; GRANT SELECT ON {1} TO {2}",
                            quote_identifier(name.schema), name.quoted(), user));
  }
  if (row.flag(kHasRowSecurity)) {
    return fail(
        SqlState::kInsufficientPrivilege,
        fmt::format("row-level security would hide rows from the snapshot; run in PostgreSQL: ALTER ROLE {} BYPASSRLS", user));
  }
  return {};
}

// The rows of kColumnsQuery or kTypeMembersQuery for one table.
auto column_rows_of(const CapturedTable& table, const QueryResult& columns) {
  const auto owner = [&](size_t row) { return integer_of(columns.text(row, kOwningTable)); };
  return std::ranges::equal_range(std::views::iota(size_t{0}, columns.rows.size()), int64_t{table.oid}, {}, owner);
}

// Lists all columns in `table`, and returns the names of those in the key.
std::vector<std::string> read_column_names(CapturedTable& table, const QueryResult& columns) {
  std::map<int64_t, std::string> by_position;
  table.layout = table.oid;
  for (const size_t row : column_rows_of(table, columns)) {
    const auto number = [&](ColumnsQueryColumn column) { return integer_of(columns.text(row, column)); };
    const std::string name(columns.text(row, kColumnName));
    table.file = number(kTableFile);
    table.layout += number(kColumnVersion);
    if (!columns.text(row, kKeyPosition).empty()) by_position[number(kKeyPosition)] = name;
    if (columns.text(row, kIsGenerated) == "t")
      table.generated_columns.push_back(name);
    else
      table.stored_columns.push_back({number(kColumnNumber), name});
  }
  std::vector<std::string> key;
  key.reserve(by_position.size());
  for (const auto& [position, name] : by_position) key.push_back(name);
  return key;
}

// Sets the captured columns and the fingerprint.
void read_columns(CapturedTable& table, const CatalogRow& catalog, const QueryResult& columns, const Settings& settings,
                  const ListedTable& listed, bool trims_padding) {
  std::string version = catalog.text(kTableVersion);
  for (const size_t row : column_rows_of(table, columns)) {
    const auto number = [&](ColumnsQueryColumn column) { return integer_of(columns.text(row, column)); };
    const std::string name(columns.text(row, kColumnName));
    const bool is_key = !columns.text(row, kKeyPosition).empty();
    const bool awaits_refresh = table.has_column_list && listed.is_running && !is_key &&
                                std::ranges::count(listed.declared->columns, name, &SourceTable::Column::name) == 0;
    if (awaits_refresh || columns.text(row, kIsGenerated) == "t" || find_column(table.excluded, number(kColumnNumber)) != nullptr)
      continue;
    ValueType type = value_type_of(static_cast<uint32_t>(number(kBaseType)), static_cast<int32_t>(number(kBaseModifier)),
                                   number(kDimensions) == 1, static_cast<int16_t>(catalog.number(kMoneyScale)), trims_padding);
    const bool is_text = std::ranges::contains(settings.text_columns, postgres::TableName{listed.relation, name});
    // No snapshot follows if a column of type text enters text_columns, so its values must not change.
    const bool needs_text = is_text || (is_key && !is_key_type(type.type));
    if (number(kDimensions) > 1 || (needs_text && type.type.kind != columnar::TypeKind::kText)) type = {};
    const RelationColumn column{name, static_cast<uint32_t>(number(kDeclaredType)),
                                static_cast<int32_t>(number(kDeclaredModifier))};
    version += fmt::format(" {} {} {} {} {} {}", number(kColumnNumber), name, column.type, columns.text(row, kColumnVersion),
                           static_cast<int>(type.type.kind), columns.text(row, kKeyPosition));
    table.format.add(column, type);
    table.columns.push_back({.number = number(kColumnNumber), .xmin = number(kColumnVersion), .is_text_column = is_text});
  }
  table.fingerprint = crc32c(as_bytes(version));
}

void read_type_members(CapturedTable& table, const QueryResult& members) {
  for (const size_t row : column_rows_of(table, members)) {
    const auto column = std::ranges::find(table.columns, integer_of(members.text(row, kMemberColumn)), &ColumnVersion::number);
    if (column == table.columns.end()) continue;
    column->type_members.push_back(
        {integer_of(members.text(row, kMemberLabel)), crc32c(as_bytes(members.text(row, kMemberVersion)))});
    const int64_t type = integer_of(members.text(row, kMemberType));
    if (!std::ranges::contains(table.member_types, type)) table.member_types.push_back(type);
  }
}

CapturedTable table_without_columns(const CatalogRow& row, const postgres::TableName& name, const Settings& settings) {
  const std::vector<std::string_view> versions = nonempty_parts(row.result.text(row.row, kPartitionVersions), ",");
  return {.name = name,
          .oid = static_cast<uint32_t>(row.number(kTableOid)),
          .is_partitioned = row.text(kRelkind) == "p",
          .partitions = row.text(kPartitions),
          .is_owned = row.flag(kIsOwned),
          .source_fields = source_fields(settings.source, settings.server.address.database, name.schema, name.name),
          .relations = row.text(kRelationOids),
          .publication_version = row.text(kPublicationVersion),
          .partition_versions = {versions.begin(), versions.end()},
          .key_constraint = row.number(kKeyConstraint),
          .publishing = {.is_member = row.flag(kIsMember),
                         .is_included = row.flag(kIsIncluded),
                         .is_filtered = row.flag(kIsFiltered),
                         .lacks_options = row.flag(kLacksOptions),
                         .lacks_generated_columns = row.flag(kLacksGeneratedColumns)},
          .has_full_identity = row.text(kIdentity) == "f"};
}

CapturedTable captured_table_of(const CatalogRow& row, const QueryResult& columns, const Settings& settings,
                                const ListedTable& listed, const Position& position) {
  const auto stored = std::ranges::find(position.tables, listed.name.quoted(), &TableProgress::name);
  const TableProgress* const progress = stored == position.tables.end() ? nullptr : &*stored;
  CapturedTable table = table_without_columns(row, listed.name, settings);
  const std::vector<std::string> key = read_column_names(table, columns);
  table.skip_unless(check_table_kind(row, table, listed, settings));
  table.skip_unless(check_replica_identity(row, table, key));
  table.publishing.is_possible = !table.stop;
  table.skip_unless(exclude_columns(settings, listed, progress, table));
  read_columns(table, row, columns, settings, listed, position.trims_padding);
  table.skip_unless(set_table_key(table, key));
  table.has_invalid_column_list = table.publishing.is_possible && table.stop;
  table.skip_unless(check_table_access(row, table.name, settings));
  if (listed.declared != nullptr) table.skip_unless(check_key_format(table, progress));
  if (table.is_keyless && row.number(kEstimatedRows) > kKeylessRowsMax) table.skip_unless(too_many_keyless_rows(table));
  return table;
}

void skip_captured_partitions(std::vector<CapturedTable>& tables) {
  for (const CapturedTable& parent : tables) {
    if (!parent.is_partitioned) continue;
    const std::vector<std::string_view> oids = nonempty_parts(parent.relations, ",");
    for (CapturedTable& table : tables) {
      if (&table == &parent || !std::ranges::contains(oids, std::to_string(table.oid))) continue;
      table.skip_unless(
          fail(SqlState::kFeatureNotSupported,
               "one source cannot capture both a partitioned table and one of its partitions; remove it from the source"));
    }
  }
}

}  // namespace

int64_t integer_of(std::string_view text) { return parse_prefix<int64_t>(text); }

Task<Result<std::vector<CapturedTable>>> read_tables(postgres::Connection* connection, const Settings* settings,
                                                     const std::vector<ListedTable>* listed, const Position* position) {
  std::vector<CapturedTable> captured;
  if (listed->empty()) co_return captured;
  std::string list;
  for (size_t i = 0; i < listed->size(); ++i) {
    const postgres::TableName& name = (*listed)[i].name;
    list += fmt::format("{}({}, {}, {})", i == 0 ? "" : ", ", i, quote_literal(name.schema), quote_literal(name.name));
  }
  const std::string_view schemas = integer_of(connection->parameter("server_version")) >= kPublishedSchemasVersion
                                       ? "pg_publication_namespace"
                                       : kNoPublishedSchemas;
  WEIR_CO_TRY(const QueryResult tables,
              co_await connection->query(fmt::format(kTablesQuery, list, quote_literal(settings->publication), schemas)));
  list = "0";
  for (size_t row = 0; row < tables.rows.size(); ++row) list += fmt::format(", '{}'", integer_of(tables.text(row, kTableOid)));
  WEIR_CO_TRY(const QueryResult columns, co_await connection->query(fmt::format(kColumnsQuery, list)));
  for (const ListedTable& table : *listed)
    captured.push_back(captured_table_of({tables, captured.size()}, columns, *settings, table, *position));
  WEIR_CO_TRY(const QueryResult members, co_await connection->query(fmt::format(kTypeMembersQuery, list)));
  for (CapturedTable& table : captured) read_type_members(table, members);
  skip_captured_partitions(captured);
  co_return captured;
}

Task<Result<StorageVersion>> read_storage_version(postgres::Connection* connection, const std::vector<CapturedTable>* tables) {
  std::string oids = "0";
  for (const CapturedTable& table : *tables) oids.append(table.relations.empty() ? "" : ",").append(table.relations);
  std::string types = "0";
  for (const CapturedTable& table : *tables) {
    for (const int64_t type : table.member_types) types += fmt::format(",{}", type);
  }
  WEIR_CO_TRY(const QueryResult result, co_await connection->query(fmt::format(kStorageQuery, oids, types)));
  std::optional<Visibility> visibility = Visibility::parse(result.text(0, 0));
  if (!visibility) co_return postgres::protocol_violation();
  StorageVersion version{.text = std::string(result.text(0, 1)), .visibility = std::move(*visibility), .writers = {}};
  for (const std::string_view xid : nonempty_parts(result.text(0, 2), ","))
    version.writers.push_back(static_cast<uint32_t>(integer_of(xid)));
  co_return version;
}

Task<Result<bool>> are_relations_empty(postgres::Connection* connection, std::vector<int64_t> oids) {
  const Result<QueryResult> result = co_await connection->query(
      fmt::format("SELECT bool_and(pg_relation_size(r) IS NOT DISTINCT FROM 0) FROM unnest('{{{}}}'::oid[]) r "
                  "WHERE set_config('lock_timeout', '50', true) <> ''",
                  fmt::join(oids, ",")));
  if (!result && postgres::sqlstate_of(result.error()) != "55P03") co_return fail(result.error());
  co_return result.has_value() && result->text(0, 0) == "t";
}

Task<Result<std::optional<std::string>>> read_partition_condition(postgres::Connection* connection, int64_t oid) {
  const Result<QueryResult> result = co_await connection->query(
      fmt::format("SET LOCAL lock_timeout = 50; SELECT coalesce(pg_get_partition_constraintdef('{}'), 'true')", oid));
  if (result) co_return fmt::format("tableoid = '{}' AND ({})", oid, result->text(0, 0));
  // XX000: it was dropped while the function waited for its lock.
  const std::string_view state = postgres::sqlstate_of(result.error());
  if (state == "55P03" || state == "XX000") co_return std::nullopt;
  co_return fail(result.error());
}

std::unexpected<Error> too_many_keyless_rows(const CapturedTable& table) {
  return needs_alter_table(fmt::format("it has no key and more than {} rows", kKeylessRowsMax), table.name.quoted(),
                           "ADD PRIMARY KEY (...)");
}

}  // namespace weir::connect::cdc
