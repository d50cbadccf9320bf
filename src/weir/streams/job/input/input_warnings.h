// Tells the user why a dataflow waits for its inputs, or cannot rely on them. Changes no input.
//
// The warnings have this order:
// 1. for each input, its wait for a lookup table or for the other inputs, then the warnings of its cut,
// 2. the lookups whose order nothing ensures,
// 3. the reasons for which epochs have been held for some seconds.
#pragma once

#include <optional>

#include "weir/streams/job/input/lookup_barriers.h"

namespace weir::streams {

struct InputWarnings {
  // Adds the warnings of a dataflow, and corrects its lag, failure and whether it is catching up.
  void amend(size_t dataflow, DataflowStatus& status) const;

  const InputSet& inputs;
  const LookupBarriers& lookups;
  bool is_running = false;
  std::optional<MonoTime> held_since;
  bool has_been_current = false;
  bool views_agree = true;

 private:
  std::optional<InputWarning> wait_reason(size_t input) const;
  // Empty if the lookup sees all records that were written before a left row.
  std::string_view lookup_warning(size_t dataflow, InputLookup lookup) const;
};

}  // namespace weir::streams
