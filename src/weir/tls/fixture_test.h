// Test certificates, and both ends of a TLS connection.
#pragma once

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/runtime/sim/world.h"
#include "weir/runtime/task_group.h"
#include "weir/tls/certificate_reloader.h"
#include "weir/tls/issue.h"
#include "weir/tls/network.h"

namespace weir::tls {

inline constexpr int64_t kTestDayMs = 86'400'000;

// A CA that is valid from 1970, with helpers to issue certificates.
class TestCa {
 public:
  explicit TestCa(const std::string& name = "Test Authority")
      : own_(issue({.common_name = name, .is_ca = true, .not_before = 0, .not_after = kFarMs}, nullptr)) {}

  Issued sign(const Request& request) const { return issue(request, &own_); }
  std::string pem() const { return certificate_pem(own_.certificate.get()); }
  // The key and chain as one PEM text.
  std::string identity(const Request& request) const {
    const Issued issued = sign(request);
    return key_pem(issued.key.get()) + certificate_pem(issued.certificate.get()) + pem();
  }
  std::string identity_for(std::vector<std::string> names) const {
    return identity({.common_name = "test", .names = std::move(names), .not_before = 0, .not_after = kFarMs});
  }
  Settings server(std::vector<std::string> names = {"localhost", "127.0.0.1", "::1"}) const {
    return {.certificate = {.text = identity_for(std::move(names))}};
  }
  Settings client() const { return {.trusted = {.text = pem()}}; }

  static constexpr int64_t kFarMs = 100 * 365 * kTestDayMs;

 private:
  Issued own_;
};

// Collects log lines.
class LinesSink final : public LogSink {
 public:
  void write(LogLevel, std::string_view, std::string_view line) override { lines.emplace_back(line); }
  std::vector<std::string> lines;
};

// A node with TLS on both sides.
struct TestTlsNode {
  runtime::Environment env;
  std::unique_ptr<CertificateReloader> server;
  std::unique_ptr<CertificateReloader> client;
  std::unique_ptr<Network> network;
};

inline runtime::Task<TestTlsNode> make_place(runtime::Environment env, Settings server, Settings client) {
  TestTlsNode place{.env = env};
  auto served = co_await CertificateReloader::open(env, Side::kServer, std::move(server));
  EXPECT_TRUE(served) << served.error().describe();
  auto dialled = co_await CertificateReloader::open(env, Side::kClient, std::move(client));
  EXPECT_TRUE(dialled) << dialled.error().describe();
  place.server = std::move(*served);
  place.client = std::move(*dialled);
  place.network = std::make_unique<Network>(env, place.server.get(), place.client.get());
  co_return place;
}

struct TestConnection {
  std::unique_ptr<runtime::Listener> listener;
  std::unique_ptr<runtime::Stream> client;
  std::unique_ptr<runtime::Stream> server;
};

inline runtime::Task<TestConnection> connect_ends(TestTlsNode& place, std::string host = "localhost") {
  TestConnection ends;
  auto listener = co_await place.network->listen({"localhost", 0});
  EXPECT_TRUE(listener) << listener.error().describe();
  auto client = co_await place.network->connect({std::move(host), (*listener)->local().port}, Deadline::never());
  EXPECT_TRUE(client) << client.error().describe();
  auto server = co_await (*listener)->accept();
  EXPECT_TRUE(server) << server.error().describe();
  co_return TestConnection{std::move(*listener), std::move(*client), std::move(*server)};
}

inline runtime::Task<Result<void>> send_text(runtime::Stream* stream, std::string_view text) {
  const ByteView part = as_bytes(text);
  co_return co_await stream->write_all({&part, 1});
}

// The result of the first read, or the error message.
inline runtime::Task<std::string> read_text(runtime::Stream* stream) {
  Bytes buffer(1000);
  const Result<size_t> count = co_await stream->read_some(buffer);
  if (!count) co_return "error: " + count.error().message();
  co_return std::string(as_text(ByteView(buffer).first(*count)));
}

}  // namespace weir::tls
