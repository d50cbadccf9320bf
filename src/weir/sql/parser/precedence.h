// How tightly operators bind, as in PostgreSQL's grammar: the higher, the tighter. All are read from the left.
#pragma once

#include "weir/sql/parser/lexer.h"

namespace weir::sql {

enum Level : int {
  kNoLevel = -1,  // the token is no operator between two values
  kAnyLevel = 0,
  kOrLevel,
  kAndLevel,
  kNotLevel,
  kIsLevel,
  kCompareLevel,   // these do not follow one another
  kRangeLevel,     // BETWEEN, IN, LIKE
  kOperatorLevel,  // ||, ->, and all that have no level of their own
  kSumLevel,
  kProductLevel,
  kPowerLevel,
  kZoneLevel,  // AT TIME ZONE
  kSignLevel,  // before a value: -a ^ 2 is (-a) ^ 2
};

inline Level above(Level level) { return static_cast<Level>(level + 1); }
// Of what stands at `token`; `next` is the one behind it.
Level level_of(const Token& token, const Token& next);

}  // namespace weir::sql
