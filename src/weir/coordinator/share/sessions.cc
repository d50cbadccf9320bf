#include "weir/coordinator/share/sessions.h"

#include <algorithm>

namespace weir::coordinator::share {

void Session::add(const modern::TopicPartition& partition) {
  if (std::ranges::find(partitions, partition) == partitions.end()) partitions.push_back(partition);
}
void Session::remove(const modern::TopicPartition& partition) { std::erase(partitions, partition); }
void Session::rotate() {
  if (!partitions.empty()) std::ranges::rotate(partitions, partitions.begin() + 1);
}

void Session::on_stop() { owner_.on_disconnect(*this); }

void Sessions::on_disconnect(const Session& session) {
  const auto found = sessions_.find(session.key);
  if (found != sessions_.end() && &*found->second == &session) owner_.on_connection_closed(found->second);
}

Result<SessionRef> Sessions::open(const MemberKey& key, const runtime::StopToken& connection) {
  // The member keeps the records acquired in the session that this one replaces, and can still acknowledge them.
  const auto found = sessions_.find(key);
  const bool is_known = found != sessions_.end();
  if (!is_known && sessions_.size() >= sessions_max_) return fail(ErrorCode::kShareSessionLimitReached);
  const Holder holder = is_known ? found->second->holder : ++last_holder_;
  const auto session = std::make_shared<Session>(key, holder, *this);
  if (!session->attach(connection)) return fail(ErrorCode::kCancelled);
  if (is_known) found->second->is_closed_ = true;
  sessions_.insert_or_assign(key, session);
  return session;
}

Result<SessionRef> Sessions::begin(const MemberKey& key, int32_t epoch, const runtime::StopToken& connection) {
  if (epoch == kInitialSessionEpoch) return open(key, connection);
  const auto found = sessions_.find(key);
  if (found == sessions_.end()) return fail(ErrorCode::kShareSessionNotFound);
  Session& session = *found->second;
  if (epoch == kFinalSessionEpoch) return found->second;
  if (epoch != session.next_epoch_) return fail(ErrorCode::kInvalidShareSessionEpoch);
  session.next_epoch_ = epoch == INT32_MAX ? 1 : epoch + 1;
  return found->second;
}

bool Sessions::close(const Session& session) {
  const auto found = sessions_.find(session.key);
  if (found == sessions_.end() || &*found->second != &session) return false;
  found->second->is_closed_ = true;
  sessions_.erase(found);
  return true;
}

bool Sessions::has_group(std::string_view group) const {
  const auto first = sessions_.lower_bound({std::string(group), ""});
  return first != sessions_.end() && first->first.group == group;
}

}  // namespace weir::coordinator::share
