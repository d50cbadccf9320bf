// Operator precedence, as in PostgreSQL's grammar: a higher level binds more tightly. Binary operators are left-associative.
#pragma once

#include "weir/sql/parser/lexer.h"

namespace weir::sql {

enum Level : int {
  kNoLevel = -1,  // the token is not a binary operator
  kAnyLevel = 0,
  kOrLevel,
  kAndLevel,
  kNotLevel,
  kIsLevel,
  kCompareLevel,   // non-associative
  kRangeLevel,     // BETWEEN, IN, LIKE
  kOperatorLevel,  // ||, -> and every operator without a level of its own
  kSumLevel,
  kProductLevel,
  kPowerLevel,
  kZoneLevel,  // AT TIME ZONE
  kSignLevel,  // unary + and -: -a ^ 2 is (-a) ^ 2
};

inline Level above(Level level) { return static_cast<Level>(level + 1); }
// The level of the operator that starts at `token`. `next` is the token after it.
Level level_of(const Token& token, const Token& next);

}  // namespace weir::sql
