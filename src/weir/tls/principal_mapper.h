// ssl.principal.mapping.rules: which user a certificate's subject is.
//
// Rules are separated by commas: DEFAULT keeps the subject, RULE:pattern/replacement/ takes it when the pattern matches all of
// it, and L or U behind the last slash changes the case. The first that applies wins.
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
  // Errors: kInvalidArgument, which names the rule.
  static Result<PrincipalMapper> parse(std::string_view text);
  ~PrincipalMapper();
  PrincipalMapper(PrincipalMapper&&) noexcept;
  PrincipalMapper& operator=(PrincipalMapper&&) noexcept;

  // Nothing when no rule applies: then the connection is refused.
  std::optional<std::string> apply(const std::string& subject) const;

 private:
  struct Rule;
  PrincipalMapper();
  static Result<std::unique_ptr<const Rule>> parse_rule(std::string_view& text);

  std::vector<std::unique_ptr<const Rule>> rules_;
};

}  // namespace weir::tls
