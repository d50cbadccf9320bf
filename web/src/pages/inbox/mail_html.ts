// Rebuilds the HTML of an e-mail from known elements and style properties, so that it can neither run code nor load anything.
const kElements = new Set(
  (
    'a b blockquote br caption center code dd div dl dt em h1 h2 h3 h4 h5 h6 hr i li ol p pre s small span strong sub sup ' +
    'table tbody td tfoot th thead tr u ul'
  ).split(' '),
);
const kHiddenElements = new Set('head script style title template noscript iframe object svg math select textarea'.split(' '));
const kAttributes = ['colspan', 'rowspan', 'align', 'valign', 'border', 'cellpadding', 'cellspacing', 'bgcolor', 'dir'];
// None of these takes a URL or moves an element out of the message.
const kProperties =
  /^(color|background-color|font(-\w+)?|text-(align|decoration)|line-height|(max-)?width|padding(-\w+)?|border(?!-image)(-\w+)*)$/;

const copy_children = (from: Node, to: Node): void => {
  for (const child of from.childNodes) {
    if (child.nodeType === Node.TEXT_NODE) to.appendChild(document.createTextNode(child.textContent ?? ''));
    if (!(child instanceof Element) || kHiddenElements.has(child.localName)) continue;
    if (child.localName === 'img') {
      to.appendChild(document.createTextNode(`[${child.getAttribute('alt') || 'image'}]`));
    } else {
      copy_children(child, kElements.has(child.localName) ? to.appendChild(copy_of(child)) : to);
    }
  }
};

const copy_of = (element: Element): HTMLElement => {
  const copy = document.createElement(element.localName);
  for (const name of kAttributes) if (element.hasAttribute(name)) copy.setAttribute(name, element.getAttribute(name)!);
  for (const declaration of element.getAttribute('data-style')?.split(';') ?? []) {
    const [property = '', value = ''] = declaration.split(':').map((part) => part.trim());
    if (kProperties.test(property.toLowerCase())) copy.style.setProperty(property, value);
  }
  const href = element.getAttribute('href')?.trim() ?? '';
  if (copy instanceof HTMLAnchorElement && /^(https?|mailto):/i.test(href))
    Object.assign(copy, { href, title: href, target: '_blank', rel: 'noopener noreferrer' });
  return copy;
};

export const mail_content = (html: string): DocumentFragment => {
  // The content security policy reports inline styles and handlers even in an inert document. Safety does not depend on this.
  const without_styles = html
    .replace(/<(\/?)style\b/gi, '<$1template')
    .replace(/<[a-z][^<>]*>/gi, (tag) => tag.replace(/(\s)(style|on\w+)(?=\s*=)/gi, '$1data-$2'));
  const content = document.createDocumentFragment();
  copy_children(new DOMParser().parseFromString(without_styles, 'text/html').body, content);
  return content;
};
