// The stored state of a Notifier. It shares the alert's metadata table, so every alert has the same tables.
//
// Owner: Notifier. Performs no I/O.
//
// Format: docs/formats/alert-state.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/alert/definition.h"
#include "weir/alert/firing/firing_store.h"

namespace weir::alert {

// A column that was only renamed counts as the same.
bool has_same_key_encoding(const Definition& before, const Definition& now);
// The key that the row of an earlier firing has under `now`, or nullopt if it lacks a column.
std::optional<std::string> converted_key(const Row& row, const Definition& now);

class NotifierState {
 public:
  // The first byte of a key. The other keys of the table begin with a lowercase letter.
  enum class Kind : char {
    kHeld = 'H',       // by subject: a silenced `firing` whose row exists
    kWatched = 'W',    // by subject: a `firing` to withdraw when its row disappears
    kWithdrawn = 'X',  // by firing: one to withdraw when its attempt has ended
    kOpen = 'O',       // by key: a notified `firing` whose row exists; `data` has the deduplication keys of its incidents
    kIncident = 'I',   // by deduplication key: the `count` of open keys; `data` is the record of the first `firing`; `time` is
                       // that of the last reminder
    kGroup = 'G',      // by deduplication key: the `count` of members, and the `time` of the message
    kMember = 'M',     // by deduplication key and number: a queued `firing`; `data` is its key
    kLimit = 'L',      // `data` has a time and a number of messages for each minute of the last hour
    kSummary = 'S',    // the `count` of suppressed firings and the `time` of the summary; `firing` has its ID and the first time
    kExample = 'E',    // by number: `data` is the record of a suppressed `firing`
    kResend = 'Z',     // not stored: the timer of a RESEND, which follows those of withdrawals
  };
  struct Entry {
    int64_t count = 0;
    TimestampUs time = 0;
    FiringKey firing = {};
    std::string data = {};
  };

  // A subject is a key, or one row of it. The entry of a row has a `count` of 1, and its key as `data`.
  static std::string row_subject(const FiringKey& firing);

  // `metadata` must outlive this object.
  explicit NotifierState(streams::Table& metadata) : metadata_(metadata) {}

  std::optional<Entry> find(Kind kind, std::string_view name = {}) const;
  // Like find(), and erases the entry.
  std::optional<Entry> take(Kind kind, std::string_view name = {});
  void put(Kind kind, std::string_view name, const Entry& entry);
  // The names of all entries of a kind, sorted.
  std::vector<std::string> names(Kind kind) const;

  // Copies the state of an alert that was defined as `before`, converting its keys and rows.
  void inherit(const NotifierState& old, const FiringStore& old_firings, const Definition& before, const Definition& now);

 private:
  streams::Table& metadata_;
};

}  // namespace weir::alert
