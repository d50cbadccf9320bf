#include "weir/engine/ddl/index_updater.h"

#include <algorithm>
#include <iterator>

namespace weir::engine {
namespace {

void set_indexes_of_job(const RunningJob& job, const sql::Catalog& catalog) {
  for (const DataflowDefinition& dataflow : job.spec().dataflows) {
    streams::View* const view = dataflow.is_view() ? job.view(dataflow.name) : nullptr;
    const sql::ObjectPtr object = catalog.find(dataflow.name);
    // The previous version of a replaced view may have other columns.
    if (view == nullptr || object == nullptr || object->plan == nullptr || *object->plan->schema != view->schema()) continue;
    std::vector<std::vector<size_t>> indexes;
    for (const sql::ObjectPtr& index : catalog.indexes_of(dataflow.name)) indexes.push_back(index->key);
    view->set_indexes(std::move(indexes));
  }
}

}  // namespace

void IndexUpdater::update(JobManager& running) {
  const Objects& objects = store_.objects();
  JobIds jobs = running.take_added_jobs();
  if (std::exchange(indexed_version_, store_.version()) != store_.version()) {
    std::set<sql::ObjectPtr> indexes;
    for (const ObjectEntry& entry : objects.file.objects) {
      if (entry.kind == sql::ObjectKind::kIndex) indexes.insert(objects.catalog.find(entry.name));
    }
    std::vector<sql::ObjectPtr> changed;
    std::ranges::set_symmetric_difference(indexes, indexes_, std::back_inserter(changed));
    indexes_ = std::move(indexes);
    for (const sql::ObjectPtr& index : changed) {
      const ObjectEntry* const view = index->reads.empty() ? nullptr : objects.entry(index->reads.front());
      if (view != nullptr) jobs.insert({view->job, view->serving_job()});
    }
  }
  for (const uint64_t id : jobs) {
    if (const RunningJob* const job = running.find(id)) set_indexes_of_job(*job, objects.catalog);
  }
}

}  // namespace weir::engine
