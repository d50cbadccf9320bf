// The connections that have not yet authenticated, oldest first. When too many are waiting, the server closes the oldest, so idle
// clients cannot lock out a client that authenticates promptly.
//
// Owner: BrokerServer. Each entry belongs to its connection and unlinks itself on destruction.
#pragma once

#include "weir/base/intrusive_list.h"

namespace weir::server {

class Connection;
class UnauthenticatedConnections;

class UnauthenticatedConnection final : public ListHook {
 public:
  explicit UnauthenticatedConnection(Connection& connection) : connection_(connection) {}
  ~UnauthenticatedConnection() { remove(); }
  // Removes this entry from the list. Called when the client has authenticated or disconnected. Idempotent.
  void remove();

 private:
  friend class UnauthenticatedConnections;
  Connection& connection_;
  UnauthenticatedConnections* list_ = nullptr;
};

class UnauthenticatedConnections {
 public:
  void add(UnauthenticatedConnection& entry) {
    WEIR_ASSERT(entry.list_ == nullptr);
    entry.list_ = this;
    waiting_.push_back(entry);
    ++count_;
  }
  size_t size() const { return count_; }
  // Removes and returns the oldest connection. The list must not be empty. The entry is removed immediately, because many more
  // clients may connect before the connection has closed.
  Connection& evict_oldest();

 private:
  friend class UnauthenticatedConnection;
  IntrusiveList<UnauthenticatedConnection> waiting_;
  size_t count_ = 0;
};

inline void UnauthenticatedConnection::remove() {
  if (list_ == nullptr) return;
  unlink();
  --list_->count_;
  list_ = nullptr;
}

inline Connection& UnauthenticatedConnections::evict_oldest() {
  UnauthenticatedConnection& oldest = waiting_.front();
  oldest.remove();
  return oldest.connection_;
}

}  // namespace weir::server
