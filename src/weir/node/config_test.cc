#include "weir/node/config.h"

#include <fstream>
#include <iterator>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/base/paths_test.h"
#include "weir/node/config_page.h"
#include "weir/node/listeners.h"
#include "weir/security/authorizer.h"

namespace weir::node {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

ConfigInput input_of(std::string_view file) {
  ConfigInput input;
  if (!file.empty()) input.file = ConfigFile{"server.properties", std::string(file)};
  input.default_data_dir = "/home/x/.local/share/weir";
  input.working_dir = "/work";
  input.host_name = "box";
  return input;
}

Configuration good(const ConfigInput& input) {
  auto configuration = configure(input);
  EXPECT_TRUE(configuration.has_value()) << (configuration ? "" : configuration.error().front());
  return configuration ? std::move(*configuration) : Configuration();
}
Problems bad(const ConfigInput& input) {
  auto configuration = configure(input);
  EXPECT_FALSE(configuration.has_value());
  return configuration ? Problems() : configuration.error();
}
Problems bad(std::string_view file) { return bad(input_of(file)); }

// Property: without any configuration a node serves this machine only, on Kafka's port. Fails when a default opens it.
TEST(Config, defaults) {
  const Configuration chosen = good(input_of(""));
  const NodeOptions& options = chosen.options;
  ASSERT_EQ(options.server.listeners.size(), 2u);
  EXPECT_EQ(options.server.listeners[0].bind, (runtime::Endpoint{"localhost", 9092}));
  EXPECT_EQ(options.server.listeners[1].bind, (runtime::Endpoint{"localhost", 9093}));
  EXPECT_TRUE(options.server.listeners[1].serves_controller);
  EXPECT_EQ(options.advertised[0], (runtime::Endpoint{"localhost", 9092}));
  EXPECT_THAT(options.logs.dirs, ElementsAre("/home/x/.local/share/weir/log"));
  EXPECT_EQ(options.http->bind, (runtime::Endpoint{"localhost", 8080}));
  EXPECT_TRUE(options.http->next_free_port);
  EXPECT_EQ(options.server.node_id, BrokerId(1));
  EXPECT_THAT(chosen.warnings, IsEmpty());
  EXPECT_EQ(options.static_config.at("log.dirs"), "/home/x/.local/share/weir/log");
}

// Property: command line beats environment beats file. Fails when the order of sources changes.
TEST(Config, precedence) {
  ConfigInput input = input_of("log.retention.hours=1\nlog.segment.bytes=1048576\nnum.partitions=2\n");
  input.environment = {{"WEIR_LOG_RETENTION_HOURS", "2"}, {"WEIR_NUM_PARTITIONS", "3"}, {"WEIR_HTTP_LISTENER", "127.0.0.1:9999"}};
  input.overrides = {"log.retention.hours = 4"};
  const NodeOptions options = good(input).options;
  EXPECT_EQ(options.static_config.at("log.retention.hours"), "4");
  EXPECT_EQ(options.static_config.at("num.partitions"), "3");
  EXPECT_EQ(options.static_config.at("log.segment.bytes"), "1048576");
  EXPECT_EQ(options.http->bind, (runtime::Endpoint{"127.0.0.1", 9999}));
  EXPECT_FALSE(options.http->next_free_port);
}

// Property: --port and --data-dir beat the file, and what is advertised moves along. Fails when clients would be sent to the old
// port.
TEST(Config, port_and_data_dir) {
  ConfigInput input =
      input_of("listeners=PLAINTEXT://127.0.0.1:9092\nadvertised.listeners=PLAINTEXT://localhost:9092\nlog.dirs=/elsewhere\n");
  input.port = 19092;
  input.data_dir = "data";
  const NodeOptions options = good(input).options;
  EXPECT_EQ(options.server.listeners[0].bind, (runtime::Endpoint{"127.0.0.1", 19092}));
  EXPECT_EQ(options.server.listeners[1].bind, (runtime::Endpoint{"localhost", 19093}));
  EXPECT_EQ(options.advertised[0], (runtime::Endpoint{"localhost", 19092}));
  EXPECT_EQ(options.http->bind.port, 19094);
  EXPECT_THAT(options.logs.dirs, ElementsAre("/work/data/log"));
}

// Property: an advertised port that is not the listener's own was written down for somebody outside. Fails when --port overrides
// it, and clients are sent to a port that only the container knows.
TEST(Config, an_advertised_port_of_its_own_stays) {
  ConfigInput input = input_of("advertised.listeners=PLAINTEXT://kafka.example:30092\n");
  input.port = 19092;
  const NodeOptions options = good(input).options;
  EXPECT_EQ(options.server.listeners[0].bind.port, 19092);
  EXPECT_EQ(options.advertised[0], (runtime::Endpoint{"kafka.example", 30092}));
}

// Property: --host opens the clients' and the controller's listener under that name, and nothing else. Fails when SQL or HTTP
// open with them, or when others are told an address of ours alone.
TEST(Config, host_opens_kafka_alone) {
  ConfigInput input = input_of("");
  input.host = "n1";
  input.is_insecure = true;
  const Configuration chosen = good(input);
  const NodeOptions& options = chosen.options;
  ASSERT_EQ(options.server.listeners.size(), 2u);
  EXPECT_EQ(options.server.listeners[0].bind, (runtime::Endpoint{"", 9092}));
  EXPECT_EQ(options.server.listeners[1].bind, (runtime::Endpoint{"", 9093}));
  EXPECT_THAT(options.advertised, ElementsAre(runtime::Endpoint{"n1", 9092}, runtime::Endpoint{"n1", 9093}));
  EXPECT_EQ(options.http->bind.host, "localhost");
  EXPECT_EQ(options.postgres->bind.host, "localhost");
  EXPECT_THAT(chosen.warnings, IsEmpty());

  input.file =
      ConfigFile{"server.properties", "listeners=PLAINTEXT://10.0.0.1:19092\nadvertised.listeners=PLAINTEXT://old:30092\n"};
  const NodeOptions moved = good(input).options;
  EXPECT_EQ(moved.server.listeners[0].bind, (runtime::Endpoint{"", 19092}));
  EXPECT_EQ(moved.advertised[0], (runtime::Endpoint{"n1", 30092}));
}

// Property: logins last as long as is said for their mechanism, else for their listener, else for all. Fails when an option with a
// listener's prefix is not read, or ends the program.
TEST(Config, logins_of_a_listener) {
  const ConfigInput input = input_of(
      "listeners=SASL_PLAINTEXT://localhost:9092\nsasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,OAUTHBEARER\n"
      "connections.max.reauth.ms=9000\nlistener.name.sasl_plaintext.plain.connections.max.reauth.ms=1500\n"
      "listener.name.sasl_plaintext.plain.sasl.jaas.config=a.PlainLoginModule required user_dora=\"secret\";\n"
      "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config=a.OAuthBearerLoginModule required;\n"
      "listener.name.sasl_plaintext.oauthbearer.sasl.oauthbearer.expected.audience=kafka,other\n"
      "sasl.oauthbearer.expected.issuer=https://id.corp\nsasl.oauthbearer.jwks.endpoint.url=https://id.corp/keys\n");
  const NodeOptions options = good(input).options;
  const server::ListenerOptions& clients = options.server.listeners[0];
  EXPECT_EQ(clients.session_max.at("PLAIN"), 1500ms);
  EXPECT_EQ(clients.session_max.at("SCRAM-SHA-256"), 9s);
  EXPECT_TRUE(clients.plain_users.contains("dora"));
  ASSERT_NE(clients.bearer_rules, nullptr);
  EXPECT_FALSE(clients.bearer_rules->accepts_unsecured);
  EXPECT_THAT(clients.bearer_rules->audiences, ElementsAre("kafka", "other"));
}

// Property: who comes from another machine speaks TLS and logs in, and has the rights that somebody gave him; the node's owner
// has a socket. Fails when --host opens a listener that asks nobody, or to nodes without certificates.
TEST(Config, host_is_secure) {
  ConfigInput input = input_of("");
  input.host = "n1";
  const NodeOptions options = good(input).options;
  ASSERT_EQ(options.server.listeners.size(), 3u);
  const server::ListenerOptions& clients = options.server.listeners[0];
  EXPECT_EQ(clients.bind, (runtime::Endpoint{"", 9092}));
  EXPECT_TRUE(clients.is_encrypted && !clients.mechanisms.empty());
  EXPECT_EQ(options.advertised[0], (runtime::Endpoint{"n1", 9092}));
  EXPECT_THAT(options.tls.at(clients.name).names, Contains("n1"));
  EXPECT_TRUE(options.server.listeners[1].is_of_owner);
  EXPECT_TRUE(options.server.listeners[1].bind.host.starts_with(options.state_dir));
  EXPECT_EQ(options.server.listeners[2].bind, (runtime::Endpoint{"", 9093}));
  EXPECT_TRUE(options.server.listeners[2].is_encrypted && options.tls.contains("CONTROLLER"));
  EXPECT_TRUE(options.to_controllers.tls && options.to_brokers.tls);
  EXPECT_TRUE(security::authorizer_options_of(options.static_config).is_enabled);
  EXPECT_EQ(options.http->bind.host, "");
  EXPECT_EQ(options.postgres->bind.host, "");
  EXPECT_EQ(options.http->told_host, "n1");
  EXPECT_TRUE(options.http->is_encrypted && options.doors.asks && options.doors.tls);
}

// Property: the doors for HTTP and SQL ask whom Kafka's listeners ask, and speak TLS with those of other machines. Fails when one
// of them takes passwords in the open, or stays open where Kafka's are shut.
TEST(Config, doors_ask_as_kafkas_do) {
  ConfigInput input = input_of(
      "listeners=SASL_SSL://10.0.0.1:9092\nauthorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
      "weir.http.listener=10.0.0.1:8080\n");
  const Configuration outside = good(input);
  EXPECT_TRUE(outside.options.doors.asks && outside.options.http->is_encrypted && outside.options.doors.tls);
  EXPECT_THAT(outside.options.doors.tls->names, Contains("10.0.0.1"));
  EXPECT_THAT(outside.warnings, IsEmpty());

  input.overrides = {"weir.http.listener=http://10.0.0.1:8080"};  // behind a proxy that speaks TLS
  const Configuration plain = good(input);
  EXPECT_FALSE(plain.options.http->is_encrypted);
  EXPECT_THAT(plain.warnings, ElementsAre(HasSubstr("without TLS")));

  input.overrides = {"weir.http.listener=https://localhost:8443"};
  EXPECT_EQ(good(input).options.http->bind, (runtime::Endpoint{"localhost", 8443}));
  EXPECT_TRUE(good(input).options.http->is_encrypted);
  EXPECT_FALSE(good(input_of("")).options.doors.asks);
}

// Property: a node that must keep each change for the audit log, and has none, does not start. Fails when it starts and keeps nothing.
TEST(Config, audit_needs_logins) {
  EXPECT_THAT(bad(input_of("weir.audit.required=true\n")), ElementsAre(HasSubstr("requires a listener that authenticates clients")));
  (void)good(input_of("listeners=SASL_PLAINTEXT://localhost:9092\nweir.audit.required=true\n"));
}

// Property: where clients are asked who they are, the controllers' listener that nobody configured is for nodes alone, whatever
// certificate clients are shown; a client's certificate is an answer, too. Fails when somebody on this machine changes a password there.
TEST(Config, own_controller_listener_is_for_nodes) {
  for (const char* const protocol : {"SASL_SSL", "SASL_PLAINTEXT", "SSL"}) {
    const NodeOptions options = good(input_of(fmt::format("listeners={}://localhost:9092\nssl.client.auth=required\n"
                                                          "ssl.keystore.location=/k.pem\nssl.truststore.location=/t.pem\n",
                                                          protocol))).options;
    EXPECT_TRUE(options.server.listeners.back().is_encrypted) << protocol;
    EXPECT_TRUE(options.tls.at("CONTROLLER").settings.certificate.empty()) << protocol;
    EXPECT_TRUE(options.doors.asks) << protocol;
  }
  const NodeOptions open = good(input_of("listeners=PLAINTEXT://localhost:9092\n")).options;
  EXPECT_FALSE(open.server.listeners.back().is_encrypted);
  EXPECT_FALSE(open.doors.asks);
}

// Property: --host on a broker whose controllers are elsewhere opens its clients' listener. Fails when it looks for one that is not there.
TEST(Config, host_of_a_broker_only) {
  ConfigInput input = input_of("process.roles=broker\nnode.id=7\ncontroller.quorum.bootstrap.servers=kafka1:9093\n"
                               "listeners=PLAINTEXT://localhost:9092\ncontroller.listener.names=CONTROLLER\n");
  input.host = "w1";
  input.is_insecure = true;
  const NodeOptions options = good(input).options;
  ASSERT_EQ(options.server.listeners.size(), 1u);
  EXPECT_EQ(options.advertised[0], (runtime::Endpoint{"w1", 9092}));
}

// Property: nobody opens a node by accident. Fails when --host works without --insecure where nobody is asked who he is, or a
// name of this machine alone opens it.
TEST(Config, host_may_need_insecure) {
  ConfigInput input = input_of("listeners=PLAINTEXT://localhost:9092\n");
  input.host = "n1";
  EXPECT_THAT(bad(input), ElementsAre(HasSubstr("--host n1 requires --insecure: listener PLAINTEXT does not require authentication")));
  input = input_of("");
  input.host = "127.0.0.1";
  EXPECT_EQ(good(input).options.server.listeners[0].bind, (runtime::Endpoint{"127.0.0.1", 9092}));
  input.is_insecure = true;
  for (const char* const name : {"", "0.0.0.0", "n1:9092", "http://n1", "n1,n2"}) {
    input.host = name;
    EXPECT_THAT(bad(input), ElementsAre(HasSubstr("expected a single host name or IP address"))) << name;
  }
}

// Property: --join names other nodes; the same list may stand on every node. Fails when a node waits for itself.
TEST(Config, join_names_others) {
  ConfigInput input = input_of("");
  input.port = 9192;
  input.join = "localhost:9092";
  const NodeOptions second = good(input).options;
  EXPECT_THAT(second.join, ElementsAre(runtime::Endpoint{"localhost", 9092}));
  EXPECT_FALSE(second.has_node_id);
  EXPECT_TRUE(second.quorum.wants_vote);

  input = input_of("node.id=2\n");
  input.host = "n2";
  input.is_insecure = true;
  input.join = "n1,n2,n3:9093";
  const NodeOptions listed = good(input).options;
  EXPECT_THAT(listed.join, ElementsAre(runtime::Endpoint{"n1", 9092}, runtime::Endpoint{"n3", 9093}));
  EXPECT_TRUE(listed.has_node_id);
  EXPECT_EQ(listed.seeds.addresses.size(), 3u);
  EXPECT_EQ(listed.seeds.position, 1u);
  EXPECT_THAT(second.seeds.addresses, IsEmpty());
  input.join = "n2";
  EXPECT_THAT(bad(input), ElementsAre(HasSubstr("--join n2 is the address of this node")));
  input.join = "n1:port";
  EXPECT_THAT(bad(input), ElementsAre("--join: \"n1:port\" is not of the form host:port"));
}

// Property: Kafka's own way to name the controllers joins them too, and a node that names itself stays alone. Fails when a
// configuration that began a cluster waits for one, or the other way round.
TEST(Config, bootstrap_servers_join) {
  const std::string_view kServers = "controller.quorum.bootstrap.servers=";
  const auto joined = [&](std::string_view servers) { return good(input_of(fmt::format("{}{}", kServers, servers))); };
  EXPECT_THAT(joined("localhost:9093").options.join, IsEmpty());
  EXPECT_THAT(joined("localhost:9093").warnings, IsEmpty());
  EXPECT_THAT(joined("kafka:9093").options.join, IsEmpty());  // a container's own name
  EXPECT_THAT(joined("kafka:9093").warnings, ElementsAre(HasSubstr("--join kafka:9093")));
  EXPECT_THAT(joined("localhost:9093,n2:9093").options.join, ElementsAre(runtime::Endpoint{"n2", 9093}));
  EXPECT_THAT(joined("n1:19093").options.join, ElementsAre(runtime::Endpoint{"n1", 19093}));
}

// Property: the configuration of a Kafka controller is accepted as it is, and its voters are the seeds in the order of their IDs.
// Fails if a client listener is required, or if nodes that list the voters in different orders disagree on the first seed.
TEST(Config, dedicated_controller) {
  const NodeOptions options =
      good(input_of("process.roles=controller\nnode.id=2\ncontroller.quorum.voters=2@b:9093,3@c:9093,1@a:9093\n"
                    "listeners=CONTROLLER://localhost:9093\ncontroller.listener.names=CONTROLLER\nmetadata.log.dir=/meta\n"))
          .options;
  EXPECT_FALSE(options.is_broker);
  EXPECT_TRUE(options.quorum.wants_vote);
  EXPECT_THAT(options.join, ElementsAre(runtime::Endpoint{"a", 9093}, runtime::Endpoint{"c", 9093}));
  EXPECT_EQ(options.seeds.position, 1u);
  EXPECT_EQ(options.quorum.voter_count, 3u);
  EXPECT_THAT(options.logs.dirs, ElementsAre("/meta"));
  EXPECT_EQ(options.static_config.at("process.roles"), "controller");
}

// Property: the configuration of a broker in Kafka's cluster is taken as it is. Fails when it wants a controller here.
TEST(Config, broker_only) {
  const NodeOptions options = good(input_of("process.roles=broker\nnode.id=7\ncontroller.quorum.bootstrap.servers=kafka1:9093\n"
                                            "listeners=PLAINTEXT://localhost:9092\ncontroller.listener.names=CONTROLLER\n"))
                                  .options;
  EXPECT_THAT(options.join, ElementsAre(runtime::Endpoint{"kafka1", 9093}));
  EXPECT_FALSE(options.quorum.wants_vote);
  ASSERT_EQ(options.server.listeners.size(), 1u);
  EXPECT_EQ(options.static_config.at("process.roles"), "broker");
}

// Property: towards other nodes a broker does what Kafka's options say: TLS with its keystore, a login by the mechanism and the line of
// that listener. Fails when it comes as nobody, or with what is for another listener.
TEST(Config, ways_to_other_nodes) {
  const std::string text =
      "process.roles=broker\nnode.id=7\ncontroller.quorum.bootstrap.servers=kafka1:9093\ncontroller.listener.names=CONTROLLER\n"
      "listeners=EXTERNAL://localhost:9092,INTERNAL://localhost:9094\ninter.broker.listener.name=INTERNAL\n"
      "listener.security.protocol.map=EXTERNAL:PLAINTEXT,INTERNAL:SASL_SSL,CONTROLLER:SASL_PLAINTEXT\n"
      "ssl.keystore.location=/k.pem\nssl.truststore.location=/t.pem\nsasl.mechanism.inter.broker.protocol=PLAIN\n"
      "listener.name.internal.plain.sasl.jaas.config=M required username=\"broker\" password=\"b\" user_broker=\"b\";\n";
  EXPECT_THAT(bad(input_of(text)), ElementsAre(HasSubstr("sasl.mechanism.controller.protocol = \"GSSAPI\"")));
  const std::string more =
      "sasl.mechanism.controller.protocol=SCRAM-SHA-512\n"
      "listener.name.controller.scram-sha-512.sasl.jaas.config=M required username=\"node7\" password=\"c\";\n";
  const NodeOptions options = good(input_of(text + more)).options;
  ASSERT_TRUE(options.to_brokers.tls && options.to_brokers.identity && options.to_controllers.identity);
  EXPECT_EQ(options.to_brokers.tls->certificate.file, "/k.pem");
  EXPECT_EQ(options.to_brokers.identity->user, "broker");
  EXPECT_FALSE(options.to_controllers.tls);
  EXPECT_EQ(options.to_controllers.identity->user, "node7");
  EXPECT_EQ(options.to_controllers.identity->mechanism, "SCRAM-SHA-512");

  const NodeOptions by_protocol = good(input_of("listeners=PLAINTEXT://localhost:9092,SSL://localhost:9094\nssl.keystore.location=/k.pem\n"
                                                "security.inter.broker.protocol=SSL\n")).options;
  EXPECT_EQ(by_protocol.static_config.at("inter.broker.listener.name"), "SSL");
  EXPECT_TRUE(by_protocol.to_brokers.tls);
}

// Property: nodes that know each other by an identity provider get their tokens by the options that clients have, and trust in it whom
// the login module names. Fails when such a node comes as nobody, or has the listener's options of another one.
TEST(Config, tokens_for_other_nodes) {
  const std::string text =
      "process.roles=broker\nnode.id=7\ncontroller.quorum.bootstrap.servers=kafka1:9093\ncontroller.listener.names=CONTROLLER\n"
      "listeners=SASL_PLAINTEXT://localhost:9092\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\n"
      "listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT\n"
      "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.mechanism.inter.broker.protocol=OAUTHBEARER\n"
      "sasl.oauthbearer.jwks.endpoint.url=https://id.corp/keys\nsasl.oauthbearer.token.endpoint.url=https://id.corp/token\n"
      "sasl.oauthbearer.expected.issuer=https://id.corp\nsasl.oauthbearer.expected.audience=kafka\n"
      "sasl.oauthbearer.client.credentials.client.id=node1\n";
  EXPECT_THAT(bad(input_of(text)), ElementsAre(HasSubstr("sasl.oauthbearer.client.credentials.client.secret")));
  const NodeOptions options =
      good(input_of(text + "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config=M required clientSecret=\"s\" "
                           "ssl.truststore.location=\"/corp.pem\";\n"))
          .options;
  ASSERT_NE(options.to_brokers.identity, nullptr);
  EXPECT_EQ(options.to_brokers.identity->mechanism, "OAUTHBEARER");
  EXPECT_NE(options.to_brokers.identity->tokens, nullptr);
  EXPECT_EQ(options.server.listeners.front().bearer_rules->trust.at("ssl.truststore.location"), "/corp.pem");
}

// Property: nodes speak to controllers by the first of the names, wherever it stands among the listeners, and only doors that take
// anybody are warned of. Fails when a cluster that becomes secure in turn dials TLS at a port in the clear.
TEST(Config, controllers_change_their_listener) {
  const Configuration chosen = good(input_of(
      "listeners=PLAINTEXT://:9092,CONTROLLER://:9093,SASL_SSL://:9094,NODES://:9095\n"
      "advertised.listeners=PLAINTEXT://n1:9092,CONTROLLER://n1:9093,SASL_SSL://n1:9094,NODES://n1:9095\n"
      "controller.listener.names=NODES,CONTROLLER\ninter.broker.listener.name=SASL_SSL\n"
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL,NODES:SSL\n"));
  const auto& listeners = chosen.options.server.listeners;
  const auto first = std::ranges::find(listeners, true, &server::ListenerOptions::serves_controller);
  ASSERT_NE(first, listeners.end());
  EXPECT_EQ(first->name, "NODES");
  EXPECT_TRUE(chosen.options.to_controllers.tls);
  EXPECT_EQ(address_for_clients(chosen.options).port, 9092);
  EXPECT_THAT(chosen.warnings, testing::UnorderedElementsAre(HasSubstr("PLAINTEXT://"), HasSubstr("CONTROLLER://")));
}

// Property: a file is the same however an editor on Windows saves it, and what only a shell understands is named.
TEST(Config, files_as_people_save_them) {
  for (const char* const text : {"\xEF\xBB\xBFnum.partitions=7\r\nlog.dirs=/a\r\n", "num.partitions = 7 \r\nlog.dirs=/a"}) {
    const NodeOptions options = good(input_of(text)).options;
    EXPECT_EQ(options.static_config.at("num.partitions"), "7");
    EXPECT_THAT(options.logs.dirs, ElementsAre("/a"));
  }
  EXPECT_THAT(bad("log.dirs=~/data"), ElementsAre(HasSubstr("~ is not expanded; use the full path")));
  EXPECT_THAT(bad("log.dirs=\"/data\""), ElementsAre(HasSubstr("did you mean log.dirs = /data ?")));
  EXPECT_THAT(bad(std::string("\xFF\xFE\0", 3)), ElementsAre(HasSubstr("invalid or truncated UTF-16")));
}

// Property: what is written down and not followed is told.
TEST(Config, directories_that_are_not_used) {
  ConfigInput input = input_of("log.dirs=/elsewhere\n");
  input.data_dir = "data";
  EXPECT_THAT(good(input).warnings,
              ElementsAre(HasSubstr("server.properties:1: log.dirs = \"/elsewhere\" is ignored: --data-dir")));
  input = input_of("");
  input.environment = {{"KAFKA_NUM_PARTITIONS", "3"}, {"KAFKA_HEAP_OPTS", "-Xmx1g"}};
  EXPECT_THAT(good(input).warnings, ElementsAre("KAFKA_NUM_PARTITIONS is ignored; use WEIR_NUM_PARTITIONS"));
}

// Property: the combined configuration that Kafka ships is taken as it is. Fails when one of its lines is refused.
TEST(Config, kafka_example_file) {
  const Configuration chosen = good(input_of(
      "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.bootstrap.servers=localhost:9093\n"
      "listeners=PLAINTEXT://:9092,CONTROLLER://:9093\ninter.broker.listener.name=PLAINTEXT\n"
      "advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093\ncontroller.listener.names=CONTROLLER\n"
      "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL\nnum.network.threads=3\n"
      "log.dirs=/tmp/kraft-combined-logs\noffsets.topic.replication.factor=1\nlog.retention.hours=168\n"));
  EXPECT_THAT(chosen.options.logs.dirs, ElementsAre("/tmp/kraft-combined-logs"));
  EXPECT_EQ(chosen.options.server.listeners[1].bind, (runtime::Endpoint{"", 9093}));
  // Two listeners on every address, without authentication.
  ASSERT_EQ(chosen.warnings.size(), 2u);
  EXPECT_THAT(chosen.warnings[0], HasSubstr("does not require authentication"));
}

// Property: a port of controllers that other machines reach is warned of, unless our own authority tells who is a node. Fails when
// certificates of others, however they are configured, silence that: then whoever comes can change everything.
TEST(Config, open_controllers_are_warned_of) {
  const auto count = [](const std::string& more) {
    const Configuration chosen = good(input_of(
        "controller.listener.names=CONTROLLER\nlistener.security.protocol.map=CONTROLLER:SSL,SSL:SSL\n"
        "listeners=SSL://localhost:9092,CONTROLLER://:9093\nadvertised.listeners=SSL://localhost:9092\n" +
        more));
    return std::ranges::count_if(chosen.warnings, [](const std::string& one) { return one.contains("does not require authentication"); });
  };
  EXPECT_EQ(count(""), 0);
  EXPECT_EQ(count("ssl.client.auth=requested"), 0);
  EXPECT_EQ(count("ssl.keystore.location=/node.pem"), 1);
  EXPECT_EQ(count("ssl.keystore.certificate.chain=text\nssl.keystore.key=text"), 1);
  EXPECT_EQ(count("ssl.client.auth=requested\nssl.truststore.location=/others.pem"), 1);
  EXPECT_EQ(count("ssl.client.auth=required\nssl.truststore.location=/others.pem"), 0);
}

// Property: a bad value says where it stands, what is allowed, and what was probably meant. Fails when any of these is lost.
TEST(Config, bad_values_are_sentences) {
  EXPECT_THAT(bad("\n\nlog.retention.hours=7d\n"),
              ElementsAre("server.properties:3: invalid value \"7d\" for log.retention.hours: expected an integer (-2147483648 .. 2147483647)\n"
                          "did you mean log.retention.hours = 168 ?"));
  EXPECT_THAT(bad("auto.create.topics.enable=on"),
              ElementsAre(HasSubstr("expected true or false\ndid you mean auto.create.topics.enable = true ?")));
  EXPECT_THAT(bad("process.roles=broker"), ElementsAre(HasSubstr("server.properties:1: process.roles")));
  EXPECT_THAT(bad("listeners=SECURE://localhost:9092\nlistener.security.protocol.map=SECURE:TLS"),
              ElementsAre(HasSubstr("unsupported security protocol TLS; supported values: PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL")));
  EXPECT_THAT(bad("listeners=PLAINTEXT://0.0.0.0:9092"), ElementsAre(HasSubstr("advertised.listeners=PLAINTEXT://NAME:9092")));
  EXPECT_THAT(bad("listeners=PLAINTEXT:9092"), ElementsAre(HasSubstr("NAME://host:port")));
  EXPECT_THAT(bad("listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9092"),
              ElementsAre(HasSubstr("both use port 9092")));
  EXPECT_THAT(bad("controller.listener.names=OTHER"), ElementsAre(HasSubstr("not defined in listeners")));
  EXPECT_THAT(bad("node.id=1\nbroker.id=2"), ElementsAre(HasSubstr("differ")));
  EXPECT_THAT(bad("log.dirs=/a,/a"), ElementsAre(HasSubstr("twice")));
  EXPECT_THAT(bad("log.dirs=/a\nmetadata.log.dir=/b"), ElementsAre(HasSubstr("must be one of log.dirs")));
  EXPECT_THAT(bad("controller.quorum.voters=1@a:9093,2@b:9093"), ElementsAre(HasSubstr("requires node.id")));
  EXPECT_THAT(bad("node.id=3\ncontroller.quorum.voters=1@a:9093,2@b:9093"), ElementsAre(HasSubstr("does not contain node.id 3")));
  EXPECT_THAT(bad("node.id=1\ncontroller.quorum.voters=1@a:9093,1@b:9093"), ElementsAre(HasSubstr("node 1 twice")));
  EXPECT_THAT(bad("node.id=1\ncontroller.quorum.voters=1@a:9093,b:9093"), ElementsAre(HasSubstr("expected id@host:port")));
  EXPECT_THAT(bad("process.roles=controller"), ElementsAre(HasSubstr("requires node.id")));
  EXPECT_THAT(bad("process.roles=controller\nnode.id=1\nlisteners=PLAINTEXT://localhost:9092"),
              ElementsAre(HasSubstr("serves no clients")));
  EXPECT_EQ(bad("log.retention.hours=x\nlog.segment.bytes=y").size(), 2u);
  ConfigInput input = input_of("");
  input.overrides = {"nonsense"};
  EXPECT_THAT(bad(input), ElementsAre("--override: invalid value \"nonsense\": expected key=value"));
}

// Property: a name nobody knows is a warning with the nearest one, never an error. Fails when a typo stops or passes in silence.
TEST(Config, unknown_names_warn) {
  EXPECT_THAT(
      good(input_of("log.retentoin.hours=1")).warnings,
      ElementsAre("server.properties:1: unknown property \"log.retentoin.hours\" is ignored; did you mean log.retention.hours?"));
  EXPECT_THAT(good(input_of("retention.ms=1")).warnings,
              ElementsAre(HasSubstr("set the default for all topics with log.retention.ms")));
}

// Property: the metadata log's directory comes first. Fails when metadata.log.dir is only checked.
TEST(Config, metadata_log_dir_comes_first) {
  EXPECT_THAT(good(input_of("log.dirs=/a,/b,/c\nmetadata.log.dir=/b")).options.logs.dirs, ElementsAre("/b", "/a", "/c"));
}

// Property: a suggestion is the value that was meant, exactly, or none. Fails when a unit is scaled wrongly.
TEST(Config, meant_values) {
  EXPECT_EQ(suggested_value("log.retention.ms", "7d"), "604800000");
  EXPECT_EQ(suggested_value("log.retention.minutes", "2h"), "120");
  EXPECT_EQ(suggested_value("log.segment.bytes", "1 GiB"), "1073741824");
  EXPECT_EQ(suggested_value("log.retention.hours", "90m"), "");  // not a whole number of hours
  EXPECT_EQ(suggested_value("log.retention.hours", "soon"), "");
}

// Property: the page is what the table says. Fails when an option changed and the page was not made again.
TEST(Config, configuration_page_is_current) {
  std::ifstream in(source_path("docs/configuration.md"), std::ios::binary);
  const std::string page{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  EXPECT_TRUE(page == configuration_page()) << "run: build/release/weir doc configuration > docs/configuration.md";
}

// Property: the packaged file is good and silent. Fails when it names an option we do not know or opens the node.
TEST(Config, packaged_file_is_good) {
  std::ifstream in(source_path("packaging/server.properties"), std::ios::binary);
  ConfigInput input = input_of("");
  input.file = ConfigFile{"server.properties", {std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()}};
  const Configuration chosen = good(input);
  EXPECT_THAT(chosen.warnings, IsEmpty());
  EXPECT_THAT(chosen.notes, IsEmpty());
  ASSERT_EQ(chosen.options.server.listeners.size(), 2u);
  for (const server::ListenerOptions& listener : chosen.options.server.listeners) EXPECT_TRUE(is_loopback(listener.bind.host));
}

}  // namespace
}  // namespace weir::node
