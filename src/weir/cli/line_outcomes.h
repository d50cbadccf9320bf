// What became of the lines that weir produce read: said when some were not stored, so that a person can go on. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::cli {

inline constexpr std::string_view kStandardInput = "standard input";

struct LinePlace {
  size_t input = 0;
  uint64_t line = 0;
};

class LineOutcomes {
 public:
  static constexpr size_t kRangesShownMax = 10;

  // `inputs` are names as they are told. `has_lines` unless a whole input is a record.
  LineOutcomes(std::vector<std::string> inputs, bool has_lines) : inputs_(std::move(inputs)), has_lines_(has_lines) {}

  // In the order in which they were read.
  void stored(LinePlace at);
  // kCancelled: it was not sent, because another was refused.
  void lost(LinePlace at, const Error& why);
  // Behind the last of them there may be more, which was not read.
  void stopped_reading() { has_more_ = true; }

  uint64_t stored_count() const { return stored_; }
  // The first refusal, with what is stored all the same. None when there was none.
  std::optional<Error> first_failure() const;

 private:
  // Of records one behind the other.
  struct LineRange {
    LinePlace first;
    LinePlace last;
  };
  std::string place(const LineRange& range) const;
  std::string stored_summary() const;

  std::vector<std::string> inputs_;
  bool has_lines_;
  uint64_t stored_ = 0;
  uint64_t stored_before_ = 0;  // the first that is not
  std::vector<LineRange> lost_;
  LinePlace last_;
  bool is_last_lost_ = false;
  bool has_more_ = false;
  std::optional<Error> error_;
  LineRange rejected_;
};

}  // namespace weir::cli
