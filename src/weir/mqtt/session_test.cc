// The packet codec, the session and the session store, with packets written as bytes.
#include "weir/mqtt/session.h"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "weir/base/prng.h"

namespace weir::mqtt {
namespace {

using std::string_literals::operator""s;

Session open_session(bool is_v5, PacketIds unreleased = {}) {
  Connect connect;
  connect.dialect.is_v5 = is_v5;
  Session session(connect, {}, std::move(unreleased));
  session.take_output();
  return session;
}

std::optional<Message> feed(Session& session, uint8_t first, const std::string& body) {
  return session.receive({.type = static_cast<PacketType>(first >> 4), .flags = static_cast<uint8_t>(first & 15)},
                         as_bytes(body));
}

// Returns whether the session wants the message stored.
bool feed_publish(Session& session, int qos, char id) {
  return feed(session, static_cast<uint8_t>(0x30 | qos << 1), "\0\1t\0"s + id + '\0').has_value();
}

std::string output_of(Session& session) { return std::string(as_text(session.take_output())); }

// Property: a packet length is known once its last byte has arrived, and has at most four bytes. Fails if a split header is
// taken for an error, or an overlong one is accepted.
TEST(MqttPacket, fixed_header) {
  FixedHeader header;
  const std::string largest = "\x30\xff\xff\xff\x7f";
  for (size_t size = 0; size <= largest.size(); ++size) {
    EXPECT_TRUE(decode_fixed_header(as_bytes(largest).first(size), header).ok());
    EXPECT_EQ(header.packet_bytes, size == largest.size() ? 268'435'460U : 0U);
  }
  for (const std::string& bad : {"\x30\xff\xff\xff\xff"s, "\x30\x80\x80\x80\x80\0"s, "\x60\2"s, "\xc1\0"s})
    EXPECT_EQ(decode_fixed_header(as_bytes(bad), header).reason, Reason::kMalformedPacket);
}

// Property: CONNECT is decoded with its will and credentials, and every truncation is rejected. Fails if a field is skipped or
// read past the end.
TEST(MqttPacket, connect) {
  const std::string body = "\0\4MQTT\5\xe4\0\x3c\5\x11\0\0\0\7\0\2id\5\x18\0\0\0\3\0\1t\0\2no\0\1u\0\1p"s;
  Connect connect;
  ASSERT_TRUE(decode_connect(as_bytes(body), connect).ok());
  EXPECT_EQ(connect.client_id + connect.user + std::string(connect.password.reveal()) + connect.will->payload, "idupno");
  EXPECT_EQ(connect.session_expiry_seconds, 7U);
  EXPECT_EQ(connect.will_delay_seconds, 3U);
  EXPECT_EQ(connect.will->headers.size(), 2U);
  for (size_t size = 0; size < body.size(); ++size) {
    Connect truncated;
    EXPECT_EQ(decode_connect(as_bytes(body).first(size), truncated).reason, Reason::kMalformedPacket) << size;
  }
}

// Property: acknowledgements follow the order of the messages, and PINGRESP does not wait for them. Fails if a message is
// acknowledged before its outcome or before an earlier message.
TEST(MqttSession, acknowledges_in_order) {
  Session session = open_session(true);
  ASSERT_TRUE(feed_publish(session, 1, 1) && feed_publish(session, 1, 2));
  session.complete_newest({Reason::kNotAuthorized});
  feed(session, 0xc0, "");
  EXPECT_EQ(output_of(session), "\xd0\0"s);
  session.complete_oldest({});
  EXPECT_EQ(output_of(session), "\x40\2\0\1\x40\4\0\2\x87\0"s);
  EXPECT_FALSE(session.end_status());
}

// Property: after a failure that needs a retransmission, nothing more is acknowledged, and the session remembers only the
// stored QoS 2 messages. Fails if the retransmission of the failed message is discarded, or that of a stored one is stored.
TEST(MqttSession, failure_ends_the_session) {
  for (const bool is_v5 : {false, true}) {
    Session session = open_session(is_v5);
    ASSERT_TRUE(feed_publish(session, 2, 1) && feed_publish(session, 2, 2) && feed_publish(session, 2, 3));
    session.complete_oldest({});
    session.complete_oldest({is_v5 ? Reason::kServerBusy : Reason::kNotAuthorized});
    EXPECT_TRUE(session.end_status());
    session.complete_oldest({});
    EXPECT_EQ(output_of(session), "\x50\2\0\1"s + (is_v5 ? "\xe0\2\x89\0"s : ""s));
    Session resumed = open_session(is_v5, session.take_unreleased());
    EXPECT_FALSE(feed_publish(resumed, 2, 1));
    EXPECT_TRUE(feed_publish(resumed, 2, 2));
    EXPECT_FALSE(feed_publish(resumed, 2, 3));
  }
}

// Property: a QoS 2 packet ID names one message until PUBREL. Fails if a duplicate is stored or acknowledged early, or a reused
// ID is discarded.
TEST(MqttSession, qos_2) {
  Session session = open_session(false);
  EXPECT_TRUE(feed_publish(session, 2, 9));
  EXPECT_FALSE(feed_publish(session, 2, 9));
  EXPECT_EQ(output_of(session), "");
  session.complete_oldest({});
  EXPECT_FALSE(feed_publish(session, 2, 9));
  feed(session, 0x62, "\0\x09"s);
  EXPECT_EQ(output_of(session), "\x50\2\0\x09\x50\2\0\x09\x70\2\0\x09"s);
  EXPECT_TRUE(feed_publish(session, 2, 9));
  feed(session, 0x62, "\0\x09"s);
  EXPECT_EQ(session.end_status()->reason, Reason::kProtocolError);
}

// Property: no sequence of packets breaks an invariant of the session. Fails if an assertion or a sanitizer stops the test, or a
// message remains after all outcomes.
TEST(MqttSession, random_packets) {
  constexpr std::string_view kBytes("\0\0\0\0\1\1\2\3\x23\x26t\xff", 12);
  constexpr uint8_t kFirstBytes[] = {0x30, 0x32, 0x34, 0x34, 0x62, 0x82, 0xa2, 0xc0, 0xe0};
  constexpr Reason kOutcomes[] = {Reason::kSuccess, Reason::kSuccess, Reason::kNotAuthorized, Reason::kServerBusy};
  Prng random(1);
  for (int run = 0; run < 5000; ++run) {
    Session session = open_session(run % 2 == 0);
    size_t messages = 0;
    while (!session.end_status()) {
      std::string body = random.below(4) > 0 ? "\0\1t\0"s : "";
      for (uint64_t size = random.below(8); size > 0; --size) body += kBytes[random.below(kBytes.size())];
      if (feed(session, kFirstBytes[random.below(sizeof kFirstBytes)], body)) ++messages;
      for (; messages > 0 && (session.end_status() || random.below(2) == 0); --messages)
        session.complete_oldest({kOutcomes[random.below(4)]});
    }
    ASSERT_EQ(session.pending_count(), 0U);
  }
}

// Property: a session is returned once, until it expires or is the oldest beyond the limit. Fails if the store grows without
// bound or resumes an expired session.
TEST(MqttSessionStore, expiry_and_limit) {
  SessionStore store(2);
  for (const char* const key : {"c", "a", "b"}) store.save(key, {}, MonoTime{10});
  EXPECT_FALSE(store.take("c", MonoTime{0}));
  EXPECT_FALSE(store.take("a", MonoTime{10}));
  EXPECT_TRUE(store.take("b", MonoTime{9}));
  EXPECT_FALSE(store.take("b", MonoTime{9}));
}

}  // namespace
}  // namespace weir::mqtt
