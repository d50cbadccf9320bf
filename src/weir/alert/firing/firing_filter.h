// Selects firings before a limit is applied, so that a list never lacks a firing because newer ones do not match.
//
// Lists are ordered by the time at which the row appeared, newest first, then by the ID as a signed number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace weir::alert {

struct Firing;

struct FiringFilter {
  enum class Messages : uint8_t { kIgnored, kAny, kEmail, kWebhook };

  uint32_t states = UINT32_MAX;            // one bit for each Firing::State
  uint32_t kinds = UINT32_MAX;             // one bit for each Firing::Kind
  Messages messages = Messages::kIgnored;  // the firing has a message of this kind
  // Only the firings that follow this one in the list. The default precedes all firings.
  int64_t after_appeared = INT64_MAX;
  uint64_t after_id = 0;
  // See FiringStore::key_text(). Only a search applies it; matches_filter() does not know the key columns.
  std::optional<std::string> key = {};
};

bool is_listed_before(const Firing& a, const Firing& b);
bool matches_filter(const Firing& firing, const FiringFilter& filter);

}  // namespace weir::alert
