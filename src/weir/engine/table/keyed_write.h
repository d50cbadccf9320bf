// Computes the records of a statement that names its keys: a conditional INSERT, or an UPDATE or DELETE of one row. It needs only
// the existing rows of those keys, and no query. Performs no I/O, except for reading a spilled snapshot.
//
// Owner: TableWriter, for one statement. The arguments of the constructor outlive it.
//
// Shard: any thread, one at a time.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/engine/table/table_records.h"
#include "weir/sql/planner/key_condition.h"

namespace weir::streams {
class ViewSnapshot;
}

namespace weir::engine {

// The existing rows of some primary keys.
class ExistingRows {
 public:
  struct Key {
    std::string bytes;                                 // as in columnar/row.h
    std::shared_ptr<const columnar::Batch> rows = {};  // null if the key has no row
    uint32_t row = 0;
  };

  // `keys` are ascending and distinct.
  ExistingRows(std::vector<size_t> columns, std::vector<Key> keys) : columns_(std::move(columns)), keys_(std::move(keys)) {}

  std::span<const Key> keys() const { return keys_; }
  size_t found() const { return found_; }
  size_t bytes() const { return bytes_; }  // of the rows
  void forget_rows();
  // Takes rows of the table.
  void add(columnar::Batch rows);
  // Looks up some further keys, and returns false after the last.
  Result<bool> read_next(const std::shared_ptr<const streams::ViewSnapshot>& snapshot);

 private:
  std::vector<size_t> columns_;
  std::vector<Key> keys_;
  size_t next_ = 0;
  size_t found_ = 0;
  size_t bytes_ = 0;
};

std::string primary_key_of(const sql::Object& table, std::span<const columnar::Value> row);

// An UPDATE or DELETE whose query only filters and projects its table, with fast expressions.
struct RowChange {
  static std::optional<RowChange> of(const sql::InsertRows& statement);
  // The only key that can match, for the current values of the parameters.
  std::optional<std::string> key(const sql::Object& table) const;

  streams::PlanPtr plan;  // over the rows of the table
  sql::KeyCondition condition;
};

// GenericPlan::write.
struct WritePlan {
  sql::Prepared statement;
  std::optional<RowChange> change;  // unless it is an INSERT
};

class KeyedWrite {
 public:
  using Row = std::vector<columnar::Value>;

  // A conditional INSERT of `rows`.
  KeyedWrite(const sql::InsertRows& statement, std::span<const Row> rows);
  KeyedWrite(const sql::InsertRows& statement, const RowChange& change, std::string key);

  const RowChange* change() const { return change_; }
  // Whether the records depend on the values of the existing rows.
  bool reads_values() const;
  bool is_fast() const;
  ExistingRows& existing() { return existing_; }

  // Discards the records. The next ones omit the keys that are stored.
  void restart();
  bool is_complete() const { return next_ == key_of_row_.size(); }
  // Computes the record of the next row, if it gets one. Errors: 23505, 21000, and those of the expressions.
  Result<void> add_next(TableEncoding& encoding);
  std::vector<RowRecord>& records() { return records_; }
  // The position in existing().keys() of the key of a record.
  size_t key_of_record(size_t record) const { return key_of_row_[row_of_record_[record]]; }
  size_t bytes() const { return bytes_ + stored_bytes_ + existing_.bytes(); }
  // Whether each key has a record for the partition of its existing row. The leader then checks all that was read.
  bool covers_all_keys(size_t partitions) const;

  // Keeps the records that are stored, discards the others, and returns the number of the former.
  size_t keep_stored();
  // All of those, in the order of the statement's rows.
  std::vector<RowRecord> take_stored();

 private:
  enum class KeyState : uint8_t { kOpen, kHasRecord, kStored };

  Result<std::optional<RowRecord>> changed_record(const ExistingRows::Key& old, TableEncoding& encoding) const;
  Result<std::optional<RowRecord>> inserted_record(const Row& row, size_t key, TableEncoding& encoding) const;
  Result<std::optional<RowRecord>> updated_record(const Row& row, const ExistingRows::Key& old,
                                                  const TableEncoding& encoding) const;

  const sql::InsertRows& statement_;
  const RowChange* change_ = nullptr;
  std::span<const Row> rows_;
  std::vector<size_t> key_of_row_;
  ExistingRows existing_;
  std::vector<KeyState> states_ = std::vector<KeyState>(existing_.keys().size(), KeyState::kOpen);
  size_t next_ = 0;
  std::vector<RowRecord> records_;
  std::vector<size_t> row_of_record_;
  std::vector<std::pair<size_t, RowRecord>> stored_;  // with their rows
  size_t bytes_ = 0;
  size_t stored_bytes_ = 0;
};

// `row` has the values of the key, or is empty.
Error duplicate_key_error(const sql::InsertRows& statement, std::span<const columnar::Value> row);

}  // namespace weir::engine
