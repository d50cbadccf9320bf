// What a broker records about its current run for the next one: its broker epoch, and the topics whose records it has
// acknowledged only after fsync. Performs no I/O. The text form is described in docs/formats/log-directory.md.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "weir/metadata/delta.h"
#include "weir/metadata/static_config.h"

namespace weir::node {

struct Incarnation {
  BrokerEpoch epoch = kNoBrokerEpoch;
  // Most topics follow the broker's default, so creating one changes neither member.
  bool flushes_by_default = false;
  std::set<Uuid> exceptions = {};

  // Whether the topic's flush policy has been FlushOnAck::kAlways throughout the run.
  bool has_flushed(Uuid topic) const { return flushes_by_default != exceptions.contains(topic); }
  friend bool operator==(const Incarnation&, const Incarnation&) = default;
};

// Applies a metadata change. The first delta of a run starts from the empty image. A topic that has once had another policy stays
// unflushed, because nothing tells when its earlier records reach the disk. Returns whether `incarnation` has changed.
bool track_flush_policies(Incarnation& incarnation, const metadata::MetadataDelta& delta, const metadata::StaticConfig& config,
                          BrokerId self);

std::string format_incarnation(const Incarnation& incarnation);
std::optional<Incarnation> parse_incarnation(std::string_view text);

}  // namespace weir::node
