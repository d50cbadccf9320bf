// Decides which records match a search: a text and an SQL condition (docs/console.md, "Searching"). Pure.
//
// Owner: one request. Its methods can be slow, so they are called on an offload thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "weir/console/topic/record_predicate.h"
#include "weir/streams/plan.h"

namespace weir::console {

class RecordFilter {
 public:
  // Either may be empty. `condition` must outlive the filter.
  RecordFilter(std::string_view text, std::string_view condition, TimestampMs now);
  RecordFilter(const RecordFilter&) = delete;
  RecordFilter& operator=(const RecordFilter&) = delete;

  // Must be called first. Errors: those of SQL, with a position in the condition.
  Result<void> prepare();
  // No record outside it matches.
  const streams::ScanRange& range() const { return range_; }
  // Fails if it is unknown whether the record matches.
  Result<bool> matches(PartitionIndex partition, const VisitedRecord& visited);
  // A message for each field of the condition that no record has had, by name.
  std::map<std::string, std::string> missing_fields() const;

 private:
  Result<sql::KeyCondition> add_predicates(sql::Expr& expr, const columnar::Schema& source);
  Result<std::optional<bool>> evaluate(const sql::Expr& expr, RecordFields& record);

  std::string folded_;
  sql::SourceText source_;
  sql::ExprPtr condition_;
  std::map<const sql::Expr*, RecordPredicate> predicates_;
  streams::ScanRange range_;
  std::vector<FieldReference> missing_;
  std::set<std::string> names_;  // of the fields of the first records, for suggestions
  size_t sampled_ = 0;
};

}  // namespace weir::console
