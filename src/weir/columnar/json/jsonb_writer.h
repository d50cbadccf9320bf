// Appends the objects of JSON records to a jsonb column. An object that matches a learned template (jsonb_template.h) is
// converted by copying its values, and is added to the column's index. All others take the general path, with the same result.
//
// Owner: a JsonReader has one for each jsonb column.
//
// Input: each object is part of a record that is padded as JsonTemplate requires.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/column.h"
#include "weir/columnar/json/jsonb_template.h"
#include "weir/columnar/json/template_cache.h"

namespace weir::columnar::detail {

class JsonbWriter final : public ObjectMatcher {
 public:
  const char* match(const char* at, bool& is_ascii) override;

  // `object` is valid UTF-8. Returns false, and appends nothing, if it is not valid JSON.
  bool add(std::string_view object, ColumnBuilder& into);
  // The same for the object that match() has just accepted.
  bool add_matched(std::string_view object, ColumnBuilder& into);

 private:
  // Points `gap` at the canonical text of its value. Returns false if the object needs the general path.
  bool make_canonical(JsonGap& gap);
  char* write_matched(char* begin);

  TemplateCache<JsonbTemplate> templates_;
  const JsonbTemplate* matched_ = nullptr;
  std::vector<JsonGap> gaps_;         // of `matched_`
  std::vector<uint16_t> field_ends_;  // see JsonbIndex::add
  std::vector<char> rewritten_;       // the values of the current object that were not canonical, and padding
  size_t rewritten_bytes_ = 0;
};

}  // namespace weir::columnar::detail
