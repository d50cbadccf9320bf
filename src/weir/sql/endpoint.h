// The definition of an endpoint: a statement with parameters that applications call over HTTP. No I/O.
//
// Invariants: the value of a parameter is never part of a SQL text, except for the integers of LIMIT and OFFSET.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "weir/sql/parser/syntax.h"
#include "weir/sql/planner/key_condition.h"
#include "weir/sql/prepare.h"

namespace weir::sql {

// The field of a body that may have the token, for senders that cannot set a header (RFC 6750, section 2.2).
inline constexpr std::string_view kTokenField = "access_token";

struct WebhookSignature {
  enum class Scheme : uint8_t { kGitHub, kStripe, kStandardWebhooks, kSlack, kHmacSha256 };

  Scheme scheme = Scheme::kGitHub;
  std::string secret = {};             // a reference (streams/secret_reference.h)
  std::string header = {};             // for kHmacSha256
  int64_t tolerance_us = 300'000'000;  // for the schemes that sign a time
};

struct Endpoint {
  enum class Access : uint8_t { kToken, kPublic, kSignature };
  struct Parameter {
    std::string name;
    columnar::Type type;
    ParameterSource source = ParameterSource::kRequest;
    std::string source_name = {};  // `name` for kRequest
    std::optional<columnar::Value> default_value = {};
  };
  // The text before a reference to a parameter.
  struct Piece {
    std::string text;
    size_t parameter = 0;
    bool is_inlined = false;  // the planner needs its value
  };
  // One occurrence of a materialized view or a keyed table in the query.
  struct Input {
    std::string name;
    columnar::SchemaPtr schema;
    bool is_table = false;
    std::vector<KeyCondition> equalities = {};  // with parameters; other rows do not affect the result
  };

  // The statement, with $1 for the first parameter and so on.
  std::string text_for(std::span<const columnar::Value> values) const;
  std::vector<columnar::Type> parameter_types() const;

  std::vector<Parameter> parameters;
  std::vector<Piece> pieces;
  std::string last_piece;
  std::shared_ptr<const Prepared> statement;  // bound without values, so it cannot run
  bool is_insert = false;
  std::vector<std::string> positional_columns;  // those of the table, for an INSERT that lists none
  columnar::Schema columns;
  std::vector<Input> inputs;
  std::vector<std::string> relations;  // the materialized views and the keyed tables that it reads
  bool is_polled = false;              // the result can change without a change of `inputs`

  Access access = Access::kToken;
  WebhookSignature signature;
  uint64_t rows_max = 1000;
  int64_t timeout_us = 5'000'000;
  // For each caller.
  uint64_t requests_per_second = 1000;
  uint64_t burst = 5000;
};

// Fails if an endpoint would insert its values into other columns than before, or return new ones, although its statement is the
// same. The latter is allowed for the endpoints in `defined`.
Result<void> check_endpoint_columns(const Catalog& before, const Catalog& after,
                                    const std::set<std::string, std::less<>>& defined);

// Null for INSERT ... VALUES.
inline const SelectStatement* query_of(const CreateEndpointStatement& endpoint) {
  const auto* const insert = std::get_if<InsertStatement>(&endpoint.body);
  if (insert == nullptr) return &std::get<SelectStatement>(endpoint.body);
  return insert->query ? &*insert->query : nullptr;
}

}  // namespace weir::sql
