// The effect of a DDL statement on one object.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/object_kind.h"

namespace weir::engine {

struct ObjectChange {
  enum class Action : uint8_t {
    kCreated,
    kReplaced,  // the object's statement changed; any state is retained
    kRebuilt,   // the object's state is recomputed
    kDropped,
    kKept,
    kContinued,  // its state is converted for the new definition
    kRestored,   // a saved version becomes the current one
    kWaiting,    // a sink or an alert stays on its previous version until ACCEPT
  };
  // What a sink or an alert does outside Weir because of the change; with kWaiting, once that is accepted.
  enum class Effect : uint8_t { kNone, kOverwritesRows, kRepeatsRecords, kMayNotify };

  std::string name;
  sql::ObjectKind kind = {};
  Action action = Action::kKept;
  bool loses_records = false;   // its new result lacks history that the old one has
  std::string loss = {};        // the reason
  bool is_from_now_on = false;  // kContinued: the earlier results stay as they were computed
  bool is_saved = false;        // its old version keeps running
  std::string old_name = {};    // kContinued: if a file has renamed it
  Effect effect = Effect::kNone;
  std::string target = {};                    // of a sink: 'topic "a"' or 'table "b"'
  int64_t rows_max = -1;                      // the most rows that the effect applies to; -1 if that is unknown
  std::vector<std::string> description = {};  // all of the above, as sentences
  // For a new alert with receivers.
  int64_t messages_at_once = -1;  // -1 if they were not counted
  std::string start = {};         // that number as a sentence, or why it is unknown
};

inline std::string_view name_of(ObjectChange::Action action) {
  constexpr std::string_view kNames[] = {"created", "replaced", "rebuilt", "dropped", "kept", "continued", "restored", "waiting"};
  return kNames[static_cast<size_t>(action)];
}

inline std::string_view name_of(ObjectChange::Effect effect) {
  constexpr std::string_view kNames[] = {"", "overwrites_rows", "repeats_records", "may_notify"};
  return kNames[static_cast<size_t>(effect)];
}

}  // namespace weir::engine
