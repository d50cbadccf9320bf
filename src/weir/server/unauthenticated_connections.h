// Connections whose clients have not said yet who they are, the oldest first: where too many of them wait, that one goes, so that
// a crowd of silent clients keeps nobody out who logs in at once.
//
// Owner    BrokerServer; an entry is its connection's, and leaves with it.
#pragma once

#include "weir/base/intrusive_list.h"

namespace weir::server {

class Connection;
class UnauthenticatedConnections;

class UnauthenticatedConnection final : public ListHook {
 public:
  explicit UnauthenticatedConnection(Connection& connection) : connection_(connection) {}
  ~UnauthenticatedConnection() { leave(); }
  // Somebody is in, or gone. May be called twice.
  void leave();

 private:
  friend class UnauthenticatedConnections;
  Connection& connection_;
  UnauthenticatedConnections* list_ = nullptr;
};

class UnauthenticatedConnections {
 public:
  void enter(UnauthenticatedConnection& one) {
    WEIR_ASSERT(one.list_ == nullptr);
    one.list_ = this;
    waiting_.push_back(one);
    ++count_;
  }
  size_t size() const { return count_; }
  // There is one. It counts no more: closing takes a moment, in which many others may come.
  Connection& evict_oldest();

 private:
  friend class UnauthenticatedConnection;
  IntrusiveList<UnauthenticatedConnection> waiting_;
  size_t count_ = 0;
};

inline void UnauthenticatedConnection::leave() {
  if (list_ == nullptr) return;
  unlink();
  --list_->count_;
  list_ = nullptr;
}

inline Connection& UnauthenticatedConnections::evict_oldest() {
  UnauthenticatedConnection& oldest = waiting_.front();
  oldest.leave();
  return oldest.connection_;
}

}  // namespace weir::server
