// Global transaction IDs: UUID[:TAG]:NUMBER in MySQL, and DOMAIN-SERVER-NUMBER in MariaDB. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/mysql/wire.h"

namespace weir::mysql {

// What numbers transactions.
struct GtidOrigin {
  Flavor flavor = Flavor::kMysql;
  std::array<uint8_t, 16> uuid = {};  // these two are MySQL's
  std::string tag = {};
  uint32_t domain = 0;  // these two are MariaDB's
  uint32_t server = 0;
  friend auto operator<=>(const GtidOrigin&, const GtidOrigin&) = default;
};

struct Gtid {
  static std::optional<Gtid> parse(std::string_view text);
  std::string text() const;
  friend bool operator==(const Gtid&, const Gtid&) = default;

  GtidOrigin origin;
  uint64_t number = 0;
};

// In MariaDB, a GTID also stands for the earlier ones of its domain.
class GtidSet {
 public:
  // Accepts the text of either server's variables.
  static std::optional<GtidSet> parse(std::string_view text);
  std::string text() const;
  // For MySQL's COM_BINLOG_DUMP_GTID.
  Bytes encoded() const;

  void add(const Gtid& gtid);
  bool contains(const Gtid& gtid) const;
  // Whether this set is at or after `other`.
  bool covers(const GtidSet& other) const;
  // The same, but in MariaDB the servers must match too, which detects a diverged history in gtid_binlog_state.
  bool includes(const GtidSet& other) const;

 private:
  friend struct Gtid;
  struct Interval {
    uint64_t first = 0;
    uint64_t last = 0;
  };

  bool parse_element(std::string_view text);
  void add(const GtidOrigin& origin, Interval added);
  bool contains(const GtidOrigin& origin, Interval wanted, bool matches_server) const;
  bool contains(const GtidSet& other, bool matches_server) const;

  std::map<GtidOrigin, std::vector<Interval>> intervals_;  // ascending, and not adjacent
};

}  // namespace weir::mysql
