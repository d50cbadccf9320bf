#include "weir/sql/binder/statement/statement_parts.h"

#include <map>
#include <string>

#include <fmt/core.h>

#include "weir/base/topic_name.h"
#include "weir/sql/binder/options/bind_options.h"
#include "weir/sql/binder/statement/dataflow_plan.h"
#include "weir/sql/statement_options.h"
#include "weir/streams/dead_letter.h"

namespace weir::sql {
namespace {

// Naming a dead-letter topic is a choice of dead letters.
Result<streams::OnRejection> bind_on_rejection(const SourceText& text, const CreateSinkStatement& statement) {
  const Option* const on_error = find_option(statement.options, "on_error");
  const Option* const topic = find_option(statement.options, "dead_letter_topic");
  if (on_error == nullptr) return topic == nullptr ? streams::OnRejection::kRetry : streams::OnRejection::kDeadLetter;
  if (on_error->value.text == "dead_letter") return streams::OnRejection::kDeadLetter;
  if (on_error->value.text != "retry" && on_error->value.text != "stop")
    return invalid_option_value(text, *on_error, "expected retry, dead_letter or stop");
  if (topic != nullptr) {
    return text.error_at(topic->name.at, SqlState::kInvalidParameterValue,
                         "parameter \"dead_letter_topic\" requires on_error = 'dead_letter'");
  }
  return on_error->value.text == "stop" ? streams::OnRejection::kStop : streams::OnRejection::kRetry;
}

Result<std::string> bind_sink_dead_letter_topic(const SourceText& text, const CreateSinkStatement& statement) {
  const Option* const topic = find_option(statement.options, "dead_letter_topic");
  std::string name = topic != nullptr ? topic->value.text : streams::default_dead_letter_topic(statement.name.text);
  if (is_topic_name(name)) return name;
  return text.error_at(topic != nullptr ? topic->value.at : statement.name.at, SqlState::kInvalidName,
                       fmt::format("invalid dead-letter topic \"{}\"", name),
                       "set dead_letter_topic to a name of at most 249 ASCII letters, digits, '.', '_' and '-'");
}

}  // namespace

Result<std::shared_ptr<streams::ConnectorSinkDefinition>> bind_connector_sink(const SourceText& text,
                                                                              const CreateSinkStatement& statement) {
  if (find_option(statement.options, "connector") == nullptr) return nullptr;
  auto sink = std::make_shared<streams::ConnectorSinkDefinition>();
  WEIR_TRY(sink->options, bind_connector_options(text, statement.options));
  WEIR_TRY(sink->on_rejection, bind_on_rejection(text, statement));
  if (sink->on_rejection == streams::OnRejection::kDeadLetter) {
    WEIR_TRY(sink->dead_letter_topic, bind_sink_dead_letter_topic(text, statement));
  }
  std::erase_if(sink->options.others, [&](const streams::ConnectorOption& option) {
    return option.name == "on_error" || option.name == "on_delete" || option.name == "dead_letter_topic" ||
           is_state_option(*find_option(statement.options, option.name));
  });
  return sink;
}

bool can_resume_from_offsets(const Object& sink, const Catalog& catalog) {
  using Kind = streams::PlanNode::Kind;
  std::map<std::string, std::string> sources;  // by topic
  for (std::vector<const streams::PlanNode*> open{sink.physical_plan.get()}; !open.empty();) {
    const streams::PlanNode& step = *open.back();
    open.pop_back();
    for (const streams::PlanPtr& input : step.inputs) open.push_back(input.get());
    if (step.kind == Kind::kMap || step.kind == Kind::kUnnest || step.kind == Kind::kUnion) continue;
    if (step.kind != Kind::kSource || step.name.empty()) return false;
    const ObjectPtr source = catalog.find(step.name);
    const std::string topic = source != nullptr ? source->topic : step.name.substr(step.name.find('.') + 1);  // topics.NAME
    if (sources.emplace(topic, step.name).first->second != step.name) return false;
  }
  return true;
}

}  // namespace weir::sql
