// The floor: the least a broker can do. It receives Produce v7 frames, checks each batch's CRC-32C, writes the batch to its
// partition's file and answers; it answers Fetch v11 by sendfile from the same files. It answers ApiVersions, Metadata
// and ListOffsets as far as librdkafka needs them to read the topic "floor" from its start. Nothing else: no recovery, no groups.
// What a broker costs above this is what its being a broker costs.
//
//   floor PORT DIRECTORY [flush]          with `flush`, fdatasync before each answer
//
// One thread, epoll, loopback only. It prints "ready" when it listens and ends with SIGTERM.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "wire.h"

namespace bench {
namespace {

constexpr std::size_t kReadBytes = 1 << 20;
constexpr std::int32_t kFrameBytesMax = 100 << 20;
constexpr useconds_t kEmptyFetchWaitUs = 100'000;  // instead of a long poll

struct Entry {
  std::int64_t offset;
  std::int64_t position;
};

struct Partition {
  int fd = -1;
  std::int64_t next = 0;
  std::int64_t bytes = 0;
  std::vector<Entry> entries;  // one for each batch
};

// The fields of a Fetch response up to a partition's records, and those records.
struct FetchPart {
  std::string head;
  int file;
  off_t from;
  off_t to;
};

struct Connection {
  int fd = -1;
  std::string in;  // a buffer: its size is its capacity, kept from read to read
  std::size_t filled = 0;
  std::size_t parsed = 0;
};

class Floor {
 public:
  Floor(int port, std::string folder, bool flush) : port_(port), folder_(std::move(folder)), flush_(flush) { listen_on(port); }

  [[noreturn]] void run() {
    std::vector<epoll_event> events(64);
    for (;;) {
      const int count = epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), -1);
      for (int index = 0; index < count; ++index) {
        const int fd = events[static_cast<std::size_t>(index)].data.fd;
        if (fd == listener_) {
          accept_one();
        } else if (!read_some(connections_[fd])) {
          connections_.erase(fd);
          close(fd);
        }
      }
    }
  }

 private:
  void listen_on(int port) {
    listener_ = socket(AF_INET, SOCK_STREAM, 0);
    const int on = 1;
    setsockopt(listener_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (bind(listener_, reinterpret_cast<sockaddr*>(&address), sizeof(address)) != 0 || listen(listener_, 16) != 0) {
      die("cannot listen on port " + std::to_string(port));
    }
    epoll_ = epoll_create1(0);
    watch(listener_);
    std::puts("ready");
    std::fflush(stdout);
  }

  void watch(int fd) {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.fd = fd;
    epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event);
  }

  void accept_one() {
    const int fd = accept(listener_, nullptr, nullptr);
    if (fd < 0) {
      return;
    }
    const int on = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    connections_[fd].fd = fd;
    watch(fd);
  }

  bool read_some(Connection& connection) {
    if (connection.in.size() - connection.filled < kReadBytes) {
      connection.in.resize(connection.filled + kReadBytes);
    }
    const ssize_t got = recv(connection.fd, connection.in.data() + connection.filled, kReadBytes, 0);
    if (got <= 0) {
      return false;
    }
    connection.filled += static_cast<std::size_t>(got);
    while (connection.filled - connection.parsed >= 4) {
      const auto size = get<std::int32_t>(connection.in.data() + connection.parsed);
      if (size < 8 || size > kFrameBytesMax) {
        return false;
      }
      if (connection.filled - connection.parsed - 4 < static_cast<std::size_t>(size)) {
        break;
      }
      char* frame = connection.in.data() + connection.parsed + 4;
      if (!dispatch(connection.fd, frame)) {
        return false;
      }
      connection.parsed += 4 + static_cast<std::size_t>(size);
    }
    connection.filled -= connection.parsed;
    std::memmove(connection.in.data(), connection.in.data() + connection.parsed, connection.filled);
    connection.parsed = 0;
    return true;
  }

  bool dispatch(int fd, char* frame) {
    switch (get<std::int16_t>(frame)) {
      case 0: return produce(fd, frame);
      case 1: return fetch(fd, frame);
      case 2: return list_offsets(fd, frame);
      case 3: return metadata(fd, frame);
      case 18: return api_versions(fd, frame);
      default: return false;
    }
  }

