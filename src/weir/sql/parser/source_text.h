// The SQL text of a request, and the errors that quote it: a summary, the source line, and a caret under the position.
//
// Owner: prepare(). The parser, binder and planner hold references. Positions are byte offsets from the start of the text.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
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
struct NameUse;  // query_syntax.h

class SourceText {
 public:
  // `parameters` holds the types of $1, $2, ...; unknown ones are inferred from their use. If it is null, parameters are
  // rejected. `now` is the time of the request. `user` must outlive this object.
  explicit SourceText(std::string_view text, std::vector<columnar::Type>* parameters = nullptr, columnar::TimestampUs now = 0,
                      std::string_view user = "weir")
      : text_(text), parameters_(parameters), now_(now), user_(user) {}

  std::vector<columnar::Type>* parameters() const { return parameters_; }

  columnar::TimestampUs now() const { return now_; }
  std::string_view user() const { return user_; }

  // Null if planning has no limits.
  PlanningBudget* budget() const { return budget_; }
  void set_budget(PlanningBudget* budget) { budget_ = budget; }

  // Unless it is null, the parser appends each name of an object, except those of WITH queries and of qualified calls.
  std::vector<NameUse>* names() const { return names_; }
  void set_names(std::vector<NameUse>* names) { names_ = names; }

  // The parser replaces $1, $2, ... with these literals; nullopt is NULL.
  std::span<const std::optional<std::string>> arguments() const { return arguments_; }
  void set_arguments(std::span<const std::optional<std::string>> arguments) { arguments_ = arguments; }

  std::string_view all() const { return text_; }
  std::string_view at(Span span) const { return text_.substr(span.begin, span.end - span.begin); }
  // Builds an error with a SqlDetail. Its message has the summary, the source line, a caret and `hint`.
  [[nodiscard]] std::unexpected<Error> error_at(Span at, SqlState state, std::string_view summary,
                                                std::string_view hint = {}) const;
  // Like `error_at`, and records `relation` as the object that is missing or already exists.
  [[nodiscard]] std::unexpected<Error> relation_error_at(Span at, std::string_view relation, SqlState state,
                                                         std::string_view summary, std::string_view hint = {}) const;
  // Returns `error` positioned at `at`. The SQLSTATE is preserved, and so is the hint unless `hint` is given.
  [[nodiscard]] std::unexpected<Error> error_at(Span at, const Error& error, std::string_view hint = {}) const;
  // Returns `result`, with its error positioned in the same way.
  template <typename T>
  Result<T> locate(Span at, Result<T> result) const {
    if (!result) return error_at(at, result.error());
    return result;
  }

 private:
  std::string_view text_;
  std::vector<columnar::Type>* parameters_;
  columnar::TimestampUs now_;
  std::string_view user_;
  PlanningBudget* budget_ = nullptr;
  std::vector<NameUse>* names_ = nullptr;
  std::span<const std::optional<std::string>> arguments_;
};

// The error's message without the quoted line and the hint.
std::string summary_of(const Error& error);
// Removes the position from an error in a text that the client did not send, such as the definition of a stored view.
Error without_position(const Error& error);

}  // namespace weir::sql
