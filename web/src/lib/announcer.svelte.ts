// The text of the ARIA live region, which screen readers announce. Keep announcements rare and short.
class Announcer {
  text = $state('');
}
export const announcer = new Announcer();
