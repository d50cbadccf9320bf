#include "weir/engine/catalog/lookup_jobs.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "weir/streams/graph.h"
#include "weir/streams/job/input/lookup_order.h"

namespace weir::engine {
namespace {

// The checkpoint topics of the sources below a view. That of a source that is not captured is empty.
std::set<std::string> checkpoint_topics_below(const Objects& objects, std::string_view view) {
  std::set<std::string> topics;
  std::set<std::string_view> seen;
  for (std::vector<std::string_view> open{view}; !open.empty();) {
    const DataflowDefinition* const dataflow = objects.dataflow(open.back());
    open.pop_back();
    if (dataflow == nullptr || !seen.insert(dataflow->name).second) continue;
    for (const streams::SourceDefinition& source : dataflow->sources) topics.insert(source.checkpoint_topic);
    for (const streams::ViewLayout& input : dataflow->views) open.push_back(input.name);
  }
  return topics;
}

// The inputs and the lookups that a job would have.
class PlannedLookups {
 public:
  void add(const Objects& objects, const DataflowDefinition& dataflow, const streams::Graph& graph) {
    for (const streams::SourceDefinition& source : dataflow.sources) {
      const auto [topic, is_new] = topics_.try_emplace({source.topic, source.checkpoint_topic}, inputs_.size());
      if (is_new) add_input({source.checkpoint_topic});
      below_[source.name] = {topic->second};
    }
    for (const streams::ViewLayout& view : dataflow.views) {
      if (below_.try_emplace(view.name, std::set{inputs_.size()}).second) add_input(checkpoint_topics_below(objects, view.name));
    }
    std::set<size_t>& own = below_[dataflow.name];
    for (const std::string& input : graph.inputs()) own.merge(std::set(below_[input]));
    for (const streams::InputLookup& lookup : streams::input_lookups(graph, below_)) {
      inputs_[lookup.rows].tables.insert(lookup.table);
      lookups_.emplace_back(dataflow.name, lookup);
    }
  }

  // The number of dataflows with a lookup that neither a barrier nor a cut orders.
  size_t unordered() const {
    const std::vector<std::set<size_t>> awaited = streams::awaited_tables(inputs_);
    std::set<std::string_view> names;
    for (const auto& [name, lookup] : lookups_) {
      const bool shares_cuts =
          !only_database_[lookup.rows].empty() && only_database_[lookup.rows] == only_database_[lookup.table];
      if (!shares_cuts && !awaited[lookup.rows].contains(lookup.table)) names.insert(name);
    }
    return names.size();
  }

 private:
  void add_input(std::set<std::string> checkpoint_topics) {
    only_database_.push_back(checkpoint_topics.size() == 1 ? *checkpoint_topics.begin() : "");
    checkpoint_topics.erase("");
    inputs_.push_back({.databases = std::move(checkpoint_topics)});
  }

  std::map<std::pair<std::string, std::string>, size_t> topics_;
  streams::InputsByName below_;
  std::vector<streams::LookupInput> inputs_;
  std::vector<std::string> only_database_;  // by input; empty if it has another source
  std::vector<std::pair<std::string_view, streams::InputLookup>> lookups_;
};

// Never includes the first dataflow of the job.
std::set<std::string> dataflows_closing_cycles(const Objects& objects, uint64_t job) {
  std::set<std::string> leaving;
  PlannedLookups staying;
  for (const ObjectEntry& entry : objects.file.objects) {
    const DataflowDefinition* const dataflow = entry.job == job ? objects.dataflow(entry.name) : nullptr;
    if (dataflow == nullptr) continue;
    const streams::Graph graph(*dataflow->plan());
    bool leaves = std::ranges::any_of(graph.inputs(), [&](const std::string& input) { return leaving.contains(input); });
    if (!leaves && !graph.lookups().empty()) {
      PlannedLookups alone;
      PlannedLookups together = staying;
      alone.add(objects, *dataflow, graph);
      together.add(objects, *dataflow, graph);
      leaves = together.unordered() > staying.unordered() + alone.unordered();
    }
    if (leaves)
      leaving.insert(entry.name);
    else
      staying.add(objects, *dataflow, graph);
  }
  return leaving;
}

}  // namespace

void separate_lookup_cycles(Objects& objects, uint64_t first_job) {
  for (uint64_t job = first_job; job < objects.file.next_job; ++job) {
    if (objects.origins.contains(job) || std::ranges::count(objects.file.objects, job, &ObjectEntry::job) < 2) continue;
    const std::set<std::string> leaving = dataflows_closing_cycles(objects, job);
    for (const std::string& name : leaving) objects.entry(name)->job = objects.file.next_job;
    if (!leaving.empty()) ++objects.file.next_job;
  }
}

}  // namespace weir::engine
