// Runs RE2 within the work limit of a row. RE2 does not report its work, so docs/internals/columnar.md describes the estimate.
//
// Owner: a Regex belongs to one thread, and a RegexSearch to one call on one row.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <re2/re2.h>

#include "weir/columnar/row_work.h"

namespace weir::columnar {

class Regex {
 public:
  // Requires !is_regex_too_large(pattern).
  Regex(const std::string& pattern, const re2::RE2::Options& options);
  static uint64_t compilation_units(std::string_view pattern);

  const re2::RE2& program() const { return program_; }

 private:
  friend class RegexSearch;

  re2::RE2 program_;
  uint64_t atoms_;
  bool has_repetition_;
  std::unique_ptr<re2::RE2> partial_;  // also matches the start of a match at the end of the text; compiled on demand
};

class RegexSearch {
 public:
  RegexSearch(Regex& regex, std::string_view text);

  // Finds the first match from offset `at` on, and stores it and its groups in `parts`. Also returns false if is_stopped().
  bool find(size_t at, std::span<re2::StringPiece> parts);
  bool is_stopped() const { return work_.is_stopped(); }

 private:
  bool run(const re2::RE2& program, std::string_view text, size_t at, std::span<re2::StringPiece> parts);
  bool charge_lookahead();

  Regex& regex_;
  std::string_view text_;
  RowWork work_;
  std::unique_ptr<re2::RE2> uncached_;
  size_t last_start_ = 0;  // of the previous search
  size_t last_end_ = 0;    // of its match
  bool has_match_ = false;
  uint64_t lookahead_bound_bytes_ = 0;
};

}  // namespace weir::columnar
