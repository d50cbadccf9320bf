// Moves the positions of a SourceFeed past the gaps of its topics.
#include <algorithm>
#include <utility>

#include "weir/streams/source/source_feed.h"
#include "weir/streams/source/topic_bounds.h"

namespace weir::streams {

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

Task<Result<std::optional<SourceFeed::PassedGap>>> find_way_past_gap(client::Cluster* cluster, const InputGap* input,
                                                                     std::optional<ResumePosition> from,
                                                                     client::Patience patience) {
  using PassedGap = SourceFeed::PassedGap;
  if ((input->gap.needs_position() || input->is_unreadable) && !from) co_return std::optional<PassedGap>();
  PassedGap passed{.sources = {},
                   .topic = input->topic.id,
                   .partition_count = input->topic.partition_count,
                   .next = input->gap.next,
                   .description = input->gap.description};
  if (from) {
    Result<LogPositions> chosen = co_await resolve_resume_position(cluster, input, *from, patience);
    if (!chosen && chosen.error().code() == ErrorCode::kInvalidArgument) co_return std::optional<PassedGap>();
    if (!chosen) co_return fail(chosen.error());
    passed.next = std::move(*chosen);
    if (input->is_unreadable)
      passed.description = describe_unreadable_gap(*input, passed.next);
    else
      passed.description += "; resumed from " + resume_position_text(*from);
  }
  co_return std::optional(std::move(passed));
}

}  // namespace

Task<Result<std::vector<SourceFeed::PassedGap>>> SourceFeed::pass_gaps(std::optional<ResumePosition> from,
                                                                       client::Patience patience) {
  const auto failed = [](Topic& topic, const Error& error) {
    topic.start_error = error.within("cannot check the offsets of topic \"" + topic.scan.topic + "\"");
    return fail(error);
  };
  std::vector<std::pair<Topic*, InputGap>> inputs;
  for (const std::unique_ptr<Topic>& topic : topics_) {
    LogPositions positions;
    for (const auto& [partition, at] : topic->partitions) positions[partition] = at.taken;
    Result<std::optional<InputGap>> input =
        co_await find_input_gap(&readers_.cluster(), topic->scan.topic, topic->scan.id, positions, patience);
    if (input && !*input && from)
      input = co_await find_unreadable_gap(&readers_.cluster(), topic->scan.topic, std::move(positions), *from, patience);
    if (!input) co_return failed(*topic, input.error());
    topic->start_error.reset();
    if (*input) inputs.emplace_back(topic.get(), std::move(**input));
  }
  // A position that was chosen for a replaced topic must not skip or repeat the records of another one.
  const bool is_any_replaced = std::ranges::any_of(inputs, [](const auto& one) { return one.second.gap.needs_position(); });
  std::vector<std::pair<Topic*, PassedGap>> found;
  for (const auto& [topic, input] : inputs) {
    const bool is_chosen = input.gap.needs_position() || !is_any_replaced;
    Result<std::optional<PassedGap>> gap =
        co_await find_way_past_gap(&readers_.cluster(), &input, is_chosen ? from : std::nullopt, patience);
    if (!gap) co_return failed(*topic, gap.error());
    if (*gap) found.emplace_back(topic, std::move(**gap)).second.sources = topic->sources;
  }
  std::vector<PassedGap> passed;
  for (auto& [topic, gap] : found) {
    move_past(*topic, gap);
    passed.push_back(std::move(gap));
  }
  co_return passed;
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
