// Validates the rows that a statement writes to a table, and encodes them as records.
//
// Owner: TableWriter. A TableEncoding belongs to one statement.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/base/function_ref.h"
#include "weir/client/producer.h"
#include "weir/engine/context.h"
#include "weir/sql/prepare.h"
#include "weir/streams/encode/registration.h"

namespace weir::engine {

// A row of a table, encoded as a record.
struct RowRecord {
  std::optional<std::string> key;
  std::optional<std::string> value;  // nullopt for a tombstone
  bool is_followed_by_tombstone = false;
  std::vector<columnar::Value> returned = {};  // the values of RETURNING
  std::optional<client::Stored> stored = {};
  std::optional<PartitionIndex> partition = {};  // nullopt: by the key of the record
  TimestampMs timestamp = kNoTimestamp;          // for a copied row

  // The size of a record batch with only this record.
  size_t batch_bytes() const;
  size_t returned_bytes() const;
  size_t memory_bytes() const;
  // For a table with a key, whose topic has `count` partitions.
  PartitionIndex partition_among(size_t count) const;
};

size_t row_memory_bytes(std::span<const columnar::Value> row);

inline std::optional<ByteView> bytes_of(const std::optional<std::string>& text) {
  return text ? std::optional(as_bytes(*text)) : std::nullopt;
}

struct TableEncoding {
  streams::RegisteredEncoder registered;
  bool has_key = false;
  TimestampMs now = 0;
  // A row ID consists of `now` and these, so IDs ascend in the order of insertion.
  uint64_t row_id_random = 0;
  uint64_t row_ids = 0;
};

// Registers the table's schemas if its format has any.
Task<Result<TableEncoding>> table_encoding(EngineContext* context, streams::SourceDefinition table);

// A new row of a table with row IDs gets one.
Result<RowRecord> record_of_row(const sql::InsertRows& insert, TableEncoding& encoding, std::span<const columnar::Value> row);

// The same for ON CONFLICT DO UPDATE. `old_key` is the column _key of the existing row.
Result<RowRecord> record_of_updated_row(const sql::InsertRows& insert, const TableEncoding& encoding,
                                        std::span<const columnar::Value> row, const columnar::Value& old_key);
// The partition of a row with partition_by; otherwise nullopt. It stays the same if the topic gets more partitions.
std::optional<PartitionIndex> partition_of_row(const sql::Object& table, std::span<const columnar::Value> row);
// Errors: 23502 if `value` is NULL, and the column must not be.
Result<void> check_not_null(const sql::Object& table, size_t column, const columnar::Value& value);

// `row` starts with the declared columns and the row ID.
Result<std::vector<columnar::Value>> returned_values(const sql::InsertRows& insert, std::span<const columnar::Value> row);

struct FailedCell {
  uint32_t row = 0;
  std::optional<size_t> column = {};
};
// Receives the table's row for row `index` of a query, and returns the number of bytes that it retains.
using TableRowConsumer = FunctionRef<Result<size_t>(uint32_t index, std::span<const columnar::Value> row)>;
// Computes and validates the rows, and returns the sum of those bytes.
Result<size_t> for_each_table_row(const sql::InsertRows& insert, const columnar::Batch& found, FailedCell& failed,
                                  TableRowConsumer consume);
// Appends a record for each row of `found`, and returns their memory size. After an error, `failed` is its position.
Result<size_t> append_row_records(const sql::InsertRows& insert, TableEncoding& encoding, const columnar::Batch& found,
                                  std::vector<RowRecord>& records, FailedCell& failed);

// Checks the largest record in advance, so that no row is written if the topic would reject any. `row` names it in the error.
Task<Result<void>> check_record_size(EngineContext* context, std::string topic, size_t batch_bytes, std::string row);

}  // namespace weir::engine
