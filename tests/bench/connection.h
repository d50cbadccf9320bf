// A synchronous connection to a broker. Any connection error exits the program.
#pragma once

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "wire.h"

namespace bench {

inline void receive_all(int fd, char* data, std::size_t size) {
  while (size > 0) {
    const ssize_t got = recv(fd, data, size, 0);
    if (got <= 0) die("the broker closed the connection");
    data += got;
    size -= static_cast<std::size_t>(got);
  }
}

// Reads the fields of a response. The versions used here are not flexible.
class Fields {
 public:
  explicit Fields(const std::string& frame) : frame_(frame) {}
  template <typename T>
  T next() {
    if (at_ + sizeof(T) > frame_.size()) die("truncated response");
    const T value = get<T>(frame_.data() + at_);
    at_ += sizeof(T);
    return value;
  }
  std::string text() { return take(next<std::int16_t>()); }
  std::string bytes() { return take(next<std::int32_t>()); }

 private:
  std::string take(long size) {
    if (size < 0) return "";
    if (at_ + static_cast<std::size_t>(size) > frame_.size()) die("truncated response");
    at_ += static_cast<std::size_t>(size);
    return frame_.substr(at_ - static_cast<std::size_t>(size), static_cast<std::size_t>(size));
  }
  const std::string& frame_;
  std::size_t at_ = 4;  // after the correlation id
};

class Connection {
 public:
  Connection(const std::string& host, int port) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    if (inet_pton(AF_INET, host.c_str(), &address.sin_addr) != 1) die(host + " is not an IPv4 address");
    if (connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof(address)) != 0) die("cannot connect to " + host);
    const int on = 1;
    setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  }
  int fd() const { return fd_; }
  void send(std::int16_t key, std::int16_t version, const std::string& body) {
    std::string frame;
    put<std::int32_t>(frame, static_cast<std::int32_t>(body.size() + 15));
    put<std::int16_t>(frame, key);
    put<std::int16_t>(frame, version);
    put<std::int32_t>(frame, 1);
    put_text(frame, "bench");
    frame += body;
    for (std::size_t at = 0; at < frame.size();) {
      const ssize_t sent = ::send(fd_, frame.data() + at, frame.size() - at, MSG_NOSIGNAL);
      if (sent <= 0) die("the broker closed the connection");
      at += static_cast<std::size_t>(sent);
    }
  }
  std::string receive() {
    char head[4];
    receive_all(fd_, head, sizeof(head));
    std::string frame(static_cast<std::size_t>(get<std::int32_t>(head)), '\0');
    receive_all(fd_, frame.data(), frame.size());
    return frame;
  }
  std::string call(std::int16_t key, std::int16_t version, const std::string& body) {
    send(key, version, body);
    return receive();
  }

 private:
  int fd_;
};

}  // namespace bench
