#include "weir/streams/job/part_progress.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

constexpr size_t kRangesNamedMax = 3;

// One view may be reached on several paths.
void inherit_issues(std::vector<RowIssue> issues, const std::string& from, std::vector<RowIssue>& into) {
  for (RowIssue& issue : issues) {
    if (issue.view.empty()) issue.view = from;
    const auto is_same = [&](const RowIssue& known) { return known.kind == issue.kind && known.view == issue.view; };
    if (std::ranges::none_of(into, is_same)) into.push_back(std::move(issue));
  }
}

void inherit_lag(const PartStatus& mirrored, const std::string& from, PartStatus& into) {
  const bool is_known = into.behind_records >= 0 && mirrored.behind_records >= 0;
  into.behind_records = is_known ? into.behind_records + mirrored.behind_records : -1;
  into.is_catching_up = into.is_catching_up || mirrored.is_catching_up;
  // Without the reason: the owner of this part may not be allowed to see what that view reads.
  if (mirrored.failure && !into.failure)
    into.failure = Error(ErrorCode::kUnavailable, fmt::format("it reads \"{}\", which has stopped", from));
}

}  // namespace

PartProgress::PartProgress(const std::vector<const Part*>& parts, const std::vector<SourceDefinition>& sources)
    : sources_(sources), watermarks_(sources.size(), Watermark::unknown()), read_(sources.size()) {
  for (const Part* const part : parts) {
    std::vector<Input> inputs;
    std::set<size_t> sources_below;
    std::set<size_t> parts_below;
    for (const std::string& name : part->inputs()) {
      if (const auto source = std::ranges::find(sources, name, &SourceDefinition::name); source != sources.end()) {
        inputs.push_back({true, static_cast<size_t>(source - sources.begin())});
        sources_below.insert(inputs.back().number);
        continue;
      }
      const auto below = std::ranges::find_if(members_, [&](const Member& other) { return other.part->name() == name; });
      WEIR_ASSERT(below != members_.end(), part->name(), name);
      inputs.push_back({false, static_cast<size_t>(below - members_.begin())});
      sources_below.insert(below->sources_below.begin(), below->sources_below.end());
      parts_below.insert(below->parts_below.begin(), below->parts_below.end());
      parts_below.insert(inputs.back().number);
    }
    Member& member = members_.emplace_back();
    member.part = part;
    member.inputs = std::move(inputs);
    member.sources_below.assign(sources_below.begin(), sources_below.end());
    member.parts_below.assign(parts_below.begin(), parts_below.end());
  }
}

void PartProgress::restored() {
  Frontier unused;
  for (size_t part = 0; part < members_.size(); ++part) {
    Member& member = members_[part];
    prepare(part, unused);
    member.published = member.watermark;
    member.issues.restored(member.part->losses());
  }
}

void PartProgress::note_read(size_t source, PartitionIndex partition, Offset first, Offset last) {
  read_[source].try_emplace(partition, OffsetRange{first, last}).first->second.last = last;
}

Watermark PartProgress::watermark_of(Input input) const {
  if (input.is_source) return watermarks_[input.number];
  const Member& member = members_[input.number];
  const PartStatus* const mirrored = member.part->mirrored();
  return mirrored != nullptr ? mirrored->watermark : member.watermark;
}

void PartProgress::prepare(size_t part, Frontier& at) {
  Member& member = members_[part];
  member.watermark = {};
  at.inputs.clear();
  for (const Input input : member.inputs) member.watermark.merge(at.inputs.emplace_back(watermark_of(input)));
  at.watermark = member.watermark.for_alerts();
}

// The record itself where it is known, else what the epoch read.
std::string PartProgress::location(const Member& member, const LostRows& rows) const {
  const bool has_one_topic = member.sources_below.size() == 1 && std::ranges::none_of(member.parts_below, [&](size_t below) {
                               return members_[below].part->mirrored() != nullptr;
                             });
  if (rows.record && has_one_topic) return location_of(sources_[member.sources_below.front()].topic, *rows.record);
  std::string text;
  size_t named = 0;
  for (const size_t source : member.sources_below) {
    for (const auto& [partition, range] : read_[source]) {
      if (++named > kRangesNamedMax) return text + "; and other partitions";
      text += text.empty() ? "detected while reading " : "; ";
      text += location_of(sources_[source].topic, {partition, range.first});
      if (range.last != range.first) text += fmt::format(" to {}", range.last);
    }
  }
  return text;
}

void PartProgress::publish(size_t part) {
  Member& member = members_[part];
  member.published = member.watermark;
  const RowLosses losses = member.part->losses();
  if (member.issues.has_new(losses))
    member.issues.publish(losses, location(member, losses.late), location(member, losses.failed));
  else
    member.issues.publish(losses, "", "");
}

void PartProgress::end_epoch() {
  for (auto& ranges : read_) ranges.clear();
}

PartStatus PartProgress::status(size_t part, PartStatus of_sources) const {
  const Member& member = members_[part];
  if (const PartStatus* const mirrored = member.part->mirrored()) return *mirrored;
  PartStatus status = std::move(of_sources);
  status.watermark = member.published;
  status.issues = member.issues.all();
  for (const size_t number : member.parts_below) {
    const Member& below = members_[number];
    const PartStatus* const mirrored = below.part->mirrored();
    inherit_issues(mirrored != nullptr ? mirrored->issues : below.issues.all(), below.part->name(), status.issues);
    if (mirrored != nullptr) inherit_lag(*mirrored, below.part->name(), status);
  }
  return status;
}

}  // namespace weir::streams
