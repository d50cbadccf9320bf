#include "weir/columnar/array.h"

#include "weir/base/assert.h"
#include "weir/base/text.h"
#include "weir/columnar/row.h"

namespace weir::columnar {

namespace {

bool is_null_word(std::string_view text) { return equals_ignore_case(text, "null"); }

void append_element(std::string& out, std::string_view text) {
  const bool is_plain =
      !text.empty() && !is_null_word(text) && text.find_first_of("{},\"\\ \t\n\r\f\v") == std::string_view::npos;
  if (is_plain) {
    out += text;
    return;
  }
  out += '"';
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  out += '"';
}

}  // namespace

ColumnPtr elements_of(std::string_view array, TypeKind element) {
  ColumnBuilder builder({.kind = element});
  const Result<void> read = read_cells(array, builder);
  WEIR_ASSERT(read.has_value(), array.size());
  return builder.finish();
}

std::string array_from(const Column& elements) {
  std::string array;
  for (uint32_t i = 0; i < elements.rows; ++i) append_cell(array, elements, i);
  return array;
}

void add_element(std::string_view array, int64_t index, ColumnBuilder& into) {
  const Field element{.name = {}, .type = into.type()};
  for (; index > 0 && !array.empty(); --index) array = skip_cells(array, {&element, 1});
  if (index < 0 || array.empty()) return into.add_null();
  array.remove_suffix(skip_cells(array, {&element, 1}).size());
  const Result<void> read = read_cells(array, into);
  WEIR_ASSERT(read.has_value(), array.size());
}

std::string array_text(std::string_view array, TypeKind element) {
  const ColumnPtr elements = elements_of(array, element);
  std::string text = "{";
  for (uint32_t i = 0; i < elements->rows; ++i) {
    if (i > 0) text += ',';
    if (elements->is_null(i))
      text += "NULL";
    else
      append_element(text, text_of(elements->value(i)));
  }
  return text + "}";
}

std::string array_json(std::string_view array, TypeKind element) {
  const ColumnPtr elements = elements_of(array, element);
  std::string json = "[";
  for (uint32_t i = 0; i < elements->rows; ++i) json += (i > 0 ? ", " : "") + json_of(elements->value(i));
  return json + "]";
}

std::optional<std::vector<std::optional<std::string>>> parse_array(std::string_view text) {
  text = trim(text);
  if (text.size() < 2 || text.front() != '{' || text.back() != '}') return std::nullopt;
  text = text.substr(1, text.size() - 2);
  std::vector<std::optional<std::string>> elements;
  if (trim(text).empty()) return elements;
  for (size_t at = 0;; ++at) {
    while (at < text.size() && text[at] == ' ') ++at;
    std::string element;
    const bool is_quoted = at < text.size() && text[at] == '"';
    if (is_quoted) {
      for (++at; at < text.size() && text[at] != '"'; ++at) {
        if (text[at] == '\\') ++at;
        if (at < text.size()) element += text[at];
      }
      if (at >= text.size()) return std::nullopt;
      ++at;
      while (at < text.size() && text[at] == ' ') ++at;
    } else {
      for (; at < text.size() && text[at] != ','; ++at) {
        if (text[at] == '{' || text[at] == '}' || text[at] == '"') return std::nullopt;
        if (text[at] == '\\' && at + 1 < text.size()) ++at;
        element += text[at];
      }
      element = trim(element);
      if (element.empty()) return std::nullopt;
    }
    if (!is_quoted && is_null_word(element))
      elements.emplace_back(std::nullopt);
    else
      elements.emplace_back(std::move(element));
    if (at >= text.size()) return elements;
    if (text[at] != ',') return std::nullopt;
  }
}

}  // namespace weir::columnar
