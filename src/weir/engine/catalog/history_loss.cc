#include "weir/engine/catalog/history_loss.h"

#include <algorithm>
#include <functional>
#include <set>

#include <fmt/format.h>

#include "weir/base/function_ref.h"
#include "weir/streams/plan_properties.h"
#include "weir/streams/source/table_start.h"
#include "weir/streams/window_starts.h"

namespace weir::engine {
namespace {

using streams::PlanNode;

struct ComparedDataflow {
  DataflowDefinition dataflow;
  const StateHistory* history;  // null if it starts without state
};

Names leaves_below_temporal_joins(const PlanNode& plan, streams::TemporalMatch::Kind kind, LookupSide side) {
  Names names;
  visit_steps_once(plan, [&](const PlanNode& join) {
    if (!join.temporal || join.temporal->kind != kind) return;
    visit_steps_once(*join.inputs[static_cast<size_t>(side)], [&](const PlanNode& step) { names.insert(step.name); });
  });
  return names;
}

std::vector<ComparedDataflow> old_dataflows(const Objects& before, const ObjectEntry& old) {
  std::vector<ComparedDataflow> found;
  std::set<const ObjectEntry*> seen;
  for (std::vector<const ObjectEntry*> open{&old}; !open.empty();) {
    const ObjectEntry* const entry = open.back();
    open.pop_back();
    if (entry == nullptr || before.dataflow(*entry) == nullptr || !seen.insert(entry).second) continue;
    found.push_back({*before.dataflow(*entry), &entry->history});
    for (const streams::ViewLayout& view : found.back().dataflow.views) open.push_back(before.input_of(*entry, view.name));
  }
  return found;
}

std::vector<ComparedDataflow> next_dataflows(const LossContext& context, const DataflowDefinition& wanted) {
  std::vector<ComparedDataflow> found{{wanted, nullptr}};
  Names seen = context.lossy;
  for (size_t i = 0; i < found.size(); ++i) {
    for (const streams::ViewLayout& view : std::vector(found[i].dataflow.views)) {
      if (!context.next.definitions.has_dataflow(view.name) || !seen.insert(view.name).second) continue;
      const ObjectEntry& entry = *context.next.entry(view.name);
      found.push_back({context.next.definitions.for_job(view.name, entry.recipe.not_inlined),
                       context.new_dataflows.contains(view.name) ? nullptr : &entry.history});
    }
  }
  return found;
}

TopicOffsets offsets_of_topic(const std::vector<TopicOffsets>& topics, const std::string& topic, size_t partitions_min) {
  const auto found = std::ranges::find(topics, topic, &TopicOffsets::topic);
  TopicOffsets offsets = found == topics.end() ? TopicOffsets{topic} : *found;
  offsets.offsets.resize(std::max(offsets.offsets.size(), partitions_min));
  return offsets;
}

// Skips the records that belong to a dropped table.
TopicOffsets after_table_start(TopicOffsets first, const streams::SourceDefinition& source) {
  for (size_t i = 0; source.table_start != nullptr && i < source.table_start->offsets.size(); ++i) {
    if (source.table_start->offsets[i] <= (i < first.offsets.size() ? first.offsets[i] : 0)) continue;
    first.offsets.resize(std::max(first.offsets.size(), i + 1));
    first.offsets[i] = source.table_start->offsets[i];
  }
  return first;
}

// How much later than the time of a record `time` can be, in the rows of `input` that the record contributes to.
std::optional<int64_t> lifetime_us(const columnar::Expression& time, const PlanNode& input,
                                   const streams::SourceDefinition& source) {
  std::optional<streams::ShiftedColumn> at = streams::as_shifted_column(streams::without_due_time(time));
  for (const PlanNode* step = &input; at; step = step->inputs[0].get()) {
    if (step->kind == PlanNode::Kind::kSource) {
      const bool is_time = at->column == source.time_column || step->schema->fields[at->column].name == "_timestamp";
      return step->name == source.name && is_time ? std::optional(at->shift_us) : std::nullopt;
    }
    if (step->kind == PlanNode::Kind::kWindow && step->window_kind != PlanNode::WindowKind::kSession) {
      const size_t window_start = step->inputs[0]->schema->fields.size();
      if (at->column >= window_start) at = {step->time_column, at->shift_us + (at->column > window_start ? step->window_us : 0)};
      continue;
    }
    if ((step->kind != PlanNode::Kind::kMap && step->kind != PlanNode::Kind::kGroup) || at->column >= step->columns.size()) break;
    const int64_t shift_us = at->shift_us;
    at = streams::as_shifted_column(*step->columns[at->column]);
    if (at) at->shift_us += shift_us;
  }
  return std::nullopt;
}

std::string missing_offsets_text(const std::string& name, const TopicFacts& topic, size_t partition, int64_t from) {
  return fmt::format("topic \"{}\" lacks offsets {} to {}{}", name, from, topic.partitions[partition].start - 1,
                     topic.partitions.size() == 1 ? "" : fmt::format(" of partition {}", partition));
}

class LossFinder {
 public:
  explicit LossFinder(const LossContext& context) : context_(context), facts_(context.facts) {}

