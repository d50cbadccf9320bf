// Makes the left input of a lookup wait until its tables have every record that was written before its rows.
//
// For a left topic:
// 1. note the offsets that have arrived in the reader's queue, and the time,
// 2. request a barrier after that time from each table, and wait until the job has read all tables up to it,
// 3. let the job take the records up to those offsets, and repeat with the records that have arrived meanwhile.
// For a left view, ViewAgreement does the same with each version and the time of its arrival.
//
// Owner: InputControl.
//
// Invariants:
// - No input waits for itself, or for an input that waits for it (lookup_order.h).
// - Noted offsets that the job may not take yet have a time, so they cannot skip step 2. Their records wait in the reader's
//   queue, so their watermark waits too.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "weir/streams/job/input/input_set.h"

namespace weir::streams {

class LookupBarriers {
 public:
  explicit LookupBarriers(InputSet& inputs);

  // Adopts and stores the databases of the inputs. Those of a view are known only once it is attached.
  void update_databases();
  bool has_databases() const;
  // Returns the offsets below which the job may take records, or nullopt if the topic waits for no table.
  std::optional<EndOffsets> update_limit(size_t topic);
  // As TopicBarrier::pass(), for all tables that `input` waits for.
  bool pass_tables(size_t input, MonoTime time);

  const std::set<size_t>& tables_of(size_t input) const { return awaited_[input]; }
  // Whether another input waits for this one.
  bool is_table(size_t input) const;
  bool has_left_view() const;
  // Set while records of the topic wait for its tables.
  std::optional<MonoTime> waiting_since(size_t topic) const { return topics_[topic].arrived_at; }

 private:
  struct LeftTopic {
    EndOffsets allowed;
    EndOffsets arrived;
    std::optional<MonoTime> arrived_at;  // while `arrived` waits for the tables
  };
  void find_awaited();
  void store_databases();

  InputSet& inputs_;
  std::vector<LeftTopic> topics_;
  std::vector<LookupInput> lookups_;       // by input
  std::vector<std::set<size_t>> awaited_;  // by input
};

}  // namespace weir::streams
