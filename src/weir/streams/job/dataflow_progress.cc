#include "weir/streams/job/dataflow_progress.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "weir/base/assert.h"

namespace weir::streams {
namespace {

constexpr size_t kRangesNamedMax = 3;

// Skips duplicates, because one view may be reached by several paths.
void inherit_issues(std::vector<RowIssue> issues, const std::string& from, std::vector<RowIssue>& into) {
  for (RowIssue& issue : issues) {
    if (issue.view.empty()) issue.view = from;
    const auto is_same = [&](const RowIssue& known) { return known.kind == issue.kind && known.view == issue.view; };
    if (std::ranges::none_of(into, is_same)) into.push_back(std::move(issue));
  }
}

void inherit_lag(const DataflowStatus& upstream_status, const std::string& from, DataflowStatus& into) {
  const bool is_known = into.records_lag >= 0 && upstream_status.records_lag >= 0;
  into.records_lag = is_known ? into.records_lag + upstream_status.records_lag : -1;
  into.is_catching_up = into.is_catching_up || upstream_status.is_catching_up;
  for (const InputWarning& warning : upstream_status.input_warnings) add_input_warning(into.input_warnings, {warning.summary});
  // Omits the reason: the owner of this dataflow may not be allowed to see the inputs of that view.
  if (upstream_status.failure && !into.failure)
    into.failure = Error(ErrorCode::kUnavailable, fmt::format("it reads \"{}\", which has stopped", from));
}

// A source that is reached by several paths is reported with the earliest of its times.
void add_source_time(SourceTime time, std::vector<SourceTime>& into) {
  const auto at = std::ranges::lower_bound(into, time.source, {}, &SourceTime::source);
  if (at == into.end() || at->source != time.source)
    into.insert(at, std::move(time));
  else if (time.idle_clock < at->idle_clock)
    *at = std::move(time);
}

}  // namespace

DataflowProgress::DataflowProgress(const std::vector<const Dataflow*>& dataflows, const std::vector<SourceDefinition>& sources)
    : sources_(sources), times_(sources.size()), read_(sources.size()) {
  for (const Dataflow* const dataflow : dataflows) {
    std::vector<Input> inputs;
    std::set<size_t> upstream_sources;
    std::set<size_t> upstream_dataflows;
    for (const std::string& name : dataflow->inputs()) {
      if (const auto source = std::ranges::find(sources, name, &SourceDefinition::name); source != sources.end()) {
        const IdleDefault reader = dataflow->idle_default();
        inputs.push_back({true, static_cast<size_t>(source - sources.begin()), static_cast<size_t>(reader)});
        std::vector<IdleDefault>& readers = times_[inputs.back().number].readers;
        if (std::ranges::count(readers, reader) == 0) readers.push_back(reader);
        upstream_sources.insert(inputs.back().number);
        continue;
      }
      const auto below = std::ranges::find_if(members_, [&](const Member& other) { return other.dataflow->name() == name; });
      WEIR_ASSERT(below != members_.end(), dataflow->name(), name);
      inputs.push_back({false, static_cast<size_t>(below - members_.begin())});
      upstream_sources.insert(below->upstream_sources.begin(), below->upstream_sources.end());
      upstream_dataflows.insert(below->upstream_dataflows.begin(), below->upstream_dataflows.end());
      upstream_dataflows.insert(inputs.back().number);
    }
    Member& member = members_.emplace_back();
    member.dataflow = dataflow;
    member.inputs = std::move(inputs);
    member.upstream_sources.assign(upstream_sources.begin(), upstream_sources.end());
    member.upstream_dataflows.assign(upstream_dataflows.begin(), upstream_dataflows.end());
  }
}

void DataflowProgress::on_restored() {
  publish_watermarks();
  for (Member& member : members_) member.issues.on_restored(member.dataflow->dropped_rows());
}

void DataflowProgress::publish_watermarks() {
  Frontier unused;
  for (size_t dataflow = 0; dataflow < members_.size(); ++dataflow) {
    prepare(dataflow, unused);
    members_[dataflow].published = members_[dataflow].watermark;
  }
}

void DataflowProgress::on_records_read(size_t source, PartitionIndex partition, Offset first, Offset last) {
  read_[source].try_emplace(partition, OffsetRange{first, last}).first->second.last = last;
}

void DataflowProgress::set_watermark(size_t source, IdleDefault reader, const Watermark& watermark, const SourceTime& time) {
  times_[source].watermarks[static_cast<size_t>(reader)] = watermark;
  times_[source].times[static_cast<size_t>(reader)] = time;
}

void DataflowProgress::add_source_times(const Member& member, std::vector<SourceTime>& into) const {
  if (const DataflowStatus* const upstream_status = member.dataflow->upstream_status()) {
    for (const SourceTime& time : upstream_status->sources) add_source_time(time, into);
  }
  for (const Input input : member.inputs) {
    if (!input.is_source) continue;
    SourceTime time = times_[input.number].times[input.reader];
    time.source = sources_[input.number].name;
    add_source_time(std::move(time), into);
  }
}

Watermark DataflowProgress::watermark_of(Input input) const {
  if (input.is_source) return times_[input.number].watermarks[input.reader];
  const Member& member = members_[input.number];
  const DataflowStatus* const upstream_status = member.dataflow->upstream_status();
  return upstream_status != nullptr ? upstream_status->watermark : member.watermark;
}

void DataflowProgress::prepare(size_t dataflow, Frontier& at) {
  Member& member = members_[dataflow];
  member.watermark = {};
  at.inputs.clear();
  for (const Input input : member.inputs) member.watermark.merge(at.inputs.emplace_back(watermark_of(input)));
  at.watermark = member.watermark.for_alerts();
}

// The location of the record itself if it is known, and otherwise the offset ranges that the epoch read.
std::string DataflowProgress::location(const Member& member, const DroppedRows& rows) const {
  const bool has_one_topic =
      member.upstream_sources.size() == 1 && std::ranges::none_of(member.upstream_dataflows, [&](size_t below) {
        return members_[below].dataflow->kind() == DataflowKind::kViewCopy;
      });
  if (rows.record && has_one_topic) return location_of(sources_[member.upstream_sources.front()].topic, *rows.record);
  std::string text;
  size_t named = 0;
  for (const size_t source : member.upstream_sources) {
    for (const auto& [partition, range] : read_[source]) {
      if (++named > kRangesNamedMax) return text + "; and other partitions";
      text += text.empty() ? "detected while reading " : "; ";
      text += location_of(sources_[source].topic, {partition, range.first});
      if (range.last != range.first) text += fmt::format(" to {}", range.last);
    }
  }
  return text;
}

void DataflowProgress::publish(size_t dataflow, bool is_held) {
  Member& member = members_[dataflow];
  if (!is_held) member.published = member.watermark;
  member.issues.set_held(is_held);
  const DroppedRowCounts dropped = member.dataflow->dropped_rows();
  if (member.issues.has_new_issues(dropped))
    member.issues.publish(dropped, location(member, dropped.late), location(member, dropped.untimed),
                          location(member, dropped.failed));
  else
    member.issues.publish(dropped, "", "", "");
}

void DataflowProgress::end_epoch() {
  for (auto& ranges : read_) ranges.clear();
}

DataflowStatus DataflowProgress::status(size_t dataflow, DataflowStatus source_status) const {
  const Member& member = members_[dataflow];
  if (const DataflowStatus* const upstream_status = member.dataflow->upstream_status()) return *upstream_status;
  DataflowStatus status = std::move(source_status);
  status.watermark = member.published;
  status.issues = member.issues.all();
  status.edit_offsets = member.issues.edit_offsets();
  add_source_times(member, status.sources);
  for (const size_t number : member.upstream_dataflows) {
    const Member& below = members_[number];
    add_source_times(below, status.sources);
    const DataflowStatus* const upstream_status = below.dataflow->upstream_status();
    inherit_issues(upstream_status != nullptr ? upstream_status->issues : below.issues.all(), below.dataflow->name(),
                   status.issues);
    if (upstream_status != nullptr) inherit_lag(*upstream_status, below.dataflow->name(), status);
  }
  return status;
}

}  // namespace weir::streams
