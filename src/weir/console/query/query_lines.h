// Formats SQL results as lines of JSON, incrementally (docs/http.md, "Queries"). No I/O.
//
// Owner: one response.
//
// Invariants: every cell is a string or null, so no JSON parser can round a number.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <variant>

#include "weir/base/error.h"
#include "weir/console/result_text.h"
#include "weir/engine/result_chunk.h"
#include "weir/engine/statement_result.h"

namespace weir::console {

class QueryLines {
 public:
  // Adds the next rows of a query. If `chunk.is_last` is set, also ends the result.
  void add(engine::ResultChunk chunk);
  // Adds the complete result of a statement.
  void add(engine::StatementResult result);
  void add(const Error& error);

  // Returns the next piece of the lines, or an empty string if none are pending.
  std::string take();
  // The size of the longest row that the next take() may format.
  size_t take_cost() const { return parts_.empty() || text_.size() >= ResultText::kPieceBytes ? 0 : longest_bytes_; }

 private:
  void add_batch(columnar::Batch batch);
  void add_columns(const columnar::Schema& schema);
  void add_end(std::string_view tag, std::string_view text, const engine::Warnings& warnings,
               const engine::Warnings& notices = {});
  // Formats rows of `batch`, from row_ on, until text_ has a piece.
  void take_rows(const columnar::Batch& batch);

  std::deque<std::variant<std::string, columnar::Batch>> parts_;
  ResultText text_;
  uint32_t row_ = 0;  // the next row of the first part
  uint64_t rows_ = 0;
  size_t longest_bytes_ = 0;
  bool has_columns_ = false;
};

}  // namespace weir::console
