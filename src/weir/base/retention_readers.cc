#include "weir/base/retention_readers.h"

#include <algorithm>

#include "weir/base/sink_id.h"
#include "weir/base/split.h"
#include "weir/base/text.h"

namespace weir {

// The transactional ID of a sink in the schema `sql` has the same prefix.
bool is_sql_reader_group(std::string_view group) { return group.starts_with(kSqlReaderPrefix) && !is_sink_id(group); }

RetentionReaders::RetentionReaders(std::string_view list) {
  while (!list.empty()) {
    if (const std::string_view entry = trim(take_part(list, ',')); !entry.empty()) entries_.emplace_back(entry);
  }
  std::ranges::sort(entries_);
  entries_.erase(std::ranges::unique(entries_).begin(), entries_.end());
}

bool RetentionReaders::covers(std::string_view group) const {
  return std::ranges::any_of(entries_, [group](std::string_view entry) {
    // The group in which a sink records its commits has an offset in the topic that the sink writes.
    return is_prefix(entry) ? group.starts_with(entry.substr(0, entry.size() - 1)) && !is_sink_id(group) : group == entry;
  });
}

}  // namespace weir
