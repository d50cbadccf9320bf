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
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace weir::columnar::detail {

// The text in one gap of a template.
struct JsonGap {
  const char* begin = nullptr;
  const char* end = nullptr;
  bool is_plain_string = false;  // a string without escapes
};

class JsonTemplate {
 public:
  static constexpr size_t kGapsMax = 512;
  static constexpr size_t kTextBytesMax = size_t{16} << 10;
  // The bytes that must be readable behind a record. The first of them must be zero.
  static constexpr size_t kPaddingBytes = 32;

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
  uint32_t add_gap(std::string_view record, size_t begin, size_t end);
  bool is_within_limits() const { return is_within_limits_; }

  // Fills one entry of `gaps` for each gap. `is_ascii` is set to true only if all values are ASCII.
  bool match(std::string_view record, JsonGap* gaps, bool& is_ascii) const;

 private:
  struct Step {
    uint32_t text_bytes;  // before the gap
    bool has_value;
  };

  std::vector<Step> steps_;
  std::string text_ = std::string(kPaddingBytes, '\0');  // of all steps, followed by padding
  size_t learned_bytes_ = 0;                             // the end of the last gap in the record that is being learned
  bool is_within_limits_ = true;
};

// The templates of the most frequent kinds of records. If too few records match, as when many fields are optional, it pauses, so
// that such a topic costs little more than the general parser alone.
class JsonTemplates {
 public:
  // Returns the template that matches `record`, or null. See JsonTemplate::match.
  const JsonTemplate* match(std::string_view record, bool& is_ascii);
  // The gaps of the last match.
  std::span<const JsonGap> gaps() const { return gaps_; }
  // Whether a template should be learned from the record that has just failed to match.
  bool wants_template() const { return paused_records_ == 0; }
  void add(JsonTemplate learned);

 private:
  std::vector<std::unique_ptr<JsonTemplate>> templates_;  // roughly by descending frequency
  std::vector<JsonGap> gaps_ = std::vector<JsonGap>(JsonTemplate::kGapsMax);
  size_t miss_cost_ = 0;  // raised by a miss and lowered by a match
  size_t paused_records_ = 0;
};

}  // namespace weir::columnar::detail
