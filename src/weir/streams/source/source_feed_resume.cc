// Moves the positions of a SourceFeed past the gaps of its topics.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "weir/streams/source/source_feed.h"
#include "weir/streams/source/topic_bounds.h"

namespace weir::streams {

using runtime::Task;

namespace {

std::string resume_position_text(const ResumePosition& from) {
  switch (from.kind) {
    case ResumePosition::Kind::kEarliest: return "the earliest offsets";
    case ResumePosition::Kind::kLatest: return "the latest offsets";
    case ResumePosition::Kind::kTimestamp: return "a timestamp";
    case ResumePosition::Kind::kOffsets: return "given offsets";
  }
  return {};
}

}  // namespace

Task<Result<std::vector<SourceFeed::PassedGap>>> SourceFeed::pass_gaps(std::optional<ResumePosition> from,
                                                                       client::Patience patience) {
  std::vector<std::pair<Topic*, PassedGap>> found;
  for (const std::unique_ptr<Topic>& topic : topics_) {
    Result<std::optional<PassedGap>> gap = co_await find_way_past_gap(topic.get(), from, patience);
    topic->start_error.reset();
    if (!gap) {
      topic->start_error = gap.error().within("cannot check the offsets of topic \"" + topic->scan.topic + "\"");
      co_return fail(gap.error());
    }
    if (*gap) found.emplace_back(topic.get(), std::move(**gap));
  }
  std::vector<PassedGap> passed;
  for (auto& [topic, gap] : found) {
    move_past(*topic, gap);
    passed.push_back(std::move(gap));
  }
  co_return passed;
}

Task<Result<std::optional<SourceFeed::PassedGap>>> SourceFeed::find_way_past_gap(const Topic* topic,
                                                                                 std::optional<ResumePosition> from,
                                                                                 client::Patience patience) {
  LogPositions positions;
  for (const auto& [partition, at] : topic->partitions) {
    if (at.taken.next != kNoOffset) positions[partition] = at.taken;
  }
  client::Cluster* const cluster = &readers_.cluster();
  WEIR_CO_TRY(const std::optional<InputGap> input,
              co_await find_input_gap(cluster, topic->scan.topic, topic->scan.id, std::move(positions), patience));
  if (!input || (input->gap.needs_position() && !from)) co_return std::optional<PassedGap>();
  PassedGap passed{.sources = topic->sources,
                   .topic = input->topic.id,
                   .partition_count = input->topic.partition_count,
                   .next = input->gap.next,
                   .description = input->gap.description};
  if (from) {
    Result<LogPositions> chosen = co_await resolve_resume_position(cluster, &*input, *from, patience);
    if (!chosen && chosen.error().code() == ErrorCode::kInvalidArgument) co_return std::optional<PassedGap>();
    if (!chosen) co_return fail(chosen.error());
    passed.next = std::move(*chosen);
    passed.description += "; resumed from " + resume_position_text(*from);
  }
  co_return std::optional(std::move(passed));
}

// The partitions are added again, because one that no longer exists would hold back the watermark.
void SourceFeed::move_past(Topic& topic, const PassedGap& gap) {
  const std::vector<StoredPosition> before = positions();
  topic.partitions.clear();
  topic.scan.id = gap.topic;
  for (const size_t source : topic.sources) watermarks_[source].remove_partitions();
  std::vector<StoredPosition> kept;
  for (StoredPosition stored : before) {
    Position& at = stored.position;
    if (std::ranges::count(topic.sources, at.source) == 0) continue;
    at.topic = gap.topic;
    if (std::cmp_less(at.partition.value(), gap.partition_count))
      kept.push_back(stored);
    else
      removed_positions_.push_back({{at.source, Uuid(), at.partition, kNoOffset, kNoLeaderEpoch}, kNoTime});
  }
  restore(kept);
  for (const auto& [partition, position] : gap.next) state(topic, partition).taken = position;
}

}  // namespace weir::streams
