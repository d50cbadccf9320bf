// Renders an element of the page as a PNG image. It draws what panels consist of: boxes, text, canvases and simple SVG shapes.
// Elements with the attribute data-no-picture are omitted.
import { theme } from '../lib/theme.svelte.js';

const kScale = 2;
const kMargin = 16; // px

type Context = CanvasRenderingContext2D;

const draw_text = (context: Context, node: Text, style: CSSStyleDeclaration): void => {
  context.font = `${style.fontStyle} ${style.fontWeight} ${style.fontSize} ${style.fontFamily}`;
  context.fillStyle = style.color;
  const range = document.createRange();
  // Each word is drawn where the browser has placed it, which preserves line breaks and alignment.
  const draw = (text: string, offset: number): void => {
    range.setStart(node, offset);
    range.setEnd(node, offset + text.length);
    const [box, wrapped] = [...range.getClientRects()];
    if (!box) return;
    const letters = [...text];
    if (wrapped && wrapped.top !== box.top && letters.length > 1) {
      for (const letter of letters) draw(letter, (offset += letter.length) - letter.length);
    } else {
      context.fillText(text, box.left, box.top + context.measureText(text).fontBoundingBoxAscent, box.width + 1);
    }
  };
  for (const word of node.data.matchAll(/[^ \n\t]+/g)) draw(word[0], word.index!);
};

const draw_shape = (context: Context, shape: SVGGraphicsElement, style: CSSStyleDeclaration): void => {
  const { x, y, width, height } = shape.getBBox();
  const path = new Path2D();
  path.addPath(
    new Path2D(shape.getAttribute('d') ?? `M${x} ${y}h${width}v${height}h${-width}z`),
    shape.getScreenCTM() ?? undefined,
  );
  context.fillStyle = style.fill;
  if (style.fill !== 'none') context.fill(path);
  context.strokeStyle = style.stroke;
  context.lineWidth = parseFloat(style.strokeWidth);
  context.setLineDash(style.strokeDasharray.match(/[\d.]+/g)?.map(Number) ?? []);
  if (style.stroke !== 'none') context.stroke(path);
};

const draw_element = (context: Context, element: Element): void => {
  if (element.matches('.sr, [data-no-picture]')) return;
  const style = getComputedStyle(element);
  if (style.display === 'none') return;
  if (element instanceof SVGGeometryElement) return draw_shape(context, element, style);
  const { left, top, width, height } = element.getBoundingClientRect();
  context.fillStyle = style.backgroundColor;
  context.fillRect(left, top, width, height);
  context.fillStyle = style.borderTopColor;
  context.fillRect(left, top, width, parseFloat(style.borderTopWidth));
  context.fillStyle = style.borderLeftColor;
  context.fillRect(left, top, parseFloat(style.borderLeftWidth), height);
  if (element instanceof HTMLCanvasElement && element.width) context.drawImage(element, left, top, width, height);
  context.save();
  if (style.overflowY !== 'visible') context.clip(new Path2D(`M${left} ${top}h${width}v${height}h${-width}z`));
  // A sticky table heading covers the rows that have scrolled under it, so it is drawn last.
  for (const child of element instanceof HTMLTableElement ? [...element.childNodes].reverse() : element.childNodes) {
    if (child instanceof Element) draw_element(context, child);
    else if (child instanceof Text) draw_text(context, child, style);
  }
  context.restore();
};

export const picture_of = (element: Element): Promise<Blob | null> => {
  const { left, top, width, height } = element.getBoundingClientRect();
  const canvas = document.createElement('canvas');
  [canvas.width, canvas.height] = [(width + 2 * kMargin) * kScale, (height + 2 * kMargin) * kScale];
  const context = canvas.getContext('2d')!;
  context.fillStyle = theme.color('--bg');
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.setTransform(kScale, 0, 0, kScale, (kMargin - left) * kScale, (kMargin - top) * kScale);
  draw_element(context, element);
  return new Promise((done) => canvas.toBlob(done));
};
