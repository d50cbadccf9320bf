// The broker options that only Weir has, sorted by name; columns as in config_rows_broker.h.
#pragma once

#include "weir/metadata/config_rows.h"

namespace weir::metadata::config_rows {

// clang-format off
inline constexpr ConfigOption kWeirRows[] = {
    {"weir.audit.required", kBoolean, "false", any(), kRestart,
     kHonoured, "Refuse changes of topics, users, rules and the like while the audit log cannot keep them."},
    {"weir.batch.unpacked.bytes.max", kLong, "268435456", at_least(1), kRestart,
     kHonoured, "Most bytes that a compressed batch may unpack to, where its records must be looked at."},
    {"weir.disk.reserve.bytes.max", kLong, "-1", at_least(-1), kRestart,
     kHonoured, "Clients cannot append when less is free; -1: 1 % of the disk, 256 MiB to 8 GiB, at most an eighth."},
    {"weir.flush.on.ack", kString, "auto", one_of("auto,true,false"), kClusterWide,
     kHonoured, "Answer acks=all only after a flush; auto: while fewer than three copies are in sync."},
    {"weir.http.listener", kString, "localhost:8080", any(), kRestart,
     kHonoured, "Where metrics, health and the console are served over HTTP, as host:port or https://host:port; empty for nowhere."},
    {"weir.join.secret", kPassword, kNull, any(), kRestart,
     kHonoured, "What weir cluster invite printed: lets a new node into a cluster. weir serve --secret-file reads it from a file."},
    {"weir.outbound.allow", kString, "", any(), kRestart,
     kHonoured, "Where webhooks and mail may go: public, private, loopback, link-local, CIDR, host:port; empty: public,private, and loopback while this node listens there only."},
    {"weir.postgres.listener", kString, "localhost:5433", any(), kRestart,
     kHonoured, "Where psql and other PostgreSQL clients connect for SQL, as host:port; empty for nowhere."},
    {"weir.smtp.from", kString, "", any(), kRestart,
     kHonoured, "The address that e-mails of alerts come from."},
    {"weir.smtp.password.file", kString, "", any(), kRestart,
     kHonoured, "A file with the password of weir.smtp.url's user; read at each e-mail."},
    {"weir.smtp.url", kString, "", any(), kRestart,
     kHonoured, "The mail server for alerts, as smtp://user@host:587 or smtps://user@host; empty: e-mails stay in the inbox page."},
    {"weir.sql.memory.budget", kLong, "-1", at_least(-1), kRestart,
     kHonoured, "Memory for all views, sinks, alerts and queries together; when it is exceeded, the largest stops. -1: half of the least of machine memory, cgroup limit and RLIMIT_AS. 0: no limit."},
    {"weir.sql.memory.max", kLong, "1073741824", at_least(0), kRestart,
     kHonoured, "Memory for one materialized view, sink, alert or query; one that needs more stops alone. 0: no limit."},
    {"weir.state.dir", kString, "", any(), kRestart,
     kHonoured, "Where views and alerts keep their state; empty: state/ in the data directory, or a sibling of the first log directory."},
    {"weir.tail.cache.bytes", kLong, "16777216", at_least(0), kRestart,
     kHonoured, "Memory for the newest batches of all partitions."},
};
// clang-format on

}  // namespace weir::metadata::config_rows
