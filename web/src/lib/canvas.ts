// Sizes a canvas to device pixels and clears it. Returns its context and CSS size, or null while it is not visible.
export const fit = (canvas: HTMLCanvasElement): { context: CanvasRenderingContext2D; width: number; height: number } | null => {
  const [width, height, ratio] = [canvas.clientWidth, canvas.clientHeight, devicePixelRatio || 1];
  const context = canvas.getContext('2d');
  if (!width || !height || !context) return null;
  const [w, h] = [Math.round(width * ratio), Math.round(height * ratio)];
  if (canvas.width !== w || canvas.height !== h) [canvas.width, canvas.height] = [w, h];
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  context.clearRect(0, 0, width, height);
  return { context, width, height };
};
