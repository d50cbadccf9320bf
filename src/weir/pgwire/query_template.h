// Separates a query from its values, so that executions with different values share a plan. No I/O.
//
// Each use of a parameter becomes a parameter of its own, followed by the cast that its literal would have. In a query without
// parameters, so do the constants in comparisons, assignments and lists. The values of LIMIT and OFFSET remain part of the text.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "weir/pgwire/types.h"

namespace weir::pgwire {

class QueryTemplate {
 public:
  static constexpr size_t kTextBytesMax = 16u << 10;

  // `types` are those of a Parse message. Nullopt if the query is malformed or too long, or names no relation.
  static std::optional<QueryTemplate> of(std::string_view query, std::span<const Oid> types);

  // In both functions, `bound` has a value for each of `types`. A text that is longer than kTextBytesMax may be incomplete.
  std::string text(std::span<const ParameterText> bound) const;
  // The value of a parameter of text(), counted from 0.
  const ParameterText& value(size_t parameter, std::span<const ParameterText> bound) const {
    return constants_.empty() ? bound[sources_[parameter]] : constants_[parameter];
  }
  // Whether it is an INSERT, UPDATE or DELETE.
  bool is_write() const { return is_write_; }
  size_t parameter_count() const { return sources_.size() + constants_.size(); }

 private:
  struct RowCount {
    size_t offset;  // in text_
    size_t source;
  };

  std::string text_;
  std::vector<size_t> sources_;           // for each parameter, the index of its bound value
  std::vector<ParameterText> constants_;  // used instead of sources_
  std::vector<RowCount> row_counts_;
  bool is_write_ = false;
};

}  // namespace weir::pgwire
