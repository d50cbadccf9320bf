#include "weir/node/sql/smtp_options.h"

#include <fmt/format.h>

#include "weir/oauth/login_tokens.h"
#include "weir/oauth/oidc.h"

namespace weir::node {
namespace {

constexpr std::string_view kSmtpUrlOption = "weir.smtp.url";
constexpr std::string_view kSmtpTokenUrlOption = "weir.smtp.oauth.token.endpoint.url";

void read_smtp_server(const Settings& settings, alert::SenderOptions& sender, Problems& problems) {
  const std::string url = text_of(settings, kSmtpUrlOption);
  sender.delivers_to_inbox = url == "inbox";
  if (url.empty() || sender.delivers_to_inbox) return;
  sender.smtp_url = url;
  const std::string where = where_set(settings, kSmtpUrlOption);
  if (!url.starts_with("smtp://") && !url.starts_with("smtps://")) {
    problems.push_back(problem_at(
        where,
        fmt::format("invalid value \"{}\" for weir.smtp.url: expected smtp://user@host:587, smtps://user@host or inbox", url)));
  }
  if (sender.smtp_from.empty())
    problems.push_back(problem_at(where, "weir.smtp.url requires weir.smtp.from, the sender address"));
}

void read_smtp_oauth(const Settings& settings, alert::SenderOptions& sender, Problems& problems) {
  const auto reject = [&](std::string_view option, std::string_view reason) {
    problems.push_back(problem_at(where_set(settings, option), fmt::format("{} {}", option, reason)));
  };
  auto tokens = std::make_shared<oauth::TokenSettings>();
  tokens->url = text_of(settings, kSmtpTokenUrlOption);
  if (tokens->url.empty()) {
    for (const auto& [name, setting] : settings) {
      if (name.starts_with("weir.smtp.oauth.") && !setting.value.empty())
        reject(name, fmt::format("requires {}", kSmtpTokenUrlOption));
    }
    return;
  }
  tokens->client = {.id = text_of(settings, "weir.smtp.oauth.client.id"),
                    .secret = auth::Secret(text_of(settings, "weir.smtp.oauth.client.secret")),
                    .scope = text_of(settings, "weir.smtp.oauth.scope"),
                    .url_encodes_header = true,
                    .refresh_token = auth::Secret(text_of(settings, "weir.smtp.oauth.refresh.token"))};
  tokens->trust.trusted.file = text_of(settings, "weir.smtp.oauth.truststore.location");
  tokens->proxy = sender.proxy;
  if (!oauth::is_protected_url(tokens->url))
    reject(kSmtpTokenUrlOption, "must be an https URL without credentials or a fragment; http is allowed only on loopback");
  if (tokens->client.id.empty() || tokens->client.secret.empty())
    reject(kSmtpTokenUrlOption, "requires weir.smtp.oauth.client.id and weir.smtp.oauth.client.secret");
  if (!sender.smtp_url.contains('@')) reject(kSmtpTokenUrlOption, "requires a user in weir.smtp.url");
  if (!sender.smtp_password_file.empty()) reject(kSmtpTokenUrlOption, "replaces weir.smtp.password.file; remove one of them");
  if (sender.smtp_mechanism != alert::SmtpMechanism::kAuto && sender.smtp_mechanism != alert::SmtpMechanism::kXoauth2)
    reject(kSmtpTokenUrlOption, "requires that weir.smtp.auth.mechanism is auto or xoauth2");
  sender.smtp_mechanism = alert::SmtpMechanism::kXoauth2;
  sender.smtp_tokens = std::make_shared<oauth::LoginTokens>(std::move(tokens));
}

}  // namespace

void read_smtp_options(const Settings& settings, alert::SenderOptions& sender, Problems& problems) {
  sender.smtp_from = text_of(settings, "weir.smtp.from");
  sender.smtp_password_file = text_of(settings, "weir.smtp.password.file");
  read_smtp_server(settings, sender, problems);
  const std::string starttls = text_of(settings, "weir.smtp.starttls");
  if (starttls == "required") sender.smtp_starttls = alert::StartTls::kRequired;
  if (starttls == "disabled") sender.smtp_starttls = alert::StartTls::kDisabled;
  const std::string mechanism = text_of(settings, "weir.smtp.auth.mechanism");
  if (mechanism == "plain") sender.smtp_mechanism = alert::SmtpMechanism::kPlain;
  if (mechanism == "login") sender.smtp_mechanism = alert::SmtpMechanism::kLogin;
  if (mechanism == "xoauth2") sender.smtp_mechanism = alert::SmtpMechanism::kXoauth2;
  read_smtp_oauth(settings, sender, problems);
  const bool has_user = sender.smtp_url.contains('@');
  if (sender.smtp_starttls == alert::StartTls::kDisabled && has_user && sender.smtp_url.starts_with("smtp://")) {
    problems.push_back(
        problem_at(where_set(settings, "weir.smtp.starttls"),
                   "weir.smtp.starttls=disabled would send the password unencrypted; remove the user from weir.smtp.url"));
  }
  if (sender.smtp_mechanism != alert::SmtpMechanism::kAuto && sender.smtp_tokens == nullptr &&
      (!has_user || sender.smtp_password_file.empty())) {
    problems.push_back(
        problem_at(where_set(settings, "weir.smtp.auth.mechanism"),
                   "weir.smtp.auth.mechanism requires a user in weir.smtp.url, and weir.smtp.password.file or, for "
                   "xoauth2, weir.smtp.oauth.token.endpoint.url"));
  }
}

}  // namespace weir::node
