// Tells the engine's topic readers which mirrored topics are outdated or incomplete.
//
// Owner: Engine, on its shard.
//
// Invariants: it polls only while a mirror copies, and once after check(). Its warnings quote no error, because errors
// contain the addresses of the source.
#pragma once

#include <map>
#include <optional>
#include <string>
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

  // Call it when a mirror may have been created.
  void check();
  // Call it after EngineContext::stop was triggered.
  Task<void> close();

 private:
  // The lag of a busy topic is never 0, so the copy is compared with earlier end offsets of the source.
  struct Progress {
    std::map<PartitionIndex, Offset> target;
    MonoTime target_set_at;
    std::optional<MonoTime> reached_at;  // the target_set_at of the last target that was reached

    void update(const admin::MirrorTopicStatus& topic, MonoTime now);
    bool is_behind(const admin::MirrorTopicStatus& topic, MonoTime now) const;
  };

  static Task<void> run(MirrorWatch* self);
  void on_status(const std::vector<admin::MirrorStatus>& mirrors);
  void on_unknown_status();
  void publish(streams::TopicConditions conditions);

  EngineContext& context_;
  streams::TopicReaders& readers_;
  std::map<std::string, Progress> topics_;
  bool is_polling_ = false;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::engine
