/** Hooks that fit a canvas to its element. */
import { useLayoutEffect, useState } from 'preact/hooks';
import type { Size } from './layout.js';

export type ReadonlyRef<T> = { readonly current: T };

/** Tracks the width and height of the diagram, and the root font size. */
export function useSize(box: ReadonlyRef<HTMLElement | null>): Size {
  const [size, setSize] = useState<Size>([800, 600, 16]);
  useLayoutEffect(() => {
    const watcher = new ResizeObserver(([entry]) => {
      const unit = Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
      if (entry) setSize([Math.round(entry.contentRect.width), Math.round(entry.contentRect.height), unit]);
    });
    watcher.observe(box.current!);
    return () => watcher.disconnect();
  }, [box]);
  return size;
}

/** Gives a canvas one pixel for each pixel of the screen. This clears the canvas. */
export function useResolution(canvas: ReadonlyRef<HTMLCanvasElement | null>, [width, height]: Size): void {
  useLayoutEffect(() => {
    const [element, scale] = [canvas.current!, Math.min(2, devicePixelRatio)];
    element.width = width * scale;
    element.height = height * scale;
  }, [canvas, width, height]);
}
