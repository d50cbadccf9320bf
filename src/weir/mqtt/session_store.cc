#include "weir/mqtt/session_store.h"

#include <utility>

#include "weir/base/assert.h"

namespace weir::mqtt {

void PacketIds::insert(uint16_t id) {
  WEIR_ASSERT(!contains(id), id);
  if (id >= bits_.size()) bits_.resize(size_t{id} + 1);
  bits_[id] = true;
  ++count_;
}

void PacketIds::erase(uint16_t id) {
  WEIR_ASSERT(contains(id), id);
  bits_[id] = false;
  --count_;
}

void SessionStore::save(const std::string& key, PacketIds unreleased, MonoTime expires_at) {
  WEIR_ASSERT(!sessions_.contains(key));
  if (unreleased.empty()) unreleased = PacketIds();  // frees the bits
  sessions_.emplace(key, Entry{std::move(unreleased), expires_at, ++last_sequence_});
  keys_.emplace(last_sequence_, key);
  if (sessions_.size() <= sessions_max_) return;
  sessions_.erase(keys_.begin()->second);
  keys_.erase(keys_.begin());
}

std::optional<PacketIds> SessionStore::take(const std::string& key, MonoTime now) {
  auto node = sessions_.extract(key);
  if (node.empty()) return std::nullopt;
  keys_.erase(node.mapped().sequence);
  if (node.mapped().expires_at <= now) return std::nullopt;
  return std::move(node.mapped().unreleased);
}

}  // namespace weir::mqtt
