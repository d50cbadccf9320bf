// The state of TableWriter for a topic and for a statement. Only its own files include this.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "weir/engine/table/conditional_producer.h"
#include "weir/engine/table/key_locks.h"
#include "weir/engine/table/table_writer.h"

namespace weir::engine {

inline constexpr Duration kRowConflictTimeMax = 30s;  // without storing any row

struct TableWriter::Topic {
  static constexpr int64_t kSharesMax = 1000;  // the concurrent statements

  runtime::Semaphore lock{kSharesMax};
  KeyLocks keys;
  std::shared_ptr<ConditionalProducer> producer;  // replaced if the topic is created again
};

struct TableWriter::Write {
  using Row = std::vector<columnar::Value>;

  // Takes `share` permits, and then the locks of `keys`.
  Task<Result<void>> lock(runtime::Executor* executor, int64_t share);
  void unlock();
  // Calls `step` with the parameters until it returns false. If it `is_fast`, it starts on the shard.
  Task<Result<void>> compute(bool is_fast, FunctionRef<Result<bool>()> step, FunctionRef<size_t()> bytes) const;
  void warn_once(const std::string& warning);
  // Takes the results of the records that were stored, and leaves the others.
  void take_stored(std::vector<RowRecord>& records);

  const sql::InsertRows* insert;
  const PreparedQueries* queries;
  QueryControl* control;
  std::shared_ptr<Topic> topic;
  std::span<const Row> rows = insert->rows;
  std::span<const columnar::Value> parameters = {};  // of a generic plan
  uint64_t result_bytes = control->result_bytes();
  int64_t permits = 0;            // of Topic::lock
  std::vector<size_t> keys = {};  // for Topic::keys
  uint64_t count = 0;
  uint64_t stored = 0;
  std::map<PartitionIndex, Offset> ends = {};
  std::vector<Row> returned = {};
  Warnings warnings = {};
};

// The producers retry until their time limit, for example on a full disk. An attempt may have stored its records.
Error table_write_error(const Error& error);

}  // namespace weir::engine
