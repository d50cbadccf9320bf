#include "weir/connect/cdc/catalog.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <ranges>

#include <fmt/core.h>

#include "weir/base/crc32c.h"
#include "weir/base/sql_state.h"
#include "weir/connect/cdc/completeness.h"

namespace weir::connect::cdc {
namespace {

using postgres::QueryResult;
using postgres::quote_identifier;
using postgres::quote_literal;

// One row for each listed table. The arguments are the list as VALUES, and the publication. pg_partition_tree() would take locks.
// The xmin of a catalog row also reveals a change that has been undone since the last query.
constexpr std::string_view kTablesQuery = R"(
WITH RECURSIVE listed AS (
  SELECT n, c.oid FROM (VALUES {0}) v(n, schema_name, table_name)
  LEFT JOIN pg_namespace s ON s.nspname = schema_name LEFT JOIN pg_class c ON c.relnamespace = s.oid AND c.relname = table_name
), tree(root, oid, attachments) AS (
  SELECT oid, oid, '' FROM listed JOIN pg_class USING (oid) WHERE relkind = 'p'
  UNION ALL SELECT root, inhrelid, attachments || ':' || pg_inherits.xmin::text FROM tree JOIN pg_inherits ON inhparent = tree.oid
), leaves AS (
  SELECT root, string_agg(oid || ':' || relfilenode || attachments, ',' ORDER BY oid) AS files,
    ',' || string_agg(oid::text, ',') || ',' AS partitions,
    min(oid::regclass::text) FILTER (WHERE relkind <> 'r' OR relpersistence <> 'p' OR relreplident NOT IN ('d', 'f')) AS unsupported
  FROM tree JOIN pg_class USING (oid) WHERE relkind <> 'p' GROUP BY root
)
SELECT c.oid, relkind, relpersistence, relreplident, pg_has_role(relowner, 'USAGE'),
  has_table_privilege(c.oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE'), row_security_active(c.oid), unsupported,
  concat_ws(' ', c.oid, files, p.oid, p.xmin, r.oid), scale(0::money::numeric), partitions,
  concat_ws(' ', c.oid, p.oid, p.xmin, r.oid), files,
  coalesce((SELECT string_agg(tree.oid::text, ',') FROM tree WHERE tree.root = c.oid), c.oid::text)
FROM listed LEFT JOIN pg_class c USING (oid) LEFT JOIN leaves ON root = c.oid
LEFT JOIN pg_publication p ON pubname = {1} LEFT JOIN pg_publication_rel r ON prpubid = p.oid AND prrelid = c.oid
ORDER BY n)";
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
  kRelationOids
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

// The argument is the list of OIDs. A row that a transaction is replacing has its ID as xmax.
constexpr std::string_view kStorageQuery = R"(
SELECT pg_current_snapshot(), count(*) || ' ' || sum(xmin::text::bigint), string_agg(DISTINCT nullif(xmax::text, '0'), ',')
FROM (SELECT xmin, xmax FROM pg_class WHERE oid = ANY ('{{{0}}}')
  UNION ALL SELECT xmin, xmax FROM pg_inherits WHERE inhparent = ANY ('{{{0}}}')) versions)";

std::vector<std::string> sorted_items_of(std::string_view list) {
  std::vector<std::string> items;
  for (const auto item : std::views::split(list, ',')) items.emplace_back(item.begin(), item.end());
  std::ranges::sort(items);
  return items;
}

Result<void> check_table(const QueryResult& tables, size_t row, const Settings& settings) {
  const postgres::TableName& name = settings.tables[row];
  const auto rejected = [&](SqlState state, const std::string& reason) {
    return fail(state, fmt::format("cannot capture table {}: {}", name.text(), reason));
  };
  const std::string_view kind = tables.text(row, kRelkind);
  const std::string_view identity = tables.text(row, kIdentity);
  const std::string user = quote_identifier(settings.server.address.user);
  if (kind.empty())
    return rejected(SqlState::kUndefinedTable, fmt::format("it does not exist in database {}", settings.server.address.database));
  if ((kind != "r" && kind != "p") || tables.text(row, kPersistence) != "p")
    return rejected(SqlState::kWrongObjectType, "PostgreSQL does not replicate views, foreign tables or unlogged tables");
  if (identity == "n" || (identity == "i" && kind == "p")) {
    return rejected(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("its replica identity is not supported; run in PostgreSQL: ALTER TABLE {} REPLICA IDENTITY DEFAULT",
                    name.quoted()));
  }
  if (const std::string_view partition = tables.text(row, kUnsupportedPartition); !partition.empty()) {
    return rejected(SqlState::kObjectNotInPrerequisiteState,
                    fmt::format("partition {} must be a logged table with REPLICA IDENTITY DEFAULT or FULL", partition));
  }
  if (tables.text(row, kIsReadable) != "t") {
    return rejected(
        SqlState::kInsufficientPrivilege,
        fmt::format("permission denied; run in PostgreSQL: GRANT USAGE ON SCHEMA {0} TO {2}; GRANT SELECT ON {1} TO {2}",
                    quote_identifier(name.schema), name.quoted(), user));
  }
  if (tables.text(row, kHasRowSecurity) == "t") {
    return rejected(
        SqlState::kInsufficientPrivilege,
        fmt::format("row-level security would hide rows from the snapshot; run in PostgreSQL: ALTER ROLE {} BYPASSRLS", user));
  }
  return {};
}

// Sets the table's columns, key and fingerprint. Counts the columns that are listed in the option text_columns.
Result<void> read_columns(CapturedTable& table, const QueryResult& columns, const Settings& settings, const std::string& relation,
                          int16_t money_scale, std::string version, size_t& text_columns) {
  std::map<int64_t, size_t> key;
  const auto owner = [&](size_t row) { return integer_of(columns.text(row, kOwningTable)); };
  const auto all_rows = std::views::iota(size_t{0}, columns.rows.size());
  for (const size_t row : std::ranges::equal_range(all_rows, int64_t{table.oid}, {}, owner)) {
    const auto number = [&](ColumnsQueryColumn column) { return integer_of(columns.text(row, column)); };
    table.file = number(kTableFile);
    const std::string name(columns.text(row, kColumnName));
    const bool is_key = !columns.text(row, kKeyPosition).empty();
    if (columns.text(row, kIsGenerated) == "t") {
      if (is_key) {
        return fail(
            SqlState::kFeatureNotSupported,
            fmt::format("cannot capture table {}: its key has the generated column {}, which PostgreSQL does not replicate",
                        table.name.text(), name));
      }
      table.generated_columns.push_back(name);
      continue;
    }
    ValueType type = value_type_of(static_cast<uint32_t>(number(kBaseType)), static_cast<int32_t>(number(kBaseModifier)),
                                   number(kDimensions) == 1, money_scale);
    const auto listed =
        std::count(settings.text_columns.begin(), settings.text_columns.end(), postgres::TableName{relation, name});
    text_columns += static_cast<size_t>(listed);
    if (listed > 0 || number(kDimensions) > 1 || (is_key && !is_key_type(type.type))) type = {};
    if (is_key) key[number(kKeyPosition)] = table.format.fields.size();
    const RelationColumn column{name, static_cast<uint32_t>(number(kDeclaredType)),
                                static_cast<int32_t>(number(kDeclaredModifier))};
    version += fmt::format(" {} {} {} {} {} {}", number(kColumnNumber), name, column.type, columns.text(row, kColumnVersion),
                           static_cast<int>(type.type.kind), columns.text(row, kKeyPosition));
    table.format.add(column, type);
    table.columns.push_back({.number = number(kColumnNumber), .xmin = number(kColumnVersion), .is_text_column = listed > 0});
  }
  if (key.empty()) {
    return fail(SqlState::kObjectNotInPrerequisiteState,
                fmt::format("cannot capture table {}: it has no primary key, or a deferrable one, so publishing it would make "
                            "its UPDATE and DELETE "
                            "statements fail; run in PostgreSQL: ALTER TABLE {} ADD PRIMARY KEY (...)",
                            table.name.text(), table.name.quoted()));
  }
  for (const auto& [position, field] : key) {
    table.format.key.push_back(field);
    const RowFormat::Field& column = table.format.fields[field];
    // Integers of all sizes have the same JSON text.
    const columnar::Type& type = column.type.type;
    table.key_format +=
        fmt::format("{}{},{};", column.label, columnar::is_integer(type.kind) ? 0 : static_cast<int>(type.kind), type.scale);
  }
  table.fingerprint = crc32c(as_bytes(version));
  return {};
}

Result<std::vector<CapturedTable>> tables_of(const QueryResult& tables, const QueryResult& columns, const Settings& settings) {
  std::vector<CapturedTable> captured;
  size_t text_columns = 0;
  for (const postgres::TableName& name : settings.tables) {
    const size_t row = captured.size();
    WEIR_CHECK(check_table(tables, row, settings));
    captured.push_back({.name = name,
                        .oid = static_cast<uint32_t>(integer_of(tables.text(row, kTableOid))),
                        .is_partitioned = tables.text(row, kRelkind) == "p",
                        .partitions = std::string(tables.text(row, kPartitions)),
                        .is_owned = tables.text(row, kIsOwned) == "t",
                        .source_fields = source_fields(settings.source, settings.server.address.database, name.schema, name.name),
                        .relations = std::string(tables.text(row, kRelationOids)),
                        .publication_version = std::string(tables.text(row, kPublicationVersion)),
                        .partition_versions = sorted_items_of(tables.text(row, kPartitionVersions))});
    WEIR_CHECK(read_columns(captured.back(), columns, settings, settings.relation_name(row),
                            static_cast<int16_t>(integer_of(tables.text(row, kMoneyScale))),
                            std::string(tables.text(row, kTableVersion)), text_columns));
  }
  if (text_columns != settings.text_columns.size())
    return fail(SqlState::kUndefinedColumn,
                "text_columns names a column that does not exist; write TABLE.COLUMN for one of the captured tables");
  return captured;
}

}  // namespace

