#include "weir/cli/input_records.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/text.h"
#include "weir/base/text_decoder.h"
#include "weir/intake/json_scan.h"
#include "weir/intake/record_array.h"
#include "weir/intake/record_splitter.h"

namespace weir::cli {
namespace {

class CsvInputRecords final : public InputRecords {
 public:
  explicit CsvInputRecords(const InputOptions& options) : csv_(options.csv) { csv_.keep_dates(options.written_dates); }

  Result<void> inspect(std::string_view piece) override { return csv_.inspect(piece); }
  Result<void> add(std::string_view piece) override { return csv_.add(piece); }
  Result<std::optional<std::string_view>> next() override { return csv_.next(); }
  uint64_t line() const override { return csv_.line(); }
  std::vector<std::string> notes() const override { return csv_.notes(); }

 private:
  codec::CsvConverter csv_;
};

// One pass over a JSON array.
struct JsonArrayPass {
  TextDecoder decoder;
  std::optional<intake::RecordArray> array;
  intake::RecordSplitter splitter{true};
  uint64_t elements = 0;

  Result<void> add(std::string_view piece) {
    std::string text;
    WEIR_CHECK(decoder.add(piece, text));
    if (!text.empty()) WEIR_CHECK(add_text(text));
    return piece.empty() ? add_text({}) : Result<void>();
  }
  Result<void> add_text(std::string_view text) {
    WEIR_TRY(const std::string part, array ? array->add(text) : Result<std::string>(text));
    splitter.add(part);
    if (text.empty()) splitter.end();
    return {};
  }
  Result<std::optional<std::string_view>> next() {
    WEIR_TRY(const std::optional<std::string_view> value, splitter.next());
    if (!value) return value;
    WEIR_CHECK(intake::check_json(*value));
    ++elements;
    return value;
  }
};

class ArrayInputRecords final : public InputRecords {
 public:
  explicit ArrayInputRecords(const std::string& field) {
    if (!field.empty()) first_.array = second_.array = intake::RecordArray(field);
  }

  Result<void> inspect(std::string_view piece) override {
    WEIR_CHECK(first_.add(piece));
    for (bool has_more = true; has_more;) {
      WEIR_TRY(const std::optional<std::string_view> value, first_.next());
      has_more = value.has_value();
    }
    is_inspected_ = piece.empty();
    return {};
  }
  Result<void> add(std::string_view piece) override {
    if (!is_inspected_) WEIR_CHECK(inspect(piece));
    bytes_ += piece.size();
    is_inspected_ = is_inspected_ || bytes_ >= codec::CsvConverter::kInspectedBytes;
    return second_.add(piece);
  }
  Result<std::optional<std::string_view>> next() override {
    element_ = 0;
    if (!is_inspected_) return std::nullopt;
    WEIR_TRY(const std::optional<std::string_view> value, second_.next());
    if (!value) return value;
    element_ = second_.elements;
    compact_.clear();
    bool in_string = false;
    for (size_t i = 0; i < value->size(); ++i) {
      const char c = (*value)[i];
      in_string = in_string != (c == '"');
      if (in_string || c > ' ') compact_ += c;
      if (c == '\\') compact_ += (*value)[++i];
    }
    return compact_;
  }
  uint64_t line() const override { return (is_inspected_ ? second_ : first_).splitter.line(); }
  uint64_t element() const override { return element_; }
  std::vector<std::string> notes() const override { return second_.array ? second_.array->notes() : std::vector<std::string>(); }

 private:
  JsonArrayPass first_;
  JsonArrayPass second_;
  bool is_inspected_ = false;
  uint64_t bytes_ = 0;
  uint64_t element_ = 0;
  std::string compact_;
};

}  // namespace

std::unique_ptr<InputRecords> make_csv_records(const InputOptions& options) { return std::make_unique<CsvInputRecords>(options); }

std::unique_ptr<InputRecords> make_array_records(const InputOptions& options) {
  return std::make_unique<ArrayInputRecords>(options.records);
}

std::string_view from_first_character(std::string_view head) {
  using namespace std::string_view_literals;
  return head.substr(std::min(head.find_first_not_of(" \t\r\n\0\xEF\xBB\xBF\xFE\xFF"sv), head.size()));
}

std::string input_format_hint(std::string_view name, std::string_view head) {
  const std::string_view text = from_first_character(head);
  if (text.starts_with('[')) {
    // Log lines also start with a bracket, and JSON lines may be arrays.
    const std::string_view first_line = trim(text.substr(0, text.find_first_of("\r\n")));
    const bool has_more_arrays = first_line.ends_with(']') && first_line.size() < trim(text).size();
    if (has_more_arrays || (first_line != "[" && !from_first_character(text.substr(1)).starts_with('{'))) return "";
    return fmt::format("{} looks like a JSON array, but each line is stored as it is; to store each element, use --input json",
                       name);
  }
  const std::string lowercase = ascii_lower(name);
  if (lowercase.ends_with(".geojson"))
    return fmt::format("each line of {} is stored as it is; to store each feature, use --records features", name);
  if (text.starts_with('{') || !(lowercase.ends_with(".csv") || lowercase.ends_with(".tsv") || codec::looks_like_csv(head)))
    return "";
  return fmt::format("{} looks like CSV, but each line is stored as it is; to store each row as a JSON object, use --input csv",
                     name);
}

}  // namespace weir::cli
