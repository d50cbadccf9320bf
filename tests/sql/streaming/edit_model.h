// A view of random_edits.h: its current statements, and a query of what it must contain after its edits.
//
// Record n of the source e has about the time n minutes, and times here are in such minutes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/base/prng.h"

namespace weir::replay {

struct EditedShape;

class EditModel {
 public:
  enum class Outcome : uint8_t { kExact, kNewLimits, kFromNowOn, kRebuilt };

  explicit EditModel(Prng& random);

  // Returns nullopt if the edit that it has drawn does not apply. The model must then be discarded, as after kRebuilt.
  std::optional<Outcome> edit(Prng& random);
  void add_records(int64_t count);
  void advance_watermark(int64_t time);

  const std::string& name() const { return name_; }
  int64_t records() const { return records_; }
  bool accepts_late_records() const;
  // Whether the last edit has left all rows and values as they were.
  bool keeps_readers() const { return keeps_readers_; }
  std::vector<std::string> statements() const;
  std::string expected_query() const;
  std::string reader_query() const;

 private:
  struct Column {
    std::string name;
    std::string function;  // empty without an aggregate
    std::string argument;
    std::string history = argument;          // the argument that applied to each record
    std::optional<int64_t> null_until = {};  // the windows that had closed when it was added
    int64_t addend = 0;
    bool is_fixed = false;
  };

  std::string query(bool is_expected) const;
  std::string value_of(const Column& column, bool is_expected) const;
  Column new_column(Prng& random);
  std::string new_name() { return "c" + std::to_string(++serial_); }
  std::string from_now_on(const std::string& before, const std::string& now) const;
  std::optional<Outcome> edit_names(Prng& random);
  std::optional<Outcome> edit_columns(Prng& random);
  std::optional<Outcome> add_known_aggregate(Column column, Prng& random);
  std::optional<Outcome> edit_conditions(Prng& random);
  std::optional<Outcome> edit_input(Prng& random);
  std::optional<Outcome> edit_limits(Prng& random);

  const EditedShape* shape_;
  std::string name_ = "v";
  std::vector<Column> columns_;
  std::vector<std::string> keys_;
  std::vector<std::string> source_columns_{"n int", "k int", "s text", "v int", "at timestamptz"};
  std::string condition_ = "w <> -1";
  std::string condition_history_ = condition_;
  std::string key_condition_;
  std::string on_time_ = "true";
  std::optional<int64_t> threshold_;
  int64_t limit_ = 10;  // the lateness or the ttl
  int64_t delay_days_ = 1;
  int64_t closed_ = -1000;
  int64_t records_ = 0;
  int64_t serial_ = 0;
  bool is_wide_ = false;
  bool keeps_history_ = false;
  bool keeps_readers_ = false;
};

}  // namespace weir::replay
