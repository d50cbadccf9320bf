// What columns JSON records have, told from some of them: for topics whose columns nobody declared.
//
// Owner    whoever looks at the records. Pure.
// Rules    - a column has the narrowest type that took all values so far: bigint, numeric and double precision for numbers, text
// for
//            strings and for what differs from record to record, jsonb for objects and arrays
//          - a name is written in small letters, as SQL reads one without quotes, unless another field has that name
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::columnar {

class JsonShape {
 public:
  static constexpr size_t kFieldsMax = 1600;  // what comes after them is left out

  // False: it is no JSON object, and changes nothing.
  bool add(std::string_view record);
  // In the order in which they first came.
  std::vector<Field> fields() const;

 private:
  struct Seen {
    std::string name;
    TypeKind type = TypeKind::kUnknown;  // so far it was null
  };
  std::vector<Seen> seen_;
};

}  // namespace weir::columnar
