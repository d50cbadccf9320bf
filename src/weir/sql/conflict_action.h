// What an INSERT or COPY does with a row whose primary key exists, unless it replaces the row.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "weir/columnar/expression/expression.h"

namespace weir::sql {

struct ConflictAction {
  enum class Kind : uint8_t { kFail, kSkip, kUpdate };

  Kind kind = Kind::kFail;
  std::string constraint = {};  // the name of the primary key
  // kUpdate: the expressions read the declared columns of the proposed row, followed by those of the existing row.
  columnar::SchemaPtr input = {};
  columnar::ExpressionPtr condition = {};             // null without WHERE
  std::vector<columnar::ExpressionPtr> columns = {};  // the new row
};

}  // namespace weir::sql
