// Implemented by a dataflow that keeps input rows across epochs before its graph receives them.
#pragma once

#include <cstddef>

#include "weir/base/function_ref.h"
#include "weir/columnar/batch.h"

namespace weir::streams {

class BufferedInput {
 public:
  using Visit = FunctionRef<void(const columnar::Batch& rows)>;

  virtual ~BufferedInput() = default;
  // Visits them in no particular order.
  virtual void visit_buffered(size_t input, Visit visit) const = 0;
};

}  // namespace weir::streams
