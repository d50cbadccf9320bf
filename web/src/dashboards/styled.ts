// An attachment that sets style properties. The content security policy blocks style attributes in markup, but not scripts.
type Properties = Record<string, string | number>;

export const styled = (properties: Properties) => (node: HTMLElement | SVGElement) => {
  for (const [name, value] of Object.entries(properties)) node.style.setProperty(name, String(value));
};
