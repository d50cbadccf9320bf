// Connections whose clients have not said yet who they are, the oldest first: where too many of them wait, that one goes, so that
// a crowd of silent clients keeps nobody out who logs in at once.
//
// Owner    BrokerServer; an entry is its connection's, and leaves with it.
#pragma once

#include "weir/base/intrusive_list.h"

namespace weir::server {

class Connection;
class Newcomers;

class Newcomer final : public ListHook {
 public:
  explicit Newcomer(Connection& connection) : connection_(connection) {}
  ~Newcomer() { leave(); }
  // Somebody is in, or gone. May be called twice.
  void leave();

 private:
  friend class Newcomers;
  Connection& connection_;
  Newcomers* among_ = nullptr;
};

class Newcomers {
 public:
  void enter(Newcomer& one) {
    WEIR_ASSERT(one.among_ == nullptr);
    one.among_ = this;
    waiting_.push_back(one);
    ++count_;
  }
  size_t size() const { return count_; }
  // There is one. It counts no more: closing takes a moment, in which many others may come.
  Connection& dismiss_oldest();

 private:
  friend class Newcomer;
  IntrusiveList<Newcomer> waiting_;
  size_t count_ = 0;
};

inline void Newcomer::leave() {
  if (among_ == nullptr) return;
  unlink();
  --among_->count_;
  among_ = nullptr;
}

inline Connection& Newcomers::dismiss_oldest() {
  Newcomer& oldest = waiting_.front();
  oldest.leave();
  return oldest.connection_;
}

}  // namespace weir::server
