// Weir's own broker options, sorted by name. The rows have the same columns as in config_rows_broker.h.
#pragma once

#include "weir/metadata/config_rows.h"

namespace weir::metadata::config_rows {

// clang-format off
inline constexpr ConfigOption kWeirRows[] = {
    {"weir.audit.required", kBoolean, "false", any(), kRestart,
     kHonoured, "Reject changes to topics, users, ACLs and other audited resources while the audit log is unavailable."},
    {"weir.batch.unpacked.bytes.max", kLong, "268435456", at_least(1), kRestart,
     kHonoured, "Maximum decompressed size of a batch whose records the broker must read."},
    {"weir.connectors.paths", kList, "", list_of("", true), kRestart,
     kHonoured, "Directories in which connectors may read and write files. If empty: none, or all if this node listens only on loopback."},
    {"weir.connectors.secret.paths", kList, "", list_of("", true), kRestart,
     kHonoured, "Files and directories from which SQL statements may take secrets and certificates. If empty: none, or all if this node listens only on loopback."},
    {"weir.connectors.secret.variables", kList, "", list_of("", true), kRestart,
     kHonoured, "Environment variables from which SQL statements may take secrets; a final * matches any suffix. If empty: none, or all if this node listens only on loopback."},
    {"weir.disk.reserve.bytes.max", kLong, "-1", at_least(-1), kRestart,
     kHonoured, "Free disk space below which client appends are rejected; -1 means 1% of the disk, between 256 MiB and 8 GiB and at most an eighth of it."},
    {"weir.flush.on.ack", kString, "auto", one_of("auto,true,false"), kClusterWide,
     kHonoured, "Flush to disk before acknowledging acks=all; auto does so while fewer than three replicas are in sync."},
    {"weir.http.listener", kString, "localhost:8080", any(), kRestart,
     kHonoured, "Address for metrics, health checks and the web console, as host:port or https://host:port; empty disables the listener."},
    {"weir.http.public.url", kString, "", any(), kRestart,
     kHonoured, "URL at which a reverse proxy publishes the web console and the HTTP API, such as https://tools.example.com/weir."},
    {"weir.http.trusted.proxies", kString, "", any(), kRestart,
     kHonoured, "Addresses or CIDR ranges of the reverse proxies whose X-Forwarded-For and X-Forwarded-Proto headers identify the client."},
    {"weir.join.secret", kPassword, kNull, any(), kRestart,
     kHonoured, "Secret with which a new node joins the cluster: one printed by weir cluster invite, or one of at least 32 characters that all nodes share. weir serve --secret-file reads it from a file."},
    {"weir.mqtt.connect.timeout.ms", kInt, "30000", at_least(1), kRestart,
     kHonoured, "Time within which an MQTT client must send CONNECT and authenticate."},
    {"weir.mqtt.listener", kString, "", any(), kRestart,
     kHonoured, "Address at which MQTT clients publish, as host:port, mqtt://host:port or mqtts://host:port; empty disables the listener."},
    {"weir.mqtt.max.connections", kInt, "10000", at_least(1), kRestart,
     kHonoured, "Maximum number of connected MQTT clients, and of stored sessions of disconnected clients."},
    {"weir.mqtt.max.packet.bytes", kInt, "1048576", between(1024, 33554432), kRestart,
     kHonoured, "Maximum size of an MQTT packet."},
    {"weir.outbound.allow", kString, "", any(), kRestart,
     kHonoured, "Allowed destinations of webhooks, email and connectors: public, private, loopback, link-local, a CIDR range or host:port. If empty: public and private, plus loopback if this node listens only on loopback."},
    {"weir.postgres.listener", kString, "localhost:5433", any(), kRestart,
     kHonoured, "Address for psql and other PostgreSQL clients, as host:port; empty disables the listener."},
    {"weir.registry.listener", kString, "", any(), kRestart,
     kHonoured, "Additional address that serves the schema registry at its root, as host:port or https://host:port; empty disables the listener."},
    {"weir.smtp.from", kString, "", any(), kRestart,
     kHonoured, "Sender address of alert emails."},
    {"weir.smtp.password.file", kString, "", any(), kRestart,
     kHonoured, "File that contains the password for the user in weir.smtp.url; read for each email."},
    {"weir.smtp.url", kString, "", any(), kRestart,
     kHonoured, "SMTP server for alerts, as smtp://user@host:587 or smtps://user@host; if empty, emails appear only in the web console's inbox."},
    {"weir.sql.memory.budget", kLong, "-1", at_least(-1), kRestart,
     kHonoured, "Total memory for all views, sinks, alerts and queries; when it is exceeded, the largest is stopped. -1 means half of the smallest of physical memory, the cgroup limit and RLIMIT_AS; 0 means no limit."},
    {"weir.sql.memory.max", kLong, "1073741824", at_least(0), kRestart,
     kHonoured, "Memory limit for each materialized view, sink, alert or query; only the one that exceeds it is stopped. 0 means no limit."},
    {"weir.sql.spill.max", kLong, "17179869184", at_least(0), kRestart,
     kHonoured, "Disk space for each materialized view or sink to hold state that does not fit into its memory limit. When both are full, it is stopped. 0 disables spilling."},
    {"weir.sql.threads", kInt, "-1", between(-1, 256), kRestart,
     kHonoured, "Worker threads that decode records and compute views and sinks. -1 means one per CPU, at most 8; 0 runs everything on the SQL engine's own thread."},
    {"weir.state.dir", kString, "", any(), kRestart,
     kHonoured, "Directory for the state of views and alerts; defaults to state/ in the data directory, or a sibling of the first log directory."},
    {"weir.tail.cache.bytes", kLong, "16777216", at_least(0), kRestart,
     kHonoured, "Memory for caching the most recent batches of all partitions."},
};
// clang-format on

}  // namespace weir::metadata::config_rows
