// A template of a JSON object (json_template.h), together with the canonical text (json_text.h) around the same gaps:
//
//   {"price":_,"at":{"y":_,"x":_}}   becomes   {"at": {"x": _, "y": _}, "price": _}
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/json/json_template.h"
#include "weir/columnar/jsonb_index.h"

namespace weir::columnar::detail {

struct JsonbTemplate {
  // Some of `text`, followed by the value of a gap.
  struct Piece {
    uint16_t text_bytes;
    uint16_t gap;
    uint16_t field;           // the top-level field that it belongs to
    uint16_t closing_braces;  // of the nested objects that end after the value; they start the next text
  };

  JsonTemplate input;
  std::vector<Piece> pieces;
  std::string text;       // of all pieces, then the closing braces, then padding
  size_t text_bytes = 0;  // without the padding
  JsonbNames names;
};

// `object` is valid JSON without surrounding whitespace. Returns nullopt if it is too large, or has a duplicate or escaped name.
std::optional<JsonbTemplate> learn_jsonb_template(std::string_view object);

}  // namespace weir::columnar::detail
