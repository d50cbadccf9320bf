// The receivers that the form offers. The bodies are those of docs/alerts.md, and fit any query.
import type { Notification } from './definition.js';

const kTeams = `{"type": "message", "attachments": [{"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": null,
  "content": {"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.4", "body": [
    {"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": "{{alert.title}}", "weight": "Bolder"}]},
    {"type": "RichTextBlock", "inlines": [{"type": "TextRun", "text": "{{alert.text}}"}]}]}}]}`;
const kTrigger = `{"routing_key": "", "event_action": "trigger", "dedup_key": "{{alert.dedup_key}}",
  "payload": {"summary": "{{alert.title}}", "source": "weir", "severity": "critical", "timestamp": {{alert.fired_at}},
    "custom_details": {"count": {{alert.count}}, "rows": {{alert.rows}}}}}`;
const kResolve = '{"routing_key": "", "event_action": "resolve", "dedup_key": "{{alert.dedup_key}}"}';

export const kPresets = {
  'E-mail': { type: 'email', arguments: { to: '', subject: '{{alert.title}}' } },
  Slack: { type: 'webhook', arguments: { url: '', escape: 'slack', body: '{"text": "*{{alert.title}}*\\n{{alert.text}}"}' } },
  'Microsoft Teams': { type: 'webhook', arguments: { url: '', body: kTeams } },
  PagerDuty: {
    type: 'webhook',
    arguments: { url: 'https://events.pagerduty.com/v2/enqueue', body: kTrigger, resolved_body: kResolve },
  },
  Webhook: { type: 'webhook', arguments: { url: '' } },
} satisfies Record<string, Notification>;
export type Preset = keyof typeof kPresets;

// The integration key in a body for PagerDuty.
export const kRoutingKey = /(?<="routing_key": ")[^"]*/;

export const preset_of = ({ type, arguments: { escape, body = '' } }: Notification): Preset => {
  if (type === 'email') return 'E-mail';
  if (escape === 'slack') return 'Slack';
  if (kRoutingKey.test(body)) return 'PagerDuty';
  return body.includes('application/vnd.microsoft.card.adaptive') ? 'Microsoft Teams' : 'Webhook';
};

// What a receiver still lacks, or null.
export const missing_argument = (notification: Notification): string | null => {
  const { to, url, body = '' } = notification.arguments;
  if (notification.type === 'email') return to?.trim() ? null : 'an e-mail address';
  if (!url?.trim()) return 'the URL of the webhook';
  return kRoutingKey.exec(body)?.[0] === '' ? 'the integration key' : null;
};
