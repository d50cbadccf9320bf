// How many bytes all connections together may make the broker hold, of requests and of answers.
//
// A budget is soft: who finds room takes all it needs, so that one large request never waits for room that cannot come. It
// counts; who uses it must ask `is_full` first. So that one user cannot stop the others, a user that holds less than an eighth
// may exceed it by a quarter. Partly received requests could use it up and wait for each other, so one share at a time may have
// an overdraft, with which it completes its request.
//
// Owner    node. Shard    the broker shard.
// Holds    used() is the sum of all shares
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "weir/base/assert.h"
#include "weir/runtime/wait_queue.h"

namespace weir::server {

class ByteBudget {
 public:
  explicit ByteBudget(size_t bytes_max) : bytes_max_(bytes_max) {}

  size_t used() const { return used_; }
  size_t room() const { return used_ < bytes_max_ ? bytes_max_ - used_ : 0; }
  bool is_full() const { return used_ >= bytes_max_; }
  // Woken when a full budget has room again, and when the overdraft ends.
  runtime::WaitQueue& freed() { return freed_; }

 private:
  friend class BudgetShare;
  void take(size_t bytes) { used_ += bytes; }
  void give_back(size_t bytes) {
    WEIR_ASSERT(used_ >= bytes, used_, bytes);
    const bool was_full = is_full();
    used_ -= bytes;
    if (was_full && !is_full()) freed_.notify_all();
  }

  struct User {
    size_t bytes = 0;
    size_t shares = 0;
  };
  using Users = std::map<std::string, User>;

  size_t bytes_max_;
  size_t used_ = 0;
  bool has_overdraft_ = false;
  Users users_;
  runtime::WaitQueue freed_;
};

// What one connection holds of a budget. All of it is given back in the end, however the connection ends.
class BudgetShare {
 public:
  explicit BudgetShare(ByteBudget& budget) : budget_(budget) {}
  BudgetShare(const BudgetShare&) = delete;
  BudgetShare& operator=(const BudgetShare&) = delete;
  ~BudgetShare() {
    give_back_all();
    end_overdraft();
    if (has_user() && --user_->second.shares == 0) budget_.users_.erase(user_);
  }

  bool has_user() const { return user_ != budget_.users_.end(); }
  void set_user(const std::string& principal) {
    WEIR_ASSERT(!has_user());
    user_ = budget_.users_.try_emplace(principal).first;
    ++user_->second.shares;
    user_->second.bytes += bytes_;
  }
  bool is_full_for_user() const {
    if (!budget_.is_full()) return false;
    const size_t eighth = budget_.bytes_max_ / 8;
    return !has_user() || user_->second.bytes >= eighth || budget_.used_ - budget_.bytes_max_ >= 2 * eighth;
  }

  bool has_overdraft() const { return has_overdraft_; }
  // Returns false if another share has it.
  bool begin_overdraft() {
    if (budget_.has_overdraft_) return has_overdraft_;
    budget_.has_overdraft_ = has_overdraft_ = true;
    return true;
  }
  void end_overdraft() {
    if (!has_overdraft_) return;
    budget_.has_overdraft_ = has_overdraft_ = false;
    budget_.freed_.notify_all();
  }

  size_t bytes() const { return bytes_; }
  size_t user_bytes() const { return has_user() ? user_->second.bytes : bytes_; }
  void take(size_t bytes) {
    bytes_ += bytes;
    if (has_user()) user_->second.bytes += bytes;
    budget_.take(bytes);
  }
  void give_back(size_t bytes) {
    WEIR_ASSERT(bytes_ >= bytes, bytes_, bytes);
    bytes_ -= bytes;
    if (has_user()) user_->second.bytes -= bytes;
    budget_.give_back(bytes);
  }
  void give_back_all() { give_back(bytes_); }

 private:
  ByteBudget& budget_;
  ByteBudget::Users::iterator user_ = budget_.users_.end();
  size_t bytes_ = 0;
  bool has_overdraft_ = false;
};

struct ByteBudgets {
  ByteBudget requests;   // read and not answered yet
  ByteBudget answers;    // not sent yet
};

}  // namespace weir::server
