// The families of queries in scenario "arrivals". Each runs one seed, and throws a Violation if it fails.
#pragma once

#include "arrivals_system.h"

namespace weir::sim::arrivals {

// arrivals_windows.cc
void run_final_windows(Trial& trial);
void run_updating_windows(Trial& trial);
void run_sessions(Trial& trial);
void run_ttl(Trial& trial);

// arrivals_alerts.cc
void run_threshold_alert(Trial& trial);
void run_silence_alert(Trial& trial);

// arrivals_joins.cc
void run_lookups(Trial& trial);
void run_temporal_join(Trial& trial);
void run_windows_over_joins(Trial& trial);

// arrivals_tables.cc
void run_captured_tables(Trial& trial);
void run_captured_views(Trial& trial);
void run_missed_deletes(Trial& trial);

}  // namespace weir::sim::arrivals
