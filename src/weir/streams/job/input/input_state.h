// What a job stores about the order of its inputs. It is stored with each dataflow, so that it survives a split of the job, in
// the table of DataflowIssues (docs/formats/epoch-log.md). Performs no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "weir/base/ids.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

class InputState {
 public:
  // Both are 0 if no cut is stored.
  struct CutPosition {
    int64_t number = 0;
    TimestampMs time = 0;
  };

  explicit InputState(Table& table) : table_(table) {}

  // Whether the last epoch was held.
  bool is_held() const;
  void set_held(bool is_held);
  // Of an alert: the last cut that it has read from.
  CutPosition cut(const std::string& checkpoint_topic) const;
  void set_cut(const std::string& checkpoint_topic, CutPosition cut);
  // The checkpoint topics of the captured databases that the dataflow depends on, or nullopt if it never had any.
  std::optional<std::set<std::string>> databases() const;
  void set_databases(const std::set<std::string>& databases);
  // The time before which every record of a keyed source was read, or 0 (delete_repair.h).
  TimestampMs complete_ms(const std::string& topic) const;
  void set_complete_ms(const std::string& topic, TimestampMs time);

 private:
  int64_t number(std::string_view key) const;
  void set_number(std::string_view key, int64_t value);

  Table& table_;
};

}  // namespace weir::streams
