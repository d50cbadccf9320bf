#include "weir/base/field_text.h"

#include "weir/base/split.h"

namespace weir {

void FieldWriter::operator()(std::string_view name, std::string& value) {
  text_.append(name).push_back('=');
  for (const char c : value) {
    if (c == '\\' || c == '\n') text_ += '\\';
    text_ += c == '\n' ? 'n' : c;
  }
  text_ += '\n';
}

void FieldWriter::operator()(std::string_view name, TextMap& values) {
  for (const auto& [key, value] : values) {
    std::string entry = key;
    (*this)(name, entry.append("=").append(value));
  }
}

void FieldReader::operator()(std::string_view name, TextMap& values) const {
  for (const std::string& entry : find(name)) {
    if (const size_t at = entry.find('='); at != std::string::npos) values[entry.substr(0, at)] = entry.substr(at + 1);
  }
}

std::vector<std::string> FieldReader::find(std::string_view name) const {
  std::vector<std::string> values;
  for (std::string_view rest = text_; !rest.empty();) {
    const std::string_view line = take_part(rest, '\n');
    if (!line.starts_with(name) || !line.substr(name.size()).starts_with('=')) continue;
    std::string& value = values.emplace_back();
    for (size_t i = name.size() + 1; i < line.size(); ++i) {
      const bool is_escaped = line[i] == '\\' && i + 1 < line.size();
      if (is_escaped) ++i;
      value += is_escaped && line[i] == 'n' ? '\n' : line[i];
    }
  }
  return values;
}

}  // namespace weir
