// The state that an MQTT session keeps between its connections. It is held in memory. Pure.
//
// Owner: Server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/time.h"

namespace weir::mqtt {

// The packet IDs of the QoS 2 messages that were received and not yet released. Takes at most one bit for each possible ID.
class PacketIds {
 public:
  bool contains(uint16_t id) const { return id < bits_.size() && bits_[id]; }
  void insert(uint16_t id);
  void erase(uint16_t id);
  bool empty() const { return count_ == 0; }

 private:
  std::vector<bool> bits_;
  size_t count_ = 0;
};

class SessionStore {
 public:
  explicit SessionStore(size_t sessions_max) : sessions_max_(sessions_max) {}

  // At the limit, the session that has been disconnected for the longest time is discarded.
  void save(const std::string& key, PacketIds unreleased, MonoTime expires_at);
  // Removes the session. Returns nullopt if it does not exist or has expired.
  std::optional<PacketIds> take(const std::string& key, MonoTime now);

 private:
  struct Entry {
    PacketIds unreleased;
    MonoTime expires_at;
    uint64_t sequence = 0;
  };

  size_t sessions_max_;
  std::map<std::string, Entry> sessions_;
  std::map<uint64_t, std::string> keys_;  // by sequence, oldest first
  uint64_t last_sequence_ = 0;
};

}  // namespace weir::mqtt
