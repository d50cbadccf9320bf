#include "weir/columnar/json/json_template.h"

#include <utility>

#include "weir/columnar/json/json_scan.h"

namespace weir::columnar::detail {

namespace {

constexpr size_t kTemplatesMax = 16;
// A miss, with the learning that follows it, costs about as much as this many matches save.
constexpr size_t kTemplateMissCost = 4;
constexpr size_t kTemplateMissCostMax = 256;
constexpr size_t kTemplatePauseRecords = 4096;

// In these functions the zero behind the record ends every scan, and null means that the value is left to the general parser.

inline bool has_template_text(const char* at, const char* text, size_t bytes) {
  for (;; at += kBlockBytes, text += kBlockBytes, bytes -= kBlockBytes) {
    const size_t equal = first_marked(load_block(at) != load_block(text));
    if (equal >= bytes) return true;
    if (equal < kBlockBytes) return false;
  }
}

// `at` is the opening quote.
inline const char* skip_gap_string(const char* at, const char* limit, StringScanner& scanner, bool& is_plain) {
  is_plain = true;
  for (++at;; at += 2) {
    at = scanner.find_special(at, limit);
    if (*at == '"') return at + 1;
    if (*at != '\\' || at[1] < ' ' || at[1] > '~') return nullptr;
    is_plain = false;
  }
}

// A number, true, false or null. The column that reads it validates it.
inline const char* skip_gap_token(const char* begin) {
  for (const char* at = begin;; at += kBlockBytes) {
    const ByteBlock block = load_block(at);
    const auto is_digit = (block - '0') <= 9;
    const auto is_letter = ((block | ' ') - 'a') <= 'z' - 'a';
    const size_t length = first_marked(~(is_digit | is_letter | (block == '-') | (block == '.') | (block == '+')));
    if (length < kBlockBytes) return at + length == begin ? nullptr : at + length;
  }
}

// Brackets are only counted, as in the general parser.
const char* skip_gap_container(const char* at, const char* limit, bool& is_ascii) {
  StringScanner scanner;
  for (size_t depth = 0;;) {
    const auto c = static_cast<unsigned char>(*at);
    if (c == '"') {
      bool is_plain = false;
      at = skip_gap_string(at, limit, scanner, is_plain);
      if (at == nullptr) return nullptr;
      continue;
    }
    ++at;
    if (c == '{' || c == '[') {
      ++depth;
    } else if (c == '}' || c == ']') {
      if (--depth == 0) break;
    } else if (c == '\\' || c > '~' || (c < ' ' && c != '\n' && c != '\r' && c != '\t')) {
      return nullptr;
    }
  }
  is_ascii = is_ascii && scanner.is_ascii();
  return at;
}

}  // namespace

uint32_t JsonTemplate::add_gap(std::string_view record, size_t begin, size_t end) {
  const size_t bytes = begin - learned_bytes_;
  is_within_limits_ = is_within_limits_ && steps_.size() < kGapsMax && text_.size() + bytes <= kTextBytesMax;
  if (!is_within_limits_) return 0;
  text_.insert(text_.size() - kPaddingBytes, record.substr(learned_bytes_, bytes));
  steps_.push_back({static_cast<uint32_t>(bytes), end != begin});
  learned_bytes_ = end;
  return static_cast<uint32_t>(steps_.size() - 1);
}

bool JsonTemplate::match(std::string_view record, JsonGap* gaps, bool& is_ascii) const {
  const char* at = record.data();
  const char* const limit = record.data() + record.size() + kPaddingBytes;
  const char* text = text_.data();
  StringScanner scanner;
  is_ascii = true;
  for (const Step step : steps_) {
    if (!has_template_text(at, text, step.text_bytes)) return false;
    text += step.text_bytes;
    at += step.text_bytes;
    const char* const begin = at;
    bool is_plain_string = false;
    if (step.has_value) {
      if (*at == '"')
        at = skip_gap_string(at, limit, scanner, is_plain_string);
      else if (*at == '{' || *at == '[')
        at = skip_gap_container(at, limit, is_ascii);
      else
        at = skip_gap_token(at);
      if (at == nullptr) return false;
    }
    *gaps++ = {begin, at, is_plain_string};
  }
  is_ascii = is_ascii && scanner.is_ascii();
  return at == record.data() + record.size();
}

const JsonTemplate* JsonTemplates::match(std::string_view record, bool& is_ascii) {
  if (paused_records_ > 0) {
    --paused_records_;
    return nullptr;
  }
  for (size_t i = 0; i < templates_.size(); ++i) {
    if (!templates_[i]->match(record, gaps_.data(), is_ascii)) continue;
    if (miss_cost_ > 0) --miss_cost_;
    if (i == 0) return templates_[0].get();
    std::swap(templates_[i], templates_[i - 1]);
    return templates_[i - 1].get();
  }
  miss_cost_ += kTemplateMissCost;
  if (miss_cost_ > kTemplateMissCostMax) {
    miss_cost_ = 0;
    paused_records_ = kTemplatePauseRecords;
  }
  return nullptr;
}

void JsonTemplates::add(JsonTemplate learned) {
  if (templates_.size() == kTemplatesMax) templates_.pop_back();
  templates_.push_back(std::make_unique<JsonTemplate>(std::move(learned)));
}

}  // namespace weir::columnar::detail
