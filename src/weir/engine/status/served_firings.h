// The firings of the alerts that this node runs or follows.
#pragma once

#include "weir/engine/job/deployment_reads.h"
#include "weir/engine/system/firing_source.h"

namespace weir::engine {

class ServedFirings final : public FiringSource {
 public:
  explicit ServedFirings(CurrentReads deployment) : deployment_(deployment) {}

  const Objects& objects() const override { return deployment_->objects(); }
  const alert::FiringStore* store_of(std::string_view name) const override {
    const RunningJob* const job = deployment_->serving(name);
    const alert::AlertDataflow* const dataflow = job == nullptr ? nullptr : job->alert(name);
    return dataflow == nullptr ? nullptr : &dataflow->firing_store();
  }
  void keep_loaded(const std::string& name) const override { deployment_->keep_loaded(name); }
  bool is_loading(std::string_view name) const override {
    const ObjectEntry* const entry = objects().entry(name);
    if (entry == nullptr || entry->job == 0) return false;
    if (const RunningJob* const job = deployment_->serving(name)) return !job->is_open() && !job->has_failed();
    const Result<void> loaded = deployment_->check_loaded(name);
    return loaded ? !deployment_->status(name).failure : loaded.error().code() == ErrorCode::kUnavailable;
  }

 private:
  const CurrentReads deployment_;
};

}  // namespace weir::engine
