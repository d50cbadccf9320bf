// Maps a certificate's subject to a user name according to ssl.principal.mapping.rules.
//
// Rules are separated by commas, and the first one that applies wins. DEFAULT keeps the subject. RULE:pattern/replacement/
// applies if the pattern matches the whole subject; a trailing L or U converts the result to lowercase or uppercase.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"

namespace weir::tls {

class PrincipalMapper {
 public:
  // Errors: kInvalidArgument, naming the rule.
  static Result<PrincipalMapper> parse(std::string_view text);
  ~PrincipalMapper();
  PrincipalMapper(PrincipalMapper&&) noexcept;
  PrincipalMapper& operator=(PrincipalMapper&&) noexcept;

  // Returns nullopt if no rule applies. The connection is then rejected.
  std::optional<std::string> apply(const std::string& subject) const;

 private:
  struct Rule;
  PrincipalMapper();
  static Result<std::unique_ptr<const Rule>> parse_rule(std::string_view& text);

  std::vector<std::unique_ptr<const Rule>> rules_;
};

}  // namespace weir::tls
