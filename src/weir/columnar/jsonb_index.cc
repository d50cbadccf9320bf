#include "weir/columnar/jsonb_index.h"

#include <algorithm>

#include "weir/base/assert.h"

namespace weir::columnar {

void JsonbIndex::add(uint32_t row, const JsonbNames& names, std::span<const uint16_t> ends) {
  WEIR_ASSERT(row >= starts_.size() && ends.size() == names->size(), row, starts_.size(), ends.size());
  const auto list = static_cast<size_t>(std::ranges::find(name_lists_, names) - name_lists_.begin());
  if (list == kNameListsMax) return;
  if (list == name_lists_.size()) name_lists_.push_back(names);
  if (row > starts_.size()) starts_.resize(row, kNone);
  starts_.push_back(static_cast<uint32_t>(entries_.size()));
  entries_.push_back(static_cast<uint16_t>(list));
  entries_.insert(entries_.end(), ends.begin(), ends.end());
}

void JsonbIndex::truncate(uint32_t rows) {
  for (; starts_.size() > rows; starts_.pop_back()) {
    if (starts_.back() != kNone) entries_.resize(starts_.back());
  }
}

std::shared_ptr<const JsonbIndex> JsonbIndex::pick(std::span<const uint32_t> rows) const {
  auto picked = std::make_shared<JsonbIndex>();
  for (uint32_t i = 0; i < rows.size(); ++i) {
    if (!contains(rows[i])) continue;
    const uint16_t* const entry = &entries_[starts_[rows[i]]];
    const JsonbNames& names = name_lists_[entry[0]];
    picked->add(i, names, {entry + 1, names->size()});
  }
  return picked;
}

size_t JsonbIndex::memory_bytes() const {
  return sizeof(*this) + starts_.capacity() * sizeof(uint32_t) + entries_.capacity() * sizeof(uint16_t);
}

JsonbIndex::Lookup::Lookup(const JsonbIndex& index, std::string_view quoted_name)
    : starts_(index.starts_), entries_(index.entries_.data()), name_bytes_(quoted_name.size()) {
  for (size_t list = 0; list < index.name_lists_.size(); ++list) {
    const JsonbNames& names = index.name_lists_[list];
    const auto found = std::ranges::find(*names, quoted_name);
    positions_[list] = found == names->end() ? kNone : static_cast<uint32_t>(found - names->begin());
  }
}

}  // namespace weir::columnar