  std::string compare(const ComparedDataflow& old, const ComparedDataflow& next) {
    if (next.history != nullptr && next.history->built_us == old.history->built_us) return "";
    bool shares_input = std::ranges::find_first_of(old.dataflow.views, next.dataflow.views, {}, &streams::ViewLayout::name,
                                                   &streams::ViewLayout::name) != old.dataflow.views.end();
    for (const streams::SourceDefinition& source : next.dataflow.sources) {
      const auto was = std::ranges::find(old.dataflow.sources, source.name, &streams::SourceDefinition::name);
      if (source.name == context_.copied_table && was != old.dataflow.sources.end()) {
        shares_input = true;
        if (std::string loss = lost_in_copy(old, *was); !loss.empty()) return loss;
      }
      if (std::ranges::count(old.dataflow.sources, source.topic, &streams::SourceDefinition::topic) == 0) continue;
      shares_input = true;
      std::string loss =
          next.history == nullptr ? lost_records(old, next.dataflow, source) : later_start(old, next, source.topic);
      if (!loss.empty()) return loss;
    }
    if (!shares_input) return "";
    if (old.history->edited_us != 0) return "its earlier results were computed by another definition";
    return changed_lookup(old, next.dataflow);
  }

  // For a sink that has yet to deliver rows which `old` has computed.
  std::string abandoned_topic(const ComparedDataflow& old, const std::vector<ComparedDataflow>& later) const {
    for (const streams::SourceDefinition& source : old.dataflow.sources) {
      if (source.name != context_.copied_table && !is_read_by(later, source.topic))
        return fmt::format("it no longer reads topic \"{}\"", source.topic);
    }
    return "";
  }

  std::string abandoned_history(const ComparedDataflow& old, const std::vector<ComparedDataflow>& later) {
    for (const streams::SourceDefinition& source : old.dataflow.sources) {
      if (source.name == context_.copied_table || source.name == context_.truncated_table || is_read_by(later, source.topic))
        continue;
      if (old.history->edited_us != 0 || !lost_records(old, old.dataflow, source).empty())
        return fmt::format("it no longer reads topic \"{}\", from which its results cannot be computed again", source.topic);
    }
    return "";
  }

