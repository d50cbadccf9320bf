// The rows of weir.firings and weir.deliveries. Performs no I/O.
//
// Readers share the rows, and sinks export them, so the secrets of webhooks are always redacted.
#pragma once

#include <vector>

#include "weir/alert/firing/firing_store.h"
#include "weir/engine/system/sample.h"

namespace weir::engine {

std::vector<SampledRow> firing_rows(const alert::FiringStore& store, const alert::FiringRecord& record);
std::vector<SampledRow> delivery_rows(const alert::FiringStore& store, const alert::FiringRecord& record);
// The key cells of a row of weir.deliveries. The first two are the key of weir.firings. `index` counts from 0.
SampledRow delivery_key(std::string_view alert, uint64_t firing, size_t index);

}  // namespace weir::engine
