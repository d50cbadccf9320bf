#include "weir/cli/line_outcomes.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/command/amounts.h"

namespace weir::cli {

using command::counted;

void LineFates::stored(LinePlace at) {
  if (lost_.empty()) ++stored_before_;
  ++stored_;
  last_ = at;
  is_last_lost_ = false;
}

void LineFates::lost(LinePlace at, const Error& why) {
  if (is_last_lost_ && lost_.back().last.input == at.input)
    lost_.back().last = at;
  else
    lost_.push_back({at, at});
  last_ = at;
  is_last_lost_ = true;
  if (why.code() == ErrorCode::kCancelled) return;
  // Records of one batch are refused together.
  if (why_ && why_->message() == why.message() && refused_.last.input == at.input) refused_.last = at;
  if (why_) return;
  why_ = why;
  refused_ = {at, at};
}

std::string LineFates::place(const Stretch& stretch) const {
  const std::string& input = inputs_.at(stretch.first.input);
  if (!has_lines_) return input;
  if (stretch.first.line == stretch.last.line) return fmt::format("line {} of {}", stretch.first.line, input);
  return fmt::format("lines {} to {} of {}", stretch.first.line, stretch.last.line, input);
}

std::string LineFates::what_is_stored() const {
  if (stored_ == 0) return "nothing was stored";
  if (stored_ == stored_before_) {
    const std::string before =
        fmt::format("{} before it {} stored, and nothing behind it", counted(stored_, "record"), stored_ == 1 ? "is" : "are");
    const Stretch& first = lost_.front();
    if (!has_lines_) return before;
    const std::string& input = inputs_.at(first.first.input);
    return fmt::format("{}: tail -n +{}{} is what is left", before, first.first.line, input == kStandardInput ? "" : " " + input);
  }
  if (!has_lines_)
    return fmt::format("stored: {}; not stored: {} and {}", counted(stored_, "record"), place(lost_.front()),
                       counted(lost_.size() - 1, "other"));
  // "lines 11, 15-40 of a.txt, lines 7 of b.txt"
  std::string text;
  for (size_t i = 0; i < std::min(lost_.size(), kStretchesToldMax); ++i) {
    const auto& [first, last] = lost_[i];
    const bool is_same_input = i > 0 && lost_[i - 1].first.input == first.input;
    if (i > 0) text += is_same_input ? ", " : fmt::format(" of {}, ", inputs_.at(lost_[i - 1].first.input));
    if (!is_same_input) text += "lines ";
    text += first.line == last.line ? fmt::to_string(first.line) : fmt::format("{}-{}", first.line, last.line);
  }
  const bool is_cut = lost_.size() > kStretchesToldMax;
  text += fmt::format("{} of {}", is_cut ? " and others" : "",
                      inputs_.at(lost_[std::min(lost_.size(), kStretchesToldMax) - 1].first.input));
  if (has_more_) text += fmt::format(", and what comes behind line {} of {}", last_.line, inputs_.at(last_.input));
  return fmt::format("stored: {}; not stored: {}", counted(stored_, "record"), text);
}

std::optional<Error> LineFates::refusal() const {
  if (!why_) return std::nullopt;
  const std::string why = why_->message().empty() ? std::string(name_of(why_->code())) : why_->message();
  return Error(why_->code(), fmt::format("{}: {}\n{}", place(refused_), why, what_is_stored()));
}

}  // namespace weir::cli