  // The old plan is unknown, so each new one stands in for it.
  std::string compare(const StateHistory& old, const std::vector<ComparedDataflow>& later) {
    for (const TopicOffsets& first : old.first) {
      if (!is_read_by(later, first.topic) && !remains_readable(first))
        return "it does not read an input of the earlier sink, which has been dropped or has lost records";
    }
    for (const ComparedDataflow& next : later) {
      const ComparedDataflow was{next.dataflow, &old};
      for (const streams::SourceDefinition& source : next.dataflow.sources) {
        if (!std::ranges::contains(old.first, source.topic, &TopicOffsets::topic)) continue;
        const TopicOffsets first = offsets_of_topic(old.first, source.topic, 0);
        if (is_captured_again(next.dataflow, source, first)) continue;
        if (after_table_start(first, source) != first)
          return fmt::format("table \"{}\" was created again without its rows", source.name);
        std::string loss =
            next.history == nullptr ? lost_records(was, next.dataflow, source) : later_start(was, next, source.topic);
        if (!loss.empty()) return loss;
      }
      if (std::string loss = old.lookup_ends.empty() ? "" : changed_lookup(was, next.dataflow); !loss.empty()) return loss;
    }
    return old.edited_us == 0 ? "" : "the earlier results were computed by another definition";
  }

 private:
  // Whether the table of a database has a new topic, which begins with a snapshot of all of its rows.
  bool is_captured_again(const DataflowDefinition& reader, const streams::SourceDefinition& source, const TopicOffsets& first) {
    const sql::ObjectPtr table = context_.next.catalog.find(source.name);
    if (table == nullptr || table->parent.empty() || (!source.key.empty() && needs_every_record(reader, source))) return false;
    const TopicFacts& topic = facts_.topic(source.topic);
    return topic.state != TopicFacts::State::kUnknown && topic.id != first.id &&
           std::ranges::all_of(topic.partitions, [](const TopicFacts::Partition& one) { return one.start == 0; });
  }

  // Whether the records from `first` on can still be queried, or there are none.
  bool remains_readable(const TopicOffsets& first) {
    const TopicFacts& topic = facts_.topic(first.topic);
    if (topic.state != TopicFacts::State::kPresent) return topic.state == TopicFacts::State::kAbsent && first.id.is_zero();
    const TopicOffsets all = offsets_of_topic({first}, first.topic, topic.partitions.size());
    const auto are_within = [&](int64_t TopicFacts::Partition::* bound) {
      return std::ranges::equal(topic.partitions, all.offsets, std::less_equal(), bound);
    };
    const auto reads_it = [&](const ObjectEntry& entry) {
      const streams::SourceDefinition* const source = context_.next.definitions.source(entry.name);
      return source != nullptr && source->topic == first.topic && after_table_start(all, *source) == all;
    };
    return (first.id.is_zero() || first.id == topic.id) && are_within(&TopicFacts::Partition::start) &&
           (are_within(&TopicFacts::Partition::end) || std::ranges::any_of(context_.next.file.objects, reads_it));
  }

  static bool is_read_by(const std::vector<ComparedDataflow>& dataflows, const std::string& topic) {
    return std::ranges::any_of(dataflows, [&](const ComparedDataflow& one) {
      return std::ranges::contains(one.dataflow.sources, topic, &streams::SourceDefinition::topic);
    });
  }

  static std::string later_start(const ComparedDataflow& old, const ComparedDataflow& next, const std::string& topic) {
    const TopicOffsets now = offsets_of_topic(next.history->first, topic, 0);
    const TopicOffsets first = offsets_of_topic(old.history->first, topic, now.offsets.size());
    const bool is_other_topic = !first.id.is_zero() && first.id != now.id && next.history->built_us > old.history->built_us;
    if (!is_other_topic && now.compacted <= first.compacted &&
        std::equal(now.offsets.begin(), now.offsets.end(), first.offsets.begin(), std::less_equal()))
      return "";
    return fmt::format("view \"{}\" has not read the older records of topic \"{}\"", next.dataflow.name, topic);
  }

  std::string lost_in_copy(const ComparedDataflow& old, const streams::SourceDefinition& table) {
    if (table.key.empty() || !needs_every_record(old.dataflow, table)) return lost_records(old, old.dataflow, table);
    return fmt::format("the copy of table \"{}\" lacks the earlier versions of its rows", table.name);
  }

