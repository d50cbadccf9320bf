#include "weir/cli/line_outcomes.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/amounts.h"

namespace weir::cli {

void LineOutcomes::on_stored(LinePosition at) {
  if (failed_.empty()) ++stored_before_;
  ++stored_;
  last_ = at;
  is_last_failed_ = false;
}

void LineOutcomes::on_failed(LinePosition at, const Error& reason) {
  if (is_last_failed_ && failed_.back().last.input == at.input)
    failed_.back().last = at;
  else
    failed_.push_back({at, at});
  last_ = at;
  is_last_failed_ = true;
  if (reason.code() == ErrorCode::kCancelled) return;
  // The records of a batch are rejected together.
  if (error_ && error_->message() == reason.message() && rejected_.last.input == at.input) rejected_.last = at;
  if (error_) return;
  error_ = reason;
  rejected_ = {at, at};
}

std::string LineOutcomes::range_text(const LineRange& range) const {
  const std::string& input = inputs_.at(range.first.input);
  if (!has_lines_) return input;
  if (const uint64_t first = range.first.element; first != 0) {
    if (range.last.element > first) return fmt::format("elements {} to {} of {}", first, range.last.element, input);
    return fmt::format("element {} on line {} of {}", first, range.first.line, input);
  }
  if (range.first.line == range.last.line) return fmt::format("line {} of {}", range.first.line, input);
  return fmt::format("lines {} to {} of {}", range.first.line, range.last.line, input);
}

std::string LineOutcomes::stored_summary() const {
  if (stored_ == 0) return "nothing was stored";
  if (stored_ == stored_before_) {
    const std::string before =
        fmt::format("{} before it {} stored, and none after it", counted(stored_, "record"), stored_ == 1 ? "was" : "were");
    const LineRange& first = failed_.front();
    if (!has_lines_ || !first.first.can_resume) return before;
    const std::string& input = inputs_.at(first.first.input);
    return fmt::format("{}; the remaining input is: tail -n +{}{}", before, first.first.line,
                       input == kStandardInput ? "" : " " + input);
  }
  if (!has_lines_)
    return fmt::format("stored: {}; not stored: {} and {}", counted(stored_, "record"), range_text(failed_.front()),
                       counted(failed_.size() - 1, "other"));
  // "lines 11, 15-40 of a.txt, lines 7 of b.txt"
  std::string text;
  for (size_t i = 0; i < std::min(failed_.size(), kRangesShownMax); ++i) {
    const auto& [first, last] = failed_[i];
    const bool is_same_input = i > 0 && failed_[i - 1].first.input == first.input;
    if (i > 0) text += is_same_input ? ", " : fmt::format(" of {}, ", inputs_.at(failed_[i - 1].first.input));
    if (!is_same_input || (first.element == 0) != (failed_[i - 1].first.element == 0))
      text += first.element != 0 ? "elements " : "lines ";
    const uint64_t from = first.element != 0 ? first.element : first.line;
    const uint64_t to = first.element != 0 ? last.element : last.line;
    text += from >= to ? fmt::to_string(from) : fmt::format("{}-{}", from, to);
  }
  const bool is_cut = failed_.size() > kRangesShownMax;
  text += fmt::format("{} of {}", is_cut ? " and others" : "",
                      inputs_.at(failed_[std::min(failed_.size(), kRangesShownMax) - 1].first.input));
  if (has_unread_input_) text += fmt::format(", and everything after {}", range_text({last_, last_}));
  return fmt::format("stored: {}; not stored: {}", counted(stored_, "record"), text);
}

std::optional<Error> LineOutcomes::first_failure() const {
  if (!error_) return std::nullopt;
  const std::string reason = error_->message().empty() ? std::string(name_of(error_->code())) : error_->message();
  return error_->with_message(fmt::format("{}: {}\n{}", range_text(rejected_), reason, stored_summary()));
}

Error LineOutcomes::unknown_commit_error(LinePosition first, uint64_t records) const {
  return Error(ErrorCode::kDeadlineExceeded,
               fmt::format("interrupted: the outcome of the last commit is unknown; weir txn describe shows its state\n"
                           "committed: {}; in doubt (all or none stored): {}, starting at {}",
                           counted(stored_, "record"), counted(records, "record"), range_text({first, first})));
}

}  // namespace weir::cli
