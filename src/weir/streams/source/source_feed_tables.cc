// The part of SourceFeed that lets a new job begin with the current rows of its tables.
#include <algorithm>
#include <ranges>
#include <utility>

#include "weir/streams/source/source_feed.h"
#include "weir/streams/source/superseded_scan.h"

namespace weir::streams {

void SourceFeed::set_table_ends(const std::string& name, Uuid id, const std::vector<int64_t>& ends) {
  const auto is_table = [&](size_t source) { return !sources_[source].key.empty() && !sources_[source].skips_tombstones; };
  for (const std::unique_ptr<Topic>& topic : topics_) {
    if (topic->scan.topic != name || !std::ranges::all_of(topic->sources, is_table)) continue;
    topic->table_id = id;
    topic->table_ends.assign_range(ends | std::views::transform([](int64_t end) { return Offset(end); }));
  }
}

Task<void> SourceFeed::find_omitted_records(runtime::StopToken stop) {
  for (const std::unique_ptr<Topic>& topic : topics_) {
    if (!topic->scan.id.is_zero() && topic->scan.id != topic->table_id) continue;
    SupersededScan request{topic->scan, topic->subscription.sources, {}, std::move(topic->table_ends)};
    request.scan.id = topic->table_id;
    for (const auto& [partition, state] : topic->partitions) request.start[partition] = state.taken;
    const auto is_unread = [&](int32_t index) {
      const auto start = request.start.find(PartitionIndex(index));
      const Offset next = start == request.start.end() ? Offset(0) : std::max(start->second.next, Offset(0));
      return next < end_offset_of(request.ends, PartitionIndex(index));
    };
    if (std::ranges::none_of(std::views::iota(0, static_cast<int32_t>(request.ends.size())), is_unread)) continue;
    topic->omitted = co_await find_superseded_records(&readers_, std::move(request), stop);
  }
}

}  // namespace weir::streams
