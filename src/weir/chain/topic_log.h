// A log of atomic frames in a topic with one partition. A frame counts only if its writer had read all frames before it, so the
// order of the partition fences stale writers.
//
// Owner: one task at a time. Other tasks may call only interrupt() and the const functions. Call close() before destruction.
//
// Format: docs/formats/chain.md.
//
// Errors: transient errors are retried until the deadline. kUnknownTopicId: the topic was deleted or replaced, or no complete
// cycle is left in it. kOffsetOutOfRange: unread frames were trimmed; read again with a new TopicLog.
// kUnknownTopicOrPartition: no ID was given, and the topic does not exist. append() can return these errors too.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/chain/log_topic.h"

namespace weir::chain {

enum class FrameKind : uint8_t {
  kData = 1,
  kTakeover = 2,  // a new owner; the body is defined by the user of the log
  kRelease = 3,   // the owner has stopped
  kReset = 4,     // begins an attempt to initialize the log, and discards earlier attempts
};

struct Frame {
  FrameKind kind = FrameKind::kData;
  SharedBytes body;
  bool begins_cycle = false;
  TimestampMs timestamp = kNoTimestamp;  // the writer's clock
};

// A cycle is a run of frames from which a reader can restore everything. Readers start at the newest complete cycle, and earlier
// records are deleted after a delay. The first complete cycle initializes the log.
struct NewFrame {
  FrameKind kind = FrameKind::kData;
  std::vector<ByteView> parts = {};  // of the body; valid until append() resolves
  bool begins_cycle = false;
  bool completes_cycle = false;  // the last cycle that was begun, by this or an earlier writer
};

struct LogOptions;
struct Bookmark;

class TopicLog {
 public:
  // `cluster` outlives the log.
  TopicLog(client::Cluster& cluster, LogTopic topic);
  TopicLog(client::Cluster& cluster, LogTopic topic, const LogOptions& options);
  ~TopicLog();

  // Returns the next frame, or nullopt at the deadline and after interrupt(). If the log is not initialized, reading starts at
  // offset 0; otherwise it starts with a frame that begins a cycle. If the first cycle is complete but its writer failed before
  // naming the base, only a reader with LogTopic::start begins there.
  Task<Result<std::optional<Frame>>> read(client::Patience patience);
  // Makes a waiting read() return. Without one, the next read() returns at once.
  void interrupt();
  // Asks the leader for the end of the log, for read_until().
  Task<Result<Offset>> end_offset(client::Patience patience);
  // Like read(), but returns nullopt only once all records before `end` have been read. Errors: also kDeadlineExceeded.
  Task<Result<std::optional<Frame>>> read_until(Offset end, client::Patience patience);

  // Appends frames after the last one that this object has read or appended, and resolves once all of them count; read() does not
  // return them. Without frames, it appends an empty link, which confirms that no other writer has appended. Also trims the log.
  //
  // Errors: kProducerFenced if a link of another writer came first, in which case a prefix of the frames may count and reading
  // continues with that link. After kDeadlineExceeded and kCancelled any prefix may count; read() then returns those that do.
  // Until then they fence this writer too, except for a single kRelease frame. A single frame that is fenced does not count.
  Task<Result<void>> append(std::vector<NewFrame> frames, client::Patience patience);

  // The offset at which the newest complete cycle begins, as far as read or appended. Nullopt if the log is not initialized.
  std::optional<Offset> base() const;
  // The number of records that the leader last reported beyond those that were read; -1 if unknown.
  int64_t lag() const;
  // When the leader last reported that no unread record exists.
  std::optional<MonoTime> at_end_since() const;
  // When the last successful append() was called. No other writer had appended at that time.
  std::optional<MonoTime> confirmed_at() const;
  // Why the leader cannot be reached, while a call is retrying.
  std::optional<Error> transient_error() const;

  Task<void> close();

  // The point up to which this object has read or appended. Null before the first frame. Also valid after close().
  std::shared_ptr<const Bookmark> bookmark() const;
  // Continues where another object for the same topic has stopped. It must be the first call.
  void seek(const Bookmark& bookmark);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace weir::chain
