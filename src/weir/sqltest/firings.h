// The firings and messages of an alert as rows. Pure.
#pragma once

#include <set>
#include <vector>

#include "weir/alert/firing/firing.h"
#include "weir/sqltest/rows.h"

namespace weir::sqltest {

// The columns of the alert's query, then _kind and _state.
columnar::Schema firing_schema(columnar::Schema query);
// Unless a row says otherwise, it is a firing that was sent, so that a resolution or a failure cannot match it.
void add_firing_defaults(const columnar::Schema& query, PartialRow& row);

columnar::Schema message_schema();
// The later columns can contain the secrets of a webhook, so a diff shows them only if the test compares them.
inline constexpr size_t kPublicMessageColumns = 3;

// Whether its delay or the wait of its group has yet to end.
bool is_undecided(const alert::Firing& firing);
bool is_undecided_row(const PartialRow& expected);

// Remembers what has been compared for one alert, so that each firing and each message is returned once.
class FiringCursor {
 public:
  std::vector<Row> take_firings(const std::vector<alert::Firing>& all, const columnar::Schema& query, bool with_undecided);
  std::vector<Row> take_messages(const std::vector<alert::Firing>& all);
  // Whether a firing was missed, and take_firings() has not returned it.
  bool has_unlisted_miss(const std::vector<alert::Firing>& all) const;

 private:
  std::set<std::pair<uint64_t, alert::Firing::State>> firings_;  // a silenced firing can be sent later
  std::set<uint64_t> messages_;                                  // by firing
};

}  // namespace weir::sqltest
