// The record of a recovery: where the history of this cluster leaves that of its original. It is stored in the metadata log as
// cluster-wide configuration (docs/formats/recovery.md). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/field_text.h"
#include "weir/base/ids.h"
#include "weir/base/time.h"
#include "weir/base/uuid.h"

namespace weir {

inline constexpr std::string_view kRecoveryStatePrefix = "weir.recovery.state.";
// DescribeConfigs returns the entries with the cluster-wide defaults only if this key is requested.
inline constexpr std::string_view kRecoveryStateKey = "weir.recovery.state";

enum class RecoveryKind : uint8_t { kPromotion, kForcedPromotion, kBackup, kBucket, kSnapshot };
std::string_view name_of(RecoveryKind kind);

struct PartitionFork {
  Offset offset = Offset(0);  // the first offset that does not have a record of the original
  // If a restore has renumbered the records: the offset in the original that corresponds to `offset`.
  Offset renumbered_from = kNoOffset;
  Offset original_end = kNoOffset;  // the last known end of the original's log, if there is one
  friend bool operator==(const PartitionFork&, const PartitionFork&) = default;
};

struct TopicFork {
  std::string name = {};
  Uuid id = {};
  Uuid original_id = {};                       // equals `id`, unless a restore has replaced it
  bool is_emptied = false;                     // the recovery could not bring back its records
  std::vector<PartitionFork> partitions = {};  // by index; one that only the original has forks at 0

  PartitionFork at(PartitionIndex partition) const {
    return std::cmp_less(partition.value(), partitions.size()) ? partitions[static_cast<size_t>(partition.value())]
                                                               : PartitionFork();
  }
  friend bool operator==(const TopicFork&, const TopicFork&) = default;
};

// What a recovery means for a SQL object. The process that runs the object stores it.
struct RecoveryEffect {
  enum class Kind : uint8_t {
    kIncludesLost,  // its result includes these records of an input, which the cluster lacks
    kMayRepeat,     // it processes these records of an input, whose output the original may have sent
    kLacksOutput,   // these records of its own topic were lost, and are not written again
    kLacksInput,    // it was computed again, but `topic` has lost its records
    kMayDiffer,     // it reads the view `topic`, which was recovered to another point than the object itself
    kStopped,       // its target is newer
    kKeepsRows,     // its target keeps the rows that the original has written
    kReadsAgain,    // a source reads its tables again
    kMaySkip,       // the position of a file source and its topic were copied up to different points
  };
  Kind kind = Kind::kIncludesLost;
  std::string topic = {};
  PartitionIndex partition = PartitionIndex(-1);  // -1: no range is known
  Offset first = kNoOffset;
  Offset end = kNoOffset;  // after the last
  friend bool operator==(const RecoveryEffect&, const RecoveryEffect&) = default;
};

// One object can have a list from its job, and another from its connector.
struct ObjectEffects {
  std::string object = {};
  std::string object_kind = {};  // as in SQL, in lower case
  bool is_of_connector = false;
  std::vector<RecoveryEffect> effects = {};
};

struct Recovery {
  Uuid id = {};  // random
  RecoveryKind kind = RecoveryKind::kPromotion;
  int64_t number = 0;  // above those of all recoveries that the cluster knew; see next_recovery_number()
  TimestampMs began_at = 0;
  bool is_open = false;        // the original may still run, so nothing outside is taken from it
  bool is_drill = false;       // it stays open
  bool has_sql_state = false;  // the state of SQL objects was written by the original
  bool has_acls = false;       // a promotion has brought the ACLs of the original
  std::string mirror = {};     // of a promotion
  std::vector<TopicFork> topics = {};
  std::vector<ObjectEffects> objects = {};

  const TopicFork* find_topic(Uuid id) const;
  const TopicFork* find_original_topic(Uuid original_id) const;
  // Whether no record of the original is missing, and the original had stopped.
  bool is_clean() const { return kind == RecoveryKind::kPromotion; }
};
using Recoveries = std::vector<Recovery>;  // oldest first

int64_t next_recovery_number(const Recoveries& known);
// The newest that has brought SQL state from the original; null if there is none.
const Recovery* last_recovery_with_state(const Recoveries& known);
// The oldest promotion that has brought the topic from the original; null if there is none.
const Recovery* first_promotion_of(const Recoveries& known, Uuid topic);
// The newest one if it is open; otherwise null.
const Recovery* open_recovery(const Recoveries& known);
// The form in which a mirror, a backup or a bucket passes an earlier recovery to another cluster: finished, with only its forks.
Recovery inherited(Recovery recovery);

// The configuration entries of a recovery, without its `objects`. Store them in one request.
TextMap recovery_entries(const Recovery& recovery);
// The one of those entries that has `is_open`.
TextMap recovery_header_entry(const Recovery& recovery);
// Replaces the earlier list of that object. Ranges that do not fit an entry are merged into one effect without a range.
TextMap recovery_effects_entry(Uuid recovery, ObjectEffects effects);
bool is_recovery_effects_key(std::string_view key);
// Ignores other keys.
Recoveries parse_recoveries(const TextMap& entries);

}  // namespace weir
