// The SQL text that a person gave, as errors show it: a sentence, then the line, and a caret below the place.
//
// Owner    prepare(); everything that reads the text has a reference. Positions are bytes from its beginning.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/sql_state.h"
#include "weir/columnar/type.h"

namespace weir::sql {

struct Span {
  uint32_t begin = 0;
  uint32_t end = 0;
};

class PlanningBudget;

class SourceText {
 public:
  // `parameters`: types of $1, $2 ..., or unknown, to become what their use says. None: there may be no parameters.
  // `now`: when it was asked. `user`: by whom; outlives this.
  explicit SourceText(std::string_view text, std::vector<columnar::Type>* parameters = nullptr, columnar::TimestampUs now = 0,
                      std::string_view user = "weir")
      : text_(text), parameters_(parameters), now_(now), user_(user) {}

  std::vector<columnar::Type>* parameters() const { return parameters_; }

  columnar::TimestampUs now() const { return now_; }
  std::string_view user() const { return user_; }

  // Null: planning has no limits.
  PlanningBudget* budget() const { return budget_; }
  void set_budget(PlanningBudget* budget) { budget_ = budget; }

  std::string_view all() const { return text_; }
  std::string_view at(Span span) const { return text_.substr(span.begin, span.end - span.begin); }
  // An error with SqlDetail. Its message has the sentence, the line, a caret and `hint`: what was expected, the nearest name.
  [[nodiscard]] std::unexpected<Error> error_at(Span at, SqlState state, std::string_view summary,
                                                std::string_view hint = {}) const;
  // The same for `relation`, which is missing or exists already.
  [[nodiscard]] std::unexpected<Error> relation_error_at(Span at, std::string_view relation, SqlState state,
                                                         std::string_view summary, std::string_view hint = {}) const;
  // Gives an error a position. It keeps its SQLSTATE, and its hint unless `hint` is given.
  [[nodiscard]] std::unexpected<Error> error_at(Span at, const Error& error, std::string_view hint = {}) const;

 private:
  std::string_view text_;
  std::vector<columnar::Type>* parameters_;
  columnar::TimestampUs now_;
  std::string_view user_;
  PlanningBudget* budget_ = nullptr;
};

// The error's message without the quoted line and the hint.
std::string summary_of(const Error& error);
// For an error in another text than the client's statement, such as a stored view's.
Error without_position(const Error& error);

}  // namespace weir::sql
