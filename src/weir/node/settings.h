// Gathers settings from their sources and checks each by its row in the option table.
#pragma once

#include "weir/node/config.h"

namespace weir::node {

struct GatheredSettings {
  Settings settings;
  std::vector<std::string> warnings;
  std::vector<std::string> notes;
  Problems problems;
};

GatheredSettings gather_settings(const ConfigInput& input);

// "server.properties:14: sentence"; "weir: sentence" for what has no place of its own.
std::string problem_at(std::string_view from, std::string_view sentence);

// Where an option was set, for problem_at; "" when it was not.
std::string where_set(const Settings& settings, std::string_view option);

// A whole number or boolean (as 0 and 1) of the settings, else its default; the option exists and has one.
int64_t number_of(const Settings& settings, std::string_view option);
std::string text_of(const Settings& settings, std::string_view option);  // "" when neither set nor defaulted
std::vector<std::string> list_of(const Settings& settings, std::string_view option);

// An option that one listener may have for itself: "listener.name.LISTENER.OPTION", for what belongs to one mechanism also
// "listener.name.LISTENER.MECHANISM.OPTION", each in lower case. The names of `option` that are set, the nearest first.
std::vector<std::string> names_for(const Settings& settings, std::string_view listener, std::string_view option);

// The name that gives `option` its value for one mechanism of a listener; "" when none is set.
std::string name_for(const Settings& settings, std::string_view listener, std::string_view mechanism, std::string_view option);

// The option that a name with a listener's prefix gives a value to; the name itself for any other.
std::string_view option_behind(std::string_view name);

// process.roles=broker: the controllers are other nodes.
bool is_broker_only(const Settings& settings);
// process.roles=controller: a dedicated controller.
bool is_controller_only(const Settings& settings);

}  // namespace weir::node