  std::string lost_records(const ComparedDataflow& old, const DataflowDefinition& next, const streams::SourceDefinition& source) {
    const TopicFacts& topic = facts_.topic(source.topic);
    const DataflowFacts running = facts_.dataflow(old.dataflow.name);
    const TopicOffsets first = offsets_of_topic(old.history->first, source.topic, topic.partitions.size());
    if (topic.state == TopicFacts::State::kUnknown)
      return fmt::format("the offsets of topic \"{}\" could not be read", source.topic);
    if (topic.state == TopicFacts::State::kAbsent)
      return first.id.is_zero() && !running.has_read ? "" : fmt::format("topic \"{}\" does not exist", source.topic);
    if (!first.id.is_zero() && first.id != topic.id) return fmt::format("topic \"{}\" was recreated or restored", source.topic);
    int64_t unread = first.compacted;
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const TopicFacts::Partition& partition = topic.partitions[i];
      if (source.range.starts_at_log_end && partition.end > first.offsets[i])
        return fmt::format("source \"{}\" has start = 'latest'", source.name);
      if (partition.start <= first.offsets[i]) continue;
      unread = 0;  // they may have been among the deleted offsets
      if (partition.first_ms && are_unneeded(old.dataflow, source.topic, *partition.first_ms, running)) continue;
      return missing_offsets_text(source.topic, topic, i, first.offsets[i]);
    }
    if (running.has_gap) return "a topic that it reads has lost records, or was recreated";
    if (needs_every_record(next, source) && facts_.is_compacted({source.topic, unread}))
      return fmt::format("compaction may have removed records of topic \"{}\"", source.topic);
    return "";
  }

  // Whether the records up to this timestamp were never read, or have expired from the result. The target of a sink keeps them.
  bool are_unneeded(const DataflowDefinition& dataflow, const std::string& topic, int64_t until_ms,
                    const DataflowFacts& running) const {
    return std::ranges::all_of(dataflow.sources, [&](const streams::SourceDefinition& source) {
      if (source.topic != topic || (source.range.since_ms && until_ms < *source.range.since_ms)) return true;
      if (!dataflow.is_view() && !dataflow.is_alert()) return false;
      if (have_fired(dataflow, source, until_ms, running)) return true;
      std::set<const PlanNode*> seen;
      for (std::vector<const PlanNode*> open{dataflow.plan().get()}; !open.empty();) {
        const PlanNode& step = *open.back();
        open.pop_back();
        if (!seen.insert(&step).second || has_expired(step, source, until_ms, running)) continue;
        if (step.name == source.name) return false;
        for (const streams::PlanPtr& input : step.inputs) open.push_back(input.get());
      }
      return true;
    });
  }

  // An alert that only forwards records needs them during its delay.
  bool have_fired(const DataflowDefinition& dataflow, const streams::SourceDefinition& source, int64_t until_ms,
                  const DataflowFacts& running) const {
    const auto* const alert = std::get_if<alert::Definition>(&dataflow.definition);
    if (alert == nullptr || alert->delay_us == 0 || !streams::is_append_only(*alert->plan)) return false;
    const int64_t clock_us =
        running.watermark == streams::kNoTime ? context_.now_us : std::min(running.watermark, context_.now_us);
    return until_ms < clock_us / 1000 - alert->delay_us / 1000 - source.delay_us / 1000;
  }

  bool has_expired(const PlanNode& step, const streams::SourceDefinition& source, int64_t until_ms,
                   const DataflowFacts& running) const {
    if (step.valid_until == nullptr) return false;
    const std::optional<int64_t> lifetime = lifetime_us(*step.valid_until, *step.inputs[0], source);
    const int64_t clock_us = step.ttl_us == 0 ? context_.now_us : running.watermark;
    return lifetime && until_ms < clock_us / 1000 - *lifetime / 1000 - source.delay_us / 1000;
  }