int64_t integer_of(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

Task<Result<std::vector<CapturedTable>>> read_tables(postgres::Connection* connection, const Settings* settings) {
  std::string list;
  for (size_t i = 0; i < settings->tables.size(); ++i) {
    const postgres::TableName& name = settings->tables[i];
    list += fmt::format("{}({}, {}, {})", i == 0 ? "" : ", ", i, quote_literal(name.schema), quote_literal(name.name));
  }
  WEIR_CO_TRY(const QueryResult tables,
              co_await connection->query(fmt::format(kTablesQuery, list, quote_literal(settings->publication))));
  list = "0";
  for (size_t row = 0; row < tables.rows.size(); ++row) list += fmt::format(", '{}'", integer_of(tables.text(row, kTableOid)));
  WEIR_CO_TRY(const QueryResult columns, co_await connection->query(fmt::format(kColumnsQuery, list)));
  co_return tables_of(tables, columns, *settings);
}

Task<Result<StorageVersion>> read_storage_version(postgres::Connection* connection, const std::vector<CapturedTable>* tables) {
  std::string oids = "0";
  for (const CapturedTable& table : *tables) oids.append(",").append(table.relations);
  WEIR_CO_TRY(const QueryResult result, co_await connection->query(fmt::format(kStorageQuery, oids)));
  std::optional<Visibility> visibility = Visibility::parse(result.text(0, 0));
  if (!visibility) co_return postgres::protocol_violation();
  StorageVersion version{.text = std::string(result.text(0, 1)), .visibility = std::move(*visibility), .writers = {}};
  for (const std::string& xid : sorted_items_of(result.text(0, 2)))
    version.writers.push_back(static_cast<uint32_t>(integer_of(xid)));
  co_return version;
}

Task<Result<bool>> are_relations_empty(postgres::Connection* connection, std::string oids) {
  const Result<QueryResult> result = co_await connection->query(
      fmt::format("SELECT bool_and(pg_relation_size(r) IS NOT DISTINCT FROM 0) FROM unnest('{{{}}}'::oid[]) r "
                  "WHERE set_config('lock_timeout', '50', true) <> ''",
                  oids));
  if (!result && postgres::sqlstate_of(result.error()) != "55P03") co_return fail(result.error());
  co_return result.has_value() && result->text(0, 0) == "t";
}

SourceTable relation_of(const Settings& settings, size_t index, const CapturedTable& table) {
  SourceTable relation{.name = settings.relation_name(index),
                       .topic = topic_name_of(settings.source + "." + table.name.text()),
                       .key = table.format.key};
  for (const RowFormat::Field& field : table.format.fields) relation.columns.push_back({field.column.name, field.type.type});
  return relation;
}

Result<void> check_key_format(const CapturedTable& table, const Position& position) {
  for (const TableProgress& progress : position.tables) {
    if (progress.name != table.name.quoted() || progress.key_format.empty() || progress.key_format == table.key_format) continue;
    return fail(SqlState::kInvalidTableDefinition,
                fmt::format("the key of table {} has other columns or types than the records in its topic; remove the table from "
                            "the option tables and add it again, or recreate the source",
                            table.name.text()));
  }
  return {};
}

Result<void> compare_with_relation(const Settings& settings, const CapturedTable& table, const SourceTable& relation,
                                   std::vector<std::string>& warnings) {
  const RowFormat& format = table.format;
  const std::string refresh = fmt::format("run ALTER SOURCE {} REFRESH", settings.source);
  const auto is_same_column = [&](size_t field, size_t column) {
    return format.fields[field].column.name == relation.columns[column].name;
  };
  if (!std::equal(format.key.begin(), format.key.end(), relation.key.begin(), relation.key.end(), is_same_column))
    return fail(SqlState::kInvalidTableDefinition,
                fmt::format("the key of table {} has changed; {}", table.name.text(), refresh));
  const auto warn = [&](const std::string& column, const std::string& text) {
    warnings.push_back(fmt::format("column {} of table {} {}", column, table.name.text(), text));
  };
  std::vector<bool> is_declared(format.fields.size());
  for (const SourceTable::Column& column : relation.columns) {
    const std::optional<size_t> field = format.find(column.name);
    if (!field) {
      // Continuing would give the views NULL instead.
      return fail(SqlState::kUndefinedColumn,
                  fmt::format("column {} of table {} was dropped or renamed; {}", column.name, table.name.text(), refresh));
    }
    is_declared[*field] = true;
    const columnar::Type& type = format.fields[*field].type.type;
    if (type == column.type) continue;
    if (!is_readable_as(type, column.type)) {
      return fail(SqlState::kDatatypeMismatch,
                  fmt::format("column {} of table {} is now {}, which does not fit {}; {}", column.name, table.name.text(),
                              columnar::name_of(type), columnar::name_of(column.type), refresh));
    }
    warn(column.name,
         fmt::format("is now {} but is read as {}; {}", columnar::name_of(type), columnar::name_of(column.type), refresh));
  }
  for (size_t field = 0; field < format.fields.size(); ++field) {
    if (!is_declared[field]) warn(format.fields[field].column.name, "is new; to query it, " + refresh);
  }
  for (const std::string& column : table.generated_columns)
    warn(column, "is generated and is not captured; compute it in a view");
  return {};
}

}  // namespace weir::connect::cdc
