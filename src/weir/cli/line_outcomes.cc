#include "weir/cli/line_outcomes.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/command/amounts.h"

namespace weir::cli {

using command::counted;

void LineOutcomes::stored(LinePosition at) {
  if (lost_.empty()) ++stored_before_;
  ++stored_;
  last_ = at;
  is_last_lost_ = false;
}

void LineOutcomes::lost(LinePosition at, const Error& why) {
  if (is_last_lost_ && lost_.back().last.input == at.input)
    lost_.back().last = at;
  else
    lost_.push_back({at, at});
  last_ = at;
  is_last_lost_ = true;
  if (why.code() == ErrorCode::kCancelled) return;
  // The records of a batch are rejected together.
  if (error_ && error_->message() == why.message() && rejected_.last.input == at.input) rejected_.last = at;
  if (error_) return;
  error_ = why;
  rejected_ = {at, at};
}

std::string LineOutcomes::place(const LineRange& range) const {
  const std::string& input = inputs_.at(range.first.input);
  if (!has_lines_) return input;
  if (range.first.line == range.last.line) return fmt::format("line {} of {}", range.first.line, input);
  return fmt::format("lines {} to {} of {}", range.first.line, range.last.line, input);
}

std::string LineOutcomes::stored_summary() const {
  if (stored_ == 0) return "nothing was stored";
  if (stored_ == stored_before_) {
    const std::string before =
        fmt::format("{} before it {} stored, and none after it", counted(stored_, "record"), stored_ == 1 ? "was" : "were");
    const LineRange& first = lost_.front();
    if (!has_lines_) return before;
    const std::string& input = inputs_.at(first.first.input);
    return fmt::format("{}; the remaining input is: tail -n +{}{}", before, first.first.line,
                       input == kStandardInput ? "" : " " + input);
  }
  if (!has_lines_)
    return fmt::format("stored: {}; not stored: {} and {}", counted(stored_, "record"), place(lost_.front()),
                       counted(lost_.size() - 1, "other"));
  // "lines 11, 15-40 of a.txt, lines 7 of b.txt"
  std::string text;
  for (size_t i = 0; i < std::min(lost_.size(), kRangesShownMax); ++i) {
    const auto& [first, last] = lost_[i];
    const bool is_same_input = i > 0 && lost_[i - 1].first.input == first.input;
    if (i > 0) text += is_same_input ? ", " : fmt::format(" of {}, ", inputs_.at(lost_[i - 1].first.input));
    if (!is_same_input) text += "lines ";
    text += first.line == last.line ? fmt::to_string(first.line) : fmt::format("{}-{}", first.line, last.line);
  }
  const bool is_cut = lost_.size() > kRangesShownMax;
  text += fmt::format("{} of {}", is_cut ? " and others" : "",
                      inputs_.at(lost_[std::min(lost_.size(), kRangesShownMax) - 1].first.input));
  if (has_more_) text += fmt::format(", and everything after line {} of {}", last_.line, inputs_.at(last_.input));
  return fmt::format("stored: {}; not stored: {}", counted(stored_, "record"), text);
}

std::optional<Error> LineOutcomes::first_failure() const {
  if (!error_) return std::nullopt;
  const std::string why = error_->message().empty() ? std::string(name_of(error_->code())) : error_->message();
  return Error(error_->code(), fmt::format("{}: {}\n{}", place(rejected_), why, stored_summary()));
}

}  // namespace weir::cli
