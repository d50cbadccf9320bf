// Records what clients have observed of one partition, and checks that it stays true.
#pragma once

#include <map>
#include <string>

#include <fmt/format.h>

#include "weir/replication/model/log_test.h"

namespace weir::replication::model {

class History {
 public:
  // A consumer has read [from, below) of this log.
  void read(const ModelLog& log, Offset from, Offset below) {
    for (Offset at = std::max(from, log.start()); at < below; at = at.next()) {
      const auto [seen, is_new] = read_.try_emplace(at, log.at(at));
      if (!is_new && seen->second != log.at(at)) broken("a consumer read a different record earlier", at);
    }
  }
  // A record was acknowledged to a producer with acks=all.
  void acknowledged(Offset offset, const Record& record) {
    const auto [acked, is_new] = acknowledged_.try_emplace(offset, record);
    if (!is_new && acked->second != record) broken("two records were acknowledged", offset);
  }
  void check_leader(const ModelLog& log) {
    for (const auto* promised : {&acknowledged_, &read_}) {
      for (auto entry = promised->lower_bound(log.start()); entry != promised->end(); ++entry) {
        const auto& [offset, record] = *entry;
        if (offset >= log.end() || log.at(offset) != record) {
          return broken(promised == &read_ ? "a leader lacks a consumed record" : "a leader lacks an acknowledged record",
                        offset);
        }
      }
    }
  }
  void broken(std::string_view what, Offset offset) {
    if (violation_.empty()) violation_ = fmt::format("{} at offset {}", what, offset);
  }

  size_t acknowledged_count() const { return acknowledged_.size(); }
  // The first violation, or an empty string.
  const std::string& violation() const { return violation_; }

 private:
  std::map<Offset, Record> read_;
  std::map<Offset, Record> acknowledged_;
  std::string violation_;
};

}  // namespace weir::replication::model
