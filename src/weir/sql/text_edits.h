// Replacements of parts of a text. They do not overlap.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "weir/sql/parser/print.h"

namespace weir::sql {

class TextEdits {
 public:
  void replace(Span at, std::string text) { edits_[at.begin] = {at.end, std::move(text)}; }
  void insert(uint32_t at, std::string text) { replace({at, at}, std::move(text)); }
  // Unlike insert(), it keeps an edit that begins at the same place.
  void insert_before(uint32_t at, const std::string& text) {
    edits_.try_emplace(at, at, "").first->second.second.insert(0, text);
  }
  // A quoted name may touch its neighbors.
  void replace_name(const Identifier& old, std::string_view name) {
    replace(old.at, old.is_quoted ? print_quoted_name(name) : print_name(name));
  }
  bool replaces(uint32_t position) const {
    const auto next = edits_.upper_bound(position);
    return next != edits_.begin() && position < std::prev(next)->second.first;
  }
  // The offset in the old text that corresponds to `offset` in the new one.
  size_t original_offset(size_t offset) const {
    size_t copied = 0;
    for (const auto& [begin, edit] : edits_) {
      if (offset < begin - copied) break;
      offset -= begin - copied;
      if (offset < edit.second.size()) return begin;
      offset -= edit.second.size();
      copied = edit.first;
    }
    return copied + offset;
  }
  std::string apply(std::string_view text) const {
    std::string edited;
    size_t copied = 0;
    for (const auto& [begin, edit] : edits_) {
      edited.append(text.substr(copied, begin - copied)).append(edit.second);
      copied = edit.first;
    }
    return edited.append(text.substr(copied));
  }

 private:
  std::map<uint32_t, std::pair<uint32_t, std::string>> edits_;  // the end and the new text, by beginning
};

}  // namespace weir::sql
