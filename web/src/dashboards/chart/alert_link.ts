// The link that opens the form for a new alert on a panel.
import { path_of } from '../../lib/route.svelte.js';

// `selection` has the time range and the variables, as in the URL of the dashboard.
export const alert_path = (dashboard: string, panel: number, selection?: URLSearchParams): string => {
  const query = new URLSearchParams(selection);
  query.set('dashboard', dashboard);
  query.set('panel', String(panel));
  return `${path_of('alerts', 'new')}?${query.toString()}`;
};