  std::string changed_lookup(const ComparedDataflow& old, const DataflowDefinition& next) {
    const auto tables = lookup_sources(context_.next, next, LookupSide::kTable);
    for (const streams::SourceDefinition& table : lookup_sources(context_.before, old.dataflow, LookupSide::kTable)) {
      const auto same = std::ranges::find(tables, table.name, &streams::SourceDefinition::name);
      const std::optional<int64_t> first_lookup_ms = first_lookup(old.dataflow, next);
      if (!first_lookup_ms) break;
      const TopicFacts& topic = facts_.topic(table.topic);
      const TopicOffsets ends = offsets_of_topic(old.history->lookup_ends, table.topic, topic.partitions.size());
      bool is_changed = topic.state != TopicFacts::State::kPresent || (!ends.id.is_zero() && ends.id != topic.id) ||
                        (same != tables.end() && same->topic != table.topic);
      for (size_t i = 0; i < topic.partitions.size(); ++i) {
        // Weir sets the timestamps of a table, so they show whether it was filled before the first lookup.
        const bool was_filled = table.is_table && topic.partitions[i].newest_ms.value_or(INT64_MAX) < *first_lookup_ms;
        is_changed = is_changed || (topic.partitions[i].end != ends.offsets[i] && !was_filled);
      }
      if (is_changed) return fmt::format("\"{}\" has changed since earlier rows were looked up in it", table.name);
    }
    return "";
  }

  // The timestamp of the first record that was looked up and would be read again. Nullopt if there is none.
  std::optional<int64_t> first_lookup(const DataflowDefinition& old, const DataflowDefinition& next) {
    std::optional<int64_t> first_ms;
    for (const streams::SourceDefinition& source : lookup_sources(context_.before, old, LookupSide::kRows)) {
      const auto now = std::ranges::find(next.sources, source.name, &streams::SourceDefinition::name);
      if (now != next.sources.end() && now->topic != source.topic && source.name != context_.copied_table) continue;
      const TopicFacts& topic = facts_.topic(source.topic);
      if (topic.state == TopicFacts::State::kUnknown) return INT64_MIN;
      for (const TopicFacts::Partition& partition : topic.partitions) {
        const int64_t ms = partition.start == 0 ? partition.first_ms.value_or(INT64_MIN) : INT64_MIN;
        if (partition.end > 0) first_ms = std::min(ms, first_ms.value_or(ms));
      }
    }
    return first_ms;
  }

  const LossContext& context_;
  InputFacts& facts_;
};

}  // namespace

std::string find_gap(const Objects& objects, const ObjectEntry& saved, InputFacts& facts) {
  const auto positions = facts.stopped.find(saved.job);
  if (positions == facts.stopped.end()) return "";
  for (const streams::SourceDefinition& source : objects.dataflow(saved)->sources) {
    const TopicFacts& topic = facts.topic(source.topic);
    const TopicOffsets first = offsets_of_topic(saved.history.first, source.topic, topic.partitions.size());
    const auto is_in_topic = [&](const auto& position) { return position.first.first == topic.id; };
    if (!first.id.is_zero() && first.id != topic.id && std::ranges::none_of(positions->second, is_in_topic))
      return fmt::format("topic \"{}\" is unavailable, or was recreated or restored without its unread records", source.topic);
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const auto position = positions->second.find({topic.id, i});
      const int64_t next = position == positions->second.end() ? first.offsets[i] : position->second;
      if (next < topic.partitions[i].start)
        return missing_offsets_text(source.topic, topic, i, next) + ", which were deleted while it was paused";
    }
  }
  return "";
}

