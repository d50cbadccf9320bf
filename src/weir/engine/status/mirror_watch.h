// Tells the engine's topic readers which mirrored topics are outdated or incomplete.
//
// Owner: Engine, on its shard.
//
// Invariants: it polls only while ClusterMembership::mirrored_topics is not empty. Its warnings quote no error, because errors
// contain the addresses of the source.
#pragma once

#include <vector>

#include "weir/admin/mirrors.h"
#include "weir/engine/context.h"
#include "weir/runtime/task_group.h"
#include "weir/streams/source/topic_readers.h"

namespace weir::engine {

class MirrorWatch {
 public:
  MirrorWatch(EngineContext& context, streams::TopicReaders& readers)
      : context_(context), readers_(readers), tasks_(context.env.executor) {}

  // Call it before the first job starts, and when the membership has changed.
  void check();
  // Call it after EngineContext::stop was triggered.
  Task<void> close();

 private:
  static Task<void> run(MirrorWatch* self);
  void on_status(const std::vector<admin::MirrorStatus>& mirrors, MonoTime asked);
  void publish();

  EngineContext& context_;
  streams::TopicReaders& readers_;
  streams::SourceLogEnds ends_;
  streams::TopicConditions conditions_;
  MonoTime schemas_at_{INT64_MIN};
  bool is_polling_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::engine
