// Tracks which input lines of `weir produce` were stored, so that the user can resume after a failure. Performs no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::cli {

inline constexpr std::string_view kStandardInput = "standard input";

struct LinePosition {
  size_t input = 0;
  uint64_t line = 0;
  uint64_t element = 0;    // the 1-based index in a JSON array, whose elements may share a line
  bool can_resume = true;  // the input from this line on is valid by itself
};

class LineOutcomes {
 public:
  static constexpr size_t kRangesShownMax = 10;

  // `inputs` are the names shown in messages. `has_lines` is false if each input is one record.
  LineOutcomes(std::vector<std::string> inputs, bool has_lines) : inputs_(std::move(inputs)), has_lines_(has_lines) {}

  // Call on_stored() and on_failed() in input order.
  void on_stored(LinePosition at);
  // kCancelled means that the record was not sent because another one was rejected.
  void on_failed(LinePosition at, const Error& reason);
  // Records that reading stopped before the end of the input.
  void on_input_abandoned() { has_unread_input_ = true; }

  uint64_t stored_count() const { return stored_; }
  // Returns the first error with a summary of what was stored, or nullopt if no record was rejected.
  std::optional<Error> first_failure() const;
  // The error for a commit that got no response. The transaction has `records` records, starting at `first`; none of them may
  // have been passed to on_stored() or on_failed().
  Error unknown_commit_error(LinePosition first, uint64_t records) const;

 private:
  // A range of consecutive records.
  struct LineRange {
    LinePosition first;
    LinePosition last;
  };
  std::string range_text(const LineRange& range) const;
  std::string stored_summary() const;

  std::vector<std::string> inputs_;
  bool has_lines_;
  uint64_t stored_ = 0;
  uint64_t stored_before_ = 0;  // records stored before the first failure
  std::vector<LineRange> failed_;
  LinePosition last_;
  bool is_last_failed_ = false;
  bool has_unread_input_ = false;
  std::optional<Error> error_;
  LineRange rejected_;
};

}  // namespace weir::cli
