#include "weir/columnar/json/jsonb_writer.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "weir/columnar/json/json_text.h"
#include "weir/columnar/json/json_value.h"
#include "weir/columnar/json/plain_jsonb.h"
#include "weir/columnar/padded_text.h"

namespace weir::columnar::detail {

namespace {

// Whether the canonical text writes each escape of a quoted string in the same way.
bool has_only_canonical_escapes(std::string_view quoted) {
  constexpr std::string_view kKept = "\"\\bfnrt";
  for (size_t at = quoted.find('\\'); at != std::string_view::npos; at = quoted.find('\\', at + 2)) {
    if (!kKept.contains(quoted[at + 1])) return false;
  }
  return true;
}

}  // namespace

const char* JsonbWriter::match(const char* at, bool& is_ascii) {
  const char* end = nullptr;
  matched_ = templates_.find([&](const JsonbTemplate& one) {
    end = one.input.match(at, gaps_.data(), is_ascii);
    return end != nullptr;
  });
  return end;
}

bool JsonbWriter::add(std::string_view object, ColumnBuilder& into) {
  bool is_ascii = true;
  if (match(object.data(), is_ascii) == object.data() + object.size()) return add_matched(object, into);
  if (!add_json_text(into, object)) return false;
  if (std::optional<JsonbTemplate> learned = templates_.wants_template() ? learn_jsonb_template(object) : std::nullopt) {
    gaps_.resize(std::max(gaps_.size(), learned->input.gap_count()));
    field_ends_.resize(gaps_.size());
    templates_.add(std::move(*learned));
  }
  return true;
}

bool JsonbWriter::make_canonical(JsonGap& gap) {
  const std::string_view value(gap.begin, gap.end);
  std::string text;
  if (value.front() == '{' || value.front() == '[') {
    if (!write_plain_jsonb(value, text)) return false;
  } else if (value.front() == '"') {
    if (has_only_canonical_escapes(value)) return true;
    text = jsonb_text(value).value_or("");
  } else {
    return is_canonical_json_token(value);
  }
  if (text.empty() || rewritten_bytes_ + text.size() > JsonbIndex::kObjectBytesMax) return false;
  // Earlier gaps point into the buffer, so it must not move.
  rewritten_.reserve(JsonbIndex::kObjectBytesMax + kTextPaddingBytes);
  rewritten_.resize(std::max(rewritten_.size(), rewritten_bytes_ + text.size() + kTextPaddingBytes));
  char* const begin = rewritten_.data() + rewritten_bytes_;
  gap = {begin, begin + text.copy(begin, text.size())};
  rewritten_bytes_ += text.size();
  return true;
}

inline char* JsonbWriter::write_matched(char* begin) {
  const JsonGap* const gaps = gaps_.data();
  uint16_t* const field_ends = field_ends_.data();
  const char* text = matched_->text.data();
  const char* const text_end = text + matched_->text_bytes;
  char* out = begin;
  for (const JsonbTemplate::Piece piece : matched_->pieces) {
    out = copy_padded({text, piece.text_bytes}, out);
    text += piece.text_bytes;
    out = copy_padded({gaps[piece.gap].begin, gaps[piece.gap].end}, out);
    field_ends[piece.field] = static_cast<uint16_t>(out - begin + piece.closing_braces);
  }
  return copy_padded({text, text_end}, out);
}

bool JsonbWriter::add_matched(std::string_view object, ColumnBuilder& into) {
  if (object.size() > JsonbIndex::kObjectBytesMax) return add_json_text(into, object);
  rewritten_bytes_ = 0;
  size_t bytes = matched_->text_bytes;
  for (JsonGap& gap : std::span(gaps_).first(matched_->pieces.size())) {
    if (gap.kind == JsonGap::Kind::kOther && !make_canonical(gap)) return add_json_text(into, object);
    bytes += static_cast<size_t>(gap.end - gap.begin);
  }
  into.write_text(bytes + kTextPaddingBytes, [this](char* out) { return write_matched(out); });
  if (bytes <= JsonbIndex::kObjectBytesMax)
    into.jsonb_index().add(into.rows() - 1, matched_->names, std::span(field_ends_).first(matched_->names->size()));
  return true;
}

}  // namespace weir::columnar::detail
