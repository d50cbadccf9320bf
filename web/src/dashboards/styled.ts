// A Svelte action that sets style properties. The content security policy blocks style attributes in markup, but not scripts.
type Properties = Record<string, string | number>;

export const styled = (node: HTMLElement | SVGElement, properties: Properties) => {
  const update = (now: Properties) => Object.entries(now).forEach(([name, value]) => node.style.setProperty(name, String(value)));
  update(properties);
  return { update };
};
