// The part of SourceFeed that lets a new job begin with the current rows of its tables.
#include <algorithm>
#include <ranges>
#include <utility>

#include "weir/streams/decode/format_decoder.h"
#include "weir/streams/source/source_feed.h"
#include "weir/streams/source/superseded_scan.h"

namespace weir::streams {
namespace {

bool has_passed(const LogPositions& positions, const EndOffsets& ends) {
  return std::ranges::all_of(std::views::enumerate(ends), [&](const auto& entry) {
    const auto& [index, end] = entry;
    const auto position = positions.find(PartitionIndex(static_cast<int32_t>(index)));
    return end == Offset(0) || (position != positions.end() && position->second.next >= end);
  });
}

}  // namespace

void SourceFeed::omit_superseded_records(const std::string& name, const TableEnds& ends) {
  const auto is_table = [&](size_t source) { return !sources_[source].key.empty() && !sources_[source].skips_tombstones; };
  for (const std::unique_ptr<Topic>& topic : topics_) {
    if (topic->scan.topic == name && std::ranges::all_of(topic->sources, is_table)) topic->table_ends = ends;
  }
}

bool SourceFeed::lacks_omitted_changes() const {
  return std::ranges::any_of(topics_, [&](const std::unique_ptr<Topic>& topic) {
    if (!topic->table_ends || !may_read_change_events(sources_[topic->sources.front()])) return false;
    if (!topic->table_ends->offsets) return !topic->reached_at;
    LogPositions taken;
    for (const auto& [partition, state] : topic->partitions) taken[partition] = state.taken;
    return !topic->reached_at && !has_passed(taken, *topic->table_ends->offsets);
  });
}

Task<void> SourceFeed::find_omitted_records(runtime::StopToken stop) {
  for (const std::unique_ptr<Topic>& topic : topics_) {
    if (!topic->table_ends) continue;
    SupersededScan request{topic->scan, topic->subscription.sources, {}, topic->table_ends->offsets};
    for (const auto& [partition, state] : topic->partitions) request.start[partition] = state.taken;
    if (request.scan.id.is_zero()) request.scan.id = topic->table_ends->topic;
    if (request.ends && (request.scan.id != topic->table_ends->topic || has_passed(request.start, *request.ends))) continue;
    topic->omitted = co_await find_superseded_records(&readers_, std::move(request), stop);
  }
}

}  // namespace weir::streams
