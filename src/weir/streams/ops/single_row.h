// Emits one row without columns: the input of a query without FROM.
#pragma once

#include <string>
#include <vector>

#include "weir/base/assert.h"
#include "weir/streams/operator.h"
#include "weir/streams/plan.h"

namespace weir::streams {

class SingleRow final : public Operator {
 public:
  // `plan` is of kind kView and has no name.
  SingleRow(const PlanNode& plan, const std::string& name)
      : schema_(plan.schema), emitted_(name + ".given", Table::Order::kHashed) {
    WEIR_ASSERT(plan.inputs.empty() && schema_->fields.empty(), plan.name);
  }
  Step change(size_t, const Batch&, Output&) override { return Step::kDone; }
  Step finish_epoch(const Frontier&, Output& out) override {
    if (emitted_.size() > 0) return Step::kDone;
    emitted_.put("row", "");
    out.batches.push_back({.schema = schema_, .columns = {}, .weights = {}, .rows = 1});
    return Step::kDone;
  }
  std::vector<Table*> tables() override { return {&emitted_}; }

 private:
  SchemaPtr schema_;
  Table emitted_;
};

}  // namespace weir::streams