  // Leaves room for the size.
  static std::string response_to(const char* frame) { return std::string(4, '\0').append(frame + 4, 4); }

  // Version 3.
  static bool api_versions(int fd, const char* frame) {
    constexpr std::int16_t kLastVersions[][2] = {{0, 7}, {1, 11}, {2, 1}, {3, 0}, {18, 3}};
    std::string answer = response_to(frame);
    put<std::int16_t>(answer, 0);
    put<std::int8_t>(answer, std::size(kLastVersions) + 1);
    for (const auto& [key, last] : kLastVersions) {
      put<std::int16_t>(answer, key);
      put<std::int16_t>(answer, 0);
      put<std::int16_t>(answer, last);
      put<std::int8_t>(answer, 0);
    }
    put<std::int32_t>(answer, 0);
    put<std::int8_t>(answer, 0);
    return reply(fd, answer);
  }

  // Version 0.
  bool metadata(int fd, const char* frame) const {
    constexpr std::int32_t kNode = 1;
    std::string answer = response_to(frame);
    put<std::int32_t>(answer, 1);
    put<std::int32_t>(answer, kNode);
    put_text(answer, "127.0.0.1");
    put<std::int32_t>(answer, port_);
    put<std::int32_t>(answer, 1);
    put<std::int16_t>(answer, 0);
    put_text(answer, "floor");
    put<std::int32_t>(answer, static_cast<std::int32_t>(partitions_.size()));
    for (const auto& entry : partitions_) {
      put<std::int16_t>(answer, 0);
      for (const std::int32_t field : {entry.first, kNode, 1, kNode, 1, kNode}) {  // index, leader, replicas, ISR
        put<std::int32_t>(answer, field);
      }
    }
    return reply(fd, answer);
  }

  // Copies the only topic of a request and its number of partitions to the response. Returns that number.
  static std::int32_t repeat_topic(const char*& at, std::string& answer) {
    const std::size_t size = 4 + 2 + static_cast<std::size_t>(get<std::int16_t>(at + 4)) + 4;
    answer.append(at, size);
    at += size;
    return get<std::int32_t>(at - 4);
  }

  // Version 1. Always the log start offset.
  static bool list_offsets(int fd, const char* frame) {
    const char* at = after_header(frame) + 4;
    std::string answer = response_to(frame);
    for (std::int32_t left = repeat_topic(at, answer); left > 0; --left, at += 4 + 8) {
      answer.append(at, 4);
      put<std::int16_t>(answer, 0);
      put<std::int64_t>(answer, -1);
      put<std::int64_t>(answer, 0);
    }
    return reply(fd, answer);
  }

  Partition& partition(std::int32_t index) {
    Partition& found = partitions_[index];
    if (found.fd < 0) {
      const std::string path = folder_ + "/floor-" + std::to_string(index) + ".log";
      found.fd = open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
      if (found.fd < 0) {
        die("cannot write " + path);
      }
    }
    return found;
  }

  static const char* after_header(const char* frame) { return frame + 10 + get<std::int16_t>(frame + 8); }

  // The frame comes from our own generator: one topic, one partition.
  bool produce(int fd, char* frame) {
    const char* at = after_header(frame) + 2 + 2 + 4 + 4;
    const std::string topic(at + 2, static_cast<std::size_t>(get<std::int16_t>(at)));
    at += 2 + topic.size() + 4;
    const auto index = get<std::int32_t>(at);
    const auto size = static_cast<std::size_t>(get<std::int32_t>(at + 4));
    char* batch = const_cast<char*>(at + 8);
    if (crc32c(batch + kCrcFrom, size - kCrcFrom) != get<std::uint32_t>(batch + 17)) {
      return false;
    }
    Partition& target = partition(index);
    std::string base;
    put<std::int64_t>(base, target.next);
    put<std::int32_t>(base, static_cast<std::int32_t>(size - 12));
    put<std::int32_t>(base, 0);
    std::memcpy(batch, base.data(), base.size());
    if (pwrite(target.fd, batch, size, target.bytes) != static_cast<ssize_t>(size)) {
      die("the write failed");
    }
    if (flush_ && fdatasync(target.fd) != 0) {
      die("fdatasync failed");
    }
    std::string answer = response_to(frame);
    put<std::int32_t>(answer, 1);
    put_text(answer, topic);
    put<std::int32_t>(answer, 1);
    put<std::int32_t>(answer, index);
    put<std::int16_t>(answer, 0);
    put<std::int64_t>(answer, target.next);
    put<std::int64_t>(answer, -1);
    put<std::int64_t>(answer, 0);
    put<std::int32_t>(answer, 0);
    target.entries.push_back({target.next, target.bytes});
    target.next += get<std::int32_t>(batch + 23) + 1;
    target.bytes += static_cast<std::int64_t>(size);
    return reply(fd, answer);
  }

