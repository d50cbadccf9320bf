#include "weir/engine/failover/local_files.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/base/loopback.h"
#include "weir/base/sql_state.h"
#include "weir/engine/engine.h"
#include "weir/engine/failover/catalog_change.h"
#include "weir/engine/view_warnings.h"
#include "weir/streams/record_format.h"
#include "weir/streams/secret_reference.h"
#include "weir/streams/sink/connector_sink_definition.h"
#include "weir/streams/source_traits.h"

namespace weir::engine {
namespace {

constexpr size_t kPinnedNamesShownMax = 10;

std::string sink_member_property(std::string_view name) { return "sink member " + std::string(name); }

// Null unless the object is valid and has a connector.
const streams::ConnectorOptions* connector_options_of(const Objects& objects, std::string_view name) {
  const DataflowDefinition* const dataflow = objects.dataflow(name);
  if (dataflow != nullptr && dataflow->connector() != nullptr) return &dataflow->connector()->options;
  const sql::ObjectPtr object = objects.catalog.find(name);
  return object == nullptr ? nullptr : object->source_connector.get();
}

// For each dataflow that can run only on one member, that member.
Result<std::map<std::string, std::string>> pinned_dataflows(const Objects& objects, const CatalogState& catalog) {
  std::map<std::string, std::string> pinned;
  if (std::ranges::all_of(catalog.jobs, [](const auto& one) { return one.second.required_member.empty(); })) return pinned;
  JobSpecs specs;
  for (auto& [id, spec] : jobs_of(objects)) specs.emplace(id, std::make_shared<const JobSpec>(std::move(spec)));
  for (const placement::Unit& unit : placement_units(catalog, specs)) {
    std::map<std::string, std::string_view> sinks;  // by member
    for (const std::string& name : unit.objects) {
      const auto member = catalog.properties.find(sink_member_property(name));
      if (member != catalog.properties.end()) sinks.emplace(member->second, name);
    }
    if (sinks.empty()) continue;
    if (sinks.size() > 1) {
      return fail(SqlState::kFeatureNotSupported,
                  fmt::format("sinks that share a job or are connected by views must run together, but one writes to files on {} "
                              "and another on {}; create them at the same node, or write to S3",
                              sinks.begin()->first, sinks.rbegin()->first));
    }
    for (const std::string& name : unit.objects) pinned[name] = sinks.begin()->first;
  }
  return pinned;
}

bool names_own_machine(std::string_view url) {
  const size_t scheme_end = url.find("://");
  if (scheme_end == std::string_view::npos) return false;
  std::string_view host = url.substr(scheme_end + 3);
  host = host.substr(0, host.find_first_of("/?"));
  host.remove_prefix(host.rfind('@') + 1);
  const std::string_view name = host.substr(0, host.find(':'));
  return is_loopback_address(name) || host.starts_with("[::1]") || host.starts_with("%2F");
}

// What each member that runs the object must have on its own machine.
std::set<std::string> local_requirements(const Objects& objects, const std::string& name) {
  std::vector<streams::ConnectorOption> options;
  std::set<std::string> required;
  if (const streams::ConnectorOptions* const connector = connector_options_of(objects, name)) {
    if (uses_local_files(*connector)) return {};
    options = connector->others;
    const auto lacks = [&](std::string_view option) { return connector->value_of(option).empty(); };
    if (connector->connector.value == "lake" && lacks("access_key_id") && lacks("catalog"))
      required.insert("the AWS credentials in the environment");
  } else if (const auto* const source = objects.definitions.source(name); source != nullptr && source->format != nullptr) {
    const streams::RegistryLocation& registry = source->format->registry;
    options = {{"url", registry.url}, {"password", registry.password}, {"ca_file", registry.ca_file}};
  }
  for (const streams::ConnectorOption& option : options) {
    if (const std::optional<streams::SecretReference> secret = streams::parse_secret_reference(option.value))
      required.insert(secret->path.empty() ? "environment variable " + secret->name : "file " + secret->path);
    if (option.name == "ca_file" && !option.value.empty()) required.insert("file " + option.value);
    if (option.name == "url" && (option.value.contains("sslrootcert=") || option.value.contains("sslcert=")))
      required.insert("the certificate files in its URL");
    if (names_own_machine(option.value)) required.insert(fmt::format("the server at the local address in \"{}\"", option.name));
  }
  return required;
}

}  // namespace

bool uses_local_files(const streams::ConnectorOptions& options) {
  const streams::SourceTraits* const source = streams::find_source_traits(options.connector.value);
  return (source != nullptr && source->uses_local_files) ||
         (options.connector.value == "lake" && options.value_of("url").starts_with("file:"));
}

bool is_file_member_property(std::string_view key) {
  return key.starts_with(source_member_property("")) || key.starts_with(sink_member_property(""));
}

std::string file_member_of(const CatalogState& catalog, std::string_view name) {
  auto found = catalog.properties.find(source_member_property(name));
  if (found == catalog.properties.end()) found = catalog.properties.find(sink_member_property(name));
  return found == catalog.properties.end() ? "" : found->second;
}

Result<void> pin_local_objects(const Objects& objects, const std::string& member, CatalogState& catalog) {
  for (auto& [id, record] : catalog.jobs) record.required_member.clear();
  std::set<std::string> kept;
  std::set<std::string_view> sink_members;
  for (const ObjectEntry& entry : objects.file.objects) {
    const bool is_sink = entry.kind == sql::ObjectKind::kSink;
    if (!is_sink && entry.kind != sql::ObjectKind::kSource) continue;
    const std::string key = is_sink ? sink_member_property(entry.name) : source_member_property(entry.name);
    const streams::ConnectorOptions* const options = connector_options_of(objects, entry.name);
    const bool is_invalid = objects.invalid.contains(entry.name);
    if (is_invalid ? !catalog.properties.contains(key) : options == nullptr || !uses_local_files(*options)) continue;
    const std::string before = catalog.properties.contains(key) ? catalog.properties.at(key) : member;
    const std::string& pinned = catalog.properties.try_emplace(key, member).first->second;
    WEIR_ASSERT(pinned == before, key, pinned, before);
    kept.insert(key);
    if (!is_sink) continue;
    catalog.jobs[entry.job].required_member = pinned;
    sink_members.insert(pinned);
  }
  std::erase_if(catalog.properties, [&](const auto& property) {
    const std::string& key = property.first;
    return is_file_member_property(key) && !kept.contains(key);
  });
  if (sink_members.size() > 1) WEIR_CHECK(pinned_dataflows(objects, catalog));
  return {};
}

Result<void> explain_failover_limits(const Objects& before, const ChangePlan& plan, const CatalogState& catalog,
                                     const std::string& member, std::string_view noun, StatementResult& result) {
  CatalogState next{.objects = plan.next.file, .properties = catalog.properties};
  for (const ObjectEntry& entry : next.objects.objects) {
    if (entry.job != 0) next.jobs[entry.job] = next.jobs[entry.serving_job()] = {};
  }
  for (const ObjectEntry& saved : next.objects.saved) next.jobs[saved.job] = {};
  WEIR_CHECK(pin_local_objects(plan.next, member, next));
  WEIR_TRY(auto pinned, pinned_dataflows(plan.next, next));
  if (const auto earlier = pinned_dataflows(before, catalog))
    std::erase_if(pinned, [&](const auto& one) { return earlier->contains(one.first); });
  std::erase_if(pinned, [&](const auto& one) { return next.properties.contains(sink_member_property(one.first)); });

  std::string names;
  size_t named = 0;
  for (const ObjectChange& change : plan.changes) {
    if (change.action == ObjectChange::Action::kKept || change.action == ObjectChange::Action::kDropped) continue;
    const std::string subject = fmt::format("{} \"{}\"", name_of(change.kind), change.name);
    if (const std::string owner = file_member_of(next, change.name); !owner.empty()) {
      append_warning(result.notices,
                     warning_line(fmt::format("{} uses the files of {} {}, so it runs only there and has no failover", subject,
                                              noun, owner)));
    }
    if (pinned.contains(change.name) && named < kPinnedNamesShownMax) names += (named++ == 0 ? "" : ", ") + subject;
    // The options of an object that is only rebuilt were reported when it was created.
    const ObjectEntry* const old = before.entry(change.name);
    if (old != nullptr && old->sql == plan.next.entry(change.name)->sql) continue;
    const std::set<std::string> required = local_requirements(plan.next, change.name);
    if (required.empty()) continue;
    append_warning(result.warnings, warning_line(fmt::format("{0} can run on any {1}, so each {1} needs {2}", subject, noun,
                                                             fmt::join(required, ", "))));
  }
  if (pinned.empty()) return {};
  if (const size_t others = pinned.size() - named; others > 0)
    names += fmt::format("{}{} other {}", named > 0 ? " and " : "", others, others == 1 ? "object" : "objects");
  append_warning(result.warnings,
                 warning_line(fmt::format("no failover for {}: objects that share a job with a sink that writes local files, or "
                                          "that are connected to it by views, run only on that sink's {}; see SHOW JOBS",
                                          names, noun)));
  return {};
}

}  // namespace weir::engine
