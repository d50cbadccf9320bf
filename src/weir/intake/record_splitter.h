// Splits a request body into records as it arrives.
//
// Owner: one request.
//
// Input: one JSON value or a sequence of them, such as NDJSON; a value may span lines. Each value is a record. With
// `splits_arrays`, a body that is an array yields one record per element. A record has at most kRecordBytesMax bytes.
//
// Invariants: next() finds only the boundaries of a value. The caller validates it with check_json.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "weir/base/error.h"

namespace weir::intake {

class RecordSplitter {
 public:
  static constexpr size_t kRecordBytesMax = 16 << 20;

  explicit RecordSplitter(bool splits_arrays, size_t record_bytes_max = kRecordBytesMax)
      : record_bytes_max_(record_bytes_max), state_(splits_arrays ? State::kStart : State::kValues) {}

  void add(std::string_view chunk);
  void end() { is_ended_ = true; }
  // The next record, valid until add(). Returns nullopt if no complete record is buffered, or after end() if none remain. Errors:
  // kInvalidArgument, kMessageTooLarge.
  Result<std::optional<std::string_view>> next();
  // Whether only whitespace has arrived, where an array or a value was expected.
  bool is_blank() const { return state_ == State::kStart; }
  // The 1-based line of the record that next() last returned or stopped in.
  size_t line() const { return line_; }

 private:
  enum class State : uint8_t { kStart, kValues, kFirstItem, kItem, kAfterItem, kAfterArray };
  Result<bool> skip_byte_order_mark();
  void skip_space();
  // Consumes the separators before the next value. Returns false if no value starts yet.
  Result<bool> skip_to_value();
  // Advances scan_ to the end of the value at position_. Returns false if the value is incomplete.
  bool scan_to_value_end();

  const size_t record_bytes_max_;
  std::string buffer_;
  size_t position_ = 0;  // the start of the unreturned input
  size_t scan_ = 0;      // how far the value at position_ has been scanned
  int depth_ = 0;        // the bracket depth at scan_
  bool in_string_ = false;
  bool is_escaped_ = false;
  State state_;
  bool is_bom_skipped_ = false;
  bool is_ended_ = false;
  size_t line_ = 1;
  size_t lines_in_value_ = 0;
};

}  // namespace weir::intake
