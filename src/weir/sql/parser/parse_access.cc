// Parses CREATE ROLE, DROP ROLE, GRANT, REVOKE, SHOW ROLES and SHOW GRANTS.
#include <algorithm>
#include <utility>

#include "weir/sql/parser/grammar.h"

namespace weir::sql {
namespace {

using AccessAction = AccessChange::Action;
using AccessTarget = AccessChange::Target;

constexpr std::pair<std::string_view, Privilege> kPrivilegeWords[] = {
    {"all privileges", Privilege::kAll}, {"all", Privilege::kAll},         {"select", Privilege::kSelect},
    {"insert", Privilege::kInsert},      {"update", Privilege::kUpdate},   {"delete", Privilege::kDelete},
    {"truncate", Privilege::kTruncate},  {"execute", Privilege::kExecute}, {"usage", Privilege::kUsage},
    {"create", Privilege::kCreate}};

// Whether ON comes before TO or FROM. Otherwise the statement grants roles.
bool is_at_privileges(const TokenStream& in) {
  const auto ends_list = [](const Token& token) {
    return token.is_word("on") || token.is_word("to") || token.is_word("from") || token.is_symbol(";");
  };
  const auto found = std::ranges::find_if(in.rest(), ends_list);
  return found != in.rest().end() && found->is_word("on");
}

Result<void> parse_privileges(TokenStream& in, AccessChange& change) {
  do {
    const auto* const known = std::ranges::find_if(kPrivilegeWords, [&](const auto& one) { return in.take_words(one.first); });
    if (known == std::end(kPrivilegeWords))
      return in.unexpected("SELECT, INSERT, UPDATE, DELETE, TRUNCATE, EXECUTE, USAGE, CREATE or ALL");
    if (in.is_at_symbol("("))
      return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "privileges on columns are not supported",
                         "grant SELECT on a materialized view that has these columns");
    change.privileges.push_back(known->second);
  } while (in.take_symbol(","));
  return in.expect_words("on");
}

Result<void> parse_grant_target(TokenStream& in, AccessStatement& access) {
  const bool has_kind = !in.peek(1).is_word("to") && !in.peek(1).is_word("from") && in.peek(1).kind != TokenKind::kSymbol;
  AccessTarget& target = access.change.target;
  target = in.take_words("all tables in schema") ? AccessTarget::kTablesInSchemas
           : has_kind && in.take_words("schema") ? AccessTarget::kSchemas
                                                 : AccessTarget::kObjects;
  if (target != AccessTarget::kObjects) {
    WEIR_TRY(access.names, in.expect_names("a schema name"));
    return {};
  }
  WEIR_TRY(const std::string kind, has_kind ? parse_object_kind(in, false) : Result<std::string>(""));
  ParseState no_topics;
  do {
    WEIR_TRY(access.names.emplace_back(), kind == "function"
                                              ? parse_name_of_kind(in, kind)
                                              : parse_relation_name(in, no_topics, "a name", NameUse::Role::kChanged));
  } while (in.take_symbol(","));
  return {};
}

Result<Grantee> parse_grantee(TokenStream& in) {
  using Kind = Grantee::Kind;
  if (in.take_words("public")) return Grantee{Kind::kPublic};
  const Kind kind = in.take_words("group") ? Kind::kGroup : in.take_words("user") ? Kind::kUser : Kind::kRoleOrUser;
  WEIR_TRY(Identifier name, in.expect_name("a role, a user, or GROUP and a name"));
  if (name.text != "*") return Grantee{kind, std::move(name.text)};
  return in.text().error_at(name.at, SqlState::kInvalidName, "\"*\" is not a valid name", "use PUBLIC for all users");
}

Result<void> parse_grant(TokenStream& in, AccessStatement& access) {
  const bool grants = in.take().is_word("grant");
  access.change.action = grants ? AccessAction::kGrant : AccessAction::kRevoke;
  if (is_at_privileges(in)) {
    WEIR_CHECK(parse_privileges(in, access.change));
    WEIR_CHECK(parse_grant_target(in, access));
  } else {
    WEIR_TRY(access.names, in.expect_names("a role, or privileges and ON"));
  }
  WEIR_CHECK(in.expect_words(grants ? "to" : "from"));
  do {
    WEIR_TRY(access.change.grantees.emplace_back(), parse_grantee(in));
  } while (in.take_symbol(","));
  if (in.is_at("with"))
    return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "GRANT OPTION and ADMIN OPTION are not supported",
                       "only users that may alter the cluster can grant");
  if (!grants && !in.take_words("cascade")) in.take_words("restrict");
  return {};
}

Result<void> parse_create_role(TokenStream& in, AccessStatement& access) {
  access.change.action = AccessAction::kCreateRole;
  access.change.is_optional = in.take_words("if not exists");
  WEIR_TRY(access.names.emplace_back(), in.expect_name("a role name"));
  in.take_words("with");
  in.take_words("nologin");
  if (in.peek().kind != TokenKind::kName) return {};
  return in.error_at(in.peek(), SqlState::kFeatureNotSupported, "a role has no options, and cannot log in",
                     "create a user with weir user add, and grant it the role");
}

}  // namespace

bool is_at_access_statement(const TokenStream& in) {
  if (in.is_at("show")) return in.peek(1).is_word("roles") || in.peek(1).is_word("grants");
  return in.is_at("grant") || in.is_at("revoke") || ((in.is_at("create") || in.is_at("drop")) && in.peek(1).is_word("role"));
}

Result<Statement> parse_access_statement(TokenStream& in) {
  AccessStatement access;
  if (in.take_words("show")) {
    access.change.action = in.take().is_word("roles") ? AccessAction::kShowRoles : AccessAction::kShowGrants;
  } else if (in.take_words("create role")) {
    WEIR_CHECK(parse_create_role(in, access));
  } else if (in.take_words("drop role")) {
    access.change.action = AccessAction::kDropRole;
    access.change.is_optional = in.take_words("if exists");
    WEIR_TRY(access.names, in.expect_names("a role name"));
  } else {
    WEIR_CHECK(parse_grant(in, access));
  }
  return Statement{.what = std::move(access)};
}

}  // namespace weir::sql
