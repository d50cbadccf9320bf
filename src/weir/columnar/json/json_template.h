// Templates of JSON records. A producer writes the same text around its values in every record:
//
//   {"type":_,"person":null,"bid":{"price":_,"url":_}}
//
// JsonReader learns a template from a record that it has parsed and validated. A later record that consists of the same text,
// with a well-formed value in each gap, has the same structure, so it needs neither an index nor a lookup of its names.
//
// Owner: one JsonReader.
//
// Invariants: a template matches only records whose structure the general parser accepts too, provided that they are valid UTF-8.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/padded_text.h"

namespace weir::columnar::detail {

// The text in one gap of a template.
struct JsonGap {
  enum class Kind : uint8_t {
    kOther,        // not validated
    kPlainString,  // without escapes
    kDigits,       // an integer of at most 16 digits, without a sign or a leading zero
    kNull,
    kMatchedObject,  // accepted by the gap's ObjectMatcher
  };
  const char* begin = nullptr;
  const char* end = nullptr;
  Kind kind = Kind::kOther;
};

// Matches the objects in one gap against templates of its own, so that their variety does not multiply the record's templates.
class ObjectMatcher {
 public:
  virtual ~ObjectMatcher() = default;
  // Like JsonTemplate::match.
  virtual const char* match(const char* at, bool& is_ascii) = 0;
};

class JsonTemplate {
 public:
  static constexpr size_t kGapsMax = 512;
  static constexpr size_t kTextBytesMax = size_t{16} << 10;
  // The bytes that must be readable behind a record. The first of them must be zero.
  static constexpr size_t kPaddingBytes = kTextPaddingBytes;

  // A column whose value extends from the start of one gap to the end of another.
  struct Target {
    uint32_t column;
    uint32_t first_gap;
    uint32_t last_gap;
  };
  std::vector<Target> targets;
  std::vector<uint32_t> true_columns;  // JsonColumn::Kind::kPresence
  std::vector<uint32_t> null_columns;

  // Appends the text of `record` up to `begin`, and a gap for the value that ends at `end`. An empty gap only marks a position.
  // Returns the index of the gap. The last gap must be an empty one at the end of the record.
  uint32_t add_gap(std::string_view record, size_t begin, size_t end, ObjectMatcher* objects = nullptr);
  size_t gap_count() const { return steps_.size(); }
  bool is_within_limits() const { return is_within_limits_; }

  // Matches the text from `at` on, and returns the end of the match or null. Fills one entry of `gaps` for each gap. Clears
  // `is_ascii` if a value is not ASCII.
  const char* match(const char* at, JsonGap* gaps, bool& is_ascii) const;

 private:
  struct Step {
    uint32_t text_bytes;  // before the gap
    bool has_value;
    ObjectMatcher* objects;
  };

  std::vector<Step> steps_;
  std::string text_ = std::string(kPaddingBytes, '\0');  // of all steps, followed by padding
  size_t learned_bytes_ = 0;                             // the end of the last gap in the record that is being learned
  bool is_within_limits_ = true;
};

}  // namespace weir::columnar::detail
