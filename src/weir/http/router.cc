#include "weir/http/router.h"

#include <algorithm>

#include "weir/codec/percent.h"
#include "weir/http/json_response.h"
#include "weir/http/text.h"

namespace weir::http {

namespace {

// Splits "/topics/clicks" into "topics" and "clicks". "/" has one empty segment.
std::vector<std::string_view> parts_of(std::string_view path) {
  std::vector<std::string_view> parts;
  if (path.starts_with('/')) path.remove_prefix(1);
  for (size_t slash = path.find('/'); slash != std::string_view::npos; slash = path.find('/')) {
    parts.push_back(path.substr(0, slash));
    path.remove_prefix(slash + 1);
  }
  parts.push_back(path);
  return parts;
}

bool is_name(std::string_view part) { return part.starts_with('{'); }

std::string joined(std::span<const std::string_view> words) {
  std::string text;
  for (const std::string_view word : words) {
    if (!word.empty()) text.append(text.empty() ? "" : ", ").append(word);
  }
  return text;
}

// A route that lists "*/*" must check the type itself, by the rules in RouteOptions.
bool takes_type(const RouteOptions& options, std::string_view type) {
  return std::ranges::any_of(options.content_types, [&](std::string_view listed) { return listed == type || listed == "*/*"; });
}

bool changes_nothing(const Request& request) { return request.method == "GET" || request.method == "HEAD"; }

}  // namespace

struct Router::Route {
  // The values of the route's {names} if `path` matches.
  std::optional<std::vector<Field>> fit(std::span<const std::string_view> path) const {
    if (path.size() != part_count) return std::nullopt;
    std::vector<Field> values;
    std::string_view rest = pattern;
    for (const std::string_view sent : path) {
      const std::string_view wanted = rest.substr(0, rest.find('/', 1)).substr(1);
      rest.remove_prefix(1 + wanted.size());
      auto part = codec::percent_decoded(sent);
      if (!part || (is_name(wanted) ? part->empty() : *part != wanted)) return std::nullopt;
      if (is_name(wanted)) values.push_back({std::string(wanted.substr(1, wanted.size() - 2)), std::move(*part)});
    }
    return values;
  }
  bool takes(std::string_view asked) const { return asked == method || (asked == "HEAD" && method == "GET"); }

  std::string_view method;
  std::string_view pattern;
  size_t part_count = 0;
  std::unique_ptr<Target> target;
  RouteOptions options;
};

struct Router::Match {
  Route* route = nullptr;
  std::vector<Field> path_values;
  std::vector<std::string_view> allowed;  // the methods that the path supports, if the request's is not one
};

Router::Router(CsrfGuard guard, Handler* fallback) : guard_(std::move(guard)), fallback_(fallback) {}
Router::~Router() = default;

void Router::add_route(std::string_view method, std::string_view pattern, std::unique_ptr<Target> target, RouteOptions options) {
  WEIR_ASSERT(pattern.starts_with('/'), pattern);
  auto route = std::make_unique<Route>();
  route->method = method;
  route->pattern = pattern;
  route->part_count = static_cast<size_t>(std::ranges::count(pattern, '/'));
  route->target = std::move(target);
  route->options = options;
  routes_.push_back(std::move(route));
}

Router::Match Router::match(const Request& request) const {
  Match match;
  const std::vector<std::string_view> path = parts_of(request.path());
  for (const auto& route : routes_) {
    auto values = route->fit(path);
    if (!values) continue;
    if (route->takes(request.method)) return {.route = route.get(), .path_values = std::move(*values), .allowed = {}};
    if (route->method == "GET") match.allowed.push_back("HEAD");
    match.allowed.push_back(route->method);
  }
  return match;
}

bool Router::has_route_for(const Request& head) const { return match(head).route != nullptr; }

std::vector<std::string> Router::routes() const {
  std::vector<std::string> texts;
  for (const auto& route : routes_) texts.push_back(fmt::format("{} {}", route->method, route->pattern));
  return texts;
}

BodyRule Router::body_rule(const Request& head) const {
  const Match found = match(head);
  if (found.route == nullptr && fallback_ != nullptr) return fallback_->body_rule(head);
  const RouteOptions options = found.route == nullptr ? RouteOptions() : found.route->options;
  return {.bytes_max = options.body_bytes_max, .in_pieces = options.streams_body, .is_live = options.is_live};
}

Task<Response> Router::handle(Request request) {
  if (!changes_nothing(request)) {
    const Result<void> passed = guard_.check(request);
    if (!passed) co_return json_error(passed.error());
  }
  Match found = match(request);
  if (found.route == nullptr) {
    if (!found.allowed.empty()) {
      std::ranges::sort(found.allowed);
      const auto repeated = std::ranges::unique(found.allowed);
      found.allowed.erase(repeated.begin(), repeated.end());
      const std::string allowed = joined(found.allowed);
      Response response = json_error(405, fmt::format("method not allowed: {} supports only {}", request.path(), allowed));
      response.fields.push_back({"Allow", allowed});
      co_return response;
    }
    if (fallback_ != nullptr) co_return co_await fallback_->handle(std::move(request));
    co_return json_error(404, fmt::format("{} not found; / lists the available paths", request.path()));
  }
  const Route& route = *found.route;
  if (!changes_nothing(request)) {
    const std::string* const sent = request.field("Content-Type");
    const std::string type = sent == nullptr ? "" : media_type(*sent);
    if (!takes_type(route.options, type)) {
      co_return json_error(415,
                           fmt::format("unsupported content type \"{}\"; use {}", type, joined(route.options.content_types)));
    }
  }
  const size_t question = request.target.find('?');
  auto parameters = parse_query(question == std::string::npos ? "" : std::string_view(request.target).substr(question + 1));
  if (!parameters) co_return json_error(400, "invalid query string: % must be followed by two hexadecimal digits");
  request.parameters = std::move(*parameters);
  request.path_values = std::move(found.path_values);
  co_return co_await route.target->call(std::move(request));
}

}  // namespace weir::http
