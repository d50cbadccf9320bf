// Cuts a body into the texts of its records while it arrives.
//
//   one JSON value                       one record, or, when it is an array that may be split, one for each of its items
//   several, with or without line ends   a record each (NDJSON; a value may go over several lines)
//
// Owner    one request. Bounds   a record has at most kRecordBytesMax bytes.
// Holds    - a text that next() returns is where a value must end; whether it is one, check_json says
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

  void add(std::string_view piece);
  void end() { is_ended_ = true; }
  // The next record, which stays valid until add(). None: there is no whole one yet, or, after end(), that was all. Errors:
  // kInvalidArgument, kMessageTooLarge.
  Result<std::optional<std::string_view>> next();
  // Nothing but space has come, where an array or a value was expected.
  bool is_blank() const { return state_ == State::kStart; }
  // Of the record that next() looked at last, or stopped in: 1 is the first.
  size_t line() const { return line_; }

 private:
  enum class State : uint8_t { kStart, kValues, kFirstItem, kItem, kAfterItem, kAfterArray };
  Result<bool> skip_byte_order_mark();
  void skip_space();
  // Takes what lies between values. False when no value can begin here yet.
  Result<bool> reach_value();
  // Moves scan_ on to the end of the value at at_; false when it is not there.
  bool reach_end_of_value();

  const size_t record_bytes_max_;
  std::string buffer_;
  size_t at_ = 0;    // of what has not been returned yet
  size_t scan_ = 0;  // how far the value at at_ has been looked at
  int depth_ = 0;    // of brackets, there
  bool in_string_ = false;
  bool is_escaped_ = false;
  State state_;
  bool is_mark_skipped_ = false;
  bool is_ended_ = false;
  size_t line_ = 1;
  size_t lines_in_value_ = 0;
};

}  // namespace weir::intake
