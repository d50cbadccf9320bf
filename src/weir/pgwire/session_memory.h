// The limit on what sessions hold outside the engine: messages, prepared statements, portals, savepoints and settings. It is
// apart from the engine's memory budget, which belongs to another shard and would stop views to make room.
#pragma once

#include "weir/base/error.h"
#include "weir/base/fair_memory.h"

namespace weir::pgwire {

inline constexpr uint64_t kSessionMemoryMin = 192 << 20;  // a user's share has room for the largest message
inline constexpr uint64_t kSessionMemoryUserPercent = 75;
inline constexpr uint64_t kSessionMemoryBudgetDivisor = 4;
inline constexpr size_t kUnreservedBytesMax = 64 << 10;

// What to reserve for something of which a session has only one. A small one is free, so that a user at the limit can still run
// statements.
constexpr size_t unless_small(size_t bytes) { return bytes <= kUnreservedBytesMax ? 0 : bytes; }

// What to reserve while a row is sent to a client that may not read it. `cost` is RowReader::row_cost(). One row of any size
// fits.
size_t unsent_row_bytes(size_t cost);

// Errors: 53200.
Result<void> reserve_session_memory(FairMemory::Reservation& memory, size_t bytes);

}  // namespace weir::pgwire
