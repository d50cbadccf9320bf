// The job of scenario "views": counts records by writer, reports the total externally, and copies the records to another topic.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "checkers/violation.h"
#include "weir/chain/log_topic.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"

namespace weir::streams {
class TopicSink;
class View;
}  // namespace weir::streams

namespace weir::sim {

// State that survives the job's machine.
struct ViewsUnderTest {
  std::string topic;
  runtime::Endpoint broker;
  bool planted_position_before_state = false;
  bool planted_send_before_sync = false;
  bool planted_resend_blindly = false;
  std::string copies;  // the topic that the sink writes to
  std::function<void(const char* point)> reached;
  chain::LogTopic state_topic;  // without a name, the state is in a directory; its ID is zero until the log is initialized

  uint64_t told = 0;  // the highest count reported externally
  uint64_t epochs_told = 0;
  std::optional<Violation> violation;
  const streams::View* view = nullptr;       // while the job runs
  const streams::TopicSink* sink = nullptr;  // likewise

  void violate(const char* checker, std::string message);
  // Record counts by writer; empty while the job is down.
  std::optional<std::map<uint32_t, uint64_t>> counts() const;
  // Whether the sink has nothing left to send.
  bool has_sent_all() const;
};

// Runs the job until it ends. `ended` is told whether a disk failed. With a state topic, the job follows the log for a while and
// then takes it over, whether or not its owner is alive. A rival does not set ViewsUnderTest::view and ViewsUnderTest::sink.
runtime::Task<void> run_views(runtime::Environment env, ViewsUnderTest* views, bool is_rival, runtime::StopToken stop,
                              std::function<void(bool disk_failed)>* ended);

}  // namespace weir::sim
