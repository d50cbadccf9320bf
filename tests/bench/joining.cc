// Measures how fast KIP-848 consumers form a group, with one connection per member:
//
//   joining consumers HOST PORT TOPIC GROUP --members N --partitions P --over MS
//
// The members join over MS milliseconds (0: all at once), like the processes of a starting application. The run ends when every
// partition of TOPIC is assigned and all members have the same epoch. A member sends a heartbeat as soon as its assignment
// changes, and otherwise at the broker's interval. Prints the time since the first request.
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <queue>
#include <vector>

#include "connection.h"

namespace bench {
namespace {

constexpr std::int16_t kFindCoordinator = 10, kOffsetFetch = 9, kConsumerGroupHeartbeat = 68, kVersion = 1;
constexpr std::int16_t kLoading = 14, kNotAvailable = 15, kNotCoordinator = 16;
constexpr std::int32_t kRebalanceTimeoutMs = 300'000;
constexpr std::uint64_t kPatienceNs = 120'000'000'000;
constexpr std::size_t kUuidBytes = 16;

void put_count(std::string& out, std::size_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

void put_compact(std::string& out, const std::string& text) {
  put_count(out, text.size() + 1);
  out += text;
}

class Flexible {
 public:
  explicit Flexible(const std::string& frame) : fields_(frame) { skip_tags(); }
  template <typename T>
  T next() {
    return fields_.next<T>();
  }
  std::size_t count() {
    std::size_t value = 0;
    for (int shift = 0;; shift += 7) {
      const auto byte = next<std::uint8_t>();
      value |= static_cast<std::size_t>(byte & 0x7F) << shift;
      if (byte < 0x80) return value;
    }
  }
  std::string text() {
    std::string text;
    for (std::size_t left = count(); left > 1; --left) text.push_back(next<char>());
    return text;
  }
  std::string raw(std::size_t size) {
    std::string bytes;
    while (bytes.size() < size) bytes.push_back(next<char>());
    return bytes;
  }
  void skip_tags() {
    if (count() != 0) die("unexpected tagged fields in a response");
  }

 private:
  Fields fields_;
};

struct Place {
  std::string host;
  int port;
  std::string topic, group;
};

class Joiner {
 public:
  Joiner(const Place& place, std::size_t number) : connection_(place.host, place.port), place_(place) {
    char id[40];
    std::snprintf(id, sizeof(id), "member-%016zx", number * 0x9E3779B97F4A7C15U);
    id_ = id;
  }
  int fd() const { return connection_.fd(); }
  std::int32_t epoch() const { return epoch_; }
  const std::vector<std::int32_t>& owned() const { return owned_; }

  void beat() {
    const bool joins = epoch_ == 0;
    std::string body(1, '\0');
    put_compact(body, place_.group);
    put_compact(body, id_);
    put<std::int32_t>(body, epoch_);
    put_count(body, 0);
    put_count(body, 0);
    put<std::int32_t>(body, joins ? kRebalanceTimeoutMs : -1);
    put_count(body, joins ? 2 : 0);
    if (joins) put_compact(body, place_.topic);
    put_count(body, 0);
    put_count(body, 0);
    put_owned(body);
    put_count(body, 0);
    connection_.send(kConsumerGroupHeartbeat, kVersion, body);
  }

  // Returns the time until the next heartbeat, in milliseconds.
  std::int32_t take_answer() {
    const std::string frame = connection_.receive();
    Flexible answer(frame);
    answer.next<std::int32_t>();
    const auto error = answer.next<std::int16_t>();
    if (error != 0) die("a heartbeat failed with error " + std::to_string(error) + ": " + answer.text());
    answer.text();
    answer.text();
    epoch_ = answer.next<std::int32_t>();
    const auto interval_ms = answer.next<std::int32_t>();
    says_owned_ = answer.next<std::int8_t>() >= 0;
    if (!says_owned_) return interval_ms;
    owned_.clear();
    for (std::size_t topics = answer.count(); topics > 1; --topics) {
      topic_id_ = answer.raw(kUuidBytes);
      for (std::size_t left = answer.count(); left > 1; --left) owned_.push_back(answer.next<std::int32_t>());
      answer.skip_tags();
    }
    return 0;
  }

 private:
  void put_owned(std::string& body) {
    if (epoch_ != 0 && !says_owned_) return put_count(body, 0);
    put_count(body, owned_.empty() ? 1 : 2);
    if (owned_.empty()) return;
    body += topic_id_;
    put_count(body, owned_.size() + 1);
    for (const std::int32_t partition : owned_) put<std::int32_t>(body, partition);
    put_count(body, 0);
  }

  Connection connection_;
  const Place& place_;
  std::string id_, topic_id_;
  std::int32_t epoch_ = 0;
  std::vector<std::int32_t> owned_;
  bool says_owned_ = false;
};

bool is_settled(const std::vector<Joiner>& members, std::size_t partitions) {
  std::vector<bool> is_owned(partitions);
  std::size_t owned = 0;
  for (const Joiner& member : members) {
    if (member.epoch() == 0 || member.epoch() != members.front().epoch()) return false;
    for (const std::int32_t partition : member.owned()) {
      if (is_owned.at(static_cast<std::size_t>(partition))) die("two members have partition " + std::to_string(partition));
      is_owned[static_cast<std::size_t>(partition)] = true;
      ++owned;
    }
  }
  return owned == partitions;
}

// Fetches the group's offsets until its coordinator has loaded.
void await_coordinator(const Place& place) {
  Connection connection(place.host, place.port);
  std::string group, all_topics;
  put_text(group, place.group);
  put<std::int32_t>(all_topics, -1);
  for (int i = 0; i < 600; ++i, usleep(100'000)) {
    const std::string found = connection.call(kFindCoordinator, 0, group);
    if (Fields(found).next<std::int16_t>() != 0) continue;
    const std::string answer = connection.call(kOffsetFetch, 2, group + all_topics);
    const auto error = get<std::int16_t>(answer.data() + answer.size() - sizeof(std::int16_t));
    if (error != kLoading && error != kNotAvailable && error != kNotCoordinator) return;
  }
  die("the group has no coordinator");
}

struct Crowd {
  std::size_t members = 1'000, partitions = 1'000, over_ms = 0;
};

void join(const Place& place, const Crowd& crowd) {
  const auto [count, partitions, over_ms] = crowd;
  await_coordinator(place);
  std::vector<Joiner> members;
  members.reserve(count);
  const int poll = epoll_create1(0);
  for (std::size_t i = 0; i < count; ++i) {
    members.emplace_back(place, i + 1);
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.u64 = i;
    epoll_ctl(poll, EPOLL_CTL_ADD, members.back().fd(), &event);
  }
  using Due = std::pair<std::uint64_t, std::size_t>;
  std::priority_queue<Due, std::vector<Due>, std::greater<>> due;
  const std::uint64_t begin = now_ns();
  for (std::size_t i = 0; i < count; ++i) due.emplace(begin + over_ms * 1'000'000 * i / count, i);
  std::size_t beats = 0;
  for (epoll_event events[256]; !is_settled(members, partitions);) {
    if (now_ns() - begin > kPatienceNs) die("the members have not settled within two minutes");
    const std::uint64_t now = now_ns();
    for (; !due.empty() && due.top().first <= now; due.pop(), ++beats) members[due.top().second].beat();
    const int wait_ms = due.empty() ? 100 : static_cast<int>((due.top().first - now) / 1'000'000 + 1);
    const int ready = epoll_wait(poll, events, 256, wait_ms);
    for (int i = 0; i < ready; ++i) {
      const std::size_t member = events[i].data.u64;
      const std::int32_t next_ms = members[member].take_answer();
      due.emplace(now_ns() + static_cast<std::uint64_t>(next_ms) * 1'000'000, member);
    }
  }
  std::printf("members %zu ms %.0f heartbeats %zu\n", count, static_cast<double>(now_ns() - begin) / 1e6, beats);
}

int run(int count, char** words) {
  Crowd crowd;
  if (count < 6 || std::string(words[1]) != "consumers")
    die("usage: joining consumers HOST PORT TOPIC GROUP [--members N] [--partitions P] [--over MS]");
  for (int i = 6; i + 1 < count; i += 2) {
    const std::string word = words[i];
    if (word == "--members")
      crowd.members = std::strtoul(words[i + 1], nullptr, 10);
    else if (word == "--partitions")
      crowd.partitions = std::strtoul(words[i + 1], nullptr, 10);
    else if (word == "--over")
      crowd.over_ms = std::strtoul(words[i + 1], nullptr, 10);
    else
      die(word + " is not a valid option");
  }
  join({words[2], std::atoi(words[3]), words[4], words[5]}, crowd);
  return 0;
}

}  // namespace
}  // namespace bench

int main(int count, char** words) { return bench::run(count, words); }
