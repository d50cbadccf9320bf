#include "weir/raft/members.h"

#include <algorithm>

namespace weir::raft {
namespace {

const Member* find_member(const std::vector<Member>& members, BrokerId id) {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

bool may_have_directory(const Member& member, Uuid directory) {
  return member.directories.empty() || std::ranges::find(member.directories, directory) != member.directories.end();
}

}  // namespace

void Members::update(const std::vector<Member>& members) {
  if (members == current_) return;
  former_.insert(former_.end(), current_.begin(), current_.end());
  std::erase_if(former_, [&](const Member& one) { return find_member(members, one.id) != nullptr; });
  if (former_.size() > kFormerMembersMax) former_.erase(former_.begin(), former_.end() - kFormerMembersMax);
  current_ = members;
}

std::string_view Members::rack_of(BrokerId id) const {
  const Member* member = find_member(current_, id);
  return member == nullptr ? std::string_view() : std::string_view(member->rack);
}

bool Members::has_left(const ReplicaKey& replica) const {
  const Member* member = find_member(former_, replica.id);
  return member != nullptr && may_have_directory(*member, replica.directory_id);
}

bool Members::contradicts(const ReplicaKey& replica) const {
  const Member* member = find_member(current_, replica.id);
  return member != nullptr && !may_have_directory(*member, replica.directory_id);
}

}  // namespace weir::raft
