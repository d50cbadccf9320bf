// The text of the ARIA live region, which screen readers announce. Keep announcements rare and short.
class Say {
  text = $state('');
}
export const say = new Say();
