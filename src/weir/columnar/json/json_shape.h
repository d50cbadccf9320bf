// Infers columns from sample JSON records, for topics that have no declared schema. No I/O.
//
// A column gets the narrowest type that accepts all sampled values: bigint, numeric or double precision for numbers, jsonb for
// objects and arrays, and text for strings and mixed values. Its name is lowercased, like an unquoted SQL identifier, unless that
// would collide with another field. A quoted number counts as a number only if the field also has unquoted ones. Records are
// unwrapped as by JsonReader (json_envelope.h).
//
// Owner: the caller that samples the records.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/batch.h"

namespace weir::columnar {

class JsonShape {
 public:
  static constexpr size_t kFieldsMax = 1600;  // further fields are ignored

  // Returns false and changes nothing if the record is not a JSON object.
  bool add(std::string_view record);
  // Returns the inferred columns in order of first appearance.
  std::vector<Field> fields() const;

 private:
  struct InferredField {
    std::string name;
    TypeKind type = TypeKind::kUnknown;         // kUnknown while only null has been seen
    TypeKind quoted_type = TypeKind::kUnknown;  // of the strings that contain a number, which `type` ignores
  };
  std::vector<InferredField> fields_;
};

}  // namespace weir::columnar