  // `at` is a partition of a Fetch request. Its fields in the response are appended to `head`.
  FetchPart fetch_part(const char* at, std::string head) {
    const auto index = get<std::int32_t>(at);
    const Partition& source = partition(index);
    const auto first = std::ranges::lower_bound(source.entries, get<std::int64_t>(at + 8), {}, &Entry::offset);
    const off_t from = first == source.entries.end() ? source.bytes : first->position;
    const std::int64_t size = std::min<std::int64_t>(get<std::int32_t>(at + 24), source.bytes - from);
    put<std::int32_t>(head, index);
    put<std::int16_t>(head, 0);
    put<std::int64_t>(head, source.next);
    put<std::int64_t>(head, source.next);
    put<std::int64_t>(head, 0);
    put<std::int32_t>(head, -1);
    put<std::int32_t>(head, -1);
    put<std::int32_t>(head, static_cast<std::int32_t>(size));
    return {std::move(head), source.fd, from, from + size};
  }

  bool fetch(int fd, const char* frame) {
    const char* at = after_header(frame) + 4 + 4 + 4 + 4 + 1 + 4 + 4;
    std::string head = response_to(frame);
    head.append(4 + 2 + 4, '\0');  // throttle time, error, session
    std::vector<FetchPart> parts;
    std::int64_t bytes = 0;
    bool has_records = false;
    for (std::int32_t left = repeat_topic(at, head); left > 0; --left, at += 4 + 4 + 8 + 8 + 4) {
      const FetchPart& part = parts.emplace_back(fetch_part(at, std::exchange(head, {})));
      bytes += std::ssize(part.head) + part.to - part.from;
      has_records = has_records || part.to > part.from;
    }
    if (!has_records) {
      usleep(kEmptyFetchWaitUs);
    }
    std::string size;
    put<std::int32_t>(size, static_cast<std::int32_t>(bytes - 4));
    parts.at(0).head.replace(0, 4, size);
    return std::ranges::all_of(parts, [fd](FetchPart& part) { return send_part(fd, part); });
  }

  static bool send_part(int fd, FetchPart& part) {
    if (send(fd, part.head.data(), part.head.size(), part.to > part.from ? MSG_MORE : 0) != std::ssize(part.head)) {
      return false;
    }
    while (part.from < part.to) {
      if (sendfile(fd, part.file, &part.from, static_cast<std::size_t>(part.to - part.from)) <= 0) {
        return false;
      }
    }
    return true;
  }

  static bool reply(int fd, std::string& answer) {
    std::string size;
    put<std::int32_t>(size, static_cast<std::int32_t>(answer.size() - 4));
    answer.replace(0, 4, size);
    return send(fd, answer.data(), answer.size(), 0) == std::ssize(answer);
  }

  int port_;
  std::string folder_;
  bool flush_;
  int listener_ = -1;
  int epoll_ = -1;
  std::map<int, Connection> connections_;
  std::map<std::int32_t, Partition> partitions_;
};

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  if (argc < 3) {
    std::fprintf(stderr, "usage: floor PORT DIRECTORY [flush]\n");
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);
  bench::Floor floor(std::atoi(argv[1]), argv[2], argc > 3 && std::string(argv[3]) == "flush");
  floor.run();
}
