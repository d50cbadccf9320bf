// Test fixture: runs a view epoch by epoch as a job does, and keeps what an epoch log would store of its tables.
#pragma once

#include <map>
#include <memory>
#include <numeric>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "weir/streams/state/spill.h"
#include "weir/streams/view/view.h"

namespace weir::streams::fixture {

class RunningView {
 public:
  explicit RunningView(ViewDefinition definition) : view_(std::make_unique<View>(std::move(definition))) {}
  // If the last step is a GROUP BY, its keys are the view's key.
  explicit RunningView(const PlanPtr& plan) : RunningView(ViewDefinition{.name = "v", .plan = plan, .key = key_of(*plan)}) {}

  View& view() { return *view_; }

  // In a large epoch, each step is stored and spilled.
  void set_large(bool is_large) {
    is_large_ = is_large;
    steps_ = 0;
    view_->limit_epoch(is_large ? 0 : SIZE_MAX);
  }

  void change(const Batch& delta) {
    while (view_->change(0, delta) == Step::kMoreOutput) after_step();
    after_step();
  }
  // Returns the changes that downstream views receive.
  std::vector<Batch> finish_epoch(const Frontier& at) {
    std::vector<Batch> changes;
    while (view_->finish_epoch(at) == Step::kMoreOutput) {
      for (Batch& early : view_->take_early_changes()) changes.push_back(std::move(early));
      after_step();
    }
    changes.insert(changes.end(), view_->changes().begin(), view_->changes().end());
    return changes;
  }
  // `is_stored` is false to imitate a job that is catching up, which stores the changes of many epochs at once.
  void publish(const Frontier& at, bool is_stored = true) {
    view_->publish(at);
    if (is_stored) store();
  }
  void store() { store(view_->tables()); }
  void store(const std::vector<Table*>& tables) {
    for (Table* table : tables) {
      Rows& rows = stored_[table->name()];
      table->take_changes([&](std::string_view key, std::optional<std::string_view> row) {
        if (row) {
          rows[std::string(key)] = *row;
        } else {
          rows.erase(std::string(key));
        }
      });
    }
  }
  void run(std::span<const Batch> deltas, const Frontier& at) {
    for (const Batch& delta : deltas) change(delta);
    finish_epoch(at);
    publish(at);
  }

  // Replaces the view with a new one that is restored from the stored state, as after a clean stop.
  void restart() {
    store();
    auto next = std::make_unique<View>(view_->definition());
    EXPECT_EQ(next->plan_text(), view_->plan_text());
    for (Table* table : next->tables()) {
      for (const auto& [key, row] : stored_[table->name()]) table->put(key, row);
      table->take_changes([](std::string_view, std::optional<std::string_view>) {});
    }
    next->on_restored();
    view_ = std::move(next);
  }

  // The number of rows in each table.
  std::map<std::string, size_t> state() {
    std::map<std::string, size_t> sizes;
    for (const Table* table : view_->tables()) {
      EXPECT_TRUE(sizes.emplace(table->name(), table->size()).second) << "duplicate table name " << table->name();
    }
    return sizes;
  }

 private:
  using Rows = std::map<std::string, std::string>;

  void after_step() {
    if (!is_large_) return;
    std::vector<Table*> tables = view_->spillable_tables();
    store(tables);
    std::erase_if(tables, [](const Table* table) { return spillable_bytes(*table) == 0; });
    spill_to_memory(tables);
    // A result of thousands of rows must not take thousands of steps.
    ++steps_;
    view_->limit_epoch(steps_ * steps_ * steps_);
  }

  static std::vector<size_t> key_of(const PlanNode& plan) {
    std::vector<size_t> key(plan.kind == PlanNode::Kind::kGroup ? plan.columns.size() : 0);
    std::iota(key.begin(), key.end(), 0);
    return key;
  }

  std::unique_ptr<View> view_;
  bool is_large_ = false;
  size_t steps_ = 0;
  std::map<std::string, Rows> stored_;
};

}  // namespace weir::streams::fixture