std::string find_loss(const LossContext& context, const ObjectEntry& old, const DataflowDefinition& wanted) {
  const std::vector<ComparedDataflow> earlier = old_dataflows(context.before, old);
  const std::vector<ComparedDataflow> later = next_dataflows(context, wanted);
  const auto has = [](const std::vector<ComparedDataflow>& all, const ComparedDataflow& one) {
    return std::ranges::any_of(all, [&](const ComparedDataflow& other) { return other.dataflow.name == one.dataflow.name; });
  };
  LossFinder finder(context);
  const bool has_unsent_records =
      streams::is_append_only(*earlier.front().dataflow.plan()) && context.facts.dataflow(old.name).has_undelivered_rows;
  for (const ComparedDataflow& was : earlier) {
    if (std::string loss = has_unsent_records ? finder.abandoned_topic(was, later) : ""; !loss.empty()) return loss;
    if (context.lossy.contains(was.dataflow.name)) continue;
    const bool remains = has(later, was);
    for (const ComparedDataflow& next : later) {
      // The work of a dataflow can only have moved out of one that is no longer read, or into one that was not read before.
      if (was.dataflow.name != next.dataflow.name && remains && has(earlier, next)) continue;
      if (std::string loss = finder.compare(was, next); !loss.empty()) return loss;
    }
  }
  return old.has_dropped_input() ? "" : finder.abandoned_history(earlier.front(), later);
}

Histories histories_of(const Objects& objects, const ObjectEntry& entry) {
  Histories histories;
  for (const ComparedDataflow& one : old_dataflows(objects, entry)) {
    StateHistory& history = histories[one.dataflow.name] = *one.history;
    history.table_ends.clear();
    for (const streams::SourceDefinition& source : one.dataflow.sources) {
      auto first = std::ranges::find(history.first, source.topic, &TopicOffsets::topic);
      if (first == history.first.end()) first = history.first.insert(first, {source.topic});  // an earlier release lists none
      *first = after_table_start(*first, source);
    }
  }
  return histories;
}

std::string find_loss(const LossContext& context, const Histories& old, const DataflowDefinition& wanted) {
  std::vector<ComparedDataflow> later = next_dataflows(context, wanted);
  if (!context.new_dataflows.contains(wanted.name)) later.front().history = &context.next.entry(wanted.name)->history;
  Histories gone = old;
  std::erase_if(later, [&](const ComparedDataflow& view) {
    const auto was = gone.find(view.dataflow.name);
    const bool is_kept = view.history != nullptr && was != gone.end() && was->second.built_us == view.history->built_us;
    if (is_kept) gone.erase(was);
    return is_kept;
  });
  LossFinder finder(context);
  for (const auto& [name, history] : gone) {
    if (std::string loss = finder.compare(history, later); !loss.empty()) return loss;
  }
  return "";
}

std::vector<streams::SourceDefinition> lookup_sources(const Objects& objects, const DataflowDefinition& dataflow,
                                                      LookupSide side) {
  Names seen = leaves_below_temporal_joins(*dataflow.plan(), streams::TemporalMatch::Kind::kCurrent, side);
  std::vector<streams::SourceDefinition> sources;
  std::ranges::copy_if(dataflow.sources, std::back_inserter(sources),
                       [&](const auto& source) { return seen.contains(source.name); });
  std::vector<streams::ViewLayout> open;
  std::ranges::copy_if(dataflow.views, std::back_inserter(open), [&](const auto& view) { return seen.contains(view.name); });
  for (size_t i = 0; i < open.size(); ++i) {
    if (!objects.definitions.has_dataflow(open[i].name)) continue;
    const DataflowDefinition view = objects.definitions.for_job(open[i].name, std::nullopt);
    sources.insert(sources.end(), view.sources.begin(), view.sources.end());
    std::ranges::copy_if(view.views, std::back_inserter(open), [&](const auto& read) { return seen.insert(read.name).second; });
  }
  return sources;
}

bool needs_every_record(const DataflowDefinition& dataflow, const streams::SourceDefinition& source) {
  return source.key.empty() || source.skips_tombstones ||
         leaves_below_temporal_joins(*dataflow.plan(), streams::TemporalMatch::Kind::kVersion, LookupSide::kTable)
             .contains(source.name);
}

}  // namespace weir::engine
