// Compaction metrics, with Kafka's names where Kafka has the metric.
#pragma once

#include <string>

#include "weir/storage/clean/cleaner.h"

namespace weir::storage {

// Appends the current values to `text`.
void add_cleaner_metrics(std::string& text, const Cleaner& cleaner, MonoTime now);

}  // namespace weir::storage
