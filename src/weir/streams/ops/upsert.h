// The rows of a table with a key, from the records of its topic: each record takes the place of the one before it with its key.
//
// Input    rows of a source that has a key (plan.h): weight 1 for a row, -1 for a record that says that the key's row is gone
// Holds    - result rows change only in settle: the old one goes, the new one comes
//          - what came last counts: records of one key lie in one partition, which is read in order
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class Upsert final : public Operator {
 public:
  // A node of kind kLatest. Its table is named after `name`.
  Upsert(const PlanNode& plan, const std::string& name);
  Step change(size_t input, const Batch& delta, Output& out) override;
  Step settle(const Frontier& at, Output& out) override;
  std::vector<Table*> tables() override { return {&rows_}; }
  size_t pending_bytes() const override { return before_bytes_; }

 private:
  SchemaPtr schema_;
  std::vector<size_t> key_;
  Table rows_;
  std::map<std::string, std::optional<std::string>> before_;  // rows as they were before this epoch, by key
  size_t before_bytes_ = 0;
};

}  // namespace weir::streams
